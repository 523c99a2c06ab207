import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';
import { runLeave } from '../../../cli/commands/swarm/leave.ts';
import { leaveCopies } from '../../../node/daemon/left-copies.ts';
import { KeptLog } from '../../lib/fakes/kept-log.ts';

test('leave says where the images of standby volumes stay', async () => {
  const { signal } = new AbortController();
  const root = await mkdtemp(`${tmpdir()}/shoal-left-`);
  onTestFinished(() => rm(root, { recursive: true }));
  const volumes = { storage: async () => ({ root }), find: async () => undefined };
  const call = async () => ({ Warnings: await leaveCopies(volumes, new KeptLog(), signal) });
  expect(await call()).toEqual({ Warnings: [] });

  const directory = `${root}/shoal/standby/c1`;
  const copy = { name: 'db', pairId: 'p', copyId: 'c1', sizeBytes: 2 ** 30, minor: 1, port: 7800 };
  await mkdir(directory, { recursive: true });
  await writeFile(`${directory}/copy.json`, JSON.stringify({ ...copy, isFormatted: true }));
  const lines: string[] = [];
  const print = (text: string) => lines.push(text);
  await runLeave({ api: { call }, out: print, err: print }, {}, signal);
  expect(lines).toEqual([
    'Node left the swarm.\n',
    `WARNING: a copy of volume db stays in the ext4 image ${directory}/image (1GiB)\n`,
  ]);
});
