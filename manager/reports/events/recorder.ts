import type { ClusterEvent } from '../../../proto/ports/cluster-api.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { Store } from '../../store/store.ts';
import type { Watcher } from '../../store/watch.ts';
import type { Backlog } from './backlog.ts';
import { eventMessage, gapMessage } from './message.ts';

export interface RecorderParts {
  readonly store: Store;
  /** Converts a store event to the events that users see. */
  readonly describe: (event: StoreEvent, timeMs: number) => readonly ClusterEvent[];
}

/**
 * Adds the events of each applied log entry to a backlog. Every manager applies the same entries, so
 * every manager records the same messages with the same ids.
 *
 * Create it before the log is replayed: the replay restores the events that a restarted manager had
 * not published. A snapshot holds no events, so it raises the backlog's floor.
 */
export class EventRecorder implements Disposable {
  readonly #parts: RecorderParts;
  readonly #backlog: Backlog;
  readonly #watcher: Watcher;
  /** The cluster's incarnation after the previous entry; undefined before the first. */
  #incarnation: number | undefined;

  constructor(parts: RecorderParts, backlog: Backlog, recorded: () => void) {
    this.#parts = parts;
    this.#backlog = backlog;
    let steps = parts.store.appliedSteps;
    this.#watcher = parts.store.watch(undefined, () => {
      const take = this.#watcher.take();
      const incarnation = parts.store.view.cluster()?.lifecycle.incarnation ?? 0;
      if (take.kind === 'events') this.#record(take.events, incarnation);
      if (take.kind === 'resync' && steps === parts.store.appliedSteps)
        backlog.dropThrough({ incarnation, revision: take.revision + 1, index: 0 });
      steps = parts.store.appliedSteps;
      this.#incarnation = incarnation;
      if (backlog.size > 0) recorded();
    });
  }

  [Symbol.dispose](): void {
    this.#watcher.close();
  }

  #record(events: readonly StoreEvent[], incarnation: number): void {
    const { store, describe } = this.#parts;
    const clusterId = store.view.clusterId() ?? '';
    const timeMs = store.view.clusterMs;
    let position = { incarnation, revision: events[0]?.revision ?? 0, index: 0 };
    // A forced recovery may undo changes whose events were published.
    if (incarnation !== (this.#incarnation ?? incarnation))
      this.#backlog.add(gapMessage({ clusterId, position, timeMs, reason: 'recovery', serial: 0 }));
    for (const event of events) {
      for (const shown of describe(event, timeMs)) {
        const index = event.revision === position.revision ? position.index + 1 : 1;
        position = { incarnation, revision: event.revision, index };
        this.#backlog.add(eventMessage(clusterId, position, shown));
      }
    }
  }
}
