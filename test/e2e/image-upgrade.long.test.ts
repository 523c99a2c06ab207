// Images that are pushed before and after an upgrade survive a prune. 0.3.0 has no archives, 0.5.0 has whole ones, and 0.6.0 has layers.
import { existsSync } from 'node:fs';
import { describe, expect, test } from 'vitest';

import { releases } from '../lib/releases.ts';
import { outputOf } from './lib/clients.ts';
import { Cluster, patience } from './lib/project-cluster.ts';
import { upgradeStopped } from './lib/stopped-upgrade.ts';

describe.for(['0.3.0', '0.5.0', '0.6.0'])('from %s', (from) => {
  const cluster = new Cluster(
    {},
    releases.find(({ version }) => version === from),
  );

  test('pushed images survive a prune after the upgrade', { timeout: 300_000 }, async () => {
    const { hosts, image } = cluster.bed;
    const ids = [];
    const archived = async (hex) => {
      const has = ({ node }) => existsSync(`${node.dataRoot}/worker/images/index/${hex}`);
      await expect.poll(() => hosts.filter(has).length, patience).toBeGreaterThanOrEqual(2);
    };
    /** Pushes a new image of the third host's engine through the first host. */
    const push = async () => {
      const name = `app${ids.length}`;
      const own = hosts[2];
      const container = outputOf(await own.dockerOfEngine('create', image));
      outputOf(await own.dockerOfEngine('cp', import.meta.filename, `${container}:/${name}`));
      outputOf(await own.dockerOfEngine('commit', container, name));
      const line = `DOCKER_HOST=unix://${own.engine.socketPath} shoal push ${name}`;
      ids.push((await cluster.must(line)).slice(-64));
      await cluster.must(`docker service create -d --name ${name} --replicas 0 ${name}`);
    };
    await push();
    await push();
    if (from !== '0.3.0') for (const hex of ids) await archived(hex);
    await upgradeStopped(hosts);
    await cluster.swarm.settled();
    await push();
    for (const hex of ids) await archived(hex);
    for (const host of hosts) {
      outputOf(await host.dockerOfEngine('image', 'prune', '-af'));
      expect(outputOf(await host.dockerOfEngine('images', '-q', 'shoal-pushed'))).toBe('');
    }
    await cluster.must('shoal service scale app0=3 app1=3 app2=3');
    for (const index of ids.keys()) expect(await cluster.containers(`app${index}`)).toHaveLength(3);
  });
});
