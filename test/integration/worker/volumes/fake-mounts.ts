import { HostPaths } from '../../../../worker/volumes/platform/host-paths.ts';

/** The host paths of an engine whose root is `root`. Each key of `mounts` is a running task's only mount, with the time of its creation. */
export function hostPathsWith(root: string, mounts: ReadonlyMap<string, number>): HostPaths {
  const volumes = {
    users: async () =>
      [...mounts.keys()].map((source) => ({
        containerId: source,
        containerName: 'files',
        mounts: [source],
        labels: { 'com.docker.swarm.node.id': 'n1' },
        isRunning: true,
      })),
    createdAtMs: async (id) => mounts.get(id),
    listLocal: async () => [
      { name: 'bound', driver: 'local', mountpoint: '/', options: { device: `${root}/a` } },
    ],
  };
  return new HostPaths({ volumes, storage: async () => ({ root }) });
}
