// Runs real daemons on the loopback through the life of an unlock key, with the `shoal` command where it has a verb.
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { runShoal } from '../cli/lib/run.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

let one: MemberDaemon;
let two: MemberDaemon;
let three: MemberDaemon;
let key: string;

beforeAll(async () => {
  [one, two, three] = await Promise.all(
    ['one', 'two', 'three'].map((name, at) => MemberDaemon.start(name, `127.0.0.${41 + at}:24790`)),
  );
});

afterAll(async () => {
  await Promise.all([one, two, three].map((daemon) => daemon[Symbol.asyncDispose]()));
});

function shoal(daemon: MemberDaemon, line: string, input?: string) {
  return runShoal(`unix://${daemon.directory}/api.sock`, line.split(' '), input);
}

async function restart(daemon: MemberDaemon): Promise<string> {
  await daemon.end('SIGKILL');
  await daemon.start();
  return (await daemon.swarm()).LocalNodeState;
}

async function unlock(daemon: MemberDaemon, UnlockKey: string): Promise<number> {
  return (await daemon.ask('POST', '/swarm/unlock', { UnlockKey })).status;
}

function keyFile(daemon: MemberDaemon): Promise<string> {
  return readFile(join(daemon.dataRoot, 'node', 'identity.json'), 'utf8');
}

async function isSealed(daemon: MemberDaemon): Promise<boolean> {
  return !(await keyFile(daemon)).includes('PRIVATE KEY');
}

/** Returns the contents of every file in the daemon's data root, and of its log. */
async function written(daemon: MemberDaemon): Promise<Buffer> {
  const entries = await readdir(daemon.dataRoot, { recursive: true, withFileTypes: true });
  const paths = entries.filter((file) => file.isFile()).map((at) => join(at.parentPath, at.name));
  paths.push(join(daemon.directory, 'log'));
  return Buffer.concat(await Promise.all(paths.map((path) => readFile(path))));
}

async function update(path: string, change: object): Promise<void> {
  const { Version, Spec } = (await one.ask('GET', path)).json;
  const body = { ...Spec, ...change };
  const answer = await one.ask('POST', `${path}/update?version=${Version.Index}`, body);
  expect(answer).toMatchObject({ status: 200 });
}

function serves(daemon: MemberDaemon): Promise<void> {
  return daemon.until('it serves', async () => (await daemon.swarm()).ControlAvailable);
}

test('a swarm that starts with autolock leaves no key on the disk of its manager', async () => {
  const place = `--listen-addr ${one.address} --advertise-addr ${one.address}`;
  const { out } = await shoal(one, `init --autolock ${place}`);
  key = /SWMKEY-1-[A-Za-z0-9+/]{43}$/m.exec(out)[0];
  const { Manager } = await one.tokens();
  await one.ask('POST', '/secrets/create', { Name: 'db', Data: btoa('the password') });
  await one.end('SIGKILL');
  const bytes = await written(one);
  const secrets = ['PRIVATE KEY', 'dataKey', 'the password', Manager, key.slice(9)];
  expect(secrets.filter((secret) => bytes.includes(secret))).toEqual([]);
  await one.start();
});

test('a locked manager refuses everything but its key', async () => {
  const before = await keyFile(one);
  expect(await one.swarm()).toMatchObject({ LocalNodeState: 'locked', ControlAvailable: false });
  const recovery = { ListenAddr: one.address, ForceNewCluster: true };
  const refusals = [
    [await one.ask('GET', '/services'), 503, 'needs to be unlocked'],
    [await one.ask('GET', '/swarm/unlockkey'), 503, 'needs to be unlocked'],
    [await one.ask('POST', '/swarm/init', recovery), 503, 'needs to be unlocked'],
    [await one.ask('POST', '/swarm/leave'), 503, 'unlock it first or use `--force`'],
    [await one.ask('POST', '/swarm/unlock', { UnlockKey: key.slice(0, -1) }), 400, 'invalid key'],
  ];
  for (const [answer, status, text] of refusals)
    expect(answer).toEqual({ status, json: { message: expect.stringContaining(text) } });
  expect(await shoal(one, 'unlock', `SWMKEY-1-${'A'.repeat(43)}\n`)).toMatchObject({
    code: 1,
    err: expect.stringContaining('invalid key provided'),
  });
  expect(await keyFile(one)).toBe(before);
  // A person takes longer than one round of the locked agent's polls.
  await sleep(4000);
  expect(await shoal(one, 'unlock', `  ${key} \r\n`)).toMatchObject({ code: 0 });
  await serves(one);
  expect((await one.ask('GET', '/secrets')).json).toMatchObject([{ Spec: { Name: 'db' } }]);
  expect(await unlock(one, key)).toBe(409);
});

test('managers that join or are promoted are sealed, and workers are not', async () => {
  const { Manager, Worker } = await one.tokens();
  await two.join([one.address], Manager);
  await three.join([one.address], Worker);
  expect([await isSealed(two), await isSealed(three)]).toEqual([true, false]);
  await update(`/nodes/${(await three.swarm()).NodeID}`, { Role: 'manager' });
  await serves(three);
  expect(await isSealed(three)).toBe(true);
});

test('a manager that missed a rotation opens with the previous key, then catches up', async () => {
  await three.end('SIGKILL');
  const previous = key;
  key = (await shoal(one, 'unlock-key --rotate -q')).out.trim();
  await three.start();
  expect([await unlock(three, key), await unlock(three, previous)]).toEqual([401, 200]);
  await three.until('it has caught up', async () =>
    (await three.log(Infinity)).includes('isSealed'),
  );
  expect(await restart(three)).toBe('locked');
  expect([await unlock(three, previous), await unlock(three, key)]).toEqual([401, 200]);
});

test('a demoted manager restarts without a key', async () => {
  await update(`/nodes/${(await three.swarm()).NodeID}`, { Role: 'worker' });
  await three.until('it is not sealed', async () => !(await isSealed(three)));
  expect(await restart(three)).not.toBe('locked');
});

test('every manager follows when autolock is turned off and on', async () => {
  await update('/swarm', { EncryptionConfig: { AutoLockManagers: false } });
  expect(await isSealed(one)).toBe(false);
  await two.until('it is not sealed', async () => !(await isSealed(two)));
  expect(await shoal(one, 'unlock-key --rotate')).toMatchObject({
    code: 1,
    err: expect.stringContaining('autolock is off'),
  });
  await update('/swarm', { EncryptionConfig: { AutoLockManagers: true } });
  expect(await isSealed(one)).toBe(true);
  await two.until('it is sealed', () => isSealed(two));
  expect(await isSealed(three)).toBe(false);
  expect((await one.ask('GET', '/swarm/unlockkey')).json.UnlockKey).not.toBe(key);
});

test('a locked manager leaves by force', async () => {
  expect(await restart(two)).toBe('locked');
  expect(await two.ask('POST', '/swarm/leave?force=true')).toMatchObject({ status: 200 });
  expect(await restart(two)).toBe('inactive');
});

test('a recovery turns autolock on if asked, and otherwise keeps the key', async () => {
  await two.init();
  const recover = `init --force-new-cluster --listen-addr ${two.address}`;
  const { out } = await shoal(two, `${recover} --autolock`);
  expect(await shoal(two, recover)).toMatchObject({ code: 0 });
  expect(await restart(two)).toBe('locked');
  expect(await unlock(two, /SWMKEY-\S+/.exec(out)[0])).toBe(200);
});
