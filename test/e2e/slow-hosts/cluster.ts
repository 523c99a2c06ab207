import { dirname } from 'node:path';
import { afterAll, beforeAll } from 'vitest';

import { installClient } from '../../bench/cli/install.ts';
import { prepareSlowSyncs } from '../../integration/testbed/slow-host.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';

/** Hosts n1 to n3 are managers and n4 is a worker. Read the fields inside tests and hooks: they are unset while vitest collects tests. */
export interface SlowCluster {
  readonly bed: Testbed;
  readonly swarm: Swarm;
}

/** Starts hosts whose daemons run the bundled build, and can take every fault of slow-host.ts. */
export async function startSlowHosts(hosts: number): Promise<Testbed> {
  await using started = new AsyncDisposableStack();
  const bed = started.use(await Testbed.start({ hosts, withDaemons: false, diskBytes: 2 ** 30 }));
  const program = await installClient(dirname(bed.host(1).node.directory));
  for (const host of bed.hosts) {
    prepareSlowSyncs(host, program);
    await host.startDaemon();
  }
  started.move();
  return bed;
}

/** Registers hooks that form the cluster before the tests of the current `describe`, and remove it after them. */
export function slowCluster(): SlowCluster {
  const cluster: { bed?: Testbed; swarm?: Swarm } = {};
  beforeAll(async () => {
    const bed = await startSlowHosts(4);
    cluster.bed = bed;
    cluster.swarm = await Swarm.form(shoalSwarm, bed.hosts.slice(0, 3), bed.hosts.slice(3));
  });
  afterAll(async () => {
    await cluster.bed?.[Symbol.asyncDispose]();
  });
  return cluster as SlowCluster;
}
