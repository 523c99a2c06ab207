import { Table } from '../../../proto/gen/objects.ts';
import { migrationsOf, missedJobRemedy, volumeWithout } from '../../releases/missed-jobs.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { serviceSubject, type Finding, type ProblemSources } from './finding.ts';

/** Migrations that a restore has undone, unless the stack was rolled back as well. */
export function missedJobFindings({ view }: ProblemSources): readonly Finding[] {
  if (view.rows(Table.volumes).every(({ home }) => home.missedRuns.length === 0)) return [];
  return view
    .rows(Table.stacks)
    .flatMap(({ id }) => migrationsOf(view, id))
    .flatMap((migration) => {
      const [{ job, endedAtMs }, volume] = [migration, volumeWithout(view, migration)];
      if (volume === undefined || job.current.writtenAtMs > endedAtMs) return [];
      return {
        kind: 'job-undone',
        subject: serviceSubject(job),
        cause: `the data of ${describeVolume(volume)} is older than the last run of job ${job.current.spec.name}`,
        remedy: missedJobRemedy(job),
      };
    });
}
