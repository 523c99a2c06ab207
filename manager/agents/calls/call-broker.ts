import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel, ServerCall } from '../../../common/ports/rpc.ts';
import { isErrorCode, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { awaitSignal } from '../../../common/run/await-signal.ts';
import { maxStretch, untilStalled, withStallLimit } from '../../../common/run/deadline.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import {
  newAnswerCallResponse,
  newCallResult,
  newForwardCallRequest,
  newNodeCall,
  type AnswerCallRequest,
  type AnswerCallResponse,
  type CallResult,
  type ForwardCallRequest,
  type ListenCallsRequest,
  type NodeCall,
} from '../../../proto/gen/calls.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { nodeCallsClient, type NodeCallsServer } from '../../../proto/rpc/calls.ts';
import type { StoreView } from '../../store/view.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import { cutOff } from '../../../proto/streams/frames.ts';
import { deadlines } from '../../deadlines.ts';

/** Calls in flight from one manager to one node. */
export const maxNodeCalls = 32;
/** A call with a shorter deadline is a poll, which rather does without a slow node. */
const extensibleMs = 5000;
const resendMs = 250;

export interface CallBrokerParts {
  /** Id of this manager's node. */
  readonly nodeId: NodeId;
  readonly view: () => Pick<StoreView, 'node' | 'clusterId'>;
  readonly clock: Clock;
  /** The channel to the other manager that has the node's session, if there is one. */
  readonly managerOf: (nodeId: NodeId) => RpcChannel | undefined;
  /**
   * Returns a signal that aborts when the dispatcher session ends.
   *
   * @throws ShoalError `notFound` if it is not the node's current session
   */
  readonly sessionSignal: (sessionId: string, call: ServerCall) => AbortSignal;
}

interface PendingCall extends PromiseWithResolvers<CallResult> {
  /** How often the node has asked for more time. */
  extensions: number;
}

/** One `ListenCalls` stream. */
interface Listener {
  /** Calls that the node has not received yet. */
  readonly unsent: Set<NodeCall>;
  readonly unanswered: Map<string, PendingCall>;
  readonly wakeup: Wakeup;
}

/** Carries unary calls from this manager to any node: over the node's session, or through the manager that has the session. */
export class CallBroker implements NodeCallsServer {
  readonly #parts: CallBrokerParts;
  readonly #listeners = new Map<NodeId, Listener>();
  #callCount = 0;

  constructor(parts: CallBrokerParts) {
    this.#parts = parts;
  }

  /** See `ClusterApi.channelTo`. */
  channelTo(nodeId: NodeId): RpcChannel {
    return {
      unary: async (method, value, { signal, deadlineMs = limits.rpcUnaryMs }) => {
        const request = method.encodeRequest(value);
        if (request.length > limits.nodeCallBytes)
          throw new ShoalError('limitExceeded', 'the request to the node is too large');
        const managerId = this.#parts.nodeId;
        const clusterId = this.#parts.view().clusterId() ?? '';
        const call = newNodeCall({
          method: method.name,
          request,
          deadlineMs,
          managerId,
          clusterId,
        });
        const { response, errorCode, errorMessage } = await this.#send(nodeId, call, signal);
        if (errorCode === '') return method.decodeResponse(response);
        throw new ShoalError(isErrorCode(errorCode) ? errorCode : 'internal', errorMessage);
      },
      serverStream: () => {
        throw new ShoalError('notImplemented', 'nodes serve only unary calls');
      },
    };
  }

  /** The channel to the manager that has the node's session, unless this one has it. */
  otherManagerOf(nodeId: NodeId): RpcChannel | undefined {
    return this.#listeners.has(nodeId) ? undefined : this.#parts.managerOf(nodeId);
  }

  async *listenCalls(request: ListenCallsRequest, call: ServerCall): AsyncIterable<NodeCall> {
    const { nodeId } = call.peer;
    const session = this.#parts.sessionSignal(request.sessionId, call);
    const signal = AbortSignal.any([call.signal, session]);
    const listener: Listener = { unsent: new Set(), unanswered: new Map(), wakeup: new Wakeup() };
    this.#listeners.set(nodeId, listener);
    try {
      while (!signal.aborted) {
        for (const next of listener.unsent) {
          listener.unsent.delete(next);
          yield next;
        }
        await listener.wakeup.wait(signal);
      }
      session.throwIfAborted();
    } finally {
      if (this.#listeners.get(nodeId) === listener) this.#listeners.delete(nodeId);
      for (const { reject } of listener.unanswered.values())
        reject(cutOff('the session of the node ended'));
    }
  }

  async answerCall(request: AnswerCallRequest, call: ServerCall): Promise<AnswerCallResponse> {
    this.#parts.sessionSignal(request.sessionId, call);
    const pending = this.#listeners.get(call.peer.nodeId)?.unanswered.get(request.callId);
    if (!request.isWorking) pending?.resolve(request.result ?? newCallResult());
    else if (pending !== undefined) pending.extensions += 1;
    return await Promise.resolve(newAnswerCallResponse());
  }

  async forwardCall(request: ForwardCallRequest, call: ServerCall): Promise<CallResult> {
    const managerId = call.peer.nodeId;
    // A certificate may outlive its node's manager role.
    if (this.#parts.view().node(managerId)?.lifecycle.role !== NodeRole.manager)
      throw new ShoalError('permissionDenied', 'the caller is not a manager of this cluster');
    const forwarded = newNodeCall({ ...request.call, managerId });
    return await this.#deliver(asId(request.nodeId), forwarded, call.signal);
  }

  /** Repeats a call that has not reached a ready node, which is probably moving its session to another manager. */
  async #send(nodeId: NodeId, call: NodeCall, signal: AbortSignal): Promise<CallResult> {
    const { clock, view } = this.#parts;
    for (let leftMs = deadlines.nextSessionMs; ; leftMs -= resendMs) {
      try {
        return await this.#route(nodeId, call, signal);
      } catch (error) {
        const isUnsent = isShoalError(error) && error.fields['noSession'] === true;
        if (!isUnsent || leftMs <= 0 || call.deadlineMs < extensibleMs) throw error;
        if (view().node(nodeId)?.status.state !== NodeState.nodeReady) throw error;
      }
      await untilStalled({ clock, durationMs: resendMs }, signal);
    }
  }

  async #route(nodeId: NodeId, call: NodeCall, signal: AbortSignal): Promise<CallResult> {
    const manager = this.otherManagerOf(nodeId);
    if (manager === undefined) return await this.#deliver(nodeId, call, signal);
    const request = newForwardCallRequest({ nodeId, call });
    // The other manager ends a call to a silent node.
    const deadlineMs = call.deadlineMs * (call.deadlineMs >= extensibleMs ? maxStretch : 1);
    return await nodeCallsClient(manager).forwardCall(request, { signal, deadlineMs });
  }

  async #deliver(nodeId: NodeId, unnamed: NodeCall, signal: AbortSignal): Promise<CallResult> {
    const listener = this.#listeners.get(nodeId);
    if (listener === undefined)
      throw new ShoalError(
        'unavailable',
        'the node has no session that takes calls, and may be reconnecting: try again, and see "shoal status" if this lasts',
        { fields: { noSession: true, isCutOff: true } },
      );
    if (listener.unanswered.size >= maxNodeCalls)
      throw new ShoalError('tooBusy', 'too many calls to the node are pending');
    signal.throwIfAborted();
    this.#callCount += 1;
    const mayExtend = unnamed.deadlineMs >= extensibleMs;
    const call = { ...unnamed, callId: String(this.#callCount), mayExtend };
    const pending = { ...Promise.withResolvers<CallResult>(), extensions: 0 };
    listener.unanswered.set(call.callId, pending);
    listener.unsent.add(call);
    listener.wakeup.notify();
    try {
      // A node asks three times in each period, and cannot hold a call for ever.
      const progress = (): number => Math.min(pending.extensions, mayExtend ? 3 * maxStretch : 0);
      const deadline = { clock: this.#parts.clock, durationMs: call.deadlineMs, signal, progress };
      return await withStallLimit(deadline, (inner) => awaitSignal(pending.promise, inner));
    } finally {
      listener.unsent.delete(call);
      listener.unanswered.delete(call.callId);
    }
  }
}
