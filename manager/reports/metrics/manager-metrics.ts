import {
  noMetrics,
  type Metrics,
  type MetricSpec,
  type Sample,
} from '../../../common/ports/metrics.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import type { Leadership } from '../../consensus/port.ts';
import type { Proposer } from '../../proposer/proposer.ts';
import type { StoreView } from '../../store/view.ts';
import { clusterSamples } from './cluster-samples.ts';
import { problemSamples } from './problem-samples.ts';
import { volumeSamples } from './volume-samples.ts';

const isLeader: MetricSpec = {
  name: 'shoal_raft_leader',
  help: '1 while this manager is the leader, 0 otherwise.',
};
const hasLeader: MetricSpec = {
  name: 'shoal_raft_has_leader',
  help: '1 while this manager knows a leader, 0 otherwise.',
};
const term: MetricSpec = { name: 'shoal_raft_term', help: 'The Raft term of this manager.' };
const voters: MetricSpec = { name: 'shoal_raft_voters', help: 'Managers that vote.' };
const reachableVoters: MetricSpec = {
  name: 'shoal_raft_reachable_voters',
  help: 'Voters that this manager is connected to, itself included.',
};
const leaderChanges: MetricSpec = {
  name: 'shoal_raft_leader_changes_total',
  help: 'How often this manager saw the leadership pass to a different manager.',
};

export interface ManagerMetricsParts {
  readonly metrics?: Metrics;
  readonly nodeId: NodeId;
  readonly problems: () => Promise<readonly Problem[]>;
  readonly proposer: Pick<Proposer, 'view' | 'onLeadership'>;
  /** Returns the Raft ids of the voters. */
  readonly voters: () => readonly number[];
  readonly isAnswering: (nodeId: NodeId) => boolean;
}

/**
 * Exports this manager's view of Raft until it is disposed. The leader also exports the state of
 * services and nodes; followers do not, so that a sum over all managers counts nothing twice.
 */
export class ManagerMetrics implements Disposable {
  readonly #ends: readonly (() => void)[];
  #leadership: Leadership = { term: 0, leader: undefined, self: false };
  /** The most recent leader, which is kept during an election. */
  #lastLeader: number | undefined;

  constructor(parts: ManagerMetricsParts) {
    const { metrics = noMetrics, proposer } = parts;
    const countChanges = metrics.counter(leaderChanges);
    this.#ends = [
      proposer.onLeadership((leadership) => {
        const before = this.#lastLeader;
        this.#leadership = leadership;
        this.#lastLeader = leadership.leader ?? before;
        if (before !== undefined && before !== this.#lastLeader) countChanges(1);
      }),
      metrics.gauge(isLeader, () => Number(this.#leadership.self)),
      metrics.gauge(hasLeader, () => Number(this.#leadership.leader !== undefined)),
      metrics.gauge(term, () => this.#leadership.term),
      metrics.gauge(voters, () => parts.voters().length),
      metrics.gauge(reachableVoters, () => countReachable(parts)),
      metrics.collector(async () =>
        this.#leadership.self ? leaderSamples(proposer.view, await parts.problems()) : [],
      ),
    ];
  }

  [Symbol.dispose](): void {
    for (const end of this.#ends) end();
  }
}

function* leaderSamples(view: StoreView, problems: readonly Problem[]): Generator<Sample> {
  yield* clusterSamples(view);
  yield* volumeSamples(view);
  yield* problemSamples(view, problems);
}

function countReachable(parts: ManagerMetricsParts): number {
  const raftIds = parts.voters();
  return parts.proposer.view
    .nodes()
    .filter(({ lifecycle }) => raftIds.includes(lifecycle.raftId))
    .filter(({ id }) => id === parts.nodeId || parts.isAnswering(id)).length;
}
