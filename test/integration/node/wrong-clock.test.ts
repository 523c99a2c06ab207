// Real daemons whose wall clocks libfaketime sets wrong, and right again.
import { once } from 'node:events';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { expect, test } from 'vitest';

import { outputOf, runCommand } from '../../e2e/lib/clients.ts';
import { releases, unpackRelease } from '../../lib/releases.ts';
import { daySeconds, ShiftedClock } from '../lib/shifted-clock.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const yearSeconds = 365 * daySeconds;
const patience = { timeout: 90_000, interval: 200 };
const get = async (node: MemberDaemon, path: string) => (await node.ask('GET', path)).json;
const hoursUntil = (time: string): number =>
  Math.round((Date.parse(time) - Date.now()) / 3_600_000) + 0;

async function shoal(node: MemberDaemon, ...args: string[]): Promise<void> {
  const { code, stderr } = await node.shoal(...args);
  expect({ code, stderr }).toMatchObject({ code: 0 });
}

async function addCronJob(node: MemberDaemon): Promise<void> {
  await node.ask('POST', '/services/create', {
    Name: 'tick',
    Labels: { 'shoal.cron.schedule': '* * * * *', 'shoal.cron.overlap': 'replace' },
    Mode: { ReplicatedJob: {} },
    TaskTemplate: { ContainerSpec: { Image: 'web:1' } },
  });
}

async function untilNextRunIn(node: MemberDaemon, seconds: number): Promise<void> {
  await expect
    .poll(async () => hoursUntil((await get(node, '/shoal/jobs/tick')).Cron.NextRunAt), patience)
    .toBe(seconds / 3600);
}

async function clockProblems(node: MemberDaemon): Promise<string> {
  const problems = await get(node, '/shoal/problems');
  return problems
    .filter(({ Kind }) => /clock|certificate|node-down|quorum|leader/.test(Kind))
    .map(({ Cause }) => Cause)
    .join();
}

async function restart(
  node: MemberDaemon,
  clock: ShiftedClock,
  seconds: number,
  flags = {},
): Promise<void> {
  await node.end('SIGKILL');
  clock.shift(seconds);
  node.program = clock.program;
  await node.start(flags);
}

test('a single manager keeps its schedule, preview, tokens and certificates', async () => {
  const api = { host: '127.0.0.171', port: 24_976 };
  const flags = { '--api-addr': `${api.host}:${api.port}` };
  // The root CA is made in the future too.
  using clock = new ShiftedClock(daySeconds);
  await using node = await MemberDaemon.start('one', `${api.host}:24970`, clock.program, flags);
  await node.init();
  await addCronJob(node);
  node.engine.addImage({ reference: 'web:1' });
  const file = join(node.directory, 'compose.yml');
  writeFileSync(file, 'services: { web: { image: "web:1", deploy: { replicas: 0 } } }');
  await shoal(node, 'deploy', 'pr', '-f', file, '--expires', '2h');
  const ca = (await get(node, '/swarm')).TLSInfo.TrustRoot;
  const handshake = async (rejectUnauthorized: boolean): Promise<void> => {
    const socket = connect({ ...api, ca, rejectUnauthorized });
    await once(socket, 'secureConnect');
    socket.destroy();
  };
  await handshake(false);
  clock.shift(0);
  await untilNextRunIn(node, 0);
  await handshake(true);
  for (const [seconds, text] of [
    [yearSeconds, '365 days forward'],
    [-5 * 3600, '5 hours back'],
  ]) {
    await restart(node, clock, seconds, flags);
    await untilNextRunIn(node, seconds);
    expect((await node.shoal('status')).stdout).toContain(text);
    await shoal(node, 'token', 'create', '--role', 'admin', '--ttl', '3h', `t${seconds}`);
    await restart(node, clock, 0, flags);
    await untilNextRunIn(node, 0);
    await expect.poll(() => clockProblems(node), patience).toBe('');
  }
  const [{ Preview }] = await get(node, '/shoal/stacks');
  expect([Preview.State, hoursUntil(Preview.ExpiresAt)]).toEqual(['active', 2]);
  expect((await get(node, '/shoal/tokens')).map(({ ExpiresAt }) => hoursUntil(ExpiresAt))).toEqual([
    3, 3,
  ]);
  await using worker = await MemberDaemon.start('worker', '127.0.0.172:24970', clock.program);
  expect(await worker.join([node.address], (await node.tokens()).Worker)).toMatchObject({
    status: 200,
  });
}, 240_000);

test(
  'other nodes outvote a wrong clock, and a cluster returns from next year',
  { tags: ['long'], timeout: 400_000 },
  async () => {
    await using stack = new AsyncDisposableStack();
    const names = ['one', 'two', 'three', 'worker'];
    const clocks = names.map(() => stack.use(new ShiftedClock()));
    const nodes = await Promise.all(
      names.map(async (name, at) =>
        stack.use(await MemberDaemon.start(name, `127.0.0.${173 + at}:24970`, clocks[at].program)),
      ),
    );
    const [one, , three] = nodes;
    await one.init();
    const { Manager, Worker } = await one.tokens();
    for (const node of nodes.slice(1))
      await node.join([one.address], node.name === 'worker' ? Worker : Manager);
    await addCronJob(one);
    for (const [at, seconds, text] of [
      [0, 5 * 3600, '5 hours ahead'],
      [3, yearSeconds, '365 days ahead'],
      [1, -yearSeconds, '365 days behind'],
    ]) {
      clocks[at].shift(seconds);
      await expect
        .poll(() => clockProblems(three), patience)
        .toContain(`node ${names[at]} is ${text}`);
      await untilNextRunIn(three, 0);
      clocks[at].shift(0);
      await expect.poll(() => clockProblems(three), patience).toBe('');
    }
    await Promise.all(nodes.map((node, at) => restart(node, clocks[at], yearSeconds)));
    await untilNextRunIn(one, yearSeconds);
    for (const clock of clocks) clock.shift(0);
    await untilNextRunIn(one, 0);
    await expect.poll(() => clockProblems(one), patience).toBe('');
  },
);

test(
  'the upgrade repairs a cluster whose time 0.4.0 has pushed ahead',
  { tags: ['long'], timeout: 240_000 },
  async () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'shoal-release-'));
    unpackRelease(
      releases.find(({ level }) => level === 4),
      directory.path,
    );
    const program = join(directory.path, 'cli', 'shoal');
    using old = new ShiftedClock(0, program);
    using current = new ShiftedClock();
    await using node = await MemberDaemon.start('one', '127.0.0.177:24970', old.program);
    await node.init();
    await addCronJob(node);
    const location = join(node.directory, 'backups');
    mkdirSync(location);
    const set = ['volume', 'repository', 'set', location, '--cluster-schedule', '* * * * *'];
    outputOf(await runCommand([program, ...set], { SHOAL_HOST: `unix://${node.socketPath}` }));
    const lastBackup = async () => (await get(node, '/shoal/backup/cluster')).Last;
    const { CreatedAt } = await get(node, '/services/tick');
    for (const seconds of [yearSeconds, 0]) {
      await restart(node, old, seconds);
      await untilNextRunIn(node, yearSeconds);
      await expect.poll(async () => hoursUntil((await lastBackup()).Time), patience).toBe(8760);
    }
    await node.create('late');
    const { Snapshot } = await lastBackup();
    await restart(node, current, 0);
    await untilNextRunIn(node, 0);
    expect(await get(node, '/services/tick')).toMatchObject({ CreatedAt });
    expect(hoursUntil((await get(node, '/services/late')).CreatedAt)).toBe(0);
    await expect.poll(async () => (await lastBackup()).Snapshot, patience).not.toBe(Snapshot);
    expect(hoursUntil((await lastBackup()).Time)).toBe(0);
    await expect.poll(() => clockProblems(node), patience).toBe('');
  },
);
