import type { ByteStream } from '../../../common/ports/streams.ts';
import type { TaskContainer } from '../../../proto/ports/task-container-api.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { FrameReader } from '../../../proto/streams/frames.ts';
import {
  decodeContainerResponse,
  encodeContainerRequest,
  newContainerRequest,
} from '../../../proto/gen/containers.ts';
import type { Call } from '../call.ts';
import type { Headers } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { containerOperations, containerStreamName, type OperationName } from './operations.ts';
import { relayedHeaders } from './response-headers.ts';

export interface NodeRequest {
  readonly operation: OperationName;
  readonly container: TaskContainer;
  /** The engine's id of the container or of the exec. */
  readonly id: string;
  /** The request's body, if it has been read already. */
  readonly body: Uint8Array | undefined;
}

export interface NodeResponse {
  readonly status: number;
  readonly headers: Headers;
  /** Closes the stream when it ends, unless the status is 101. */
  readonly body: AsyncIterable<Uint8Array>;
  readonly stream: ByteStream;
}

/** Sends the client's request to the task's node, and waits for the head of the response. The stream closes when the client is gone. */
export async function askNode(
  { control }: ApiParts,
  call: Call,
  asked: NodeRequest,
): Promise<NodeResponse> {
  const { operation, container, id, body } = asked;
  const { version = '', query, headers, signal } = call.request;
  const request = encodeContainerRequest(
    newContainerRequest({
      operation,
      taskId: container.taskId,
      id,
      apiVersion: version,
      query: query.toString(),
      contentType: headers.get('content-type') ?? '',
      ...(operation === 'execStart' && body !== undefined ? { startOptions: body } : {}),
    }),
  );
  let stream: ByteStream | undefined;
  try {
    const target = { nodeId: container.nodeId, handler: containerStreamName, request };
    stream = await control.cluster().openStream(target, signal);
    if (containerOperations[operation].hasBody)
      void upload(stream, body === undefined ? (call.request.pieces?.() ?? []) : [body]);
    const reader = new FrameReader(stream);
    const length = new DataView((await reader.payload(4)).buffer).getUint32(0);
    const head = decodeContainerResponse(await reader.payload(length));
    return {
      status: head.status,
      headers: relayedHeaders(head.headers),
      stream,
      body: download(reader, container, head.status === 101 ? undefined : stream),
    };
  } catch (error) {
    stream?.close(error);
    throw aboutTask(error, container);
  }
}

/** The node may respond and close before it has read everything. A failure shows in the response. */
async function upload(
  stream: ByteStream,
  pieces: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<void> {
  try {
    for await (const piece of pieces) await stream.write(piece);
    stream.end();
  } catch (error) {
    if (!stream.signal.aborted) stream.close(error);
  }
}

async function* download(
  reader: FrameReader,
  container: TaskContainer,
  owned: Disposable | undefined,
): AsyncGenerator<Uint8Array> {
  using _ = owned;
  try {
    for (let bytes = await reader.read(); bytes !== undefined; bytes = await reader.read())
      yield bytes;
  } catch (error) {
    throw aboutTask(error, container);
  }
}

/** Names the task and its node. Docker's texts for `timeout` and `cancelled` would hide the message. */
export function aboutTask(error: unknown, { name, nodeName }: TaskContainer): unknown {
  if (!isShoalError(error)) return error;
  const code = error.code === 'timeout' || error.code === 'cancelled' ? 'unavailable' : error.code;
  return new ShoalError(code, `task ${name} on node ${nodeName}: ${error.message}`, {
    cause: error,
  });
}
