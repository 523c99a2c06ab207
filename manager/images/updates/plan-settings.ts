// What a deploy stores for later image updates. No spec holds it, so a new schedule restarts no task and repeats no job.
import type { Actor } from '../../../common/ports/identity.ts';
import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { parseUpdateSchedule } from '../../../common/pure/images/update-schedule.ts';
import { encodeUpdateSettings, newUpdateSettings, Table } from '../../../proto/gen/objects.ts';
import type { Project } from '../../../proto/ports/stack-api.ts';
import type { StoreView } from '../../store/view.ts';
import { withErrors } from '../../stacks/plan/checked-plan.ts';
import type { Planned } from '../../stacks/plan/plan.ts';

interface Context {
  readonly view: StoreView;
  readonly calendar: Calendar;
  readonly actor: Actor;
}

export function planSettings(
  { view, calendar, actor }: Context,
  planned: Planned,
  project: Project,
): Planned {
  if (project.oneOff || project.isForOneOff) return planned;
  const stack = view.row(Table.stacks, planned.plan.Stack);
  const known = stack?.memory.updates ?? newUpdateSettings();
  // A request without `Updates` keeps the schedules, which then have its rights.
  const schedules = project.updates
    ? new Map(Object.entries(project.updates.Schedules))
    : known.schedules;
  // No token is named `local` or has a colon in its name.
  const isToken = schedules.size > 0 && actor.kind === 'user' && !/^local$|:/.test(actor.name);
  const next = newUpdateSettings({
    ...project.checkpointLimits,
    checkpoint: project.updates ? (project.updates.Checkpoint ?? '') : known.checkpoint,
    schedules,
    services: project.updates?.Services ?? [],
    ...(isToken && {
      tokenName: actor.name,
      tokenId: view.named(Table.apiTokens, actor.name)[0]?.id ?? '',
    }),
  });
  const isSame = equalBytes(encodeUpdateSettings(known), encodeUpdateSettings(next));
  const updates = isSame ? undefined : next;
  if (schedules.size + known.schedules.size === 0) return { ...planned, updates };
  const errors = [...new Set(schedules.values())].flatMap(
    (text) => whyInvalid(view, calendar, text) ?? [],
  );
  const names = [...new Set([...schedules.keys(), ...known.schedules.keys()])];
  const changed = names.filter((name) => schedules.get(name) !== known.schedules.get(name));
  const lines = [...Map.groupBy(changed, (name) => schedules.get(name) ?? 'off')].map(
    ([text, all]) => `image updates of ${shortList(all)}: ${text}`,
  );
  if (
    changed.some((name) => schedules.has(name)) &&
    view.rows(Table.notifiers).every(({ spec }) => spec.type === 'heartbeat')
  )
    lines.push('no message about an update is sent until you run "shoal notify add"');
  const isTemporary = planned.plan.Preview ?? planned.copy ?? stack?.memory.copy;
  const Schedules = isTemporary ? ['a preview or a copy gets no scheduled image updates'] : lines;
  const notes = errors.map((error) => ({ Message: `x-shoal.updates: ${error}` }));
  return { ...planned, updates, plan: withErrors({ ...planned.plan, Schedules }, notes) };
}

function whyInvalid(view: StoreView, calendar: Calendar, text: string): string | undefined {
  const schedule = parseUpdateSchedule(text);
  if (typeof schedule === 'string') return schedule;
  if (schedule.mode !== 'apply') return undefined;
  const { kind } = calendar.next(schedule.start, view.clusterMs);
  if (kind === 'badTimeZone')
    return `${schedule.start.timeZone} is no time zone: give a name such as Europe/Berlin`;
  return kind === 'at'
    ? undefined
    : 'give its days as a list or a range, such as Sat,Sun or Mon-Fri';
}
