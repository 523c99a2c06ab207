import { ShoalError } from '../../../common/pure/errors.ts';
import { registryOf } from '../../../common/pure/image-reference.ts';
import { isOverlay } from '../../../common/pure/network-kinds.ts';
import type { ClusterApi, ServiceView } from '../../../common/ports/cluster-api.ts';
import { MountType, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { Call } from '../call.ts';
import { privilegedSetting } from './operator-spec.ts';
import { requireRole } from './require-role.ts';

/**
 * Checks that the caller may run `spec`. Only an admin may run a spec that could give it root on a host.
 * @throws ShoalError `permissionDenied`
 */
export async function authorizeSpec(api: ClusterApi, call: Call, spec: ServiceSpec): Promise<void> {
  if (call.caller.role === 'admin') return;
  const setting =
    privilegedSetting(spec) ??
    (await localNetwork(api, call, spec)) ??
    (await privilegedVolume(api, call, spec));
  if (setting !== undefined) requireRole(call.caller, 'admin', `a service with ${setting}`);
}

interface Update {
  readonly ref: string;
  readonly version: number;
  /** Undefined for a rollback. */
  readonly spec: ServiceSpec | undefined;
}

/**
 * Checks that the caller may run both the current spec of a service and the next one.
 * @returns the reference to update by, which names the service that was checked.
 * @throws ShoalError `permissionDenied`; `outOfSequence` if the spec that was checked is not the one at `version`
 */
export async function authorizeUpdate(
  api: ClusterApi,
  call: Call,
  update: Update,
): Promise<string> {
  if (call.caller.role === 'admin') return update.ref;
  const service = await api.getService(call.context, update.ref);
  if (service.meta.version !== update.version)
    throw new ShoalError('outOfSequence', 'update out of sequence');
  await authorizeSpec(api, call, service.spec);
  const next = update.spec ?? service.previousSpec;
  if (next !== undefined) await authorizeSpec(api, call, next);
  if (update.spec !== undefined && movesLogin(service, update.spec))
    requireRole(call.caller, 'admin', "sending a service's stored login to another registry");
  return service.meta.id;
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

/** The engine would send the login to whichever registry the new image names. */
function movesLogin({ spec, previousSpec }: ServiceView, next: ServiceSpec): boolean {
  const { image = '', registryAuth = '' } = next.task?.container ?? {};
  const holders = [spec, previousSpec]
    .flatMap((stored) => stored?.task?.container ?? [])
    .filter((stored) => registryAuth !== '' && stored.registryAuth === registryAuth);
  return holders.some((stored) => registryOf(stored.image) !== registryOf(image));
}

/** `host`, `bridge` and the other networks that are no overlay put a task on the host's own networks. */
async function localNetwork(
  api: ClusterApi,
  { context }: Call,
  spec: ServiceSpec,
): Promise<string | undefined> {
  for (const { target } of spec.task?.networks ?? []) {
    const network = (await api.getNetwork(context, target)).spec;
    if (!isOverlay(network)) return `the ${network.driver} network ${network.name}`;
  }
  return undefined;
}

/** A volume of a privileged service may map a host path, or hold code that the service runs. */
async function privilegedVolume(
  api: ClusterApi,
  { context }: Call,
  spec: ServiceSpec,
): Promise<string | undefined> {
  const wanted = volumesOf(spec);
  if (wanted.length === 0) return undefined;
  for (const { spec: other } of await api.listServices(context, new Map(), false)) {
    const shared = volumesOf(other).find((name) => wanted.some((own) => mayMatch(own, name)));
    if (shared !== undefined && privilegedSetting(other) !== undefined)
      return `the volume ${shared} of the privileged service ${other.name}`;
  }
  return undefined;
}

function volumesOf(spec: ServiceSpec): readonly string[] {
  return (spec.task?.container?.mounts ?? [])
    .filter(({ type, source }) => type === MountType.volume && source !== '')
    .map(({ source }) => source);
}

/** A name with a template may expand to any name that starts with the text before the template. */
function mayMatch(left: string, right: string): boolean {
  const covers = (pattern: string, name: string): boolean =>
    pattern.includes('{{') && name.startsWith(pattern.slice(0, pattern.indexOf('{{')).trimEnd());
  return left === right || covers(left, right) || covers(right, left);
}
