// Checks a command and stores its steps. The leader takes them without further checks.
import { invalid, ShoalError } from '../../../common/pure/errors.ts';
import { HookLabel } from '../../../common/pure/labels/labels.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import {
  newCommandStep,
  newStack,
  newStackCommand,
  newStackMemory,
  newStackReleases,
  Table,
  type CommandStep,
  type Release,
  type StackCommand,
} from '../../../proto/gen/objects.ts';
import type {
  CommandAction,
  CommandRequest,
  CommandStart,
} from '../../../proto/http/stack-commands.ts';
import { hasExited } from '../../../proto/http/stop-start.ts';
import type { ReleaseCaller } from '../../../proto/ports/stack-api.ts';
import { checkContainersMayGo } from '../../lifecycle/kept-database.ts';
import { onStack, rulingOn, titlesOf } from '../../operations/ruling.ts';
import { everyService } from '../../operations/work.ts';
import { submitChange, type Change } from '../../proposer/submit.ts';
import { endedByRemoval } from '../checkpoints/rules/held.ts';
import { isAction, isKept, withoutServices } from './rules/commands.ts';
import { serviceCondition } from '../release/rules/current-condition.ts';
import { putReleases, servicesOfStack, stackOf } from '../rules/stack.ts';
import { joinedServiceIds, sharedServices } from '../../specs/services/shares.ts';
import { isJobSpec } from '../../store/job.ts';
import { createOp, homeOf, readOf } from '../../store/ops.ts';
import { isStopped } from '../../store/replicas.ts';
import type { ServiceRow } from '../../store/rows.ts';
import { submitInScope } from '../../access/stack-tokens/service-request.ts';
import type { Nodes } from '../plan/local-images.ts';
import { stagingChange, type StagingParts } from '../release/staging.ts';
import { heldText } from '../rollback/rules/data-rollback.ts';
import type { StoreView } from '../../store/view.ts';

const stopSecondsMax = 999_999;

/** Needs the rights of an update of each service that it stops or starts. */
export async function storeCommand(
  parts: StagingParts & { readonly nodes: Nodes },
  caller: ReleaseCaller,
  stack: string,
  request: CommandRequest,
): Promise<CommandStart> {
  const { view } = parts.proposer;
  const { Verb: verb, Waves, StopSeconds, Volumes: withVolumes = false } = request;
  if ((StopSeconds ?? 0) > stopSecondsMax)
    throw invalid(`the timeout may be at most ${stopSecondsMax} seconds`);
  const unused = new Map<string, ServiceRow>(
    servicesOfStack(view, stack).map((row) => [row.id, row]),
  );
  const take = (id: string): ServiceRow => {
    const row = unused.get(id);
    if (row !== undefined && unused.delete(id)) return row;
    throw invalid(`${id} is no service of the stack ${stack}, or is listed twice`);
  };
  const waves = Waves.map((ids) => ids.map(take));
  if (waves.flat().length === 0) throw invalid('a command needs a service');
  if ((verb === 'down' || verb === 'remove') && !withVolumes)
    checkContainersMayGo(view, waves.flat());

  const steps: CommandStep[] = [];
  for (const [wave, row] of waves.flatMap((rows, at) => rows.map((one) => [at, one] as const))) {
    const actions = actionsOf(parts, row, request, wave === waves.length - 1);
    if (actions.some((one) => one !== 'await-up')) await authorize(parts.nodes, caller, row);
    const step = newCommandStep({ serviceId: row.id, specVersion: row.current.version, wave });
    const stopWave = verb === 'restart' ? restartWave(view, row, wave, steps) : wave;
    const startAt = actions.indexOf('start');
    steps.push(
      ...actions.map((action, at) => ({ ...step, action, wave: at < startAt ? stopWave : wave })),
    );
    // A target's own wave does not wait for a port that its sidecar may open, so the sidecar's wave does.
    const target = sharedServices(view, row.current.spec).find(
      ({ share }) => share.kind === 'network',
    );
    const awaited = steps.find(
      (one) => one.serviceId === target?.service.id && isAction(one, 'await-up'),
    );
    if (awaited && awaited.wave < wave && actions.includes('await-up'))
      steps.push({ ...awaited, wave });
    if (verb !== 'down' && verb !== 'remove') continue;
    await caller.authorizeRemoval(row.id);
    steps.push({ ...step, action: 'remove', wave: waves.length });
  }
  const command = newStackCommand({
    id: parts.newId(),
    verb,
    withVolumes,
    steps: steps.toSorted((left, right) => left.wave - right.wave),
    stopTimeout: StopSeconds?.toString() ?? '',
    changedAtMs: parts.nowMs(),
  });
  return await submitChange(parts, caller.context, (now) =>
    commandChange(now, { stack, nameKey: parts.key }, command, Waves.flat()),
  );
}

function commandChange(
  now: StoreView,
  { stack, nameKey }: { readonly stack: string; readonly nameKey: StagingParts['key'] },
  command: StackCommand,
  ids: readonly string[],
): Change<CommandStart> {
  const { verb } = command;
  const row = now.row(Table.stacks, stack);
  const wanted =
    verb === 'start' || verb === 'restart'
      ? { ...onStack(verb, stack), needs: ids }
      : onStack('stop', stack, verb === 'down' ? everyService(now, stack) : ids);
  const { refuser, interrupted } = rulingOn(now, wanted);
  // Only a release starts what a failed data rollback keeps stopped.
  if (refuser) throw new ShoalError('conflict', `${heldText(now, row)}: see "shoal status"`);
  const history = row?.releases.history.map((one) =>
    interrupted.some(({ id }) => id === one.id) ? afterCommand(now, one, command) : one,
  );
  const earlier = withoutServices(row?.releases.commands ?? [], ids, 'command');
  const commands = [...earlier, command].filter(isKept);
  const memory = newStackMemory({ nameKey });
  const releases = newStackReleases({ commands, isForCommands: true });
  const op = row
    ? putReleases(row, { commands, history: history ?? [] })
    : createOp({ kind: 'stack', value: newStack({ id: stack, memory, releases }) });
  const reads = [readOf({ ...homeOf.stackReleases, key: stack }, row?.lifecycleVersion ?? 0)];
  const result = { ID: command.id, Interrupted: titlesOf(interrupted) || undefined };
  return { ...stagingChange([op]), reads, reason: reasonAs('stackCommand', stack, verb), result };
}

/** A `down` ends the release, whose rollback would only bring services back. After another command, a failure names it. */
function afterCommand(
  view: StoreView,
  release: Release,
  { verb, changedAtMs }: StackCommand,
): Release {
  if (verb === 'down') return endedByRemoval(view, release, changedAtMs);
  const interruption = `"compose ${verb === 'stop' ? verb : 'down'}"`;
  return { ...release, interruption };
}

/** The wave in which a restart stops the service. A sidecar stops with its target, or its node would start it once more. */
function restartWave(
  view: StoreView,
  { current }: ServiceRow,
  ownWave: number,
  earlier: readonly CommandStep[],
): number {
  const targets = joinedServiceIds(view, current.spec);
  const stops = earlier.filter((one) => isAction(one, 'stop') && targets.includes(one.serviceId));
  return Math.min(ownWave, ...stops.map(({ wave }) => wave));
}

/** Leaves jobs alone, because a new spec would run them. */
function actionsOf(
  { proposer, nowMs }: StagingParts,
  row: ServiceRow,
  { Verb, StopSeconds }: CommandRequest,
  isLast: boolean,
): readonly CommandAction[] {
  const { spec } = row.current;
  if (isJobSpec(spec)) return [];
  const hook: CommandAction[] = spec.labels.has(HookLabel.pre_stop) ? ['check-hook'] : [];
  const stop: CommandAction[] = ['stop', 'await-stop', ...(isStopped(spec) ? [] : hook)];
  const start: CommandAction[] = isLast ? ['start'] : ['start', 'await-up'];
  if (Verb === 'restart') return [...stop, ...start];
  if (Verb === 'start') {
    if (hasExited(serviceCondition(proposer.view, row, nowMs()))) return [...stop, ...start];
    // A dependency that runs needs no rights, unless another command is about to change it.
    const others = proposer.view.row(Table.stacks, stackOf(spec))?.releases.commands ?? [];
    const isBusy = others.some(({ steps }) => steps.some(({ serviceId }) => serviceId === row.id));
    return isStopped(spec) || isBusy ? start : start.slice(1);
  }
  // The removal itself stops the last wave.
  return Verb !== 'stop' && isLast && StopSeconds === undefined && hook.length === 0 ? [] : stop;
}

async function authorize(
  nodes: Nodes,
  caller: ReleaseCaller,
  { id, current }: ServiceRow,
): Promise<void> {
  const { spec, version } = current;
  const { scope } = caller.context;
  await caller.authorizeSpec(spec);
  const update = { kind: 'update', ref: id, version, spec } as const;
  if (scope) await submitInScope(nodes, scope, update, () => Promise.resolve([]));
}
