import type { Clock } from '../../../common/ports/clock.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { encodeObservedNode, newObservation } from '../../../proto/gen/managers.ts';
import type { Observation, ObservedNode } from '../../../proto/gen/managers.ts';
import { batches } from './batches.ts';
import { Feed } from './feed.ts';

/** Batching delay for session state sent to a peer manager, in milliseconds. */
const coalesceMs = 20;

export interface ObservationStream {
  readonly clock: Clock;
  /** Returns the nodes that currently have a session with this manager. */
  readonly sessions: () => readonly NodeId[];
  readonly observed: (nodeId: NodeId) => ObservedNode;
  /** The feeds of all open observation streams. This stream registers its own while it runs. */
  readonly feeds: Set<Feed<NodeId>>;
}

/**
 * Streams the state of this manager's sessions to a peer: first all nodes, then those with a new
 * heartbeat, acknowledgement or disconnect, until `signal` aborts.
 */
export async function* streamObservations(
  { clock, sessions, observed, feeds }: ObservationStream,
  signal: AbortSignal,
): AsyncIterable<Observation> {
  const feed = new Feed<NodeId>(() => undefined);
  feeds.add(feed);
  try {
    yield* messagesOf(sessions().map(observed), true);
    while (!signal.aborted) {
      await feed.wait(signal);
      await clock.sleep(coalesceMs, signal).catch(() => undefined);
      if (!signal.aborted) yield* messagesOf(feed.take().map(observed), false);
    }
  } finally {
    feeds.delete(feed);
  }
}

function* messagesOf(nodes: readonly ObservedNode[], complete: boolean): Iterable<Observation> {
  for (const { rows, isLast } of batches(nodes, (node) => encodeObservedNode(node).length)) {
    yield newObservation({ complete, last: isLast, nodes: rows });
  }
}
