import type { Clock } from '../../common/ports/clock.ts';
import type { PeerIdentity } from '../../common/ports/identity.ts';
import type { Log } from '../../common/ports/log.ts';
import type { RpcChannel, RpcHandler } from '../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import {
  newAnswerCallRequest,
  newCallResult,
  newListenCallsRequest,
  type AnswerCallRequest,
  type CallResult,
  type NodeCall,
} from '../../proto/gen/calls.ts';
import { nodeCallsClient } from '../../proto/rpc/calls.ts';
import type { StreamServer } from './stream-server.ts';

export interface CallServerParts {
  /** The unary methods that managers may call on this node. */
  readonly handlers: readonly RpcHandler[];
  readonly streams?: Pick<StreamServer, 'attach'>;
  readonly clock: Clock;
  readonly log: Log;
}

/** Serves the calls that arrive over the node's session. Only a manager can hold a session, so only managers can call. */
export class CallServer {
  readonly #parts: CallServerParts;

  constructor(parts: CallServerParts) {
    this.#parts = parts;
  }

  /**
   * Serves one stream of calls from a manager. Calls in progress are cancelled when the stream
   * ends. @throws ShoalError the reason why the stream ended
   */
  async serve(channel: RpcChannel, sessionId: string, signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    const client = nodeCallsClient(channel);
    const { handlers, streams } = this.#parts;
    const served = [...handlers, ...(streams?.attach(channel, group) ?? [])];
    const calls = client.listenCalls(newListenCallsRequest({ sessionId }), {
      signal: group.signal,
    });
    group.spawn('calls', async () => {
      for await (const call of calls) {
        group.spawn(call.method, async (inner) => {
          const handler = served.find(({ method }) => method.name === call.method);
          const answer = async (fields: Partial<AnswerCallRequest>): Promise<void> => {
            const request = newAnswerCallRequest({ sessionId, callId: call.callId, ...fields });
            await client.answerCall(request, { signal: inner });
          };
          const extend = (): void => group.spawn('extension', () => answer({ isWorking: true }));
          await answer({ result: await this.#resultOf(call, handler, extend, inner) });
        });
      }
      group.abort();
    });
    await group.settle();
  }

  /**
   * Runs one call and encodes its result. An unexpected error in a handler fails only that call,
   * not the node.
   */
  async #resultOf(
    call: NodeCall,
    handler: RpcHandler | undefined,
    extend: () => void,
    signal: AbortSignal,
  ): Promise<CallResult> {
    const { clock, log } = this.#parts;
    let askedAtMs = clock.nowMs();
    const stretched = (): void => {
      if (!call.mayExtend || signal.aborted || clock.nowMs() - askedAtMs < call.deadlineMs / 3)
        return;
      askedAtMs = clock.nowMs();
      extend();
    };
    try {
      const deadline = { clock, durationMs: call.deadlineMs, signal, stretched };
      const response = await withStallLimit(deadline, (inner) =>
        this.#handle(call, handler, inner),
      );
      return newCallResult({ response });
    } catch (error) {
      signal.throwIfAborted();
      if (isShoalError(error))
        return newCallResult({ errorCode: error.code, errorMessage: error.message.slice(0, 1000) });
      log.at('error', 'a call from a manager failed', { method: call.method, error });
      return newCallResult({ errorCode: 'internal', errorMessage: 'the node failed; see its log' });
    }
  }

  async #handle(
    call: NodeCall,
    handler: RpcHandler | undefined,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    if (handler?.kind !== 'unary')
      throw new ShoalError('notImplemented', 'the node does not implement this call');
    const { method } = handler;
    const { managerId, clusterId } = call;
    const peer: PeerIdentity = {
      nodeId: asId(managerId),
      clusterId: asId(clusterId),
      role: 'manager',
    };
    const value = await handler.handle(method.decodeRequest(call.request), { peer, signal });
    const response = method.encodeResponse(value);
    if (response.length <= limits.nodeCallBytes) return response;
    throw new ShoalError('limitExceeded', 'the response of the node is too large');
  }
}
