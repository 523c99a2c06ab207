// Where a node keeps the copies of standby volumes. Running devices and the engine's volumes
// outlive the daemon, so these names never change.

/** A reboot clears it. It lies outside `/run/shoal`, which containers mount. */
export const standbyRunDirectory = '/run/shoal-standby';

/** Holds a directory for each copy, named by its id, with `image`, `meta` and `copy.json`. */
export function copiesDirectory(engineRoot: string): string {
  return `${engineRoot}/shoal/standby`;
}

/** The name of a copy's DRBD resource, and of the device-mapper device below it. */
export function copyDeviceName(copyId: string): string {
  return `shoal-${copyId}`;
}

/** Where the home mounts the pair's file system. */
export function pairMountPoint(pairId: string): string {
  return `${standbyRunDirectory}/mounts/${pairId}`;
}

/** The volume's content. The path exists only while the file system is mounted. */
export function pairDataDirectory(pairId: string): string {
  return `${pairMountPoint(pairId)}/_data`;
}
