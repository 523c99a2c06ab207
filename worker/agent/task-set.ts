import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { unlessCode } from '../../common/run/failures.ts';
import { Semaphore } from '../../common/run/semaphore.ts';
import { type Assignment, type FoundIdentity } from '../../proto/gen/dispatcher.ts';
import { EarlyCheck, type TaskStatus } from '../../proto/gen/objects.ts';
import type { ContainerView, ExecutorEvent } from '../executor/contract.ts';
import { joinedReplica } from './shares.ts';
import type { NodeTaskParts } from './task-runner-parts.ts';
import { TaskRunner } from './task-runner.ts';
import { StartOrder } from './start-order.ts';

/**
 * Delay before the removal of orphaned containers is retried after an engine error, in
 * milliseconds.
 */
const orphanRetryMs = 2_000;

export interface TaskSetParts extends NodeTaskParts {
  /** Called when a task and its container have been removed. */
  readonly forget: (taskId: string) => void;
}

/** The tasks of this node: one runner each, fed by assignments and by engine events. */
export class TaskSet {
  readonly #parts: TaskSetParts;
  readonly #launches: Semaphore;
  readonly #removals: Semaphore;
  readonly #runners = new Map<string, TaskRunner>();
  readonly #order: StartOrder;
  #isRemovingOrphans = false;
  /**
   * True when another scan for orphaned containers is needed, because the current scan may miss
   * some.
   */
  #looksAgain = false;
  /**
   * True once the manager has sent the complete assignment list. From then on, a container without
   * a task is an orphan.
   */
  #knowsAll = false;

  constructor(parts: TaskSetParts) {
    this.#parts = parts;
    this.#order = new StartOrder({ ...parts, tasks: this.#runners });
    const turns = { clock: parts.clock, permitMs: limits.engineTurnMs };
    this.#launches = new Semaphore({ ...turns, width: limits.launchTurns });
    this.#removals = new Semaphore({ ...turns, width: limits.removalTurns });
  }

  /** The last reported status of every task on this node. */
  *reports(): Iterable<{ readonly taskId: string; readonly status: TaskStatus }> {
    for (const [taskId, runner] of this.#runners) yield { taskId, status: runner.status };
  }

  identityOf(taskId: string): FoundIdentity | undefined {
    return this.#runners.get(taskId)?.identity;
  }

  /** Runs a task that a manager has sent. */
  assign(assignment: Assignment, status: TaskStatus | undefined): void {
    this.adopt(assignment, status);
    this.#runners.get(assignment.taskId)?.confirm();
    this.#order.confirm();
  }

  /** Runs a task from the journal, which the managers may have given up since. */
  adopt(assignment: Assignment, status: TaskStatus | undefined): void {
    const known = this.#runners.get(assignment.taskId);
    if (known !== undefined) {
      known.update(assignment);
      return;
    }
    const turns = { launches: this.#launches, removals: this.#removals };
    const peers = (): Assignment[] => Array.from(this.#runners.values(), (one) => one.assignment);
    const joinedStartMs = (own: Assignment): number | undefined =>
      this.#runners.get(joinedReplica(own, peers())?.taskId ?? '')?.readiness.startMs;
    const hasPassedEarly = ({ taskId, pid }: ContainerView): boolean => {
      const target = this.#runners.get(taskId)?.status;
      return target?.pid === pid && target.readiness?.earlyCheck === EarlyCheck.earlyPassed;
    };
    const others = { order: this.#order, peers, joinedStartMs, hasPassedEarly };
    const parts = { ...this.#parts, ...turns, ...others };
    const runner = new TaskRunner(parts, assignment, status);
    this.#runners.set(assignment.taskId, runner);
    this.#parts.group.spawn(`task ${assignment.taskId}`, (signal) => this.#run(runner, signal));
  }

  remove(taskId: string): void {
    this.#runners.get(taskId)?.remove();
  }

  /** Removes every task that is not in `keep`. */
  removeOthers(keep: ReadonlySet<string>): void {
    for (const [taskId, runner] of this.#runners) if (!keep.has(taskId)) runner.remove();
  }

  handle(event: ExecutorEvent): void {
    if (event.kind === 'engine') this.#order.noteEngine(event.available);
    if (event.kind !== 'container') {
      for (const runner of this.#runners.values()) runner.kick();
      return;
    }
    const runner = this.#runners.get(event.taskId);
    if (runner !== undefined) runner.kick();
    else if (this.#knowsAll) this.#removeStray(event.taskId);
  }

  /**
   * Handles an event for a container without a task. A cancelled create call can still produce a
   * container after its task runner has ended, and no runner would remove it.
   */
  #removeStray(taskId: string): void {
    const { executor } = this.#parts;
    this.#parts.group.spawn('stray container', async (signal) => {
      try {
        const container = await executor.inspect(taskId, signal);
        if (container === undefined || this.#runners.has(taskId)) return;
      } catch (error) {
        if (!isShoalError(error)) throw error;
      }
      if (!signal.aborted) this.removeOrphans();
    });
  }

  /**
   * Removes this node's containers that belong to no assigned task, in the background. Call it only
   * after the manager has sent the complete assignment list.
   */
  removeOrphans(): void {
    this.#knowsAll = true;
    this.#looksAgain = true;
    if (this.#isRemovingOrphans) return;
    this.#isRemovingOrphans = true;
    this.#parts.group.spawn('orphans', async (signal) => {
      while (!signal.aborted && this.#looksAgain) {
        this.#looksAgain = false;
        if (await this.#removedAllOrphans(signal)) continue;
        this.#looksAgain = true;
        await this.#parts.clock.sleep(orphanRetryMs, signal).catch(() => undefined);
      }
      this.#isRemovingOrphans = false;
    });
  }

  /**
   * Removes orphaned containers and their secret files. Returns false when some remain and the
   * caller must retry.
   */
  async #removedAllOrphans(signal: AbortSignal): Promise<boolean> {
    const { executor, log } = this.#parts;
    let areGone = true;
    try {
      for (const { taskId } of await executor.list(signal)) {
        if (this.#runners.has(taskId)) continue;
        log.at('info', 'removing a container without a task', { taskId });
        if (!(await this.#removedOrphan(taskId, signal))) areGone = false;
      }
      await this.#parts.secrets.releaseOthers((taskId) => this.#runners.has(taskId));
      return areGone;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      return false;
    }
  }

  async #removedOrphan(taskId: string, signal: AbortSignal): Promise<boolean> {
    const { executor, databases } = this.#parts;
    try {
      if (databases !== undefined) {
        await unlessCode('engineRefused', executor.stop(taskId, 0, signal));
        const container = await executor.inspect(taskId, signal);
        if (container?.state === 'exited') await databases.checkpoint(container, signal);
      }
      await executor.remove(taskId, signal);
      return true;
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#parts.log.at('debug', 'cannot remove a container without a task; retrying', {
        taskId,
        error,
      });
      return false;
    }
  }

  async #run(runner: TaskRunner, signal: AbortSignal): Promise<void> {
    await runner.run(signal);
    if (signal.aborted) return;
    this.#runners.delete(runner.assignment.taskId);
    this.#order.forget(runner);
    this.#parts.forget(runner.assignment.taskId);
  }
}
