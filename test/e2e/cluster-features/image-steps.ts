import { expect, test } from 'vitest';

import { keeperTag } from '../../../common/pure/images/image-reference.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { outputOf } from '../lib/clients.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';

/** Waits until every host runs the pushed image `id`, which may have another id in its engine. */
async function allRun(cluster: Cluster, id: string): Promise<void> {
  const runsOn = async (host: Host): Promise<true | undefined> => {
    const copy = await host.api('GET', `/images/${keeperTag(id)}/json`);
    const ownId = /"Id":"(sha256:\w+)"/.exec(copy.text)?.[1];
    if (ownId === undefined) return undefined;
    const query = encodeURIComponent(JSON.stringify({ ancestor: [ownId], name: ['^/?app'] }));
    const { text } = await host.api('GET', `/containers/json?filters=${query}`);
    return text.includes(ownId) ? true : undefined;
  };
  for (const host of cluster.bed.hosts)
    await eventually(`${host.name} runs ${id}`, () => runsOn(host), 30_000);
}

/** Builds `app:1` on one host, pushes it twice, and runs it as the global service `app`. */
export function imageSteps(cluster: Cluster): void {
  const build = async (host: Host, label: string): Promise<string> => {
    const container = outputOf(await host.dockerOfEngine('create', cluster.bed.image));
    outputOf(await host.dockerOfEngine('cp', import.meta.filename, `${container}:/${label}`));
    const id = outputOf(await host.dockerOfEngine('commit', container, 'app:1'));
    outputOf(await host.dockerOfEngine('rm', container));
    return id;
  };
  let built = '';
  let first = '';

  test('is copied to all nodes, but not to one whose disk is full', async () => {
    const manager = cluster.bed.host(1);
    const worker = cluster.bed.host(4);
    built = await build(manager, 'first');
    const temporary = worker.engine.socketPath.replace(/docker\.sock$/, 'data/tmp');
    await worker.engine.exec('mount', ['-t', 'tmpfs', '-o', 'size=4k', 'none', temporary]);
    try {
      const { code, stdout, stderr } = await manager.shoal('push', 'app:1');
      expect(stderr).toMatch(/n2: fetching app:1 from n\d: 0B of /);
      expect(stderr).toContain('n3: has the image');
      expect(stderr).toContain('n4: No such image: app:1: the disk of this node is full');
      // Host 3 has the classic image store, whose id is the cluster's.
      const listed = await cluster.bed
        .host(3)
        .dockerOfEngine('images', '-q', '--no-trunc', 'shoal-pushed');
      first = outputOf(listed);
      expect([code, stdout]).toEqual([1, `app:1@${first}`]);
    } finally {
      await worker.engine.exec('umount', ['-l', temporary]);
    }
    expect((await worker.dockerOfEngine('inspect', first)).code).not.toBe(0);
  });

  test('runs on all nodes: one that lacks it fetches it', async () => {
    const flags = ['--mode=global', '--update-parallelism=0', '--rollback-parallelism=0'];
    const created = await cluster.bed
      .host(2)
      .docker('service', 'create', '-d', '--name=app', ...flags, 'app:1');
    expect(created).toMatchObject({ code: 0, stderr: '' });
    await allRun(cluster, first);
  });

  test('is pushed again from the worker; an update runs the new image and a rollback the old', async () => {
    const manager = cluster.bed.host(1);
    const second = await build(cluster.bed.host(4), 'second');
    outputOf(await manager.shoal('push', '--from', 'n4', '--copies', '1', 'app:1'));
    await manager.mustDocker('service', 'update', '-d', '--image', 'app:1', 'app');
    await allRun(cluster, second);
    expect(outputOf(await manager.dockerOfEngine('inspect', '-f', '{{.Id}}', 'app:1'))).toBe(built);
    await manager.mustDocker('service', 'rollback', '-d', 'app');
    await allRun(cluster, first);
  });

  test('is listed, and removed once no service needs it', async () => {
    const manager = cluster.bed.host(3);
    expect(outputOf(await manager.shoal('image', 'ls'))).toMatch(/^app:1 .* n1, n2, n3, n4 +app$/m);
    expect((await manager.shoal('image', 'rm', 'app:1')).stderr).toContain('roll back to it: app');
    await manager.mustDocker('service', 'rm', 'app');
    outputOf(await manager.shoal('image', 'rm', 'app:1'));
    for (const host of cluster.bed.hosts) {
      expect(outputOf(await host.dockerOfEngine('images', '-q', 'shoal-pushed'))).toBe('');
      await eventually(`${host.name} has no task of app`, async () =>
        (await host.containers()).some(({ name }) => name.startsWith('app.')) ? undefined : true,
      );
    }
  });
}
