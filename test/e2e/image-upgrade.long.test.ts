// An image that 0.3.0 has pushed gets its archives when the nodes are upgraded.
import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';

import { releases } from '../lib/releases.ts';
import { outputOf } from './lib/clients.ts';
import { Cluster, patience } from './lib/project-cluster.ts';
import { shoalProgram } from './lib/shoal-node.ts';

const release = releases.find(({ version }) => version === '0.3.0');
const cluster = new Cluster({}, release);

test('an image of 0.3.0 survives a prune after the upgrade', { timeout: 200_000 }, async () => {
  const { hosts, image } = cluster.bed;
  await cluster.must(`docker tag ${image} app:1`);
  const hex = (await cluster.must('shoal push app:1')).slice(-64);
  await cluster.must('docker service create -d --name app --replicas 0 app:1');
  for (const host of hosts) {
    await host.stop();
    host.node.program = shoalProgram;
    await host.startDaemon();
  }
  const keepers = () =>
    hosts.filter(({ node }) => existsSync(`${node.dataRoot}/worker/images/index/${hex}`));
  await expect.poll(() => keepers().length, patience).toBeGreaterThanOrEqual(2);
  for (const host of hosts) {
    outputOf(await host.dockerOfEngine('image', 'prune', '-af'));
    expect(outputOf(await host.dockerOfEngine('images', '-q', 'shoal-pushed'))).toBe('');
  }
  await cluster.must('shoal service scale app=3');
  expect(await cluster.containers('app')).toHaveLength(3);
});
