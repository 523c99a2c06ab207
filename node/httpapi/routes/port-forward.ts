import type { ByteStream, NodeConnection } from '../../../common/ports/streams.ts';
import type { TaskContainer } from '../../../proto/ports/task-container-api.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { Channels } from '../../../proto/streams/channels.ts';
import { FramedStream } from '../../../proto/streams/framed-stream.ts';
import { closeFrame } from '../../../proto/streams/frames.ts';
import { joinStreams, piecesOf } from '../../../proto/streams/join.ts';
import { memoryConnection } from '../../../common/run/rpc/memory-connection.ts';
import { encodePortRequest, newPortRequest } from '../../../proto/gen/containers.ts';
import type { Call, Route } from '../call.ts';
import { recordAccessText } from '../containers/access-record.ts';
import { aboutTask } from '../containers/node-request.ts';
import { requireReachable } from '../containers/resolve.ts';
import { portStreamName } from '../containers/task-port.ts';
import type { Response } from '../http.ts';
import type { ApiParts } from '../parts.ts';
import { rawShoalRoute, shoalRoute } from '../shoal-route.ts';

/** The routes of `shoal port-forward`. */
export function portForwardRoutes(parts: ApiParts): readonly Route[] {
  return [
    shoalRoute('GET /shoal/port-forward', async (call) => {
      const forward = new PortForward(parts, call);
      const container = forward.task();
      (await forward.open(container, { isCheck: true })).close();
      return { Task: container.name, Node: container.nodeName };
    }),
    rawShoalRoute(
      'POST /shoal/port-forward',
      (call) => Promise.resolve(new PortForward(parts, call).respond()),
      { deadlineMs: undefined },
    ),
  ];
}

/** One client's connections to a port. They share the request's connection, and end with it. */
class PortForward {
  readonly #parts: ApiParts;
  readonly #call: Call;
  readonly #target: string;
  readonly #port: number;
  /** The timeline gets one entry for each task, however many connections go there. */
  #record: { readonly taskId: string; readonly done: Promise<void> } | undefined;
  #openCount = 0;

  constructor(parts: ApiParts, call: Call) {
    const port = call.request.query.get('port') ?? '';
    if (!/^[1-9]\d{0,4}$/.test(port) || Number(port) > 65_535)
      throw new ShoalError('invalidArgument', 'port must be a number from 1 to 65535');
    this.#parts = parts;
    this.#call = call;
    this.#target = call.request.query.get('target') ?? '';
    this.#port = Number(port);
    if (this.#target === '') throw new ShoalError('invalidArgument', 'target is empty');
  }

  /** The task that the target means now. @throws ShoalError unless it runs */
  task(): TaskContainer {
    const { containers } = this.#parts.control.cluster();
    const ref = this.#target;
    const container =
      containers.firstRunning(ref) ?? containers.find(ref) ?? containers.ofTask(ref);
    if (container === undefined) throw new ShoalError('notFound', `no such service: ${ref}`);
    requireReachable({ container }, 'execCreate', ref);
    return container;
  }

  /** Returns a stream once the task's node has connected it to the port. */
  async open(container: TaskContainer, { isCheck = false } = {}): Promise<ByteStream> {
    const { taskId, containerId, nodeId } = container;
    const fields = { taskId, containerId, port: this.#port, isCheck };
    const request = encodePortRequest(newPortRequest(fields));
    const target = { nodeId, handler: portStreamName, request };
    try {
      const { signal } = this.#call.context;
      return await afterFirstByte(await this.#parts.control.cluster().openStream(target, signal));
    } catch (error) {
      throw aboutTask(error, container);
    }
  }

  /**
   * The manager buffers several MiB for each connection that the client does not read. Nothing limits the control replies that
   * a client leaves unread, and only an admin may forward a port.
   */
  respond(): Response {
    this.task();
    const [client, own] = memoryConnection(this.#call.request.signal);
    void new Channels(own).run((channel) => void this.#serve(channel));
    const close = (): void => client.close();
    const input = { write: (bytes: Uint8Array) => client.write(bytes), end: close, close };
    return { status: 101, headers: new Map(), body: piecesOf(client), input };
  }

  async #serve(channel: NodeConnection): Promise<void> {
    // A client keeps to half of this limit. The rest is for its closed connections that still deliver their last bytes.
    if (this.#openCount >= 2 * limits.forwardedConnections) {
      void channel.write(closeFrame(new ShoalError('tooBusy', 'too many connections are open')));
      channel.close();
      return;
    }
    this.#openCount += 1;
    const { log } = this.#parts;
    // Without pings, a suspended client or a slow link loses no connection.
    const client = new FramedStream(channel, undefined, this.#call.request.signal);
    try {
      const container = this.task();
      await this.#recordOnce(container);
      await joinStreams(client, await this.open(container));
    } catch (error) {
      if (!isShoalError(error)) log.at('error', 'a forwarded connection failed', { error });
      client.close(error);
    } finally {
      this.#openCount -= 1;
    }
  }

  #recordOnce({ taskId, serviceId, name }: TaskContainer): Promise<void> {
    if (this.#record?.taskId !== taskId) {
      const text = reasonAs('forward', name, `port ${this.#port}`);
      this.#record = { taskId, done: recordAccessText(this.#parts, this.#call, serviceId, text) };
    }
    return this.#record.done;
  }
}

/** The node writes the byte by itself, so it arrives in a piece of its own. */
async function afterFirstByte(stream: ByteStream): Promise<ByteStream> {
  if ((await stream.read())?.length === 1) return stream;
  stream.close();
  throw new ShoalError('corrupt', 'the node did not confirm the connection');
}
