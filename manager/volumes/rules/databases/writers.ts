// What a service writes to, whether that is a database, and whether its user has allowed several writers.
import { databaseAtPath, databaseOfImage } from '../../../../common/pure/volumes/databases.ts';
import { containerPathOf } from '../../../../common/pure/volumes/image-volumes.ts';
import { ComposeLabel } from '../../../../common/pure/labels/labels.ts';
import {
  MountType,
  VolumePolicy,
  type Mount,
  type ServiceSpec,
} from '../../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../../proto/http/release-request.ts';
import type { StoreView } from '../../../store/view.ts';
import { copiesOf } from '../copies.ts';
import { localMountsOf } from '../mounts.ts';
import { cleanPath, homedPaths, labelledPolicy, policyLabel } from '../policy.ts';

/** True for a spec that `shoal deploy` wrote for a service other than a job, even before its stack exists. Its policy label may be a default. */
export function isTranslated({ labels }: ServiceSpec): boolean {
  return labels.has(stackNamespaceLabel) && labels.has(ComposeLabel.ownName);
}

/** True when the policy allows several writers, and `shoal deploy` may have chosen it. */
export function mayBeDefault(spec: ServiceSpec): boolean {
  if (!isTranslated(spec)) return false;
  const policy = labelledPolicy(spec);
  if (policy !== VolumePolicy.volumesPerNode) return policy === VolumePolicy.volumesShared;
  const mounts = localMountsOf(spec);
  const isReplicated = spec.mode?.mode?.kind === 'replicated';
  return isReplicated && mounts.length > 0 && mounts.every(({ name }) => isShipped(spec, name));
}

/** True when the user has set the policy to `shared` or `per-node`. */
export function allowsWriters(
  spec: ServiceSpec,
  isDeclared: boolean = spec.volumes?.isDeclared === true,
): boolean {
  const policy = labelledPolicy(spec) ?? VolumePolicy.volumesExclusive;
  return policy !== VolumePolicy.volumesExclusive && (isDeclared || !mayBeDefault(spec));
}

/** True when the user has asked for separate copies. `shared` cannot apply to an image's volume, which belongs to one slot. */
export function allowsCopies(spec: ServiceSpec): boolean {
  return labelledPolicy(spec) === VolumePolicy.volumesPerNode && allowsWriters(spec);
}

/** Where the user sets the service's policy. */
export function policySetting(spec: ServiceSpec): string {
  return isTranslated(spec) ? 'x-shoal.volumes' : `the label ${policyLabel}`;
}

/** True when the volume is the writable copy of a project's files. */
export function isShipped({ task }: ServiceSpec, volume: string): boolean {
  const { mounts = [], trees = [] } = task?.container ?? {};
  return mounts.some(
    ({ source, target }) =>
      source === volume && trees.some((tree) => tree.target === containerPathOf(target)),
  );
}

/** The volumes and host paths that every replica writes to under the same name. */
export function commonMounts({ task }: ServiceSpec): readonly Mount[] {
  return (task?.container?.mounts ?? []).filter(
    ({ type, source, readOnly }) =>
      type !== MountType.tmpfs && !readOnly && source !== '' && !source.includes('.Task.'),
  );
}

/** The name under which the mount's data has a home, if it has one. */
export function volumeOf(spec: ServiceSpec, { source }: Mount): string {
  return homedPaths(spec).find((path) => `${cleanPath(source)}/`.startsWith(`${path}/`)) ?? source;
}

/** The most replicas that run at once. */
export function replicasAtMost({ mode, scaling }: ServiceSpec): number {
  const own = mode?.mode;
  if (own?.kind === 'replicatedJob')
    return Math.min(own.value.maxConcurrent, own.value.totalCompletions);
  if (own?.kind === 'replicated') return scaling?.max ?? own.value.replicas;
  return own === undefined ? 1 : Infinity;
}

/** Names the database in a mount, by the spec or by the files that a node reports. */
export function databaseIn(view: StoreView, spec: ServiceSpec, mount: Mount): string | undefined {
  return databaseBySpec(spec, mount) ?? databaseByFiles(view, spec, mount);
}

export function databaseByFiles(
  view: StoreView,
  spec: ServiceSpec,
  mount: Mount,
): string | undefined {
  return copiesOf(view, volumeOf(spec, mount)).find(
    ({ copy: { name, database, databaseFile } }) =>
      database !== '' && `${name}/${databaseFile}/`.startsWith(`${directoryOf(mount)}/`),
  )?.copy.database;
}

/** Guesses from the mount's path. */
export function databaseBySpec({ task }: ServiceSpec, { target }: Mount): string | undefined {
  const { image = '', env = [] } = task?.container ?? {};
  const byImage = containerPathOf(target) === '/data' ? databaseOfImage(image) : undefined;
  return databaseAtPath(target, env) ?? byImage;
}

export function directoryOf({ source, volumeSubpath }: Mount): string {
  return cleanPath(`${source}/${volumeSubpath}`);
}
