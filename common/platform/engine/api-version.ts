import type { ContainerCreateBody } from '../../ports/engine-api.ts';
import { ShoalError } from '../../pure/errors.ts';

/**
 * The engine API version that Shoal's request bodies are written for. From 1.48 on, the engine
 * refuses `net.ipv4.conf.eth0.*` among a container's sysctls, which services may have.
 */
export const preferredApiVersion = '1.47';

/**
 * Returns the API version in the engine's range that is nearest to the preferred one. An unparsable
 * bound is ignored.
 */
export function negotiateVersion(minimum: string, maximum: string): string {
  if (isOlder(maximum, preferredApiVersion)) return maximum;
  return isOlder(preferredApiVersion, minimum) ? minimum : preferredApiVersion;
}

/** True when both have the form `1.41` and `one` is the older. */
export function isOlder(one: string, other: string): boolean {
  return rankOf(one) < rankOf(other);
}

/**
 * Rejects a volume subpath if the engine's API `version` is too old for it: the engine would ignore
 * the field and mount the whole volume.
 * @throws ShoalError `engineRefused`
 */
export function refuseNewerFields(body: ContainerCreateBody, version: string): void {
  const mounts = body.HostConfig?.Mounts ?? [];
  const hasSubpath = mounts.some((mount) => mount.VolumeOptions?.Subpath !== undefined);
  if (!hasSubpath || !isOlder(version, '1.45')) return;
  throw new ShoalError(
    'engineRefused',
    `volume-subpath needs Docker Engine 26 (API 1.45) or newer, and this node's engine has API ${version}`,
  );
}

function rankOf(version: string): number {
  const [, major, minor] = /^(\d+)\.(\d+)$/.exec(version) ?? [];
  return Number(major) * 1000 + Number(minor);
}
