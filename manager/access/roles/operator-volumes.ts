import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import type { ClusterApi, RequestContext, ServiceView } from '../../../proto/ports/cluster-api.ts';
import { type Mount, MountType, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { isPrivilegedMount, privilegedSetting } from '../../specs/services/privileged.ts';
import { isInScope } from '../../../common/pure/access/stack-scope.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';

/**
 * Names a volume among `wanted` that belongs to a privileged service, or that maps a host path on some node. Undefined if there is none.
 * The nodes' reports may lag, so the task's node checks for a host path again.
 */
export async function borrowedVolume(
  api: ClusterApi,
  context: RequestContext,
  wanted: readonly string[],
): Promise<string | undefined> {
  if (wanted.length === 0) return undefined;
  const whole = { ...context, scope: undefined };
  const local = await localNetworkIds(api, context);
  for (const other of await api.listServices(whole, new Map(), false)) {
    const shared = guardedVolumes(other, local).find((name) =>
      wanted.some((own) => mayMatch(own, name)),
    );
    if (shared === undefined) continue;
    if (!isInScope(context.scope, other.spec.labels.get(stackNamespaceLabel)))
      return 'a volume that only an admin may mount';
    return `the volume ${shared} of the privileged service ${other.spec.name}`;
  }
  for (const { meta, status } of await api.listNodes(whole, new Map())) {
    const { hostname = meta.id, volumes } = status.description ?? {};
    const mapped = volumes?.hostPathVolumes.find((name) => wanted.includes(name));
    if (mapped !== undefined) return `the volume ${mapped}, which maps a host path on ${hostname},`;
  }
  return undefined;
}

/**
 * The volumes of a service that no operator may mount. A volume of a privileged service may map a host path, or hold code that the service
 * runs. A volume keeps its options after an update has dropped them.
 * @param local from `localNetworkIds`
 */
export function guardedVolumes(
  { spec, previousSpec }: ServiceView,
  local: ReadonlySet<string>,
): readonly string[] {
  const isPrivileged = (): boolean =>
    privilegedSetting(spec) !== undefined ||
    (spec.task?.networks ?? []).some(({ target }) => local.has(target));
  const current = volumesOf(spec);
  return [
    ...(current.length > 0 && isPrivileged() ? current : []),
    ...volumesOf(previousSpec).filter(isPrivilegedMount),
  ].map(({ source }) => source);
}

/** The ids of the networks that are no overlay, such as `host`. */
export async function localNetworkIds(
  api: ClusterApi,
  context: RequestContext,
): Promise<ReadonlySet<string>> {
  const networks = await api.listNetworks({ ...context, scope: undefined });
  return new Set(networks.filter(({ spec }) => !isOverlay(spec)).map(({ meta }) => meta.id));
}

export function volumesOf(spec: ServiceSpec | undefined): readonly Mount[] {
  const mounts = spec?.task?.container?.mounts ?? [];
  return mounts.filter(({ type, source }) => type === MountType.volume && source !== '');
}

/** A name with a template may expand to any name that starts with the text before the template. */
function mayMatch(left: string, right: string): boolean {
  const covers = (pattern: string, name: string): boolean =>
    pattern.includes('{{') && name.startsWith(pattern.slice(0, pattern.indexOf('{{')).trimEnd());
  return left === right || covers(left, right) || covers(right, left);
}
