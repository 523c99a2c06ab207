// The stored commands of a stack: what they wait for, and how a later request takes their services over.
import { asId } from '../../../../common/pure/ids.ts';
import { shortList } from '../../../../common/pure/text/phrases.ts';
import { Table, type CommandStep, type StackCommand } from '../../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../../proto/gen/specs.ts';
import type { ServiceCondition } from '../../../../proto/http/conditions.ts';
import type { CommandAction, CommandStatus } from '../../../../proto/http/stack-commands.ts';
import { hasReached } from '../../../../proto/http/stop-start.ts';
import { isStalled } from '../../../lifecycle/node-health.ts';
import type { Activity } from '../../../operations/activity.ts';
import { onStack, rulingOn } from '../../../operations/ruling.ts';
import { deployedStack } from '../../rules/deployed.ts';
import { joinedServiceIds } from '../../../specs/services/shares.ts';
import { isKeptStopped } from '../../rules/stopped.ts';
import { nodeIs } from '../../../store/node-status.ts';
import { isStopped } from '../../../store/replicas.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import { isLive, isPlaced } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { runtimeDependencies } from '../../rules/compose-dependencies.ts';
import { mayBeLoading } from '../../release/rules/condition.ts';
import { serviceCondition } from '../../release/rules/current-condition.ts';
import { networkGuests } from '../../plan/rules/network-guests.ts';
import { stackOf, isChanged, partsOf } from '../../rules/stack.ts';
import type { PartRow } from '../../../store/tables/stacks.ts';

/** How long a failed command is reported, unless another request follows. */
export const failureKeptMs = 86_400_000;

export function isAction({ action }: CommandStep, ...among: readonly CommandAction[]): boolean {
  return among.some((one) => one === action);
}

export function isKept({ steps, error }: StackCommand): boolean {
  return steps.length > 0 || error !== '';
}

/** True while a `compose restart` is yet to start the service. */
export function isBeingRestarted(view: StoreView, { id, current }: ServiceRow): boolean {
  const commands = deployedStack(view, current.spec)?.releases.commands ?? [];
  return commands.some(
    ({ verb, steps }) =>
      verb === 'restart' && steps.some((one) => one.serviceId === id && isAction(one, 'start')),
  );
}

/** The first step of each service in the first wave. */
export function dueSteps({ steps }: StackCommand): readonly CommandStep[] {
  return steps.filter(
    ({ wave, serviceId }, at) => wave === steps[0]?.wave && steps[at - 1]?.serviceId !== serviceId,
  );
}

/** Takes services away from the commands, and forgets the failed ones. A start waits out a release, whose rollback would stop the service again, and so does a restart that has not begun. */
export function withoutServices(
  commands: readonly StackCommand[],
  ids: readonly string[],
  by: 'command' | 'release',
): readonly StackCommand[] {
  const rest = ({ verb, steps }: StackCommand, step: CommandStep): CommandStep[] => {
    if (!ids.includes(step.serviceId)) return [step];
    if (by === 'command') return [];
    const isWhole =
      verb === 'restart' &&
      steps.some((one) => one.serviceId === step.serviceId && isAction(one, 'stop'));
    if (isAction(step, isWhole ? 'stop' : 'start'))
      return [{ ...step, action: 'await-release' }, step];
    return isWhole && !isAction(step, 'await-release') ? [step] : [];
  };
  return commands
    .map((one) => ({ ...one, steps: one.steps.flatMap((step) => rest(one, step)) }))
    .filter(({ steps }) => steps.length > 0);
}

/** The work for which the table lets a step wait. The second half of a restart counts as a start, so that nothing stays stopped. */
export function workBefore(
  view: StoreView,
  { verb }: StackCommand,
  step: CommandStep,
): Activity | undefined {
  const service = view.service(asId<'service'>(step.serviceId));
  const stops = isAction(step, 'stop');
  const isRestart = isAction(step, 'await-release') || (verb === 'restart' && stops);
  const kind = isRestart ? 'restart' : verb === 'start' || verb === 'restart' ? 'start' : 'stop';
  if (service === undefined) return undefined;
  const { spec } = service.current;
  // A release may need the service to start, and fails for that only if it has yet to write its spec.
  const isDue = (part: PartRow): boolean =>
    !part.step && isChanged(part) && part.spec.service?.name === spec.name;
  const owns = ({ release }: Activity): boolean =>
    kind === 'start' &&
    release !== undefined &&
    !release.data &&
    !partsOf(view, release).some(isDue);
  return rulingOn(view, { ...onStack(kind, stackOf(spec), stops ? [service.id] : []), owns })
    .awaited[0];
}

/** What a due step waits for; undefined if it can be taken. */
export function awaitedBy(
  view: StoreView,
  command: StackCommand,
  step: CommandStep,
  nowMs: number,
): string | undefined {
  const { verb, steps } = command;
  const service = view.service(asId<'service'>(step.serviceId));
  if (service === undefined) return undefined;
  const { spec } = service.current;
  const awaited = workBefore(view, command, step);
  if (awaited || isAction(step, 'await-release')) return awaited?.title;
  if (isAction(step, 'await-up')) {
    const condition = serviceCondition(view, service, nowMs);
    if (condition.State === 'failed') return undefined;
    const later = steps.filter(({ wave }) => wave > step.wave);
    if (hasReached(condition, 'up'))
      return isStillLoading(view, service, later) ? `${spec.name} to be healthy` : undefined;
    return yieldsToSidecar(view, spec, condition, later) ? undefined : `${spec.name} to start`;
  }
  if (isAction(step, 'start')) {
    // A sidecar would join the container that is about to stop.
    const targets = joinedServiceIds(view, spec);
    const isEarly = steps.some(
      (one) =>
        one.wave === step.wave && isAction(one, 'await-stop') && targets.includes(one.serviceId),
    );
    return isEarly ? `the target of ${spec.name} to stop` : undefined;
  }
  const running = view
    .tasksOfService(service.id)
    .filter(
      (task) =>
        !isKeptStopped(view, task) && !(isPlaced(task) && nodeIs(view.node(task.nodeId), 'down')),
    );
  // A restart stops no replica for a stalled or suspect node, and keeps none stopped for it.
  const stalled = running.filter(
    ({ nodeId }) =>
      verb === 'restart' && (isStalled(view.node(nodeId)) || nodeIs(view.node(nodeId), 'suspect')),
  );
  if (isAction(step, 'stop') && stalled.some(isLive)) return `the impaired node of ${spec.name}`;
  const isStopping =
    isAction(step, 'await-stop') && isStopped(spec) && running.length > stalled.length;
  return isStopping ? `${spec.name} to stop` : undefined;
}

/** True if a `later` step starts a service that needs the engine's verdict on the health of `service`. */
function isStillLoading(
  view: StoreView,
  service: ServiceRow,
  later: readonly CommandStep[],
): boolean {
  if (!view.tasksOfService(service.id).some((task) => mayBeLoading(view, task))) return false;
  return later
    .flatMap((step) => (isAction(step, 'start') && view.service(asId(step.serviceId))) || [])
    .flatMap(({ current }) => runtimeDependencies(view, current.spec))
    .some(({ name, condition }) => name === service.current.spec.name && condition === 'healthy');
}

/**
 * True if a `later` step starts a sidecar of `target`, which may need that sidecar to open its port or to pass its health check.
 * The health check still comes first if a service up to the sidecar's wave depends on it.
 */
function yieldsToSidecar(
  view: StoreView,
  target: ServiceSpec,
  { Cause }: ServiceCondition,
  later: readonly CommandStep[],
): boolean {
  const guests = new Set(networkGuests(view, target));
  // The sidecar of a sidecar has the same network.
  for (const name of guests)
    for (const { current } of view.named(Table.services, name))
      for (const inner of networkGuests(view, current.spec)) guests.add(inner);
  const starts = later.flatMap((step) => {
    const spec = view.service(asId<'service'>(step.serviceId))?.current.spec;
    return spec !== undefined && isAction(step, 'start') ? { spec, wave: step.wave } : [];
  });
  const last = starts.findLast(({ spec }) => guests.has(spec.name));
  if (last === undefined) return false;
  const isHealthAwaited = starts
    .flatMap(({ spec, wave }) => (wave <= last.wave ? runtimeDependencies(view, spec) : []))
    .some(({ name, condition }) => name === target.name && condition === 'healthy');
  return Cause === 'not-listening' || !isHealthAwaited;
}

export function commandStatus(
  view: StoreView,
  command: StackCommand,
  nowMs: number,
): CommandStatus {
  const pending = command.steps.filter((step) => !isAction(step, 'await-up', 'remove'));
  return {
    ID: command.id,
    Pending: [...new Set(pending.map(({ serviceId }) => serviceId))],
    Removing: command.steps.flatMap((step) => (isAction(step, 'remove') ? step.serviceId : [])),
    Message: shortList(
      dueSteps(command).flatMap((step) => awaitedBy(view, command, step, nowMs) ?? []),
    ),
    Awaits: dueSteps(command).flatMap((step) => workBefore(view, command, step) ?? [])[0]?.title,
    Error: command.error || undefined,
  };
}
