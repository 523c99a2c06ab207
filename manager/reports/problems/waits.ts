import { asId } from '../../../common/pure/ids.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ProblemSubject } from '../../../proto/http/problems.ts';
import { courseOf } from '../../lifecycle/course.ts';
import { activitiesOf } from '../../operations/activities.ts';
import type { Activity } from '../../operations/activity.ts';
import { awaitedByDrain, awaitedByRelease, awaitedByJob } from '../../operations/turns.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { awaitedByVolume } from '../../volumes/placement/turn.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { type ProblemSources, nodeSubject, volumeSubject, type Finding } from './finding.ts';

/** A shorter wait is the table of operations at work. */
const longWaitMs = 300_000;

/** Releases, volume operations and drains that have long waited for other work. */
export function waitFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  const finding = (
    second: Activity,
    subject: ProblemSubject,
    first: Activity | undefined,
  ): Finding[] => {
    const sinceMs = second.sinceMs + longWaitMs;
    if (!first || nowMs < sinceMs) return [];
    const remedy = first.ending ? `wait, or end ${first.title} with "${first.ending}"` : 'wait';
    const held = heldSchedules(view, second, nowMs);
    const cause = `${second.title} waits for ${first.title}${held && `, and holds back the schedule of ${held}`}`;
    return [{ kind: 'operation-waiting', subject, cause, remedy, sinceMs }];
  };
  return activitiesOf(view, nowMs).flatMap((one) => {
    const stack = view.row(Table.stacks, one.stack ?? '');
    if (stack && one.release) {
      const subject = { Type: 'stack', ID: stack.id, Name: stack.id } as const;
      return finding(one, subject, awaitedByRelease(view, stack, one.release, nowMs));
    }
    if (one.kind !== 'waiting' && one.kind !== 'waiting-backup') return [];
    const [name] = one.volumes ?? [];
    if (name !== undefined)
      return finding(one, volumeSubject(name), awaitedByVolume(view, volumeRow(view, name)));
    const node = view.node(asId<'node'>(one.id));
    if (node === undefined) return [];
    const kept = view
      .tasksOfNode(node.id)
      .find((task) => isLive(task) && courseOf(view, task).cause === 'work');
    const first = kept && awaitedByDrain(view, node.id, view.service(kept.serviceId));
    return finding(one, nodeSubject(node), first);
  });
}

function heldSchedules(view: StoreView, { id }: Activity, nowMs: number): string {
  const due = view.services().filter(({ job }) => job?.nextRunAtMs && job.nextRunAtMs <= nowMs);
  const held = due.filter((job) => awaitedByJob(view, job, 'cron', nowMs)?.id === id);
  return shortList(held.map(({ current }) => current.spec.name));
}
