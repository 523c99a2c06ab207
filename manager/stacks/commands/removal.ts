import { shortList } from '../../../common/pure/text/phrases.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { ReleaseCaller } from '../../../proto/ports/stack-api.ts';
import type { VolumeApi } from '../../../proto/ports/volume-api.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { isShoalError, refused } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { newStackMemory, newStackReleases, Table } from '../../../proto/gen/objects.ts';
import type { StackContents, StackRemoval } from '../../../proto/http/stacks.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import { copiesOf, homeNode } from '../../volumes/rules/copies.ts';
import { usesOfTask } from '../../volumes/rules/mounts.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { pendingSeed } from '../../volumes/rules/file-trees.ts';
import { slotsUsing, tasksMounting, volumeRow } from '../../volumes/rules/users.ts';
import { otherOwnerOf, seededByStack, volumesOfStack } from '../data/rules/stack-volumes.ts';
import {
  oneOffsOfStack,
  putReleases,
  servicesOfStack,
  shortName,
  tasksOfRemoved,
} from '../rules/stack.ts';
import { deleteOp, homeOf, putOp } from '../../store/ops.ts';
import { stackKey, type StackRow } from '../../store/tables/stacks.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isOver } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { removeServiceChange } from '../../controlapi/services/service.ts';
import { type Change, submitAnyway } from '../../proposer/submit.ts';
import { endSeedChange } from '../files/tree-changes.ts';
import { objectsOfStack } from '../release/cleanup.ts';
import { checkNothingNew } from '../plan/contents.ts';
import { errorText } from '../plan/draft.ts';
import { putMemory, StackLock, stagingChange, type StagingParts } from '../release/staging.ts';
import { deadlines } from '../../deadlines.ts';
import { isDown, nodeIs } from '../../store/node-status.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { stopMsMax } from '../../orchestrator/restart/plan-restart.ts';
import type { RequestContext } from '../../../common/ports/api-call.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { currentData, isStored } from '../data/rules/data-record.ts';
import { isStalled } from '../../lifecycle/node-health.ts';
import type { Activity } from '../../operations/activity.ts';
import { checkContainersMayGo } from '../../lifecycle/kept-database.ts';
import { onStack, titlesOf } from '../../operations/ruling.ts';
import { everyService } from '../../operations/work.ts';
import {
  activeOperation,
  begunOperation,
  failOperation,
  readVolume,
} from '../../volumes/rules/changes.ts';
import { admitted } from '../busy.ts';
import { keptObjectOps } from '../rollback/kept-objects.ts';
import { purgeLogs } from '../../logs/rules/purge-logs.ts';
import { endMaintenance } from '../../routes/maintenance.ts';
import { maintenanceOf } from '../../specs/routes/routes.ts';
import { restrictsAccess, routesOf } from '../../../common/pure/routes/service-routes.ts';
import { newLogins } from '../../specs/routes/forward-auth.ts';

const taskPollMs = 100;
const renewalMs = 10_000;

interface RemovalRequest {
  readonly stack: string;
  readonly withVolumes: boolean;
  /** The volumes that stay despite `withVolumes`. */
  readonly spared: readonly string[];
  /** What the stack had before the interrupted removal that this one finishes. */
  readonly resumed: StackContents | undefined;
}

export interface RemovalParts extends StagingParts {
  readonly volumes: VolumeApi;
  readonly clock: Clock;
}

/** Runs `work` to its end although the client goes away, as long as it makes progress. */
export function withoutClient<Result>(
  clock: Clock,
  context: RequestContext,
  work: (context: RequestContext) => Promise<Result>,
): Promise<Result> {
  let steps = 0;
  const advanced = (): void => {
    steps += 1;
    context.advanced?.();
  };
  const { signal } = new AbortController();
  const limit = { clock, durationMs: deadlines.removalStallMs, signal, progress: () => steps };
  return withStallLimit(limit, (inner) => work({ ...context, signal: inner, advanced }));
}

/** Removes a stack. A release in progress ends with it. A removal that is interrupted can be repeated. */
export async function removeStack(
  parts: RemovalParts,
  caller: ReleaseCaller,
  { stack, withVolumes, spared, resumed }: RemovalRequest,
): Promise<StackRemoval> {
  const { view } = parts.proposer;
  for (const { id } of servicesOfStack(view, stack)) await caller.authorizeRemoval(id);
  if (!withVolumes) checkContainersMayGo(view, servicesOfStack(view, stack));
  const lock = new StackLock(parts, caller.context, stack, 'removal');
  let Interrupted: string | undefined;
  const prepare = (now: StoreView): [] => {
    // A resumed removal takes the lock of its first attempt over, instead of waiting for it to expire. A `down` has a command.
    const owns = ({ kind }: Activity): boolean =>
      kind === 'command' || (resumed !== undefined && kind === 'removal');
    const wanted = { ...onStack('remove', stack, everyService(now, stack)), owns };
    Interrupted = titlesOf(admitted(now, wanted, parts.nowMs()).interrupted) || undefined;
    if (resumed) checkNothingNew(now, stack, resumed);
    return [];
  };
  const work = async (): Promise<StackRemoval> => {
    const volumes = volumesOfStack(view, stack);
    const seeded = seededByStack(view, stack);
    await remember(view, lock, stack, volumes);
    // `docker stack deploy` does not take the lock.
    if (resumed) checkNothingNew(view, stack, resumed);
    const services = servicesOfStack(view, stack);
    for (const { id } of services) await caller.authorizeRemoval(id);
    const Warnings: string[] = [];
    const remove = (what: string, removal: Promise<unknown>): Promise<boolean> =>
      removal.then(
        () => true,
        (error: unknown) => noteKept(Warnings, what, withoutUsers(caller, error)),
      );
    await removeServices(lock, [...services, ...oneOffsOfStack(view, stack)]);
    if (withVolumes) await removeMaintenanceAndLogs(view, lock, stack);
    for (const { kind, spec, removal } of objectsOfStack(view, stack))
      await remove(`the ${kind} ${spec.name}`, lock.write(removal));
    const doomed = volumes.filter((name) => withVolumes && !spared.includes(name));
    for (const name of doomed.filter((one) => activeOperation(volumeRow(view, one))))
      await lock.write((now) => withoutWaiting(now, name, parts.nowMs()));
    if (doomed.length > 0) await awaitTasks(parts, { stack, doomed }, lock, caller.context.signal);
    const seeds = [...new Set([...doomed, ...seeded])].filter(
      (name) => withVolumes && !spared.includes(name) && hasUnneededSeed(view, stack, name),
    );
    for (const name of seeds) await lock.write((now) => endSeedChange(now, name));
    const existing = volumes.filter((name) => isStored(view, name));
    const rows = existing.flatMap((name) => volumeRow(view, name) ?? []);
    const earlier = withVolumes && resumed ? resumed.StoredVolumes : [];
    const RemovedVolumes = [...new Set([...earlier, ...seeds])].filter(
      (name) => !isStored(view, name),
    );
    for (const name of existing.filter((one) => doomed.includes(one))) {
      // Fails if a resumed removal has taken the lock over.
      await lock.write((_, row) => stagingChange([putReleases(row, {})]));
      const reason = whyKept(view, { stack, resumed }, name);
      if (reason !== undefined) Warnings.push(`the volume ${name} stays: ${reason}`);
      else if (await remove(`the volume ${name}`, removeVolume(parts, caller, lock, name)))
        RemovedVolumes.push(name);
    }
    const KeptVolumes = existing.filter((name) => !RemovedVolumes.includes(name));
    for (const op of withVolumes ? forgetVolumes(view, stack, KeptVolumes) : [])
      await lock.write(() => stagingChange([op]));
    const left = volumes.filter((name) => KeptVolumes.includes(name) || !doomed.includes(name));
    await lock.write((_, row) => lastChange(row, left, withVolumes));
    const Services = services.map(({ current }) => shortName(stack, current.spec)).toSorted();
    const LostLogin = lostLoginText(view, caller, services);
    const LeftData = leftDataTexts(view, rows, RemovedVolumes);
    return { Services, RemovedVolumes, KeptVolumes, Warnings, Interrupted, LostLogin, LeftData };
  };
  return await lock.hold(prepare, work, submitAnyway);
}

/** A guarded path goes last, because the route above it would serve it. */
async function removeServices(lock: StackLock, all: readonly ServiceRow[]): Promise<void> {
  const guarded = all.filter(({ current }) => routesOf(current.spec).some(restrictsAccess));
  for (const some of [all.filter((one) => !guarded.includes(one)), guarded])
    await Promise.all(some.map(({ id }) => lock.write((now) => removeServiceChange(now, id))));
}

async function removeMaintenanceAndLogs(
  view: StoreView,
  lock: StackLock,
  stack: string,
): Promise<void> {
  if (maintenanceOf(view, stack))
    await lock.write((now) => endMaintenance(now, stack) ?? stagingChange([]));
  await lock.write((now) => ({ ...stagingChange([]), ...purgeLogs(now, stack) }));
}

/** Names the `removed` volumes of which only the row was deleted, because their home has left the cluster. */
function leftDataTexts(
  view: StoreView,
  rows: readonly VolumeRow[],
  removed: readonly string[],
): readonly string[] | undefined {
  const texts = rows
    .filter((row) => removed.includes(row.id) && row.home.nodeId !== '' && !homeNode(view, row))
    .map(
      ({ id, home: { nodeName: node } }) =>
        `the data of volume ${id} stays on ${node}, which was removed from the cluster; if ${node} joins again, delete the data with "shoal volume rm ${shellQuote(id)} --node ${shellQuote(node)}"`,
    );
  return texts.length > 0 ? texts : undefined;
}

/** Names the sites that ask one of the `removed` services. A stack token does not learn their names. */
function lostLoginText(
  view: StoreView,
  { context }: ReleaseCaller,
  removed: readonly ServiceRow[],
): string | undefined {
  const names = new Set(removed.map(({ current }) => current.spec.name));
  const sites = view
    .servicesWithRoutes()
    .map(({ current }) => current.spec)
    .filter((spec) => newLogins(spec).some(({ login }) => names.has(login.service)));
  if (sites.length === 0) return undefined;
  const list = context.scope
    ? 'a site outside this stack'
    : shortList(sites.map(({ name }) => name));
  return `this stack had the login service of ${list}, whose visitors now get 503`;
}

/** Gives the lock back. The stack remembers the volumes in `left`. */
function lastChange(row: StackRow, left: readonly string[], withVolumes: boolean): Change<void> {
  const isGone = withVolumes && left.length === 0;
  const kept = isGone ? newStackMemory({ nameKey: row.memory.nameKey }) : row.memory;
  const memory = putMemory({ ...row, memory: kept }, { volumes: left });
  const { hold, lastNumber } = isGone ? newStackReleases() : row.releases;
  const ended = { lock: undefined, commands: [], hold, ...(withVolumes && { removed: [] }) };
  const change = stagingChange([memory, putReleases(row, { ...ended, lastNumber })]);
  return { ...change, reason: reasonAs('stackRemove', row.id) };
}

/** Stores what outlasts the services. */
async function remember(
  view: StoreView,
  lock: StackLock,
  stack: string,
  volumes: readonly string[],
): Promise<void> {
  await lock.write((now, row) =>
    stagingChange([putMemory(row, { volumes, data: currentData(now, row) })]),
  );
  for (const op of keptObjectOps(view, stack)) await lock.write(() => stagingChange([op]));
}

/** Drops the removed volumes from the stack's slots. An inherited host name stays, because a host path may have data under it. */
export function forgetVolumes(
  view: StoreView,
  stack: string,
  kept: readonly string[],
): readonly Op[] {
  return view.rowsBy(Table.slots, stackKey(stack)).map(({ id, identity }) => {
    const volumes = identity.volumes.filter(({ name }) => kept.includes(name));
    if (volumes.length === 0 && identity.hostname === '') return deleteOp(Table.slots, id);
    const value = { ...identity, volumes };
    return putOp({ ...homeOf.slotIdentity, key: id }, { kind: 'slotIdentity', value });
  });
}

/** Without the seed, another user of the volume would start empty. */
function hasUnneededSeed(view: StoreView, stack: string, name: string): boolean {
  if (pendingSeed(view, name) === undefined) return false;
  return otherOwnerOf(view, stack, name) === undefined && slotsUsing(view, name).length === 0;
}

function whyKept(
  view: StoreView,
  { stack, resumed }: Pick<RemovalRequest, 'stack' | 'resumed'>,
  name: string,
): string | undefined {
  const owner = otherOwnerOf(view, stack, name);
  if (owner !== undefined)
    return `it also belongs to the stack ${owner}; "shoal volume rm" deletes it`;
  const row = volumeRow(view, name);
  const home = row && homeNode(view, row);
  // The volume keeps its home, without which "volume recover" could not give that copy up.
  if (home && nodeIs(home, 'down'))
    return `its node ${nodeName(home)} is down; repeat the command when the node is back, or, if it is gone for good, after "shoal cluster rm ${nodeRef(view, home)}"`;
  if (home && (isDown(home) || isStalled(home)) && tasksMounting(view, name, home.id).length > 0)
    return `its node ${nodeName(home)} is ${isDown(home) ? 'down' : 'impaired'}; repeat the command when the node is back`;
  if (row || resumed?.VolumesWithHome.includes(name) !== true) return undefined;
  // The interrupted removal has kept these copies, which may hold data of their own.
  const nodes = copiesOf(view, name).map(({ node }) => nodeName(node));
  return `its copy on ${nodes.join(', ')} was kept; "shoal volume rm --node" deletes it`;
}

/** The stack's own services are gone by now, so whatever still uses its objects is hidden from a stack token. */
function withoutUsers({ context }: ReleaseCaller, error: unknown): unknown {
  const isInUse = isShoalError(error, 'failedPrecondition') || isShoalError(error, 'invalidSpec');
  if (context.scope === undefined || !isInUse) return error;
  return refused('it is in use outside the stack');
}

/** An object that is in use stays, and does not stop the removal. */
function noteKept(warnings: string[], what: string, error: unknown): false {
  const isRefusal = [
    'failedPrecondition',
    'invalidSpec',
    'notFound',
    'unavailable',
    'engineRefused',
  ];
  if (!isShoalError(error) || !isRefusal.includes(error.code)) throw error;
  warnings.push(`${what} stays: ${errorText(error)}`);
  return false;
}

/** True while a task of a removed service still runs on a node that is up. */
export function hasStoppingTasks(view: StoreView, stack: string): boolean {
  return stoppingTasks(view, stack).length > 0;
}

function stoppingTasks(view: StoreView, stack: string): readonly TaskRow[] {
  return tasksOfRemoved(view, stack).filter(
    (task) => !isOver(task) && !isDown(view.node(task.nodeId)),
  );
}

/** Only the users of the `doomed` volumes get their grace periods, and not on a stalled node, because the wait holds the stack's lock. */
async function awaitTasks(
  parts: RemovalParts,
  { stack, doomed }: { readonly stack: string; readonly doomed: readonly string[] },
  lock: StackLock,
  signal: AbortSignal,
): Promise<void> {
  const { clock } = parts;
  const { view } = parts.proposer;
  const wait = async (progress: () => number, durationMs: number): Promise<void> => {
    await withStallLimit({ clock, durationMs, signal, progress }, async (stalled) => {
      while (progress() > 0 && !stalled.aborted) {
        await lock.renew();
        await clock.sleep(taskPollMs, signal);
      }
    });
  };
  const users = (): readonly TaskRow[] =>
    stoppingTasks(view, stack).filter(
      (task) =>
        !isStalled(view.node(task.nodeId)) &&
        usesOfTask(view, task).some(({ name }) => doomed.includes(name)),
    );
  await wait(() => stoppingTasks(view, stack).length, deadlines.stackStopMs);
  if (users().length > 0) await wait(() => users().length, Math.max(...users().map(stopMsMax)));
}

/** Keeps the lock and the request alive until `signal` aborts. */
async function keepRenewing(clock: Clock, lock: StackLock, signal: AbortSignal): Promise<void> {
  for (;;) {
    await clock.sleep(renewalMs, signal);
    // The next write reports a lost lock.
    await orUndefined(lock.renew());
  }
}

/** A volume without a home has independent copies, which are removed one by one. */
async function removeVolume(
  parts: RemovalParts,
  { context }: ReleaseCaller,
  lock: StackLock,
  name: string,
): Promise<void> {
  const { view } = parts.proposer;
  // Each step of the removal has a time limit of its own.
  await using group = new TaskGroup();
  group.spawn('stack lock', (signal) => keepRenewing(parts.clock, lock, signal));
  const nodes = volumeRow(view, name) ? [''] : copiesOf(view, name).map(({ node }) => node.id);
  for (const node of nodes) {
    const { Kept, Failed } = await parts.volumes.remove(context, {
      name,
      node,
      dryRun: false,
      token: '',
      needsLeftovers: true,
    });
    const [left] = [...Kept, ...Failed];
    if (left !== undefined) throw refused(`its copy on ${left.Node} was kept: ${left.Reason}`);
  }
}

/** An operation that has waited for the stack's work would begin afterwards, and keep the volume from being deleted. */
function withoutWaiting(view: StoreView, name: string, nowMs: number): Change<void> {
  const row = volumeRow(view, name);
  const failure = { code: 'cancelled', error: 'its stack was removed' } as const;
  const ops = row && !begunOperation(row) ? failOperation(row, failure, nowMs) : [];
  return { ...stagingChange(ops), reads: readVolume(view, name) };
}
