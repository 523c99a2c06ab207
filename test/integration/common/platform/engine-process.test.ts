// Reads the engine's DNS settings from a made-up /proc.
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

import { EngineProcess } from '../../../../common/platform/engine/engine-process.ts';

test("the flags or the file of root's engine in our namespaces count, until the next engine runs", async () => {
  const proc = await mkdtemp(join(tmpdir(), 'shoal-proc-'));
  onTestFinished(() => rm(proc, { recursive: true }));
  const add = async (
    pid: string,
    line: string,
    { net = 'ours', uid = 0, exe = 'dockerd' } = {},
  ) => {
    await mkdir(join(proc, pid, 'ns'), { recursive: true });
    await mkdir(join(proc, pid, 'root'));
    await symlink(net, join(proc, pid, 'ns', 'net'));
    await symlink('ours', join(proc, pid, 'ns', 'pid'));
    await symlink(`/usr/bin/${exe}`, join(proc, pid, 'exe'));
    await writeFile(join(proc, pid, 'status'), `Name:\tx\nUid:\t${uid}\t0\t0\t0\n`);
    await writeFile(join(proc, pid, 'comm'), `${line.split(' ')[0]}\n`);
    await writeFile(join(proc, pid, 'cmdline'), `${line.replaceAll(' ', '\0')}\0`);
  };
  const engine = new EngineProcess(proc);
  await add('self', 'node');
  await add('1', 'dockerd --dns 192.0.2.9', { net: 'of a container' });
  await add('10', 'dockerd --dns 192.0.2.9', { uid: 1000 });
  await add('11', 'dockerd --dns 192.0.2.9', { exe: 'sudo' });
  expect(engine.find()).toBeUndefined();

  await add('2', 'dockerd -H fd:// --debug --dns 192.0.2.1,192.0.2.2 --dns=::1 --dns-opt ndots:2');
  const flags = {
    nameservers: ['192.0.2.1', '192.0.2.2', '::1'],
    search: [],
    options: ['ndots:2'],
  };
  expect([engine.find(), engine.dns]).toEqual([join(proc, '2', 'root'), flags]);
  await rm(join(proc, '2'), { recursive: true });
  expect([engine.find(), engine.dns]).toEqual([undefined, flags]);

  await add('3', 'dockerd --config-file /engine.json --dns-search corp.test', {
    exe: 'dockerd (deleted)',
  });
  await writeFile(join(proc, '3', 'root', 'engine.json'), '\uFEFF{"dns": ["192.0.2.3"]}\r\n');
  engine.find();
  expect(engine.dns).toEqual({ nameservers: ['192.0.2.3'], search: ['corp.test'], options: [] });
});
