import { expect, test } from 'vitest';

import type { Cluster } from './cluster.ts';

/** Checks the hosts and the swarm that they have joined. */
export function joinSteps(cluster: Cluster): void {
  test('drop forwarded packets by default and check reverse paths', async () => {
    for (const { engine } of cluster.bed.hosts) {
      const forward = await engine.exec('iptables', ['-S', 'FORWARD']);
      expect(forward.stdout).toContain('-P FORWARD DROP');
      const filter = await engine.exec('cat', ['/proc/sys/net/ipv4/conf/all/rp_filter']);
      expect(filter.stdout).toBe('1\n');
    }
  });

  test('have joined, and every manager lists them with one leader', async () => {
    const { swarm } = cluster;
    for (const manager of swarm.managers) {
      const nodes = await swarm.nodes(manager);
      expect(nodes.map(({ hostname, status }) => `${hostname} ${status}`)).toEqual([
        'n1 Ready',
        'n2 Ready',
        'n3 Ready',
        'n4 Ready',
      ]);
      const roles = nodes.map(({ managerStatus }) => managerStatus);
      expect(roles.toSorted()).toEqual(['', 'Leader', 'Reachable', 'Reachable']);
    }
  });
}
