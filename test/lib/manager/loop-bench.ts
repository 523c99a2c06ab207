import { actorName } from '../../../common/ports/identity.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { Allocator } from '../../../manager/allocator/allocator.ts';
import { ControlLoop } from '../../../manager/loop/control-loop.ts';
import type { LoopMetrics } from '../../../manager/loop/metrics.ts';
import { GlobalDecider } from '../../../manager/orchestrator/global/global.ts';
import { JobDecider } from '../../../manager/orchestrator/job/job.ts';
import { ReaperDecider } from '../../../manager/orchestrator/reaper/reaper.ts';
import { ReplicatedDecider } from '../../../manager/orchestrator/replicated/replicated.ts';
import { RestartDecider } from '../../../manager/orchestrator/restart/restart.ts';
import { UpdateDecider } from '../../../manager/orchestrator/update/update.ts';
import { hasRoom } from '../../../manager/scheduler/has-room.ts';
import type { ProposerPort, SetOutcome, SetRequest } from '../../../manager/proposer/port.ts';
import { Scheduler } from '../../../manager/scheduler/scheduler.ts';
import type { Decider } from '../../../manager/store/decider.ts';
import { PendingView } from '../../../manager/store/pending-view.ts';
import { taskState } from '../../../manager/store/task-state.ts';
import type { TrafficChange } from '../../../manager/traffic/traffic-table.ts';
import { DeciderRig } from '../deciders/decider-rig.ts';
import { VirtualClock } from '../fakes/virtual-clock.ts';
import { MoveDecider } from '../../../manager/orchestrator/move/move.ts';
import { RebalanceDecider } from '../../../manager/orchestrator/rebalance/rebalance.ts';
import { spreadPlanner } from '../../../manager/volumes/placement/rebalance-plan.ts';

/**
 * The outcome of a proposed change set. `lose answer` applies it and `lose set` does not; neither
 * reports a result.
 */
export type Fate = 'apply' | 'drop' | 'lose answer' | 'lose set';

/**
 * A proposer that applies each change set after 5 virtual milliseconds, unless the test makes it
 * drop the set or lose the result.
 */
class SlowProposer implements ProposerPort {
  readonly sets: SetRequest[] = [];
  fate: (set: SetRequest) => Fate = () => 'apply';
  isReachable = true;
  readonly #rig: DeciderRig;
  readonly #clock: VirtualClock;

  constructor(rig: DeciderRig, clock: VirtualClock) {
    this.#rig = rig;
    this.#clock = clock;
  }

  get view(): DeciderRig['view'] {
    return this.#rig.view;
  }

  async submit(set: SetRequest, signal: AbortSignal): Promise<SetOutcome> {
    this.sets.push(set);
    await this.#clock.sleep(5, signal);
    const fate = this.fate(set);
    if (fate === 'drop') return { kind: 'dropped', reason: 'tooBusy' };
    if (fate === 'lose set') return { kind: 'unknown' };
    this.#rig.fixture.wallMs = this.#clock.wallMs();
    const { outcome } = this.#rig.fixture.apply({ ...set, actor: actorName(set.actor) });
    return fate === 'lose answer' ? { kind: 'unknown' } : outcome;
  }

  async barrier(signal: AbortSignal): Promise<void> {
    await this.#clock.sleep(1, signal);
    if (!this.isReachable) throw new ShoalError('lostQuorum', 'no leader');
  }
}

/** A control loop over a real store, a slow proposer and a virtual clock. */
export class LoopBench {
  readonly rig = new DeciderRig();
  readonly clock = new VirtualClock();
  readonly proposer = new SlowProposer(this.rig, this.clock);
  readonly outcomes: string[] = [];
  /** The number of proposed sets at each point where the loop yielded. */
  readonly turns: number[] = [];
  /** Tells the loop that traffic figures have changed. */
  trafficChanged: (change: TrafficChange) => void = () => undefined;
  controller = new AbortController();
  /**
   * The control loop's random seed. It changes with each leadership, so that no id is generated
   * twice.
   */
  #seed = 6;
  #ended: Promise<void> = Promise.resolve();

  /** Starts a control loop that runs `deciders`, as a newly elected leader does. */
  lead(deciders: readonly Decider[] = allDeciders(), term = 1): void {
    const metrics: LoopMetrics = {
      decided: () => undefined,
      settled: (actor, outcome) => this.outcomes.push(`${actor} ${outcome}`),
      sliced: () => undefined,
      passed: () => undefined,
    };
    this.#seed += 1;
    const loop = new ControlLoop({
      deciders,
      proposer: this.proposer,
      pendingView: () => new PendingView(this.rig.fixture.store),
      watch: (wake) => this.rig.fixture.store.watch(undefined, wake),
      watchTraffic: (handler) => {
        this.trafficChanged = handler;
        return () => undefined;
      },
      turn: () => {
        this.turns.push(this.proposer.sets.length);
        return Promise.resolve();
      },
      clock: this.clock,
      random: seededRandom(this.#seed),
      log: { at: () => undefined },
      metrics,
      options: { fixedBudgetRows: 10_000 },
    });
    this.#ended = loop.lead(term, this.controller.signal);
  }

  async stop(): Promise<void> {
    this.controller.abort();
    await this.#ended;
  }

  states(service: string): string[] {
    return this.rig
      .tasks(service)
      .map((task) => `${task.slot} ${taskState(task)} ${task.desiredState} ${task.nodeId}`);
  }
}

/** The production deciders, in production order. */
export function allDeciders(): readonly Decider[] {
  return [
    new ReplicatedDecider(),
    new GlobalDecider(),
    new UpdateDecider(hasRoom),
    new RestartDecider(),
    new ReaperDecider(),
    new Allocator(),
    new Scheduler(),
    new JobDecider(),
    new MoveDecider(),
    new RebalanceDecider(hasRoom, spreadPlanner()),
  ];
}
