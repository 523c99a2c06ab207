// A rollback that a user asks for is a new release with the specs of an earlier one.
import { ShoalError } from '../../../common/pure/errors.ts';
import { VerbLabel } from '../../../common/pure/labels/labels.ts';
import {
  type PartDependency,
  DataPhase,
  PartAction,
  Table,
  type Release,
  type DataRollback,
} from '../../../proto/gen/objects.ts';
import type { ReleaseDependency } from '../../../proto/http/release-request.ts';
import type { StackPlan } from '../../../proto/http/stacks.ts';
import { appliedReleases } from '../rules/compose-dependencies.ts';
import {
  currentRelease,
  isMember,
  keptReleases,
  partsOf,
  previousRelease,
  heldReleases,
  serviceOfPart,
} from '../rules/stack.ts';
import type { PartRow, StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { planQuestion } from '../../../proto/http/plan-questions.ts';
import type { Goal, PlanContext } from '../plan/plan.ts';
import { checkTransition } from '../../volumes/transition/check.ts';
import { backwardTransition } from '../../volumes/transition/of-release.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { onStack, rulingOn } from '../../operations/ruling.ts';
import { isScheduled } from '../../specs/services/cron-labels.ts';
import { databasesToKeep } from './rules/kept-databases.ts';
import { turnWarnings } from '../busy.ts';
import { withKeptObjects } from './kept-objects.ts';
import { withPortsAsToday } from '../plan/ports.ts';

/** @throws ShoalError `notFound` if the release is not kept */
export function rollbackTarget(
  view: StoreView,
  name: string,
  stack: StackRow | undefined,
  { to, mayBeHeld }: { readonly to: number | undefined; readonly mayBeHeld: boolean },
): Release {
  const kept = stack === undefined ? [] : keptReleases(stack.releases);
  const held = stack && mayBeHeld ? heldReleases(stack.releases) : [];
  const all = [...kept, ...held.filter((one) => partsOf(view, one).length > 0)];
  const target = to ? all.find((one) => one.number === to) : stack && previousRelease(view, stack);
  if (target !== undefined) return target;
  const numbers = kept.map(({ number }) => number).join(', ') || 'none';
  const except = kept.some((one) => one.isForOneOff)
    ? ', except to start the dependencies of "compose run"'
    : '';
  const message = to
    ? `stack ${name} cannot return to release ${to}: the releases that succeeded and are kept are ${numbers}`
    : `stack ${name} has no earlier release that succeeded and is kept${except}`;
  throw new ShoalError('notFound', message);
}

/** Names the release that a rollback returns to. */
export function withTarget(plan: StackPlan, target: Release, data?: DataRollback): StackPlan {
  const Message = `${plan.Stack} returns to release ${target.number}`;
  return { ...plan, Data: data && instantOf(data), Warnings: [...plan.Warnings, { Message }] };
}

/** Two people may react to one alert. The second plain rollback would bring back what the first has removed. */
export function undoingQuestions(
  stack: StackRow | undefined,
  target: Release,
): StackPlan['Questions'] {
  const current = currentRelease(stack);
  if (!current?.rollbackTo || target.number <= current.rollbackTo) return [];
  const Text = `${current.actor} has already rolled back to release ${current.rollbackTo}. This undoes that, and brings back release ${target.number}.`;
  return [planQuestion('second-rollback', Text)];
}

function instantOf({ before, atMs }: DataRollback): StackPlan['Data'] {
  return { Before: before, Time: formatRfc3339(atMs) };
}

/** @param members the services of a data rollback */
export function goalOfRelease(
  context: PlanContext,
  release: Release,
  members?: readonly PartRow[],
): Goal {
  const found = beforeUpdate(context, release);
  // The command in a schedule's message may be run days later.
  const later = appliedReleases(context.stored.row(Table.stacks, context.draft.stack)).find(
    (one) =>
      one.number > release.number &&
      !one.isUpdate &&
      !one.isCheckpointOnly &&
      !one.rollbackTo &&
      !one.isForOneOff,
  );
  if (found.length > 0 && later) {
    const Text = `This also undoes release ${later.number}, a deploy that followed the image update.`;
    context.draft.ask('later-deploy', Text);
  }
  const parts = found.length > 0 ? found : partsOf(context.stored, release);
  const asFound = (part: PartRow): PartRow => {
    const { service } = (
      found.find((one) => isMember(one) && one.spec.name === part.spec.name) ?? part
    ).spec;
    return { ...part, spec: { ...part.spec, service } };
  };
  const services = (members?.map(asFound) ?? parts.filter(isMember)).flatMap(
    ({ spec: { name, service, dependsOn }, variables }) => {
      if (service === undefined) return [];
      const spec =
        members || release.isRemoved ? withKeptObjects(context.draft, service, context) : service;
      const labels = new Map(spec.labels);
      // Only an image update stores these marks, which were no part of that version.
      if (release.isUpdate || found.length > 0)
        for (const mark of Object.values(VerbLabel)) labels.delete(mark);
      return {
        name,
        spec: withPortsAsToday(context.draft, name, { ...spec, labels }),
        dependsOn: dependsOn.map(dependencyOf),
        pull: false,
        variables,
      };
    },
  );
  const orphans = parts.filter(({ spec }) => spec.action === PartAction.partOrphan);
  return { services, spared: orphans.flatMap(({ spec }) => spec.service?.name ?? []), prune: true };
}

export function dependencyOf(dependency: PartDependency): ReleaseDependency {
  const { name, condition, required, restart } = dependency;
  const Condition = condition as ReleaseDependency['Condition'];
  return { Service: name, Condition, Required: required, Restart: restart };
}

/** The services as an image update after the release has found them: with changes by hand, and with those that a partial deploy left out. */
function beforeUpdate({ stored, draft }: PlanContext, release: Release): readonly PartRow[] {
  const next = appliedReleases(stored.row(Table.stacks, draft.stack)).findLast(
    (one) => one.number > release.number && !one.isCheckpointOnly,
  );
  return (next?.isUpdate && !release.isRemoved ? partsOf(stored, next) : []).map((one) => ({
    ...one,
    spec: { ...one.spec, service: one.before ?? one.spec.service },
  }));
}

/** Says what a rollback does to the release in progress. */
export function stopPlan(
  view: StoreView,
  stack: string,
  active: Release,
  nowMs: number,
): StackPlan {
  const Data = active.data?.phase === DataPhase.dataSwapped ? instantOf(active.data) : undefined;
  const held = Data
    ? '; the services that it has not started stay STOPPED: see "shoal status"'
    : '';
  const jobs =
    active.hasFallback && !active.failure ? partsOf(view, active).filter(({ step }) => step) : [];
  const stops = jobs
    .flatMap((part) => serviceOfPart(view, part) ?? [])
    .filter(({ current }) => !isScheduled(current.spec));
  const wanted = {
    ...onStack(
      'rollback',
      stack,
      stops.map(({ id }) => id),
    ),
    stacks: [],
  };
  const row = view.row(Table.stacks, stack);
  const kept = row && active.hasFallback ? databasesToKeep(view, row, active, nowMs) : [];
  const Warnings = [
    { Message: stopText(row, active) + held },
    ...kept.map(({ text }) => ({ Message: text })),
    ...hiddenByStop(view, stack, active),
    ...turnWarnings(rulingOn(view, wanted)),
  ];
  const lists = { Services: [], Creates: [], Questions: [], Errors: [], Warnings };
  return { Stack: stack, Basis: active.id, Unchanged: false, ...lists, Data };
}

function stopText(stack: StackRow | undefined, active: Release): string {
  const stopped = `release ${active.number} is in progress, and is stopped`;
  if (!active.hasFallback) return stopped;
  const current = currentRelease(stack);
  return `${stopped} and rolled back${current ? ` to release ${current.number}` : ''}`;
}

/** Names the data that the rollback of the release in progress hides. Like an automatic rollback, it asks nothing. */
function hiddenByStop(view: StoreView, stack: string, active: Release): StackPlan['Warnings'] {
  if (!active.hasFallback || active.failure) return [];
  return checkTransition(backwardTransition(view, stack, active))
    .filter(({ hidesData }) => hidesData)
    .map(({ text }) => ({ Message: text }));
}
