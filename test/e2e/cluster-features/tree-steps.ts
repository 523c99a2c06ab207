import { expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { outputOf } from '../lib/clients.ts';
import { startShellService } from '../lib/shell-service.ts';
import { eventually } from '../lib/shoal-node.ts';
import { uploadTree } from '../lib/upload-tree.ts';
import type { Cluster } from './cluster.ts';

const volumes = {
  'site-conf': '/conf',
  'site-one': '/site/one.ini',
  'site-data': '/site/var/data',
};

/** Runs the service `site` on the worker, with nested read-only trees, two writable copies and a seeded volume. */
export function treeSteps(cluster: Cluster): void {
  test('are mounted, updated, rolled back and seeded', { timeout: 120_000 }, async () => {
    const manager = cluster.bed.host(2);
    const worker = cluster.bed.host(4);
    const running = async (): Promise<string> =>
      outputOf(await worker.dockerOfEngine('ps', '-q', '-f', 'name=site.1'));
    const inside = async (line: string): Promise<string> =>
      outputOf(await worker.dockerOfEngine('exec', await running(), 'sh', '-ec', line));
    const roll = async (...flags: string[]): Promise<string> => {
      const old = await running();
      await manager.mustDocker('service', 'update', '--detach', ...flags, 'site');
      await eventually(
        'another task runs',
        async () => !['', old].includes(await running()) || undefined,
      );
      return await inside('cat /site/index /conf/a /conf/b /site/one.ini /site/var/data/rows');
    };

    const Hash = await uploadTree(
      manager,
      { rows: 'seeded\n' },
      { rows: { uid: 7, gid: 8, mode: 0o600 } },
    );
    const seed = () => manager.api('POST', '/shoal/seeds', { Volume: 'site-data', Hash });
    expect(await seed()).toMatchObject({ status: 204 });
    const mounts = Object.entries(volumes).map(
      ([name, target]) => `--mount=src=${name},dst=${target},volume-nocopy`,
    );
    await startShellService(
      manager,
      worker,
      'site',
      '--label=shoal.volumes=shared',
      '--container-label',
      await label(manager, '1'),
      ...mounts,
    );
    expect(
      await inside(
        'cat /site/sub/inner; wc -c </site/large; busybox stat -c "%u:%g %a" /site/var/data/rows',
      ),
    ).toBe('inner\n3000000\n7:8 600');
    await expect(inside('echo x >/site/index')).rejects.toThrow(/read-only/i);
    expect(await seed()).toMatchObject({ status: 409 });

    await inside('echo mine >/conf/b; echo added >>/site/var/data/rows');
    expect(await roll('--container-label-add', await label(manager, '2'))).toBe(
      'index 2\na 2\nmine\none 2\nseeded\nadded',
    );
    await expect
      .poll(async () => (await manager.api('GET', '/shoal/problems')).text, { timeout: 10_000 })
      .toContain('a container has changed them: /conf/b');
    await inside('echo mine too >/site/one.ini');
    expect(await roll('--rollback')).toBe('index 1\na 1\nmine\nmine too\nseeded\nadded');

    const kept = await running();
    await failUpdate(manager, await label(manager, '3'));
    await expect
      .poll(
        async () =>
          outputOf(await worker.dockerOfEngine('exec', kept, 'cat', '/conf/seen', '/conf/a')),
        { timeout: 30_000 },
      )
      .toBe('a 3\na 1');

    await remove(manager, worker);
  });
}

/** Uploads one version of the files, and returns the label that mounts them. */
async function label(manager: Host, version: string): Promise<string> {
  const site = await uploadTree(manager, {
    index: `index ${version}\n`,
    large: 'x'.repeat(3e6),
  });
  const inner = await uploadTree(manager, 'inner\n');
  const conf = await uploadTree(manager, { a: `a ${version}\n`, b: `b ${version}\n` });
  const one = await uploadTree(manager, `one ${version}\n`);
  return `shoal.files=ro:${site}:/site,ro:${inner}:/site/sub/inner,rw:${conf}:/conf,rw:${one}:/site/one.ini`;
}

/** The new task starts beside the old one, notes the file that it has got, and fails. */
async function failUpdate(manager: Host, files: string): Promise<void> {
  const flags = '--detach --update-order start-first --update-failure-action rollback'.split(' ');
  const args = ['--args', 'sh -c "cat /conf/a >/conf/seen; exit 1"', '--health-cmd', 'false'];
  await manager.mustDocker(
    'service',
    'update',
    ...flags,
    ...args,
    '--container-label-add',
    files,
    'site',
  );
}

async function remove(manager: Host, worker: Host): Promise<void> {
  await manager.mustDocker('service', 'rm', 'site');
  await eventually(
    'the tasks are gone',
    async () =>
      (await worker.containers()).every(({ name }) => !name.startsWith('site.')) || undefined,
  );
  for (const name of Object.keys(volumes))
    outputOf(await manager.shoal('volume', 'rm', '--yes', name));
}
