import { VolumeLabel } from '../../../common/pure/labels/labels.ts';
import { VolumePolicy, type ServiceSpec } from '../../../proto/gen/specs.ts';

export const policyLabel: string = VolumeLabel.policy;
export const pathsLabel: string = VolumeLabel.paths;

/** The values of `shoal.volumes`. */
const policies: ReadonlyMap<string, VolumePolicy> = new Map([
  ['exclusive', VolumePolicy.volumesExclusive],
  ['shared', VolumePolicy.volumesShared],
  ['per-node', VolumePolicy.volumesPerNode],
]);

/** The policy that the service's label asks for, if the label is in effect. */
export function labelledPolicy({ volumes }: ServiceSpec): VolumePolicy | undefined {
  return policies.get(volumes?.labels.get(policyLabel)?.toLowerCase() ?? '');
}

/** The service's effective policy. A service that an older release stored is `per-node`. */
export function policyOf(spec: ServiceSpec): VolumePolicy {
  return labelledPolicy(spec) ?? spec.volumes?.defaultPolicy ?? VolumePolicy.volumesPerNode;
}

/** The host paths that `shoal.volumes.paths` gives a home. */
export function homedPaths({ volumes }: ServiceSpec): readonly string[] {
  const items = volumes?.labels.get(pathsLabel)?.split(',') ?? [];
  return items
    .map((item) => item.trim())
    .filter((item) => item !== '')
    .map(cleanPath);
}

/** Removes repeated and trailing slashes and `.` segments, so that one directory has one name. */
export function cleanPath(path: string): string {
  return path.replaceAll(/\/(?:\.?\/)+/g, '/').replace(/(?<=.)\/\.?$/, '');
}

/** True when a home's name is a host path and not a volume. */
export function isHostPath(name: string): boolean {
  return name.startsWith('/');
}

/** `volume pgdata` or `host path /srv/pg`. */
export function describeVolume(name: string): string {
  return `${isHostPath(name) ? 'host path' : 'volume'} ${name}`;
}
