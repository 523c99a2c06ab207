/** Contexts over three fake managers. A script stands in for `ssh`, and joins each host name to that manager's socket. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

let m1: FakeDaemon;
let m2: FakeDaemon;
let m3: FakeDaemon;
let home: string;

const shoal = (line: string, host = '') =>
  runShoal(host, line.split(' '), '', {
    SHOAL_SSH: `${home}/ssh`,
    XDG_CONFIG_HOME: home,
    TMPDIR: home,
  });
const served = async (host = '') => (await shoal('secret ls -q', host)).out.trim();

function report(daemon: FakeDaemon, fields: object = {}, lost = ''): void {
  const NodeID = `m${[m1, m2, m3].indexOf(daemon) + 1}`;
  const Managers = ['m1', 'm2', 'm3'].map((ID) => ({
    ID,
    Hostname: ID,
    Addr: ID,
    Reachable: ID !== lost,
  }));
  daemon.answer('GET /shoal/managers', {
    json: { ClusterID: 'c1', NodeID, State: 'ready', Managers, ...fields },
  });
  daemon.answer('GET /secrets', { json: [{ ID: NodeID, Spec: { Name: 'key' } }] });
}

/** m1 loses power when it gets this request. */
function diesAt(route: string): void {
  m1.answer(route, () => {
    m1.answer('GET /shoal/managers', { silent: true });
    for (const other of [m2, m3]) report(other, {}, 'm1');
    return { silent: true };
  });
}

beforeEach(async () => {
  [m1, m2, m3] = await Promise.all([1, 2, 3].map(() => FakeDaemon.start()));
  for (const daemon of [m1, m2, m3]) report(daemon);
  home = m1.folder;
  const relay =
    's=net.connect(process.argv[1]);process.stdin.pipe(s).pipe(process.stdout);s.on("close",()=>process.exit())';
  const ssh = `#!/bin/sh
[ "$1" != -G ] || exit
for word; do host=$last; last=$word; done
case $host in m1) s=${m1.socketPath};; m2) s=${m2.socketPath};; m3) s=${m3.socketPath};; *) echo 'No route to host' >&2; exit 255; esac
echo shoal-ssh-start
case $last in *'exec cat'*) exec cat; esac
exec ${process.execPath} -e '${relay}' $s\n`;
  await writeFile(`${home}/ssh`, ssh, { mode: 0o755 });
  // As an older release has written it.
  await mkdir(`${home}/shoal`);
  await writeFile(
    `${home}/shoal/contexts.json`,
    JSON.stringify({ current: 'prod', contexts: { prod: { host: 'ssh://me@m1' } } }),
  );
});

afterEach(() => Promise.all([m1, m2, m3].map((daemon) => daemon[Symbol.asyncDispose]())));

test('a silent manager is tried once, also if the config directory takes no file', async () => {
  await writeFile(`${home}/shoal/managers`, '');
  expect(await served()).toBe('m1');
  m1.answer('GET /shoal/managers', { silent: true });
  expect((await shoal('secret ls')).err).toMatch(
    /^Using the manager at ssh:\/\/me@m[23] \(ssh:\/\/me@m1: no response\)\n$/,
  );
  const { length } = m1.requests;
  expect(await shoal('secret ls')).toMatchObject({ code: 0, err: '' });
  expect(m1.requests).toHaveLength(length);
});

test('passes over a manager without a quorum, unless no other has one', async () => {
  await served();
  report(m1, { State: 'no-quorum' });
  report(m2, { State: 'worker' });
  expect(await served()).toBe('m3');
  report(m3, { State: 'inactive', ClusterID: '' });
  expect(await served()).toBe('m1');
});

test('a read that waits when its manager dies is repeated', async () => {
  diesAt('GET /secrets');
  expect(await served()).toMatch(/^m[23]$/);
});

test('a write is not repeated', async () => {
  diesAt('DELETE /secrets/key');
  expect(await shoal('secret rm key')).toMatchObject({
    code: 1,
    err: expect.stringContaining('may or may not have taken effect'),
  });
  expect([m1, m2, m3].map((one) => one.seen('DELETE /secrets/key').length)).toEqual([1, 0, 0]);
});

test('another cluster gets no request until the user accepts it', async () => {
  await served();
  for (const daemon of [m1, m2, m3]) report(daemon, { ClusterID: 'c2' });
  for (const line of ['secret rm key', 'leave --force'])
    expect((await shoal(line)).err).toContain('run "shoal context update prod ssh://me@m1"');
  expect(
    [m1, m2, m3].flatMap((one) => one.requests).filter(({ method }) => method !== 'GET'),
  ).toEqual([]);
  expect((await shoal('context update prod ssh://me@m1')).err).toContain('3 of 3');
  expect(await served()).toBe('m1');
});

test("a verb for one node stays with the context's own address", async () => {
  await served();
  report(m1, { State: 'worker' });
  expect(await served()).not.toBe('m1');
  await shoal('leave');
  expect((await shoal('leave', 'ssh://m2,ssh://m3')).code).toBe(2);
  expect([m1, m2, m3].map((one) => one.seen('POST /swarm/leave').length)).toEqual([1, 0, 0]);
});

test('warns of a manager that it cannot reach', async () => {
  const Managers = ['m1', 'm2', 'far'].map((ID) => ({
    ID,
    Hostname: ID,
    Addr: ID,
    Reachable: true,
  }));
  for (const daemon of [m1, m2]) report(daemon, { Managers });
  expect((await shoal('context create other ssh://m1')).err).toMatch(
    /2 of 3 managers, and cannot fail over to far:\n.*No route to host/,
  );
});

test('SHOAL_HOST takes several addresses', async () => {
  await rm(`${home}/shoal`, { recursive: true });
  expect(await served('ssh://far,ssh://m2')).toBe('m2');
  expect((await shoal('secret ls', 'ssh://far,ssh://m2')).err).toBe('');
});

test('concurrent commands lose no context', async () => {
  const names = ['a', 'b', 'c', 'd'];
  await Promise.all(names.map((name) => shoal(`context create ${name} ${m1.host}`)));
  const { contexts } = JSON.parse(await readFile(`${home}/shoal/contexts.json`, 'utf8'));
  expect(Object.keys(contexts).toSorted()).toEqual([...names, 'prod']);
});
