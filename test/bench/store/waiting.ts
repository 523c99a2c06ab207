// Measures what pending tasks cost a leader: creating them, and handling one more node. `node
// test/bench/store/waiting.ts [tasks]` prints it.
import { setImmediate as turn } from 'node:timers/promises';

import { NodeClock } from '../../../common/platform/clock.ts';
import { actorName } from '../../../common/ports/identity.ts';
import { noMetrics } from '../../../common/ports/metrics.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { ControlLoop } from '../../../manager/loop/control-loop.ts';
import { loopMetrics } from '../../../manager/loop/metrics.ts';
import { standardDeciders } from '../../../manager/deciders.ts';
import type { ProposerPort, SetOutcome, SetRequest } from '../../../manager/proposer/port.ts';
import { createOp } from '../../../manager/store/ops.ts';
import { PendingView } from '../../../manager/store/pending-view.ts';
import { Store } from '../../../manager/store/store.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { newNode, newNodeStatus, newService, NodeState } from '../../../proto/gen/objects.ts';
import {
  newContainerSpec,
  newPlacement,
  newReplicatedMode,
  newServiceMode,
  newServiceSpec,
  newTaskSpec,
} from '../../../proto/gen/specs.ts';
import { silentLog } from '../../lib/api-fixture.ts';
import { Slices, type SliceFigures } from './slices.ts';
import { entry, newIds } from './workload.ts';

export interface WaitingBench {
  readonly fill: PhaseFigures;
  readonly node: PhaseFigures;
}

export interface PhaseFigures {
  /** Total CPU time of the phase, in milliseconds. */
  readonly cpuMs: number;
  /** The number of change sets that the controllers proposed. */
  readonly sets: number;
  /** Durations of the main thread's event-loop iterations. */
  readonly turns: SliceFigures;
}

const replicas = 1000;
/** The control loop counts as idle after this many event-loop iterations without a decision. */
const restTurns = 200;

/**
 * A proposer that applies one change set per event-loop iteration, so that the control loop decides
 * with sets in flight, as it does over a Raft log.
 */
export class TurnProposer implements ProposerPort {
  readonly #store: Store;
  #last: Promise<void> = Promise.resolve();
  sets = 0;

  constructor(store: Store) {
    this.#store = store;
  }

  get view(): StoreView {
    return this.#store.view;
  }

  async submit(request: SetRequest): Promise<SetOutcome> {
    this.sets += 1;
    this.#last = this.#last.then(() => turn());
    await this.#last;
    const set = entry({ ...request, actor: actorName(request.actor), term: 1 });
    const outcome = apply(this.#store, set);
    return outcome.kind === 'done' ? outcome : { kind: 'refused', refusal: outcome.refusal };
  }

  barrier(): Promise<void> {
    return Promise.resolve();
  }
}

/** Creates `tasks` tasks that fit on no node, then adds one node, and measures both phases. */
export async function measureWaiting(tasks: number): Promise<WaitingBench> {
  const store = new Store();
  const controller = new AbortController();
  let decisions = 0;
  using slices = new Slices();
  const proposer = new TurnProposer(store);
  const deciders = standardDeciders();
  const names = deciders.map(({ name }) => name);
  const loop = new ControlLoop({
    deciders,
    proposer,
    pendingView: () => new PendingView(store),
    watch: (wake) => store.watch(undefined, wake),
    turn: () => turn(),
    clock: new NodeClock(),
    random: seededRandom(1),
    log: silentLog,
    metrics: {
      ...loopMetrics(noMetrics, names),
      decided: () => {
        decisions += 1;
      },
    },
    options: { fixedBudgetRows: undefined },
  });
  const measure = async (work: () => Promise<void>): Promise<PhaseFigures> => {
    slices.forget();
    const before = { cpu: process.threadCpuUsage(), sets: proposer.sets };
    await work();
    const { user, system } = process.threadCpuUsage(before.cpu);
    const sets = proposer.sets - before.sets;
    return { cpuMs: (user + system) / 1000, sets, turns: slices.figures('turn') };
  };
  const rest = async (): Promise<void> => {
    for (let before = -1; before !== decisions + proposer.sets;) {
      before = decisions + proposer.sets;
      for (let turns = 0; turns < restTurns; turns += 1) {
        const end = slices.begin('turn');
        await turn();
        end();
      }
    }
  };
  apply(store, node('n1'));
  const leading = loop.lead(1, controller.signal);
  const fill = await measure(async () => {
    for (const id of newIds(tasks / replicas)) {
      apply(store, service(id));
      await rest();
    }
  });
  const more = await measure(async () => {
    apply(store, node('n2'));
    await rest();
  });
  controller.abort();
  await leading.catch(() => undefined);
  return { fill, node: more };
}

export function apply(
  store: Store,
  data: Uint8Array,
): ReturnType<Store['apply']>['results'][0]['outcome'] {
  const [result] = store.apply({ index: store.applied.index + 1, term: 1, data }).results;
  if (result === undefined) throw new Error('an entry of one set has one result');
  return result.outcome;
}

function node(id: string): Uint8Array {
  const status = newNodeStatus({ state: NodeState.nodeReady });
  return entry({ ops: [createOp({ kind: 'node', value: newNode({ id, status }) })] });
}

function service(id: string): Uint8Array {
  const task = newTaskSpec({
    container: newContainerSpec({ image: 'bench:1' }),
    placement: newPlacement({ constraints: ['node.labels.nowhere==true'] }),
  });
  const mode = newServiceMode({
    mode: { kind: 'replicated', value: newReplicatedMode({ replicas }) },
  });
  const spec = newServiceSpec({ name: id, task, mode });
  return entry({ ops: [createOp({ kind: 'service', value: newService({ id, spec }) })] });
}

/** Formats the pending-task benchmark's results as text. */
export function describeWaiting(bench: WaitingBench): string {
  const phase = (name: string, { cpuMs, sets, turns }: PhaseFigures): string =>
    `${name}: ${cpuMs.toFixed(0)} ms, ${sets} sets; longest turn ${turns.longestMs.toFixed(1)} ms, ` +
    `all but one in a thousand at most ${turns.nearlyAllMs.toFixed(1)} ms`;
  return [phase('tasks that fit nowhere', bench.fill), phase('a node more', bench.node)].join('\n');
}

if (import.meta.main)
  console.log(describeWaiting(await measureWaiting(Number(process.argv[2] ?? 100_000))));
