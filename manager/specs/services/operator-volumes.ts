import type { NodeStatus } from '../../../proto/gen/objects.ts';
import { type Mount, MountType, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { isPrivilegedMount, privilegedSetting } from './privileged.ts';
import { isInScope, type StackScope } from '../../../common/pure/access/stack-scope.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';

type StoredSpecs = Readonly<{ spec: ServiceSpec; previousSpec?: ServiceSpec | undefined }>;

/** The parts of the whole cluster that decide which volumes and namespaces an operator may reach. */
export interface Surroundings {
  readonly services: readonly StoredSpecs[];
  readonly nodes: readonly { readonly status: NodeStatus }[];
  /** The ids of the networks that are no overlay, such as `host`. */
  readonly local: ReadonlySet<string>;
  readonly scope?: StackScope | undefined;
}

/**
 * Names a volume among `wanted` that belongs to a privileged service, or that maps a host path on some node. Undefined if there is none.
 * The nodes' reports may lag, so the task's node checks for a host path again.
 */
export function borrowedVolume(
  { services, nodes, local, scope }: Surroundings,
  wanted: readonly string[],
): string | undefined {
  if (wanted.length === 0) return undefined;
  for (const other of services) {
    const shared = guardedVolumes(other, local).find((name) =>
      wanted.some((own) => mayMatch(own, name)),
    );
    if (shared === undefined) continue;
    if (!isInScope(scope, other.spec.labels.get(stackNamespaceLabel)))
      return 'a volume that only an admin may mount';
    return `the volume ${shared} of the privileged service ${other.spec.name}`;
  }
  for (const { status } of nodes) {
    const { hostname, volumes } = status.description ?? {};
    const mapped = volumes?.hostPathVolumes.find((name) => wanted.includes(name));
    if (mapped !== undefined) return `the volume ${mapped}, which maps a host path on ${hostname},`;
  }
  return undefined;
}

/**
 * The volumes of a service that no operator may mount. A volume of a privileged service may map a host path, or hold code that the service
 * runs. A volume keeps its options after an update has dropped them.
 */
export function guardedVolumes(
  { spec, previousSpec }: StoredSpecs,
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
