import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { registryOf } from '../../../common/pure/images/image-reference.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import type {
  ClusterApi,
  NetworkView,
  RequestContext,
  ServiceView,
} from '../../../proto/ports/cluster-api.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { newServiceSpec, type ServiceSpec, UpdateFailureAction } from '../../../proto/gen/specs.ts';
import { privilegesOf, type Privilege } from '../../specs/services/privileged.ts';
import { guardedShare } from '../../specs/services/operator-shares.ts';
import {
  borrowedVolume,
  guardedVolumes,
  type Surroundings,
  volumesOf,
} from '../../specs/services/operator-volumes.ts';
import { requireRole, roleRefusal, type Caller } from './require-role.ts';

interface Call {
  readonly caller: Caller;
  readonly context: RequestContext;
}

/**
 * Checks that the caller may run `spec`. Only an admin may run a spec that could give it root on a host.
 * @returns the spec to store. It names the networks that were checked by their ids, because a name can pass to another network.
 * @throws ShoalError `permissionDenied`
 */
export async function authorizeSpec(
  api: ClusterApi,
  call: Call,
  spec: ServiceSpec,
): Promise<ServiceSpec> {
  if (call.caller.role === 'admin') return spec;
  const volumes = volumesOf(spec).map(({ source }) => source);
  const found = [...privilegesOf(spec)];
  const around = await surroundingsOf(api, call.context);
  const borrowed = borrowedVolume(around, volumes);
  if (borrowed !== undefined) found.push({ key: 'volumes', what: borrowed });
  // Any service that is linked with a privileged one would only repeat the refusal.
  const shared = found.length === 0 ? guardedShare(around, spec) : undefined;
  if (shared !== undefined) found.push(shared);
  const networks = [];
  for (const attachment of spec.task?.networks ?? []) {
    const { meta, spec: network } = (await findNetwork(api, call, attachment.target)) ?? {};
    // `host`, `bridge` and the other networks that are no overlay put a task on the host's own networks.
    if (network !== undefined && !isOverlay(network)) {
      const key = network.name === 'host' ? 'network_mode' : 'networks';
      found.push({ key, what: `the ${network.driver} network ${network.name}` });
    }
    networks.push(meta && !call.context.scope ? { ...attachment, target: meta.id } : attachment);
  }
  refuse(call, found);
  return spec.task === undefined ? spec : { ...spec, task: { ...spec.task, networks } };
}

async function surroundingsOf(api: ClusterApi, context: RequestContext): Promise<Surroundings> {
  const whole = { ...context, scope: undefined };
  const services = [...(await api.listServices(whole, new Map(), false))];
  const nodes = [...(await api.listNodes(whole, new Map()))];
  const local = (await api.listNetworks(whole)).filter(({ spec }) => !isOverlay(spec));
  return {
    services,
    nodes,
    local: new Set(local.map(({ meta }) => meta.id)),
    scope: context.scope,
  };
}

/** For a stack token, the manager refuses a missing network and a foreign one alike, and it must not learn the id of the latter. */
async function findNetwork(
  api: ClusterApi,
  { context }: Call,
  ref: string,
): Promise<NetworkView | undefined> {
  try {
    return await api.getNetwork({ ...context, scope: undefined }, ref);
  } catch (error) {
    if (context.scope && (isShoalError(error, 'notFound') || isShoalError(error, 'ambiguous')))
      return undefined;
    throw error;
  }
}

interface Update {
  readonly service: ServiceView;
  readonly version: number;
  /** A rollback ignores it. */
  readonly spec: ServiceSpec;
  readonly rollback: boolean;
}

/**
 * Checks that the caller may run both the current spec of a service and the next one.
 * @returns the spec to update with, as `authorizeSpec` does
 * @throws ShoalError `permissionDenied`; `outOfSequence` if the spec that was checked is not the one at `version`
 */
export async function authorizeUpdate(
  api: ClusterApi,
  call: Call,
  { service, version, spec, rollback }: Update,
): Promise<ServiceSpec> {
  if (call.caller.role === 'admin') return spec;
  if (service.meta.version !== version)
    throw new ShoalError('outOfSequence', 'update out of sequence');
  await authorizeSpec(api, call, service.spec);
  const next = await authorizeSpec(
    api,
    call,
    (rollback ? service.previousSpec : spec) ?? service.spec,
  );
  if (!rollback && movesLogin(service, next))
    requireRole(call.caller, 'admin', "sending a service's stored login to another registry");
  if (next.update?.failureAction === UpdateFailureAction.updateRollback)
    await authorizeAutomaticRollback(api, call, service);
  return next;
}

/**
 * Checks that the caller may start a run of a job, which an update would start too.
 * @returns the reference to run by, which names the service that was checked.
 * @throws ShoalError `permissionDenied`
 */
export async function authorizeRun(api: ClusterApi, call: Call, ref: string): Promise<string> {
  if (call.caller.role === 'admin') return ref;
  const service = await api.getService(call.context, ref);
  await authorizeSpec(api, call, service.spec);
  return service.meta.id;
}

/**
 * Checks that the caller may remove a service. Its volumes stay on the hosts, where any operator could then mount them.
 * @returns the reference to remove by, which names the service that was checked.
 * @throws ShoalError `permissionDenied`
 */
export async function authorizeRemoval(api: ClusterApi, call: Call, ref: string): Promise<string> {
  if (call.caller.role === 'admin') return ref;
  const service = await api.getService(call.context, ref);
  const [volume] = guardedVolumes(service, (await surroundingsOf(api, call.context)).local);
  if (volume !== undefined)
    requireRole(call.caller, 'admin', `removing a privileged service with the volume ${volume}`);
  return service.meta.id;
}

/** Checks that the caller may put files into a volume, as a service that mounts it could. @throws ShoalError `permissionDenied` */
export async function authorizeSeed(api: ClusterApi, call: Call, volume: string): Promise<void> {
  if (call.caller.role === 'admin') return;
  const borrowed = borrowedVolume(await surroundingsOf(api, call.context), [volume]);
  if (borrowed !== undefined) requireRole(call.caller, 'admin', `filling ${borrowed}`);
}

/** After an unfinished update, an automatic rollback restores the spec of the old tasks, which may be older than the previous spec. */
async function authorizeAutomaticRollback(
  api: ClusterApi,
  call: Call,
  { meta, lifecycle }: ServiceView,
): Promise<void> {
  const target = lifecycle?.completedAtMs === 0 ? lifecycle.rollbackVersion : undefined;
  const tasks = [...(await api.listTasks(call.context, new Map([['service', [meta.id]]])))].filter(
    ({ desiredState, specVersion }) => desiredState <= TaskState.running || specVersion === target,
  );
  for (const task of new Set(tasks.map(({ spec }) => spec)))
    await authorizeSpec(api, call, newServiceSpec({ task }));
}

/** The message has one line for each setting. */
function refuse({ caller }: Call, found: readonly Privilege[]): void {
  const lines = found.map(
    ({ key, what }) => `${key}: ${roleRefusal(caller, 'admin', `a service with ${what}`)}`,
  );
  if (lines.length > 0) throw new ShoalError('permissionDenied', [...new Set(lines)].join('\n'));
}

/** The engine would send the login to whichever registry the new image names. */
function movesLogin({ spec, previousSpec }: ServiceView, next: ServiceSpec): boolean {
  const { image = '', registryAuth = '' } = next.task?.container ?? {};
  const holders = [spec, previousSpec]
    .flatMap((stored) => stored?.task?.container ?? [])
    .filter((stored) => registryAuth !== '' && stored.registryAuth === registryAuth);
  return holders.some((stored) => registryOf(stored.image) !== registryOf(image));
}
