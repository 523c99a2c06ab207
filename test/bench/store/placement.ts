// Measures how long the control loop takes to assign the tasks of one service. `node test/bench/store/placement.ts [tasks] [nodes]` prints it.
import { loadavg } from 'node:os';
import { setImmediate as turn } from 'node:timers/promises';

import { NodeClock } from '../../../common/platform/clock.ts';
import { noMetrics } from '../../../common/ports/metrics.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { ControlLoop } from '../../../manager/loop/control-loop.ts';
import { loopMetrics } from '../../../manager/loop/metrics.ts';
import { standardDeciders } from '../../../manager/deciders.ts';
import type { Decider } from '../../../manager/store/decider.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { PendingView } from '../../../manager/store/pending-view.ts';
import type { TaskRow } from '../../../manager/store/rows.ts';
import { Store } from '../../../manager/store/store.ts';
import { isPlaced, isUnplaced } from '../../../manager/store/task-state.ts';
import {
  newNode,
  newNodeDescription,
  newNodeStatus,
  newService,
  NodeState,
} from '../../../proto/gen/objects.ts';
import { newServiceSpec } from '../../../proto/gen/specs.ts';
import { silentLog } from '../../lib/api-fixture.ts';
import { parseCommand, parseServiceSpec } from '../../lib/deciders/decider-words.ts';
import { apply, TurnProposer } from './waiting.ts';
import { entry, newIds } from './workload.ts';

interface Size {
  readonly tasks: number;
  readonly nodes: number;
}

interface Figures {
  readonly wallMs: number;
  /** CPU time of the main thread during the placement, in milliseconds. */
  readonly cpuMs: number;
  /** The part of `wallMs` spent in the deciders. The rest is the loop and the store. */
  readonly decidingMs: number;
  /** The distinct numbers of tasks that the nodes received. */
  readonly tasksPerNode: readonly number[];
}

export interface PlacementBench extends Size {
  /** Figures for the scheduler alone, from pending tasks until all assignments are applied. */
  readonly scheduler: Figures;
  /**
   * Figures for all controllers, from a service without tasks until all assignments are applied.
   */
  readonly all: Figures;
}

/** The control loop counts as idle after this many event-loop iterations without a change set. */
const restTurns = 200;

export async function measurePlacement(size: Size): Promise<PlacementBench> {
  const store = cluster(size);
  const others = standardDeciders().filter((decider) => !isScheduler(decider));
  await leadUntil(store, others, size, isUnplaced);
  const scheduler = await leadUntil(store, standardDeciders().filter(isScheduler), size, isPlaced);
  const all = await leadUntil(cluster(size), standardDeciders(), size, isPlaced);
  return { ...size, scheduler, all };
}

function isScheduler({ name }: Decider): boolean {
  return name === 'scheduler';
}

/** A store with ready nodes and one service that has a constraint and a memory reservation. */
function cluster({ tasks, nodes }: Size): Store {
  const store = new Store();
  for (const id of newIds(nodes)) {
    const description = newNodeDescription({
      hostname: id,
      engineAvailable: true,
      memoryBytes: 2 ** 36,
    });
    const status = newNodeStatus({ state: NodeState.nodeReady, description });
    apply(store, entry({ ops: [createOp({ kind: 'node', value: newNode({ id, status }) })] }));
  }
  const { options } = parseCommand(
    `service replicas=${tasks} image=bench:1 memory=64 constraints=node.hostname!=none`,
  );
  const spec = newServiceSpec({ name: 'web', ...parseServiceSpec(options) });
  const value = newService({ id: newIds(1).join(), spec });
  apply(store, entry({ ops: [createOp({ kind: 'service', value })] }));
  return store;
}

/** Runs a control loop until all tasks in the store meet `isDone`. */
async function leadUntil(
  store: Store,
  deciders: readonly Decider[],
  { tasks }: Size,
  isDone: (task: TaskRow) => boolean,
): Promise<Figures> {
  const controller = new AbortController();
  const proposer = new TurnProposer(store);
  const started = readClocks();
  let ended = started;
  let decidingMs = 0;
  const loop = new ControlLoop({
    deciders,
    proposer,
    pendingView: () => new PendingView(store),
    watch: (wake) => store.watch(undefined, wake),
    turn: () => turn(),
    clock: new NodeClock(),
    random: seededRandom(store.view.revision),
    log: silentLog,
    metrics: {
      ...loopMetrics(
        noMetrics,
        deciders.map(({ name }) => name),
      ),
      settled: () => {
        ended = readClocks();
      },
      decided: (_, tookMs) => {
        decidingMs += tookMs;
      },
    },
    options: { fixedBudgetRows: undefined },
  });
  const leading = loop.lead(1, controller.signal);
  // The tasks are counted only when the loop is at rest, so that counting is not measured.
  const isOver = (): boolean => {
    const rows = store.view.services().flatMap(({ id }) => store.view.tasksOfService(id));
    return rows.length === tasks && rows.every(isDone);
  };
  for (let before; before !== ended || !isOver();) {
    before = ended;
    for (let turns = 0; turns < restTurns; turns += 1) await turn();
  }
  controller.abort();
  await leading.catch(() => undefined);
  const counts = store.view.nodes().map(({ id }) => store.view.tasksOfNode(id).length);
  return {
    wallMs: ended.wallMs - started.wallMs,
    cpuMs: ended.cpuMs - started.cpuMs,
    decidingMs,
    tasksPerNode: [...new Set(counts)],
  };
}

function readClocks(): { readonly wallMs: number; readonly cpuMs: number } {
  const { user, system } = process.threadCpuUsage();
  return { wallMs: performance.now(), cpuMs: (user + system) / 1000 };
}

export function describePlacement({ tasks, nodes, scheduler, all }: PlacementBench): string {
  const times = ({ wallMs, cpuMs, decidingMs }: Figures): string =>
    `${wallMs.toFixed(0)} ms (${cpuMs.toFixed(0)} ms of processor time, ${decidingMs.toFixed(0)} ms deciding)`;
  return `${tasks} tasks on ${nodes} nodes: scheduler ${times(scheduler)}; all controllers ${times(all)}; load ${loadavg()[0]?.toFixed(1)}`;
}

if (import.meta.main) {
  const tasks = Number(process.argv[2] ?? 10_000);
  const nodes = Number(process.argv[3] ?? tasks / 20);
  console.log(describePlacement(await measurePlacement({ tasks, nodes })));
}
