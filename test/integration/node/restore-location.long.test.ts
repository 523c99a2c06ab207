// Real daemons on the loopback, the real `shoal` command and real restic. The steps share one autolocked cluster of two managers, and run in order.
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { runShoal } from '../cli/lib/run.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const slowly = { timeout: 120_000 };

let old: MemberDaemon;
let second: MemberDaemon;
let fresh: MemberDaemon;
let location: string;
let unlockKey: string;

const shoal = (daemon: MemberDaemon, line: string, input = 'master') =>
  runShoal(`unix://${daemon.directory}/api.sock`, line.split(' '), input);
const placeOf = ({ address }) => `--listen-addr ${address} --advertise-addr ${address}`;
const restore = (flags = '--yes', password?: string) =>
  shoal(fresh, `restore --from ${location} --password-file - ${placeOf(fresh)} ${flags}`, password);
const failure = (text: string) => ({ code: 1, err: expect.stringContaining(text) });
const dataFiles = () => readdir(join(location, 'cluster', 'data'), { recursive: true });

beforeAll(async () => {
  [old, second, fresh] = await Promise.all(
    ['old', 'second', 'fresh'].map((name, at) =>
      MemberDaemon.start(name, `127.0.0.${51 + at}:24954`),
    ),
  );
  for (const { engine } of [old, second, fresh]) engine.addImage({ reference: 'web:1' });
  location = join(old.directory, 'backups');
  await mkdir(location);
  await shoal(old, `init --autolock ${placeOf(old)}`);
  await second.join([old.address], (await old.tokens()).Manager);
  unlockKey = (await old.ask('GET', '/swarm/unlockkey')).json.UnlockKey;
  const TaskTemplate = { ContainerSpec: { Image: 'web:1' } };
  await old.ask('POST', '/services/create', { Name: 'web', TaskTemplate });
  expect(await shoal(old, `volume repository set ${location} --password-file -`)).toMatchObject({
    code: 0,
  });
}, slowly.timeout);

afterAll(async () => {
  await second.start();
  // Leave the swarm, so that the proxy process exits.
  for (const daemon of [old, second, fresh]) {
    await daemon.ask('POST', '/swarm/leave?force=1').catch(() => undefined);
    await daemon[Symbol.asyncDispose]();
  }
}, slowly.timeout);

test('bad input and a cluster that still runs are refused', slowly, async () => {
  expect(await restore()).toMatchObject(failure("no backup of the cluster's state"));
  expect(await shoal(old, 'backup --now')).toMatchObject({ code: 0 });
  expect(await restore('--yes', 'wrong')).toMatchObject(failure('the password does not open'));
  expect(await restore(`--from ${location}/absent`)).toMatchObject(failure('cannot reach'));
  expect(await restore()).toMatchObject(failure('the cluster still runs on old and second'));
  expect((await fresh.swarm()).LocalNodeState).toBe('inactive');
});

test('a cluster that comes back while the user reads the plan is not stopped', slowly, async () => {
  const body = { Location: location, Password: 'master', ListenAddr: fresh.address };
  await second.end('SIGTERM');
  const { Snapshot, Refusals } = (await fresh.ask('POST', '/shoal/restore/plan', body)).json;
  expect(Refusals).toEqual([]);
  await Promise.all([second.start(), sleep(2000)]);
  await second.ask('POST', '/swarm/unlock', { UnlockKey: unlockKey });
  await second.until('it serves', async () => (await second.ask('GET', '/nodes')).status === 200);
  const { json } = await fresh.ask('POST', '/shoal/restore/start', { ...body, Snapshot });
  expect(json).toMatchObject({ message: expect.stringContaining('the cluster still runs') });
});

test(
  'a damaged state offers the one before, whose restore stops the last old manager',
  slowly,
  async () => {
    const [earlier] = await readdir(join(location, 'cluster', 'snapshots'));
    const kept = await dataFiles();
    expect(await shoal(old, 'backup --now')).toMatchObject({ code: 0 });
    await second.end('SIGKILL');
    for (const file of await dataFiles())
      if (!kept.includes(file)) await rm(join(location, 'cluster', 'data', file));
    const offer = `--snapshot ${earlier.slice(0, 8)}`;
    expect(await restore()).toMatchObject(failure(offer));

    const restored = await restore(`--yes ${offer}`);
    expect(restored).toMatchObject({ code: 0, out: expect.stringContaining(unlockKey) });
    expect(restored.out).toContain('stops the old managers that still answer: old');
    expect([...(await fresh.nodes()).keys()]).toEqual(['fresh']);
    expect((await old.swarm()).Error).toContain('recovered without this manager');
  },
);
