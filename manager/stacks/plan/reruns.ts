// Decides whether a deploy repeats a migration that has not changed, because its work is gone or will be.
import {
  asMigration,
  volumeRolledBack,
  volumeWithout,
  type Migration,
} from '../data/rules/missed-jobs.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { hasImageVolumes } from '../../volumes/rules/slots.ts';
import { asId } from '../../../common/pure/ids.ts';
import { volumesOfService } from '../../volumes/rules/users.ts';
import type { PlanDraft } from './draft.ts';
import { checkTransition } from '../../volumes/transition/check.ts';
import type { ServiceChange } from '../../volumes/transition/transition.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { isPostgresMajor } from '../../../common/pure/volumes/database-versions.ts';
import { dataOfSpec, knownImages } from '../data/rules/data-record.ts';
import { databaseData, stepOf } from '../data/rules/database-changes.ts';

/** A service that the job depends on, whose change the plan's view already has. */

export function rerunCauses(
  { view, stack }: PlanDraft,
  job: ServiceRow,
  dependencies: readonly ServiceChange[],
): readonly string[] {
  const migration = job.job && asMigration(view, job);
  if (migration === undefined) return [];
  const volume = volumeWithout(view, migration) ?? volumeRolledBack(view, migration);
  if (volume !== undefined) return [`the data of ${volume} is older than its last run`];
  const hiding = checkTransition({ kind: 'deploy', view, stack, services: dependencies })
    .filter(({ hidesData }) => hidesData)
    .map(({ service }) => service);
  return dependencies
    .filter(
      (one) =>
        (hiding.includes(one.name) && !isUpgraded(view, stack, one)) ||
        mayLoseWork(view, migration, one),
    )
    .map(({ name }) => `${name} may lack the data of its last run`);
}

/** An upgrade brings PostgreSQL's data to its new path. */
function isUpgraded(view: StoreView, stack: string, { before, spec }: ServiceChange): boolean {
  const data = before && databaseData(view, dataOfSpec(view, before.current.spec), spec);
  const step = data && stepOf(knownImages(view, stack), data);
  return typeof step === 'object' && step.kind === 'upgrade' && isPostgresMajor(step);
}

function mayLoseWork(
  view: StoreView,
  migration: Migration,
  { id, before, restarts }: ServiceChange,
): boolean {
  const after = view.service(asId(id));
  if (before === undefined || after === undefined || after.job !== undefined) return false;
  const had = volumesOfService(view, before);
  const has = volumesOfService(view, after);
  if (had.some((name) => !has.includes(name))) return true;
  if (had.length > 0)
    return (
      hasImageVolumes(view, before.current.spec) &&
      imageOf(before.current.spec) !== imageOf(after.current.spec)
    );
  if (migration.volumes.some((name) => !has.includes(name))) return false;
  // Without any volume, the data lies in the container.
  const tasks = view.tasksOfService(after.id).filter(isLive);
  return (
    restarts || (tasks.length === 1 && tasks.every((one) => one.createdAtMs > migration.endedAtMs))
  );
}
