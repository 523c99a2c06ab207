import { awaitedByDrain } from '../../../manager/operations/turns.ts';
import { isAtWork } from '../../../manager/operations/work.ts';
import { activeRelease } from '../../../manager/stacks/rules/stack.ts';
import { isLive, isTerminal, taskError } from '../../../manager/store/task-state.ts';
import type { StoreView } from '../../../manager/store/view.ts';
import { activeOperation, begunOperation } from '../../../manager/volumes/rules/changes.ts';
import { JobTrigger, Table } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import type { WalkCluster } from '../../walk/cluster.ts';
import { aftermathMs } from '../../walk/excuses.ts';
import type { World } from '../world.ts';

const pollMs = 1000;
/** How long something may wait while nothing is in its way. The tasks that a volume operation has stopped start in this time. */
const idleMs = 150_000;
/** A cron run that starts this long after a wait has begun should have been held back. */
const holdMs = 10_000;

type Waiter = 'release' | 'volume operation' | 'job' | 'drain';

interface Wait {
  /** Cluster time. */
  readonly beganAtMs: number;
  /** When it last had a reason to wait. */
  blockedMs: number;
}

/** Checks invariant C18: every wait ends. Only work that makes progress is a reason to wait, so a cycle of waits fails, and so does starvation by cron. */
export class Waits {
  readonly #world: World;
  readonly #cluster: WalkCluster;
  /** By the waiter's kind and name. */
  #waits = new Map<string, Wait>();

  constructor(world: World, cluster: WalkCluster) {
    this.#world = world;
    this.#cluster = cluster;
  }

  async run(): Promise<void> {
    for (; ; await this.#world.sleep(pollMs)) {
      const view = this.#world.manager?.view;
      if (view !== undefined) this.#check(view);
    }
  }

  #check(view: StoreView): void {
    const cluster = this.#cluster;
    const nowMs = this.#cluster.nowMs();
    const waits = new Map<string, Wait>();
    for (const [kind, name] of waitersIn(view)) {
      const key = `${kind} ${name}`;
      const wait = this.#waits.get(key) ?? { beganAtMs: view.clusterMs, blockedMs: nowMs };
      waits.set(key, wait);
      const isFaulty = cluster.faultsSince(nowMs - aftermathMs).length > 0;
      const isBlocked = hasProgress(view, wait.beganAtMs);
      if (isBlocked || kind !== 'release') cluster.reached(`a ${kind} waited`);
      if (isFaulty || isBlocked) wait.blockedMs = nowMs;
      if (nowMs - wait.blockedMs > idleMs)
        cluster.fail('C18', `a ${kind}`, `the ${key} waits, and nothing is in its way`);
    }
    this.#waits = waits;
  }
}

function* waitersIn(view: StoreView): Iterable<readonly [Waiter, string]> {
  for (const stack of view.rows(Table.stacks))
    if (isWaiting(view, stack)) yield ['release', `${activeRelease(stack).number} of ${stack.id}`];
  for (const row of view.rows(Table.volumes))
    if (activeOperation(row) && !begunOperation(row)) yield ['volume operation', `of ${row.id}`];
  for (const service of view.services())
    for (const task of view.tasksOfService(service.id).filter(isLive)) {
      const node = view.node(task.nodeId);
      const isDrained = node?.spec.availability === NodeAvailability.drain;
      if (isDrained && awaitedByDrain(view, node.id, service)) yield ['drain', `of ${node.id}`];
      if (service.job && !node && /^waiting for (?:release|the) /.test(taskError(task, view)))
        yield ['job', service.current.spec.name];
    }
}

/** A release also counts while it fetches its images. */
function isWaiting(view: StoreView, stack): boolean {
  const release = activeRelease(stack);
  return !!release && !isAtWork(view, release);
}

/** True if a release, a volume operation or a job is under way, other than a cron run that has overtaken the wait. */
function hasProgress(view: StoreView, waitedAtMs: number): boolean {
  const isRunning = ({ id, job }): boolean =>
    view.tasksOfService(id).some((task) => {
      const run = job?.runs.find(({ iteration }) => iteration === task.jobIteration);
      const isLate =
        run?.trigger === JobTrigger.bySchedule && run.startedAtMs > waitedAtMs + holdMs;
      return run && !isLate && task.nodeId !== '' && !isTerminal(task);
    });
  return (
    view.rows(Table.stacks).some((stack) => activeRelease(stack) && !isWaiting(view, stack)) ||
    view.rows(Table.volumes).some(begunOperation) ||
    view.services().some(isRunning)
  );
}
