import { dayMs } from '../../../common/pure/images/update-schedule.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { dueImage, triedText } from '../../images/updates/rules/checks.ts';
import { whyUnauthorized } from '../../images/updates/rules/obstacles.ts';
import { watchedGroups } from '../../images/updates/rules/tags.ts';
import { updateCommand } from '../../images/updates/rules/views.ts';
import type { Finding, ProblemSources } from './finding.ts';

const failingMsMin = 3 * dayMs;
/** The next day's window may find that an obstacle has passed. */
const heldMsMin = dayMs;

/** Update schedules whose lookups keep failing, that have lost their rights, or that hold an image back. */
export function imageUpdateFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  return watchedGroups(view).flatMap((group): Finding[] => {
    const { stack: id, tag, check, schedule } = group;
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
    if (why) {
      const cause = `${id} gets no image updates, because ${why}`;
      return [{ ...about, cause, remedy: 'deploy the stack again' }];
    }
    // A failed image has had its own problem, and a person may have rolled it back on purpose.
    const held = dueImage(view, group, nowMs);
    if (!held?.obstacle || held.obstacle === triedText) return [];
    if (nowMs < held.changedAtMs + heldMsMin) return [];
    const cause = `the schedule of ${id} holds back a new image of ${tag}: ${held.obstacle}`;
    const remedy = `run "${updateCommand(view, id, tag)}", or set x-shoal.updates to notify`;
    return [{ ...about, cause, remedy, sinceMs: held.changedAtMs + heldMsMin }];
  });
}
