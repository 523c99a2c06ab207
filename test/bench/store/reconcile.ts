// Measures the control loop with the real deciders on a store of many tasks: the first full
// reconcile pass, and then the cost of one changed task.
import { NodeClock } from '../../../common/platform/clock.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { encodeBatch, newBatch, newChangeSet } from '../../../proto/gen/changeset.ts';
import { newTaskStatus, TaskState } from '../../../proto/gen/objects.ts';
import { actorName } from '../../../common/ports/identity.ts';
import { ControlLoop } from '../../../manager/loop/control-loop.ts';
import { loopMetrics } from '../../../manager/loop/metrics.ts';
import { standardDeciders } from '../../../manager/deciders.ts';
import type { ProposerPort, SetOutcome, SetRequest } from '../../../manager/proposer/port.ts';
import { homeOf, putOp } from '../../../manager/store/ops.ts';
import { PendingView } from '../../../manager/store/pending-view.ts';
import type { Store } from '../../../manager/store/store.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { PrometheusMetrics } from '../../../node/metrics/prometheus.ts';
import { silentLog } from '../../lib/api-fixture.ts';
import type { Slices, SliceFigures } from './slices.ts';
import { entry } from './workload.ts';

export interface ReconcileFigures {
  /** The first reconcile pass of a new leader, until the loop has checked every scope. */
  readonly pass: SliceFigures;
  /** The cost of one failed task after the JIT has warmed up, as in a long-running manager. */
  readonly change: ChangeFigures;
  /** The cost of one of the first failed tasks in a process, before the JIT has warmed up. */
  readonly firstChange: ChangeFigures;
  /** CPU time of counting one decision for Prometheus, microseconds; a change includes it. */
  readonly countUs: number;
}

/**
 * The mean cost of a task failure: applying it, and all the control loop's work, including the
 * replacement task.
 */
export interface ChangeFigures {
  /** CPU time per failed task, in milliseconds. */
  readonly ms: number;
  /** Change sets applied per failed task, including the one that reports the failure. */
  readonly sets: number;
}

const changedTasks = 200;
/** The number of task failures that warm up the JIT before the measurement. */
const warmingTasks = 2_000;
const countedDecisions = 100_000;

/** A proposer that commits at once, like a Raft log without latency. */
class InstantProposer implements ProposerPort {
  readonly #store: Store;

  constructor(store: Store) {
    this.#store = store;
  }

  get view(): StoreView {
    return this.#store.view;
  }

  submit(request: SetRequest): Promise<SetOutcome> {
    const set = newChangeSet({ ...request, actor: actorName(request.actor), term: 1 });
    const { outcome } = apply(this.#store, encodeBatch(newBatch({ sets: [set] })));
    if (outcome.kind === 'done') return Promise.resolve(outcome);
    return Promise.resolve({ kind: 'refused', refusal: outcome.refusal });
  }

  barrier(): Promise<void> {
    return Promise.resolve();
  }
}

function apply(store: Store, data: Uint8Array): ReturnType<Store['apply']>['results'][number] {
  const [result] = store.apply({ index: store.applied.index + 1, term: 1, data }).results;
  if (result === undefined) throw new Error('an entry of one set has one result');
  return result;
}

/** Runs a leader's control loop on `store`, which holds the tasks `ids`, and measures it. */
export async function measureReconcile(
  slices: Slices,
  store: Store,
  ids: readonly string[],
): Promise<ReconcileFigures> {
  const controller = new AbortController();
  let signs = 0;
  let end = slices.begin('pass');
  const deciders = standardDeciders();
  const names = deciders.map(({ name }) => name);
  const counted = loopMetrics(new PrometheusMetrics(), names);
  const loop = new ControlLoop({
    deciders,
    proposer: new InstantProposer(store),
    pendingView: () => new PendingView(store),
    watch: (wake) => store.watch(undefined, wake),
    turn: async () => {
      signs += 1;
      end();
      await slices.turn();
      end = slices.begin('pass');
    },
    clock: new NodeClock(),
    random: seededRandom(1),
    log: silentLog,
    metrics: {
      ...counted,
      decided: (decider, tookMs, sets) => {
        signs += 1;
        counted.decided(decider, tookMs, sets);
      },
    },
    options: { fixedBudgetRows: undefined },
  });
  const leading = loop.lead(1, controller.signal);
  const rest = async (): Promise<void> => {
    for (let before = -1; before !== signs;) {
      before = signs;
      for (let turns = 0; turns < 100; turns += 1) await slices.turn();
    }
  };
  await rest();
  const pass = slices.figures('pass');
  const [first = [], warming = [], last = []] = changesOf(ids);
  const measured = async (changes: readonly Uint8Array[]): Promise<ChangeFigures> =>
    await measureChanges(slices, store, changes, rest);
  const firstChange = await measured(first);
  await measured(warming);
  const change = await measured(last);
  controller.abort();
  await leading.catch(() => undefined);
  const started = process.threadCpuUsage();
  for (let n = 0; n < countedDecisions; n += 1) counted.decided('scheduler', n % 7, 0);
  const { user, system } = process.threadCpuUsage(started);
  return { pass, change, firstChange, countUs: (user + system) / countedDecisions };
}

/**
 * Builds task failures spread over all services: a few to measure cold, many to warm up the JIT,
 * and a few to measure warm.
 */
function changesOf(ids: readonly string[]): readonly Uint8Array[][] {
  const count = Math.min(ids.length, 2 * changedTasks + warmingTasks);
  const all = Array.from({ length: count }, (_, n) => {
    const id = ids[Math.floor((n * ids.length) / count)] ?? '';
    const value = newTaskStatus({ state: TaskState.failed, error: 'bench' });
    const op = putOp({ ...homeOf.taskStatus, key: id }, { kind: 'taskStatus', value });
    return entry({ ops: [op] });
  });
  return [
    all.slice(0, changedTasks),
    all.slice(changedTasks, -changedTasks),
    all.slice(-changedTasks),
  ];
}

async function measureChanges(
  slices: Slices,
  store: Store,
  changes: readonly Uint8Array[],
  rest: () => Promise<void>,
): Promise<ChangeFigures> {
  const all = async (change: (data: Uint8Array) => unknown): Promise<void> => {
    for (const data of changes) {
      change(data);
      for (let turns = 0; turns < 5; turns += 1) await slices.turn();
    }
    await rest();
  };
  const idleMs = await costOf(() => all(() => undefined));
  const before = store.applied.index;
  const tookMs = await costOf(() => all((data) => apply(store, data)));
  const sets = store.applied.index - before;
  return { ms: (tookMs - idleMs) / changes.length, sets: sets / changes.length };
}

async function costOf(work: () => Promise<void>): Promise<number> {
  const before = process.threadCpuUsage();
  await work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000;
}
