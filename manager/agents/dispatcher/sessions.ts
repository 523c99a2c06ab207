import { ShoalError } from '../../../common/pure/errors.ts';
import type { NodeId, TaskId } from '../../../common/pure/ids.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { ServerCall } from '../../../common/ports/rpc.ts';
import { newHeartbeatRequest, type HeartbeatRequest } from '../../../proto/gen/dispatcher.ts';
import type { NodeDescription } from '../../../proto/gen/objects.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { EndpointProgress } from './endpoint-stream.ts';
import { nodeFeed, type Feed } from './feed.ts';

/** The session of one node's agent with this manager. */
export interface NodeSession {
  readonly id: string;
  readonly nodeId: NodeId;
  /** The pending changes of the session's open streams, one feed per stream. */
  readonly feeds: Set<Feed<unknown>>;
  /** The member of `feeds` that belongs to the `Session` stream. */
  readonly stateFeed: Feed<NodeId>;
  /** The subset of `feeds` that belongs to assignment streams. */
  readonly taskFeeds: Set<Feed<TaskId>>;
  /** Progress of the session's newest endpoint stream; undefined before the first one opens. */
  endpoints: EndpointProgress | undefined;
  /** The last heartbeat, and when it came. An empty one stands for the opening of the session. */
  heartbeat: HeartbeatRequest;
  heardAtMs: number;
  /** The heartbeat period at that time. */
  periodMs?: number;
  /** True until the node's `ready` status is written. Only then does the node learn `id`. */
  isOpening: boolean;
  /** True while the node is asked for extra heartbeats. */
  isSuspected: boolean;
  /** The description that opened the session, while the store lacks its warnings. */
  unwritten: NodeDescription | undefined;
  /** Aborted when the session ends, with the error that its streams return to the agent. */
  readonly ended: AbortController;
}

export interface SessionsParts {
  readonly clock: Clock;
  readonly newSessionId: () => string;
}

/**
 * The agent sessions of this manager. A node has at most one: a new session fences the old one.
 *
 * An ended session stays in the table until its `Session` RPC returns and calls `close`.
 */
export class Sessions {
  readonly #parts: SessionsParts;
  readonly #sessions = new Map<NodeId, NodeSession>();
  #isSuspended = false;
  #acceptedSinceMs: number;

  constructor(parts: SessionsParts) {
    this.#parts = parts;
    this.#acceptedSinceMs = parts.clock.nowMs();
  }

  /** True while this manager refuses agent sessions because it has no leader. */
  get isSuspended(): boolean {
    return this.#isSuspended;
  }

  /** When this manager started or last resumed accepting sessions, on the monotonic clock. */
  get acceptedSinceMs(): number {
    return this.#acceptedSinceMs;
  }

  /** Ends all sessions, so that the agents reconnect to a manager that has a leader. */
  suspend(): void {
    this.#isSuspended = true;
    this.endAll('this manager has lost contact with the leader');
  }

  resume(): void {
    if (this.#isSuspended) this.#acceptedSinceMs = this.#parts.clock.nowMs();
    this.#isSuspended = false;
  }

  get(nodeId: NodeId): NodeSession | undefined {
    return this.#sessions.get(nodeId);
  }

  has(nodeId: NodeId): boolean {
    return this.#sessions.has(nodeId);
  }

  nodeIds(): NodeId[] {
    return [...this.#sessions.keys()];
  }

  /**
   * Returns the calling node's session.
   * @throws ShoalError `notFound` if `sessionId` is not the node's current session, or has ended
   */
  current(sessionId: string, call: ServerCall): NodeSession {
    const session = this.#sessions.get(call.peer.nodeId);
    if (session === undefined || session.id !== sessionId || session.ended.signal.aborted) {
      throw new ShoalError('notFound', 'session is not known');
    }
    return session;
  }

  /** Opens a session for the node and ends its previous one. */
  open(nodeId: NodeId): NodeSession {
    this.end(nodeId, 'a newer session of this node took over');
    const stateFeed = nodeFeed(nodeId);
    const session = {
      id: this.#parts.newSessionId(),
      nodeId,
      feeds: new Set<Feed<unknown>>([stateFeed]),
      stateFeed,
      taskFeeds: new Set<Feed<TaskId>>(),
      endpoints: undefined,
      heartbeat: newHeartbeatRequest(),
      heardAtMs: this.#parts.clock.nowMs(),
      isOpening: true,
      isSuspected: false,
      unwritten: undefined,
      ended: new AbortController(),
    };
    this.#sessions.set(nodeId, session);
    return session;
  }

  /** Ends the session and removes it. Returns false if a newer session had already replaced it. */
  close(session: NodeSession): boolean {
    endSession(session, 'the session ended');
    if (this.#sessions.get(session.nodeId) !== session) return false;
    return this.#sessions.delete(session.nodeId);
  }

  /** Ends the node's session, if it has one. */
  end(nodeId: NodeId, reason: string): void {
    const session = this.#sessions.get(nodeId);
    if (session !== undefined) endSession(session, reason);
  }

  endAll(reason: string): void {
    for (const session of this.#sessions.values()) endSession(session, reason);
  }

  /** Passes a store event to the feed of every open stream. */
  note(event: StoreEvent): void {
    for (const { feeds } of this.#sessions.values()) for (const feed of feeds) feed.note(event);
  }
}

/** Fails the session's streams with `unavailable`, which makes the agent reconnect. */
export function endSession(session: NodeSession, reason: string): void {
  session.ended.abort(new ShoalError('unavailable', reason));
}

/** Runs a stream that reads `feed`, until the RPC is cancelled or the session ends. */
export async function* streamInSession<Key, Message>(
  session: NodeSession,
  feed: Feed<Key>,
  call: ServerCall,
  stream: (signal: AbortSignal) => AsyncIterable<Message>,
): AsyncIterable<Message> {
  session.feeds.add(feed);
  try {
    yield* stream(AbortSignal.any([call.signal, session.ended.signal]));
    session.ended.signal.throwIfAborted();
  } finally {
    session.feeds.delete(feed);
  }
}
