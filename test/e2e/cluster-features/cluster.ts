import { afterAll, beforeAll } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { kernelState } from '../lib/kernel-state.ts';
import { eventually } from '../lib/shoal-node.ts';

/** Hosts n1 to n3 are managers and n4 is a worker. Read the fields inside tests and hooks: they are unset while vitest collects tests. */
export interface Cluster {
  readonly bed: Testbed;
  readonly swarm: Swarm;
  /** The worker's `kernelState` before it joined. */
  readonly stateBeforeJoin: string;
}

/** Registers hooks that start four hosts and form a swarm before the file's tests, and remove everything after them. */
export function sharedCluster(): Cluster {
  const cluster: { bed?: Testbed; swarm?: Swarm; stateBeforeJoin?: string } = {};
  beforeAll(async () => {
    const bed = await Testbed.start({ hosts: 4, containerdHosts: [1, 2] });
    cluster.bed = bed;
    // See test/testdata/programs/ip.
    await bed.host(2).engine.exec('sh', ['-c', 'echo crash >/etc/docker/ip-fault']);
    await bed.host(4).engine.exec('sh', ['-c', 'echo junk >/etc/docker/ip-fault']);
    cluster.stateBeforeJoin = await settledKernelState(bed, bed.host(4));
    cluster.swarm = await Swarm.form(shoalSwarm, bed.hosts.slice(0, 3), bed.hosts.slice(3));
  });
  afterAll(async () => {
    await cluster.bed?.[Symbol.asyncDispose]();
  });
  return cluster as Cluster;
}

/** The host's kernel state, including the empty chains that the engine and the steps leave behind. */
async function settledKernelState(bed: Testbed, host: Host): Promise<string> {
  // Engine 28 creates its `raw` table with its first container, and iptables its INPUT chain with the first rule.
  await host.mustDocker('run', '--rm', '-e', 'EXIT_AFTER_MS=0', bed.image);
  await host.engine.exec('sh', ['-ec', 'iptables -A INPUT; iptables -D INPUT 1']);
  return await eventually('docker0 is down again', async () => {
    const state = await kernelState(host);
    return /docker0 +DOWN/.test(state) && state.includes('linkdown') ? state : undefined;
  });
}
