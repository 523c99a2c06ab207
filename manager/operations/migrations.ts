// A release's migration stops no task, but other jobs and one-offs must not work on the data at the same time.
import { type Release, StepState, Table } from '../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { isScheduled } from '../specs/services/cron-labels.ts';
import { hasJobCompleted } from '../specs/services/job.ts';
import { isChanged, isMember, partsOf, serviceOfPart } from '../stacks/rules/stack.ts';
import { isJobSpec } from '../store/job.ts';
import { type PartRow, stackKey } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';

/** True for a job that runs when a deploy writes it. */
export function isMigration(spec: ServiceSpec | undefined): boolean {
  return spec !== undefined && isJobSpec(spec) && !isScheduled(spec);
}

/** The jobs that the release runs. A rollback runs none. */
export function migrationsOf(view: StoreView, release: Release): readonly PartRow[] {
  if (release.rollbackTo > 0) return [];
  return partsOf(view, release).filter(
    (part) => isMember(part) && isChanged(part) && isMigration(part.spec.service),
  );
}

/**
 * The ids of the jobs and one-offs that may not start: all of the stack's until the migrations have completed or are rolled back, and then those
 * that still have their old version. Shoal cannot tell which data a migration changes, because its database may be outside the cluster.
 */
export function heldByMigrations(
  view: StoreView,
  stack: string,
  release: Release,
): readonly string[] {
  const migrations = migrationsOf(view, release);
  if (migrations.length === 0) return [];
  const isWritten = ({ step }: PartRow): boolean => step?.state === StepState.stepWritten;
  const hasCompleted = (part: PartRow): boolean => {
    const service = serviceOfPart(view, part);
    return isWritten(part) && service !== undefined && hasJobCompleted(service);
  };
  const outdated = partsOf(view, release).filter((part) => isChanged(part) && !isWritten(part));
  const services =
    release.failure === undefined && migrations.every(hasCompleted)
      ? outdated.flatMap((part) => serviceOfPart(view, part) ?? [])
      : view.rowsBy(Table.services, stackKey(stack));
  return services.filter(({ job }) => job).map(({ id }) => id);
}
