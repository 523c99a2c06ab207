import type { Clock } from '../../../common/ports/clock.ts';
import type { PeerIdentity } from '../../../common/ports/identity.ts';
import type {
  ByteStream,
  NodeConnection,
  StreamOpener,
  StreamTarget,
} from '../../../common/ports/streams.ts';
import { addTo } from '../../../common/pure/counts.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { awaitWithin, withStallLimit } from '../../../common/run/deadline.ts';
import { acceptedStream, connectWithHello } from '../../../proto/streams/connect.ts';
import { FramedStream } from '../../../proto/streams/framed-stream.ts';
import { closeFrame, cutOff, FrameReader, FrameType } from '../../../proto/streams/frames.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import {
  decodeStreamHello,
  newConnectStreamRequest,
  type StreamCaller,
  type StreamHello,
} from '../../../proto/gen/streams.ts';
import { nodeStreamsClient } from '../../../proto/rpc/streams.ts';
import type { StoreView } from '../../store/view.ts';
import type { CallBroker } from './call-broker.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import { deadlines } from '../../deadlines.ts';
import { isDown } from '../../store/node-status.ts';

/** Serves the streams of one name on the manager itself. It authorizes the peer. */
interface ManagerStreamHandler {
  serve(stream: ByteStream, request: Uint8Array, peer: PeerIdentity): Promise<void>;
}

export interface StreamBrokerParts {
  /** Id of this manager's node. */
  readonly nodeId: NodeId;
  readonly view: () => Pick<StoreView, 'node'>;
  readonly calls: Pick<CallBroker, 'channelTo' | 'otherManagerOf'>;
  readonly handlers?: ReadonlyMap<string, ManagerStreamHandler>;
  readonly clock: Clock;
}

interface StreamRequest extends StreamTarget {
  readonly caller: StreamCaller;
  /** True if another manager sent the request, which must then not be forwarded again. */
  readonly isForwarded?: boolean;
}

/** Opens byte streams from this manager to any node, and relays the streams of other nodes. See `proto/streams.proto`. */
export class StreamBroker implements StreamOpener {
  readonly #parts: StreamBrokerParts;
  /** The connections that nodes were asked to open, by `<node id>/<stream id>`. */
  readonly #expected = new Map<string, (connection: NodeConnection) => void>();
  /** The number of streams that this manager relays, by the node that connected. */
  readonly #relayed = new Map<NodeId, number>();
  #streamCount = 0;

  constructor(parts: StreamBrokerParts) {
    this.#parts = parts;
  }

  async openStream(target: StreamTarget, signal: AbortSignal): Promise<ByteStream> {
    const { view, calls, clock } = this.#parts;
    const nodeId: NodeId = asId(target.nodeId);
    const relay = calls.otherManagerOf(nodeId);
    // A node that has changed its manager has lost the stream.
    const isNodeUp = (): boolean =>
      healthOf(view().node(nodeId)) !== 'down' && calls.otherManagerOf(nodeId) === relay;
    const caller = { nodeId: this.#parts.nodeId, isManager: true };
    const connection = await this.#connect({ ...target, caller }, signal);
    return await acceptedStream(
      connection,
      clock,
      signal,
      target.isPatient === true ? isNodeUp : undefined,
    );
  }

  /** See `ConnectionServer`. */
  async serve(accepted: NodeConnection, peer: PeerIdentity): Promise<void> {
    const reader = new FrameReader(accepted);
    const connection: NodeConnection = {
      read: () => reader.read(),
      write: (bytes) => accepted.write(bytes),
      close: () => {
        accepted.close();
      },
    };
    const limit = { clock: this.#parts.clock, durationMs: limits.streamOpenMs };
    try {
      const hello = await awaitWithin(
        { ...limit, durationMs: deadlines.slowStreamMs },
        readHello(reader),
      );
      if (hello.streamId === '') await this.#relay(connection, hello, peer);
      else this.#take(`${peer.nodeId}/${hello.streamId}`)(connection);
    } catch (error) {
      void connection.write(closeFrame(error));
      // Closing first could discard the frame. The other end closes when it has read it.
      await awaitWithin(limit, discard(connection)).catch(() => undefined);
      connection.close();
    }
  }

  #take(key: string): (connection: NodeConnection) => void {
    const resolve = this.#expected.get(key);
    if (resolve === undefined) throw new ShoalError('notFound', 'no stream waits for this node');
    this.#expected.delete(key);
    return resolve;
  }

  async #relay(from: NodeConnection, hello: StreamHello, peer: PeerIdentity): Promise<void> {
    const row = this.#parts.view().node(peer.nodeId);
    // A certificate may outlive its node's membership or manager role.
    const isManager = peer.role === 'manager' && row?.lifecycle.role === NodeRole.manager;
    const isForwarded = hello.caller !== undefined;
    if (row === undefined || peer.role === 'proxy' || (isForwarded && !isManager))
      throw new ShoalError('permissionDenied', 'the caller may not open streams in this cluster');
    const count = this.#relayed.get(peer.nodeId) ?? 0;
    if (count >= limits.nodeStreams) throw new ShoalError('tooBusy', 'too many streams are open');
    this.#relayed.set(peer.nodeId, count + 1);
    try {
      const handler = hello.nodeId === '' ? this.#parts.handlers?.get(hello.handler) : undefined;
      if (handler !== undefined)
        return await this.#serveHere(from, (stream) => handler.serve(stream, hello.request, peer));
      const caller = hello.caller ?? { nodeId: peer.nodeId, isManager };
      const { signal } = new AbortController();
      const to = await this.#connect({ ...hello, caller, isForwarded }, signal);
      await Promise.race([copy(from, to), copy(to, from)]);
      from.close();
      to.close();
    } finally {
      addTo(this.#relayed, peer.nodeId, -1);
    }
  }

  async #serveHere(
    from: NodeConnection,
    serve: (stream: ByteStream) => Promise<void>,
  ): Promise<void> {
    using stream = new FramedStream(from, this.#parts.clock, new AbortController().signal);
    try {
      await serve(stream);
      stream.end();
    } catch (error) {
      stream.close(error);
    }
  }

  /** Returns a connection that leads to the node's handler, directly or through another manager. */
  async #connect(request: StreamRequest, signal: AbortSignal): Promise<NodeConnection> {
    const { view, calls, clock } = this.#parts;
    const nodeId: NodeId = asId(request.nodeId);
    if (view().node(nodeId) === undefined)
      throw new ShoalError('unavailable', 'the node is not in the cluster');
    const manager = calls.otherManagerOf(nodeId);
    if (manager !== undefined && request.isForwarded === true)
      throw cutOff('the node has moved to another manager');
    if (manager !== undefined) return await connectWithHello(manager, request, signal);
    const error = (): Error => new ShoalError('timeout', 'the node does not respond');
    const endMs = clock.nowMs() + deadlines.slowStreamMs - limits.streamOpenMs;
    // A node whose heartbeats arrive is only slow.
    const progress = (): number =>
      isDown(view().node(nodeId)) ? 0 : Math.min(clock.nowMs(), endMs);
    const deadline = { clock, durationMs: limits.streamOpenMs, signal, error, progress };
    return await withStallLimit(deadline, (inner) => this.#askToConnect(request, inner));
  }

  async #askToConnect(request: StreamRequest, signal: AbortSignal): Promise<NodeConnection> {
    this.#streamCount += 1;
    const streamId = String(this.#streamCount);
    const key = `${request.nodeId}/${streamId}`;
    const { promise, resolve } = Promise.withResolvers<NodeConnection>();
    this.#expected.set(key, resolve);
    try {
      const node = nodeStreamsClient(this.#parts.calls.channelTo(asId(request.nodeId)));
      const asked = node.connectStream(newConnectStreamRequest({ ...request, streamId }), {
        signal,
      });
      await awaitSignal(Promise.race([promise, asked]), signal);
      // The node has connected before it responds, so a connection that does not follow is lost.
      const error = (): Error => cutOff("the node's connection was lost");
      const limit = { clock: this.#parts.clock, durationMs: limits.streamOpenMs, signal, error };
      return await withStallLimit(limit, (inner) => awaitSignal(promise, inner));
    } catch (error) {
      void promise.then((connection) => {
        connection.close();
      });
      throw error;
    } finally {
      this.#expected.delete(key);
    }
  }
}

async function readHello(reader: FrameReader): Promise<StreamHello> {
  const { type, value } = await reader.header();
  if (type !== FrameType.hello) throw new ShoalError('invalidArgument', 'the stream has no hello');
  return decodeStreamHello(await reader.payload(value));
}

async function copy(from: NodeConnection, to: NodeConnection): Promise<void> {
  for (let bytes = await from.read(); bytes !== undefined; bytes = await from.read())
    await to.write(bytes);
}

async function discard(connection: NodeConnection): Promise<void> {
  while ((await connection.read()) !== undefined);
}
