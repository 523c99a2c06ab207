import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import type { Random } from '../../common/pure/random.ts';
import type { ProposerPort } from '../proposer/port.ts';
import type { Decider } from '../store/decider.ts';
import type { PendingView } from '../store/pending-view.ts';
import type { Watcher } from '../store/watch.ts';
import type { TrafficChange } from '../traffic/traffic-table.ts';
import type { LoopMetrics } from './metrics.ts';

export interface LoopOptions {
  /**
   * A fixed row budget per decision, for deterministic runs. If undefined, the budget adapts to how
   * long decisions take.
   */
  readonly fixedBudgetRows: number | undefined;
}

export interface LoopPorts {
  /**
   * The deciders, in the order in which they see each event. They must not be shared with another
   * loop, because this one updates their derived indexes.
   */
  readonly deciders: readonly Decider[];
  readonly proposer: ProposerPort;
  /** Creates a pending view of the store with no change sets in flight. The loop closes it. */
  readonly pendingView: () => PendingView;
  /** Starts watching the store. `wake` is called when events are available. */
  readonly watch: (wake: () => void) => Watcher;
  /** Starts watching the traffic figures. Returns an unsubscribe function. */
  readonly watchTraffic?: (handler: (change: TrafficChange) => void) => () => void;
  /** Yields to the event loop, and resolves when the control loop may continue. */
  readonly turn: (signal: AbortSignal) => Promise<void>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: LoopMetrics;
  readonly options: LoopOptions;
}
