import { isActiveRun } from '../../store/job.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { Slot } from '../slot/slot.ts';

/**
 * Splits a slot by run. All runs of a job use the same slots, but each run has its own restart
 * attempts and its own history. The slot of any other service is returned as one.
 */
export function splitByRun(slot: Slot): readonly Slot[] {
  if (slot.tasks.every((task) => task.jobIteration === 0)) return [slot];
  const runs = Map.groupBy(slot.tasks, (task) => task.jobIteration);
  return [...runs].map(([jobIteration, tasks]) => ({ ...slot, jobIteration, tasks }));
}

/** The parts of a slot to which the restart policy applies. For a job, those of its active runs. */
export function restartableSlots({ job }: ServiceRow, slot: Slot): readonly Slot[] {
  if (job === undefined) return [slot];
  return splitByRun(slot).filter(({ jobIteration = 0 }) =>
    job.runs.some((run) => run.iteration === jobIteration && isActiveRun(run)),
  );
}
