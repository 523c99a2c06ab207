import type { ContainerCreateBody } from '../../ports/engine-api.ts';
import { isOlder } from '../../pure/docker/engine-versions.ts';
import { ShoalError } from '../../pure/errors.ts';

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
