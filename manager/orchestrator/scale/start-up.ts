/** Tells the CPU use of a task's start from load. Nothing else marks the end of a start: a task may listen, and pass its check, long before. */

/** A task that has stayed below the target for this long has started. */
const calmMs = 3_000;
/** The bounds of the time after which a task counts as started although it has never been calm. */
const startUpMsMin = 15_000;
const startUpMsMax = 90_000;

export interface TaskCpu {
  /** Names one run of a task's container. */
  readonly run: string;
  readonly specVersion: number;
  /** How long the task has been running. */
  readonly ageMs: number;
  readonly percent: number;
}

/** Follows the starts of one service's tasks. */
export class StartUps {
  /** By run: the age since which it has been calm, or `started`. */
  #runs = new Map<string, number | 'started'>();
  /** The shortest start of each spec version. */
  readonly #shortestMs = new Map<number, number>();

  /** Takes a reading of the running tasks, and returns the CPU use of those that are still starting. */
  note(tasks: readonly TaskCpu[], target: number): number {
    const before = this.#runs;
    this.#runs = new Map();
    for (const version of this.#shortestMs.keys())
      if (!tasks.some(({ specVersion }) => specVersion === version))
        this.#shortestMs.delete(version);
    let starting = 0;
    for (const task of tasks) {
      const known = before.get(task.run);
      const state = known === 'started' ? known : this.#judge(task, known, target);
      if (state !== undefined) this.#runs.set(task.run, state);
      if (state === undefined) starting += task.percent;
    }
    return starting;
  }

  #judge(
    { specVersion, ageMs, percent }: TaskCpu,
    calmSinceMs: number | undefined,
    target: number,
  ): number | 'started' | undefined {
    const shortestMs = this.#shortestMs.get(specVersion) ?? Infinity;
    if (ageMs >= Math.min(startUpMsMax, Math.max(startUpMsMin, 2 * shortestMs))) return 'started';
    if (percent > target) return undefined;
    if (calmSinceMs === undefined || ageMs - calmSinceMs < calmMs) return calmSinceMs ?? ageMs;
    this.#shortestMs.set(specVersion, Math.min(shortestMs, calmSinceMs));
    return 'started';
  }
}
