// Finds the jobs of a stack, such as migrations, whose work its data lacks.
import { replacedAtMs } from '../../../../common/pure/backups/replaced-content.ts';
import {
  JobRunState,
  Table,
  type Release,
  type ReleasePartSpec,
  type VolumeHome,
  type VolumeOperation,
} from '../../../../proto/gen/objects.ts';
import { isScheduled } from '../../../specs/services/cron-labels.ts';
import { latestRun } from '../../../specs/services/job.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';
import { volumeRow, volumesOfService } from '../../../volumes/rules/users.ts';
import { setAsideBy } from '../../rollback/rules/data-rollback.ts';
import {
  currentRelease,
  isMember,
  keptReleases,
  partsOf,
  serviceOfPart,
  stackOf,
} from '../../rules/stack.ts';
import { isRestoring } from '../../../store/cluster-restore.ts';
import type { VolumeRow } from '../../../store/tables/volumes.ts';

/** A completed job that other services of its stack wait for. */
export interface Migration {
  readonly job: ServiceRow;
  /** Identifies the job's last run in `VolumeHome.missedRuns`. */
  readonly runId: string;
  readonly endedAtMs: number;
  /** The volumes of the job and of all that it depends on. Without dependencies or volumes, those of the whole stack. */
  readonly volumes: readonly string[];
}

export function migrationsOf(view: StoreView, stack: string): readonly Migration[] {
  return migrationsIn(view, currentRelease(view.row(Table.stacks, stack)));
}

/** Also finds a job that has left the project for a few releases. */
export function asMigration(view: StoreView, job: ServiceRow): Migration | undefined {
  const stack = view.row(Table.stacks, stackOf(job.current.spec));
  const kept = stack ? keptReleases(stack.releases) : [];
  const run = latestRun(job);
  // A first release that has failed stays in place, and keeps no record of its dependencies.
  if (
    stack &&
    kept.length === 0 &&
    run?.state === JobRunState.runComplete &&
    !isScheduled(job.current.spec)
  )
    return {
      job,
      runId: `${job.id}/${run.iteration}`,
      endedAtMs: run.endedAtMs,
      volumes: stack.memory.volumes,
    };
  return kept
    .flatMap((release) => migrationsIn(view, release))
    .findLast((one) => one.job.id === job.id);
}

function migrationsIn(view: StoreView, release: Release | undefined): readonly Migration[] {
  const parts = (release === undefined ? [] : partsOf(view, release)).filter(isMember);
  const awaited = new Set(parts.flatMap(({ spec }) => dependenciesOf(spec)));
  const volumesIn = (some: typeof parts): readonly string[] =>
    some.flatMap((part) => volumesOfService(view, serviceOfPart(view, part)));
  return parts.flatMap((part) => {
    const job = awaited.has(part.spec.name) ? serviceOfPart(view, part) : undefined;
    const run = job && !isScheduled(job.current.spec) ? latestRun(job) : undefined;
    if (job === undefined || run?.state !== JobRunState.runComplete) return [];
    const reached = new Set([part]);
    for (const { spec } of reached)
      for (const one of parts) if (dependenciesOf(spec).includes(one.spec.name)) reached.add(one);
    const own = volumesIn([...reached]);
    const volumes = own.length === 0 && reached.size === 1 ? volumesIn(parts) : own;
    return { job, runId: `${job.id}/${run.iteration}`, endedAtMs: run.endedAtMs, volumes };
  });
}

/** The migrations whose work the volume's data of that time lacks: the later ones, and those that a restore had undone by then. */
export function migrationsAfter(
  view: StoreView,
  volume: string,
  timeMs: number,
): readonly Migration[] {
  const { missedRuns = [], missedSinceMs = 0 } = volumeRow(view, volume)?.home ?? {};
  const undone = missedSinceMs > 0 && timeMs > missedSinceMs ? missedRuns : [];
  return view
    .rows(Table.stacks)
    .flatMap(({ id }) => migrationsOf(view, id))
    .filter(({ volumes }) => volumes.includes(volume))
    .filter(({ runId, endedAtMs }) => endedAtMs > timeMs || undone.includes(runId));
}

/** The fields of the home of a volume whose data lacks these runs from now on. */
export function missedFields(
  view: StoreView,
  volume: string,
  missedRuns: readonly string[],
  nowMs: number,
): Pick<VolumeHome, 'missedRuns' | 'missedSinceMs'> {
  if (missedRuns.length === 0) return { missedRuns, missedSinceMs: 0 };
  const { missedRuns: before = [], missedSinceMs = 0 } = volumeRow(view, volume)?.home ?? {};
  const isContinued = missedSinceMs > 0 && missedRuns.every((run) => before.includes(run));
  return { missedRuns, missedSinceMs: isContinued ? missedSinceMs : nowMs };
}

/** The value of `missedRuns` for a volume that returns to that time. */
export function runsAfter(view: StoreView, volume: string, timeMs: number): readonly string[] {
  return migrationsAfter(view, volume, timeMs).map(({ runId }) => runId);
}

/** What a user must know before the volume returns to that time. */
export function missedJobNotes(view: StoreView, volume: string, timeMs: number): readonly string[] {
  return migrationsAfter(view, volume, timeMs).map(
    ({ job }) =>
      `That data is older than the last run of job ${job.current.spec.name}. Afterwards, ${missedJobRemedy(job)}.`,
  );
}

export function missedJobRemedy({ current: { spec } }: ServiceRow): string {
  return `repeat the run with "shoal job run ${spec.name}", or find the release of that time in "shoal stack history ${stackOf(spec)}", and give its number to "shoal stack rollback ${stackOf(spec)}"`;
}

/** A volume that has returned to a time before the migration. */
export function volumeWithout(view: StoreView, { runId, volumes }: Migration): string | undefined {
  return volumes.find((name) => volumeRow(view, name)?.home.missedRuns.includes(runId));
}

/** A volume from which a data rollback has removed the job's work, if a plain rollback has since brought that version of the job back. */
export function volumeRolledBack(view: StoreView, migration: Migration): string | undefined {
  const { job, endedAtMs, volumes } = migration;
  const stack = view.row(Table.stacks, stackOf(job.current.spec));
  const current = currentRelease(stack);
  const last = stack && current && setAsideBy(stack, current);
  if (!last?.data || endedAtMs <= last.data.atMs || endedAtMs > last.endedAtMs) return undefined;
  if (job.current.writtenAtMs < last.endedAtMs) return undefined;
  return last.data.volumes.find(({ name }) => volumes.includes(name))?.name;
}

function dependenciesOf({ dependsOn }: ReleasePartSpec): readonly string[] {
  return dependsOn.map(({ name }) => name);
}

/** The value of `missedRuns` at the end of a restore, which may have waited for a migration. */
export function runsUndoneBy(
  view: StoreView,
  volume: string,
  operation: VolumeOperation,
): readonly string[] {
  const { restored, replacedId, startedAtMs, missedRuns, rollbackOf, source } = operation;
  if (rollbackOf !== '' || source !== undefined || isRestoring(view)) return missedRuns;
  const timeMs = restored?.atMs ?? replacedAtMs(replacedId) ?? startedAtMs;
  return [...new Set([...missedRuns, ...runsAfter(view, volume, timeMs)])];
}

/** What a user must know after a restore of the volume. */
export function undoneJobNotes(view: StoreView, { id, home }: VolumeRow): readonly string[] {
  return (home.missedRuns.length === 0 ? [] : migrationsAfter(view, id, 0))
    .filter(({ runId }) => home.missedRuns.includes(runId))
    .map(
      ({ job }) =>
        `the restore undid the last run of job ${job.current.spec.name}: ${missedJobRemedy(job)}`,
    );
}
