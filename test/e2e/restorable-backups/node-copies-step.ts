import { expect, test, vi } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { Stack } from './stack.ts';

export function nodeCopiesStep(cluster: Cluster): void {
  test("each node's copy of a per-node volume is backed up, and restored by itself", async () => {
    const stack = new Stack(cluster, 'agent');
    await stack.deploy({
      log: {
        image: 'sqlite',
        mode: 'global',
        on: 'node.hostname!=n3',
        command: ['/idle'],
        volumes: ['logs:/data'],
      },
    });
    const exec = async (node: string, line: string) => {
      const { host, id } = await vi.waitUntil(
        async () => (await cluster.containers('agent_log')).find((one) => one.host.name === node),
        patience,
      );
      return outputOf(await host.dockerOfEngine('exec', id, 'sh', '-ec', line));
    };
    const nodes = ['n1', 'n2'];

    for (const node of nodes) await exec(node, `echo early on ${node} >/data/log`);
    await cluster.must('shoal volume backup agent_logs');
    for (const node of nodes) {
      expect(await stack.snapshots(`logs@${node}`)).toHaveLength(1);
      await exec(node, `echo late on ${node} >/data/log`);
    }

    await cluster.must('shoal volume restore agent_logs@n2 --yes');
    expect(await exec('n1', 'cat /data/log')).toBe('late on n1');
    expect(await exec('n2', 'cat /data/log')).toBe('early on n2');
  });
}
