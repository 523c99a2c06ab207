// Three managers and a worker as real daemons on the loopback, under a wall clock that the test shifts: renewal, expiry and root rotation.
// The steps share the cluster and run in order.
import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { daySeconds, ShiftedClock } from '../lib/shifted-clock.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const clock = new ShiftedClock();
let one: MemberDaemon;
let two: MemberDaemon;
let three: MemberDaemon;
let worker: MemberDaemon;
let all: MemberDaemon[] = [];
let services = 0;

beforeAll(async () => {
  all = await Promise.all(
    ['one', 'two', 'three', 'worker'].map((name, index) =>
      MemberDaemon.start(name, `127.0.0.${71 + index}:24870`, clock.program),
    ),
  );
  [one, two, three, worker] = all;
  await one.init();
  const { Manager, Worker } = await one.tokens();
  for (const node of [two, three]) await node.join([one.address], Manager);
  expect(await worker.join([one.address], ` ${Worker}\r\n`)).toMatchObject({ status: 200 });
  await settled();
});

afterAll(async () => {
  await Promise.all(all.map((node) => node[Symbol.asyncDispose]()));
  clock[Symbol.dispose]();
});

function identityOf(node: MemberDaemon) {
  return JSON.parse(readFileSync(join(node.dataRoot, 'node', 'identity.json'), 'utf8'));
}

function certificateOf(node: MemberDaemon): X509Certificate {
  return new X509Certificate(identityOf(node).certificatePem);
}

/**
 * The lifetime of the node's certificate in hours, without the hour by which certificates are
 * backdated.
 */
function lifetimeHours(node: MemberDaemon): number {
  const { validFromDate, validToDate } = certificateOf(node);
  return (validToDate.getTime() - validFromDate.getTime()) / 3_600_000 - 1;
}

async function shoal(node: MemberDaemon, ...args: string[]): Promise<string> {
  const result = await node.shoal(...args);
  expect(result).toMatchObject({ code: 0 });
  return result.stdout;
}

/** Waits until each of `nodes` is active and ready, and each manager among them takes a write. */
async function settled(nodes = all): Promise<void> {
  for (const node of nodes) {
    await node.until('it has a valid certificate and serves', async () => {
      const { json } = await node.ask('GET', '/info');
      if (json.Swarm.LocalNodeState !== 'active' || /certificate/.test(json.Warnings)) return false;
      return (
        identityOf(node).role === 'worker' || (await node.create(`s${(services += 1)}`)) === 201
      );
    });
  }
  await nodes[0].until('all are ready', async () => {
    const rows = await nodes[0].nodes();
    return nodes.every(({ name }) => rows.get(name)?.Status.State === 'ready');
  });
}

async function sessionsOpened(): Promise<number> {
  const logs = await Promise.all(all.map((node) => node.log(Infinity)));
  return logs.join('').match(/node has a session/g)?.length ?? 0;
}

async function untilError(node: MemberDaemon, text: string): Promise<void> {
  await node.until(text, async () => (await node.swarm()).Error.includes(text));
}

async function restartAll(seconds: number, nodes = all): Promise<void> {
  await Promise.all(all.map((node) => node.end('SIGKILL')));
  clock.shift(seconds);
  await Promise.all(nodes.map((node) => node.start()));
}

test('certificates follow --cert-expiry and renew on time, and no renewal ends a session', async () => {
  // Give the new manager time to move its agent's session to itself.
  await sleep(2000);
  const sessions = await sessionsOpened();
  for (const hours of [8760, 1]) {
    await shoal(two, 'ca', '--cert-expiry', `${hours}h`);
    for (const node of all)
      await node.until('it renews', async () => lifetimeHours(node) === hours);
  }
  expect(await sessionsOpened()).toBe(sessions);
  await restartAll(0);
  await settled();
  await sleep(2000);
  const before = await sessionsOpened();
  const keys = all.map((node) => identityOf(node).privateKeyPem);
  clock.shift(50 * 60);
  await sleep(2000);
  // This change makes the nodes check their certificates' expiry now, rather than within a minute.
  await shoal(one, 'ca', '--renew-expired', 'allow');
  for (const [index, node] of all.entries())
    await node.until(
      'it has a new key',
      async () => identityOf(node).privateKeyPem !== keys[index],
    );
  clock.shift(70 * 60);
  // The earlier certificates have expired now: a heartbeat on an old connection would fail.
  await sleep(8000);
  await settled();
  // Each shift is a step of cluster time, after which every node fetches its tasks in a new session.
  expect(await sessionsOpened()).toBe(before + 2 * all.length);
});

test('a cluster that was off past expiry returns by itself', async () => {
  await restartAll(100 * daySeconds);
  await settled();
  for (const node of all)
    expect(certificateOf(node).validToDate.getTime()).toBeGreaterThan(
      Date.now() + 100 * daySeconds * 1000,
    );
});

test('the setting keeps an expired node out until it is lifted', async () => {
  await shoal(one, 'ca', '--renew-expired', 'forbid', '--cert-expiry', '2160h');
  await worker.end('SIGKILL');
  // As the clock advances, the managers renew their certificates. The worker cannot, and may or may
  // not have renewed earlier.
  for (const days of [180, 255]) {
    for (const node of [one, two, three])
      await node.until(
        'it renews',
        async () =>
          certificateOf(node).validToDate.getTime() > Date.now() + days * daySeconds * 1000,
      );
    await restartAll(days * daySeconds, [one, two, three]);
  }
  await worker.start();
  await untilError(worker, 'run "shoal ca --renew-expired allow" on a manager');
  await shoal(one, 'ca', '--renew-expired', 'allow');
  await settled();
});

test('expired managers that may not renew are told the way out', async () => {
  await shoal(one, 'ca', '--renew-expired', 'forbid');
  await settled();
  await restartAll(500 * daySeconds, [one, two, three]);
  await untilError(one, 'shoal init --force-new-cluster');
  // Later steps need the three managers, so the clock goes back instead.
  await restartAll(256 * daySeconds);
  await settled();
  await shoal(one, 'ca', '--renew-expired', 'allow');
});

test('a rotation outlives its leader, and nodes that missed two find the new root', async () => {
  const tokens = await one.tokens();
  await worker.end('SIGKILL');
  await shoal(one, 'ca', '--rotate', '--detach');
  const rows = await one.nodes();
  const leader = all.find(({ name }) => rows.get(name)?.ManagerStatus?.Leader);
  const [first, second] = [one, two, three].filter((node) => node !== leader);
  await leader.end('SIGKILL');
  await first.until('the rotation completes', async () => {
    const { json } = await first.ask('GET', '/swarm');
    return json.RootRotationInProgress === false;
  });
  expect((await first.tokens()).Worker.slice(0, 58)).not.toBe(tokens.Worker.slice(0, 58));
  const [certificate, key] = ['ca.pem', 'ca.key'].map((name) => join(first.directory, name));
  const request = '-x509 -newkey rsa:2048 -nodes -days 3650 -subj /O=Example/CN=Root'.split(' ');
  execFileSync('openssl', ['req', ...request, '-keyout', key, '-out', certificate], {
    stdio: 'ignore',
  });
  const pem = readFileSync(certificate, 'utf8');
  for (const path of [certificate, key])
    writeFileSync(path, `\uFEFF${readFileSync(path, 'utf8').replaceAll('\n', '\r\n')}`);
  const rotated = await first.shoal('ca', '--rotate', '--ca-cert', certificate, '--ca-key', key);
  expect(rotated).toMatchObject({
    code: 0,
    stdout: pem.trim(),
    stderr: expect.stringContaining('when they return'),
  });
  // The quorum now needs the former leader, so its certificate has to be renewed without a quorum.
  await second.end('SIGKILL');
  await Promise.all([leader.start(), worker.start()]);
  await settled([first, leader, worker]);
  await second.start();
  await settled();
  for (const node of all)
    await node.until('it has the root', async () => identityOf(node).trustRootPem === pem);
}, 240_000);

test('a manager that was demoted while it expired returns as a worker; a removed node does not', async () => {
  await Promise.all([three.end('SIGKILL'), worker.end('SIGKILL')]);
  await settled([one, two]);
  // The leader refuses while it has not heard from `two` very recently.
  await one.until('it accepts the demotion', async () => {
    const { json } = await one.ask('GET', '/nodes/three');
    const path = `/nodes/three/update?version=${json.Version.Index}`;
    return (await one.ask('POST', path, { ...json.Spec, Role: 'worker' })).status === 200;
  });
  await one.until('it is a worker', async () => !(await one.nodes()).get('three')?.ManagerStatus);
  expect(await one.ask('DELETE', '/nodes/worker?force=1')).toMatchObject({ status: 200 });
  await restartAll(900 * daySeconds, [one, two]);
  await settled([one, two]);
  const { certificatePem } = identityOf(worker);
  await Promise.all([three.start(), worker.start()]);
  await three.until('it is a worker', async () => identityOf(three).role === 'worker');
  await settled([one, two, three]);
  await untilError(worker, 'this node was removed from the swarm');
  expect(identityOf(worker).certificatePem).toBe(certificatePem);
});

test('a member whose clock is a year off says so, and keeps its certificate', async () => {
  const { certificatePem } = identityOf(two);
  for (const days of [-365, 365]) {
    using wrong = new ShiftedClock((900 + days) * daySeconds);
    await two.end('SIGKILL');
    two.program = wrong.program;
    await two.start();
    await untilError(two, 'the clock of this node says');
  }
  expect(identityOf(two).certificatePem).toBe(certificatePem);
});
