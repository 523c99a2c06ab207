/** What `cluster up` and the doctor say of a Docker Engine from a snap, which has a mount namespace of its own. */
export const snapEngine = {
  problem: "Docker comes from a snap, whose bind mounts do not reach the host's directories",
  remedy:
    'copy any data out of its volumes, run "snap remove docker", which deletes them, and install the package docker.io',
} as const;

/** Takes two fields of the engine's `/info`. A snap's data root can be moved, but its engine always names the snap's base as the system. */
export function isSnapEngine(rootDirectory: string, operatingSystem: string): boolean {
  return rootDirectory.startsWith('/var/snap/') || operatingSystem.startsWith('Ubuntu Core');
}
