import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import type { RpcChannel, RpcHandler } from '../../common/ports/rpc.ts';
import type {
  ByteStream,
  StreamHandler,
  StreamOpener,
  StreamTarget,
} from '../../common/ports/streams.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { acceptedStream, connectWithHello } from '../../proto/streams/connect.ts';
import { FramedStream } from '../../proto/streams/framed-stream.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import { newConnectStreamResponse, type ConnectStreamRequest } from '../../proto/gen/streams.ts';
import { nodeStreamsHandlers } from '../../proto/rpc/streams.ts';
import { cutOff } from '../../proto/streams/frames.ts';

/** A node refuses the streams of workers while it serves this many, which leaves room for managers. */
export const maxNodeWorkerStreams = 128;

export interface StreamServerParts {
  readonly handlers: readonly StreamHandler[];
  readonly clock: Clock;
  readonly log: Log;
}

interface Session {
  readonly channel: RpcChannel;
  readonly group: TaskGroup;
}

/** Serves the byte streams that other nodes open to this one, and opens streams to them. Both go through the session's manager. */
export class StreamServer implements StreamOpener {
  readonly #parts: StreamServerParts;
  #session: Session | undefined;
  #openCount = 0;

  constructor(parts: StreamServerParts) {
    this.#parts = parts;
  }

  /** Returns the calls with which the manager behind `channel` starts streams. The streams end with `group`. */
  attach(channel: RpcChannel, group: TaskGroup): readonly RpcHandler[] {
    const session = { channel, group };
    this.#session = session;
    return nodeStreamsHandlers({
      connectStream: async (request, { signal }) => {
        await this.#connect(session, request, signal);
        return newConnectStreamResponse();
      },
    });
  }

  /** Returns the channel to the session's manager. @throws ShoalError `unavailable` */
  manager(): RpcChannel {
    return this.session().channel;
  }

  /** Like `manager`, with a signal that aborts when the session ends. */
  session(): { readonly channel: RpcChannel; readonly signal: AbortSignal } {
    if (this.#session === undefined || this.#session.group.signal.aborted)
      throw new ShoalError('unavailable', 'this node has no session with a manager');
    return { channel: this.#session.channel, signal: this.#session.group.signal };
  }

  async openStream(target: StreamTarget, signal: AbortSignal): Promise<ByteStream> {
    const connection = await connectWithHello(this.manager(), target, signal);
    return await acceptedStream(connection, this.#parts.clock, signal);
  }

  async #connect(
    { channel, group }: Session,
    { streamId, handler: name, request, caller }: ConnectStreamRequest,
    signal: AbortSignal,
  ): Promise<void> {
    const handler = this.#parts.handlers.find((each) => each.name === name);
    if (handler === undefined)
      throw new ShoalError('notImplemented', 'the node does not serve this kind of stream');
    if (!handler.roles.includes(caller?.isManager === true ? 'manager' : 'worker'))
      throw new ShoalError('permissionDenied', "the caller's role may not open this stream");
    const countMax = caller?.isManager === true ? limits.nodeStreams : maxNodeWorkerStreams;
    if (this.#openCount >= countMax)
      throw new ShoalError('tooBusy', 'too many streams to the node are open');
    const connection = await connectWithHello(channel, { streamId }, signal);
    group.spawn(name, async (inner) => {
      const stream = new FramedStream(connection, this.#parts.clock, new AbortController().signal);
      const onAbort = (): void => {
        stream.close(cutOff('the session of the node ended'));
      };
      if (inner.aborted) onAbort();
      inner.addEventListener('abort', onAbort, { once: true });
      await this.#serve(handler, stream, request);
      inner.removeEventListener('abort', onAbort);
    });
  }

  /** An unexpected error in a handler fails only its stream. */
  async #serve(handler: StreamHandler, stream: ByteStream, request: Uint8Array): Promise<void> {
    this.#openCount += 1;
    try {
      await handler.serve(stream, request);
      stream.end();
      stream.close();
    } catch (error) {
      if (isShoalError(error) || stream.signal.aborted) stream.close(error);
      else {
        this.#parts.log.at('error', 'a stream failed', { handler: handler.name, error });
        stream.close(new ShoalError('internal', 'the node failed; see its log'));
      }
    } finally {
      this.#openCount -= 1;
    }
  }
}
