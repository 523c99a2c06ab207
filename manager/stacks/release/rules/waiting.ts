import { asId } from '../../../../common/pure/ids.ts';
import { shortList } from '../../../../common/pure/text/phrases.ts';
import type { Release } from '../../../../proto/gen/objects.ts';
import { mustStop } from '../../../lifecycle/overlap.ts';
import { awaitedByRelease } from '../../../operations/turns.ts';
import { isScheduled } from '../../../specs/services/cron-labels.ts';
import { partsOf } from '../../rules/stack.ts';
import { isActiveRun, isJobSpec } from '../../../store/job.ts';
import type { TaskRow } from '../../../store/rows.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { isSettled, progressOf, type PartProgress } from './progress.ts';

/** Names the operation or the services that a running release waits for; empty if there are none. */
export function awaitedText(
  view: StoreView,
  stack: StackRow,
  release: Release,
  nowMs: number,
): string {
  const awaited = awaitedByRelease(view, stack, release, nowMs);
  if (awaited) return awaited.title;
  const open = progressOf(view, release, nowMs).filter((one) => !isSettled(one));
  return shortList(open.map(nameWithCause));
}

/** Leaves out the condition's message, which may name the objects of another stack. */
function nameWithCause({ part: { spec }, condition }: PartProgress): string {
  if (condition?.cause === 'node-down') return `${spec.name} (its node or engine is down)`;
  return condition?.cause === 'volume' ? `${spec.name} (its volume is not ready)` : spec.name;
}

/** The tasks of a failed release's jobs that were told to stop, and may write until their containers have exited. */
export function unexitedJobs(view: StoreView, release: Release): readonly TaskRow[] {
  return partsOf(view, release).flatMap(({ step, spec: { service, serviceId } }) => {
    if (!step || !service || !isJobSpec(service) || isScheduled(service)) return [];
    const id = asId<'service'>(serviceId);
    const runs = view.service(id)?.job?.runs.filter(isActiveRun) ?? [];
    return view
      .tasksOfService(id)
      .filter(
        (task) => mustStop(view, task) && !runs.some((run) => run.iteration === task.jobIteration),
      );
  });
}
