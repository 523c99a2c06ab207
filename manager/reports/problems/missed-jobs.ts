import { Table } from '../../../proto/gen/objects.ts';
import { lastCommitted } from '../../stacks/rollback/rules/data-rollback.ts';
import {
  migrationsOf,
  missedJobRemedy,
  volumeRolledBack,
  volumeWithout,
} from '../../stacks/data/rules/missed-jobs.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { serviceSubject, type Finding, type ProblemSources } from './finding.ts';

/** Migrations that a restore has undone, unless the stack was rolled back as well. */
export function missedJobFindings({ view }: ProblemSources): readonly Finding[] {
  const hasMissed = view.rows(Table.volumes).some(({ home }) => home.missedRuns.length > 0);
  return view
    .rows(Table.stacks)
    .filter((stack) => hasMissed || lastCommitted(stack))
    .flatMap(({ id }) => migrationsOf(view, id))
    .flatMap((migration) => {
      const { job, endedAtMs } = migration;
      const volume =
        job.current.writtenAtMs > endedAtMs
          ? volumeRolledBack(view, migration)
          : volumeWithout(view, migration);
      if (volume === undefined) return [];
      return {
        kind: 'job-undone',
        subject: serviceSubject(job),
        cause: `the data of ${describeVolume(volume)} is older than the last run of job ${job.current.spec.name}`,
        remedy: missedJobRemedy(job),
      };
    });
}
