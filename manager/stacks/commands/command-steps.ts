// The change sets that carry out the commands of a stack. Each stores its progress, so a new leader continues.
import { asId } from '../../../common/pure/ids.ts';
import { VerbLabel } from '../../../common/pure/labels/labels.ts';
import type { CommandStep, StackCommand } from '../../../proto/gen/objects.ts';
import { removeKeepingGuards } from '../../controlapi/services/guards.ts';
import { removeServiceChange } from '../../controlapi/services/service.ts';
import { updateWrite } from '../../controlapi/services/update.ts';
import { serviceUpdateReason } from '../../reports/timeline/reasons.ts';
import type { Draft } from '../../store/decider.ts';
import { isStopped } from '../../store/replicas.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { awaitedBy, dueSteps, failureKeptMs, isAction, isKept } from './rules/commands.ts';
import { serviceCondition } from '../release/rules/current-condition.ts';
import {
  oneOffsOfStack,
  putReleases,
  readReleases,
  servicesOfStack,
  shortName,
  stackOf,
} from '../rules/stack.ts';
import { withoutHistory } from '../checkpoints/rules/held.ts';
import { noChange } from '../release/steps.ts';

/** The client of a `down` gets this long to remove the stack itself, which also reports on the volumes. */
const clientMs = 30_000;

export function nextCommandStep(
  view: StoreView,
  stack: StackRow,
  nowMs: number,
): Draft | undefined {
  for (const command of stack.releases.commands) {
    const idleMs = nowMs - command.changedAtMs;
    if (command.steps.length === 0 && idleMs > failureKeptMs)
      return stored(stack, { ...command, error: '' }, noChange);
    const step = dueSteps(command).find(
      (one) =>
        (!isAction(one, 'remove') || idleMs >= clientMs) && !awaitedBy(view, command, one, nowMs),
    );
    if (step === undefined) continue;
    const service = view.service(asId<'service'>(step.serviceId));
    // The holder of the lock may have removed the service, and ends the command itself.
    if (service === undefined && stack.releases.lock) continue;
    const rest = { ...command, steps: command.steps.filter((one) => one !== step) };
    if (isAction(step, 'remove')) {
      // Someone may have deployed the service again, with `docker stack deploy`.
      const isMeant =
        service &&
        (isStopped(service.current.spec) || service.current.version === step.specVersion);
      return removal(view, stack, { rest, nowMs }, isMeant ? service : undefined);
    }
    const next = { ...rest, changedAtMs: nowMs };
    const error = service && faultOf(view, service, step, nowMs);
    if (!error) return stored(stack, next, service ? marking(service, command, step) : noChange);
    return stored(stack, { ...next, steps: stepsAfterFault(next, step), error }, noChange);
  }
  return undefined;
}

/** The rest of the wave, and the starts of the sidecars that a restart has stopped early: nothing stays stopped that was to start again. */
function stepsAfterFault(
  { verb, steps }: StackCommand,
  { wave }: CommandStep,
): readonly CommandStep[] {
  const isBegun = ({ serviceId }: CommandStep): boolean =>
    !steps.some((one) => one.serviceId === serviceId && one.wave > wave && isAction(one, 'stop'));
  return steps.filter(
    (one) =>
      !isAction(one, 'await-up') && (one.wave === wave || (verb === 'restart' && isBegun(one))),
  );
}

function faultOf(
  view: StoreView,
  service: ServiceRow,
  step: CommandStep,
  nowMs: number,
): string | undefined {
  const { spec } = service.current;
  const name = shortName(stackOf(spec), spec);
  if (isAction(step, 'await-up') && serviceCondition(view, service, nowMs).State === 'failed')
    return `${name} has failed`;
  const tasks = isAction(step, 'check-hook') ? view.tasksOfService(service.id) : [];
  const fault = tasks.map(({ readiness }) => readiness?.stopFault).find(Boolean);
  return fault && `${name}: ${fault}`;
}

/** Sets or removes the labels of a stopped service. No admission may refuse the second half of a restart. */
function marking(service: ServiceRow, { stopTimeout }: StackCommand, step: CommandStep): Draft {
  const before = service.current.spec;
  if (!isAction(step, isStopped(before) ? 'start' : 'stop')) return noChange;
  const labels = new Map(before.labels);
  for (const name of [VerbLabel.stopped, VerbLabel.stopTimeout]) labels.delete(name);
  if (isAction(step, 'stop')) labels.set(VerbLabel.stopped, 'true');
  if (isAction(step, 'stop') && stopTimeout !== '') labels.set(VerbLabel.stopTimeout, stopTimeout);
  const spec = { ...before, labels };
  return { ...updateWrite(service, spec), reason: serviceUpdateReason(service, spec) };
}

/** Without a history, the clean-up removes the stack's networks and files. Volumes stay, because the user may have interrupted the command to save them. */
function removal(
  view: StoreView,
  stack: StackRow,
  { rest, nowMs }: { readonly rest: StackCommand; readonly nowMs: number },
  service?: ServiceRow,
): Draft {
  const change = service ? removeKeepingGuards(view, service) : noChange;
  const isLast =
    rest.steps.length === 0 &&
    servicesOfStack(view, stack.id).every(({ id }) => id === service?.id);
  if (rest.verb !== 'down' || !isLast) return stored(stack, rest, change);
  // The step stays due until the one-offs are gone.
  const [oneOff] = oneOffsOfStack(view, stack.id);
  if (oneOff !== undefined) {
    const { reason, reads, claims, ops } = removeServiceChange(view, oneOff.id);
    return { reason, reads: [...reads, readReleases(stack)], claims, ops };
  }
  const error = rest.withVolumes ? 'it was interrupted, so the volumes were kept' : '';
  return stored(stack, { ...rest, error }, change, withoutHistory(view, stack, nowMs));
}

function stored(
  stack: StackRow,
  next: StackCommand,
  { reason, reads, claims, ops }: Draft,
  more?: Partial<StackRow['releases']>,
): Draft {
  const commands = stack.releases.commands.map((one) => (one.id === next.id ? next : one));
  const progress = putReleases(stack, { ...more, commands: commands.filter(isKept) });
  return { reason, reads: [...reads, readReleases(stack)], claims, ops: [...ops, progress] };
}
