import { piecesOf } from '../../../proto/streams/join.ts';
import { once } from 'node:events';
import type * as http from 'node:http';
import type { Duplex } from 'node:stream';

import type { Clock } from '../../../common/ports/clock.ts';
import type { NodeControl } from '../../../proto/ports/node-control.ts';
import type { ByteStream, StreamHandler } from '../../../common/ports/streams.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import {
  type ContainerRequest,
  decodeContainerRequest,
  encodeContainerResponse,
} from '../../../proto/gen/containers.ts';
import {
  containerOperations,
  containerStreamName,
  isOperationName,
  type OperationName,
} from '../containers/operations.ts';
import { enginePath, requireOwnTask } from '../containers/own-task.ts';
import { type EngineSocket, flatHeaders } from './engine-http.ts';
import { unreachable } from './error-responses.ts';
import { endToEnd } from './raw-headers.ts';
import { splice, apiGoneClientMs } from './splice.ts';
import { streamDuplex } from './stream-duplex.ts';

/** Log and statistics streams that one node serves. A read-only token can open them, so they must leave room for exec and images. */
export const maxNodeReaderStreams = 112;

export interface TaskContainerHandlerParts {
  readonly engine: EngineSocket;
  readonly clock: Clock;
  /** Returns the node. It is a getter because the node's constructor needs this handler first. */
  readonly node: () => Pick<NodeControl, 'facts'>;
}

/** Serves the managers' requests for the containers of this node's tasks. See `proto/containers.proto`. */
export function taskContainerHandler(parts: TaskContainerHandlerParts): StreamHandler {
  const { engine, clock } = parts;
  let readerCount = 0;
  return {
    name: containerStreamName,
    roles: ['manager'],
    serve: async (stream, bytes) => {
      const request = decodeContainerRequest(bytes);
      const { operation } = request;
      if (!isOperationName(operation))
        throw new ShoalError('notImplemented', 'the node does not serve this container route');
      const error = (): Error =>
        new ShoalError('engineUnavailable', 'the Docker Engine does not respond');
      const deadline = { clock, durationMs: limits.streamOpenMs, signal: stream.signal, error };
      const asked = { ...request, operation, nodeId: parts.node().facts().nodeId };
      await withStallLimit(deadline, (signal) => requireOwnTask(engine, asked, signal));
      const { role, isStreamed = false } = containerOperations[operation];
      const isReader = isStreamed && role !== 'admin';
      if (isReader && readerCount >= maxNodeReaderStreams)
        throw new ShoalError('tooBusy', 'too many log and statistics streams to the node are open');
      if (isReader) readerCount += 1;
      try {
        await relay(engine, asked, stream);
      } catch (cause) {
        if (isShoalError(cause) || !(cause instanceof Error)) throw cause;
        throw new ShoalError('engineUnavailable', unreachable(cause), { cause });
      } finally {
        if (isReader) readerCount -= 1;
      }
    },
  };
}

async function relay(
  engine: EngineSocket,
  request: ContainerRequest & { readonly operation: OperationName },
  stream: ByteStream,
): Promise<void> {
  const { operation, contentType, startOptions } = request;
  const { method, hasBody = false } = containerOperations[operation];
  const headers = {
    host: 'docker',
    ...(contentType === '' ? {} : { 'content-type': contentType }),
    ...(operation === 'execStart' || operation === 'attach'
      ? { connection: 'Upgrade', upgrade: 'tcp' }
      : {}),
  };
  const path = enginePath(request, engine.apiVersion());
  // A pooled connection may be dead, so this asks for a new one.
  const outgoing = engine.open({ method, path, headers, hasBody }, true);
  const { promise, resolve, reject } =
    Promise.withResolvers<readonly [http.IncomingMessage, Duplex?]>();
  const cancel = (): void => {
    outgoing.destroy();
  };
  stream.signal.addEventListener('abort', cancel, { once: true });
  outgoing.on('error', reject);
  outgoing.once('response', (incoming) => {
    resolve([incoming]);
  });
  outgoing.once('upgrade', (incoming, upstream, head) => {
    stream.signal.removeEventListener('abort', cancel);
    upstream.on('error', () => undefined);
    if (head.length > 0) upstream.unshift(head);
    resolve([incoming, upstream]);
  });
  if (hasBody) upload(stream, outgoing).catch(cancel);
  else outgoing.end(operation === 'execStart' ? startOptions : undefined);
  const [incoming, upstream] = await promise;
  // A closed stream shows in the next step, which also releases the engine's connection.
  await stream.write(headOf(incoming)).catch(() => undefined);
  if (upstream !== undefined) await spliceExec(stream, upstream);
  else for await (const piece of incoming) await stream.write(piece as Buffer);
}

/** Never ends the request after a failure, so that the engine cannot take a cut archive for a whole one. */
async function upload(stream: ByteStream, outgoing: http.ClientRequest): Promise<void> {
  for await (const piece of piecesOf(stream))
    if (!outgoing.write(piece)) await drained(outgoing, stream.signal);
  outgoing.end();
}

/** The engine may reject an upload early. Its response must then still be read, so a write error is not a failure here. */
async function drained(outgoing: http.ClientRequest, signal: AbortSignal): Promise<void> {
  await once(outgoing, 'drain', { signal }).catch(() => undefined);
  signal.throwIfAborted();
}

function headOf(incoming: http.IncomingMessage): Uint8Array {
  const kept = endToEnd(incoming.headers, incoming.rawHeaders);
  const headers = [...flatHeaders(incoming.headers)].filter(
    ([name]) => name in kept && name !== 'content-length',
  );
  const head = encodeContainerResponse({
    status: incoming.statusCode ?? 502,
    headers: new Map(headers),
  });
  const length = Buffer.alloc(4);
  length.writeUInt32BE(head.length);
  return Buffer.concat([length, head]);
}

async function spliceExec(stream: ByteStream, upstream: Duplex): Promise<void> {
  const client = streamDuplex(piecesOf(stream), stream);
  splice(client, upstream);
  if (!stream.signal.aborted) await once(stream.signal, 'abort');
  // The last input may still be on its way to the process.
  setTimeout(() => client.destroy(), apiGoneClientMs).unref();
}
