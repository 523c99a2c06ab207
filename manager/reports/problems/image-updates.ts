import { dayMs } from '../../../common/pure/update-schedule.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { whyUnauthorized } from '../../releases/updates/obstacles.ts';
import { watchedGroups } from '../../releases/updates/tags.ts';
import type { Finding, ProblemSources } from './finding.ts';

const failingMsMin = 3 * dayMs;

/** Update schedules whose lookups keep failing, or that have lost their rights. */
export function imageUpdateFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  return watchedGroups(view).flatMap(({ stack: id, tag, check, schedule }): Finding[] => {
    const about = {
      kind: 'image-updates-failing',
      subject: { Type: 'stack', ID: id, Name: id },
    } as const;
    const sinceMs = (check?.failingSinceMs || Infinity) + failingMsMin;
    if (nowMs >= sinceMs) {
      const cause = `${tag} of ${id} could not be checked for three days: ${check?.error}`;
      return [{ ...about, cause, remedy: `fix that, and run "shoal outdated ${id}"`, sinceMs }];
    }
    const stack = view.row(Table.stacks, id);
    const why = stack && schedule.mode === 'apply' && whyUnauthorized(view, stack, nowMs);
    return why
      ? [
          {
            ...about,
            cause: `${id} gets no image updates, because ${why}`,
            remedy: 'deploy the stack again',
          },
        ]
      : [];
  });
}
