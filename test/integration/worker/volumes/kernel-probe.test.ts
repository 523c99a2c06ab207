import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

import { newContainerLocation } from '../../../../proto/gen/node.ts';
import { KernelProbe } from '../../../../worker/volumes/platform/databases/kernel-probe.ts';
import { inStoppedLayer } from '../../../../worker/volumes/platform/databases/find-databases.ts';

const containerId = 'c'.repeat(64);
const cgroup = `0::/system.slice/docker-${containerId}.scope`;
const { signal } = new AbortController();

async function host() {
  const root = await mkdtemp(join(tmpdir(), 'shoal-probe-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const write = async (path: string, text: string) => {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), text);
  };
  await mkdir(`${root}/self/ns`, { recursive: true });
  await symlink('pid:[1]', `${root}/self/ns/pid`);
  return { root, write, probe: new KernelProbe(root) };
}

test("finds a container's processes by their cgroup, and only where it has seen them", async () => {
  const { write, probe } = await host();
  await write('7/mountinfo', '1 0 0:1 / / rw - overlay overlay rw,upperdir=/layer,workdir=/w\n');
  await write('7/cgroup', cgroup);
  await write('8/cgroup', `${cgroup}/child`);
  const location = newContainerLocation({ containerId, ...probe.locate(containerId, 7) });
  const pids = async (one = location) => (await probe.processes([one]))?.get(containerId);
  expect(location.layer).toBe('/layer');
  await write('7/cgroup', '0::/user.slice');
  expect(probe.locate(containerId, 7)).toBeUndefined();
  expect(await pids()).toEqual([8]);
  await write('8/cgroup', `${cgroup} (deleted)`);
  expect(await pids()).toEqual([]);
  expect(await pids({ ...location, pidNamespace: 'pid:[2]' })).toBeUndefined();
  await write('9/cgroup/unreadable', '');
  expect(await pids()).toBeUndefined();
});

test('tells a layer without a database from a missing one', async () => {
  const { root, write, probe } = await host();
  const databases = () => probe.databases(`${root}/layer`, signal);
  expect(await databases()).toBeUndefined();
  await write('layer/app/log', 'started');
  expect(await databases()).toEqual([]);
  await write('layer/app/pg/PG_VERSION', '17');
  expect(await databases()).toMatchObject([{ database: 'PostgreSQL' }]);
});

test('searches a wide and deep layer completely, or says that it has not', async () => {
  const { root, write, probe } = await host();
  for (let at = 0; at < 1100; at += 1) await mkdir(`${root}/${at}`);
  await write(`700/${'deep/'.repeat(12)}PG_VERSION`, '17');
  expect(await probe.databases(root, signal)).toMatchObject([{ database: 'PostgreSQL' }]);
  expect(await inStoppedLayer(root, signal, 1000)).toBe('tooLarge');
});
