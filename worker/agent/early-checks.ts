import { orUndefined } from '../../common/run/failures.ts';
import type { ContainerView, Executor } from '../executor/contract.ts';

/** The pause grows by this much with each failed check. All checks together take about a minute. */
const pauseStepMs = 25;
const checksMax = 70;

/** Runs a starting task's health check ahead of the engine, whose first check may come only after a whole interval. */
export class EarlyChecks {
  #checksLeft = checksMax;
  #hasPassed = false;

  /** The container counts as healthy from a passed check until the engine has a verdict. */
  apply(container: ContainerView | undefined): ContainerView | undefined {
    const isAhead = this.#hasPassed && container?.health === 'starting';
    return isAhead ? { ...container, health: 'healthy' } : container;
  }

  /** Runs one check. Returns the pause before the next look at the task, or undefined once only the engine checks it. */
  async run(executor: Executor, taskId: string, signal: AbortSignal): Promise<number | undefined> {
    if (this.#checksLeft === 0) return undefined;
    this.#checksLeft -= 1;
    const result = await orUndefined(executor.checkHealth(taskId, signal));
    if (result === false) return (checksMax - this.#checksLeft) * pauseStepMs;
    // A check that hangs is not repeated, because its processes would pile up.
    this.#checksLeft = 0;
    this.#hasPassed = result === true;
    return 0;
  }
}
