// Upgrades three managers and a worker on real hosts from the last release, one at a time, while a published service takes requests.
// The steps share the hosts and run in order. stopped-upgrade.long.test.ts covers older releases.
import { engineUpgradeSteps } from './lib/engine-upgrade-steps.ts';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';

import { packageVersion } from '../../common/platform/package-version.ts';
import { newestLevel } from '../../manager/store/levels.ts';
import type { ClusterVolume } from '../../proto/http/volumes.ts';
import { proxyProtocol } from '../../worker/proxy/channel.ts';
import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import type { Host, HostContainer } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { hasRelease, releases, unpackRelease } from '../lib/releases.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { Endurance } from './lib/endurance.ts';
import { unexplained, type Outage } from './lib/failures.ts';
import { termOf } from './lib/raft-term.ts';
import { eventually, shoalProgram } from './lib/shoal-node.ts';
import { Traffic } from './lib/traffic.ts';
import { UpgradeStacks } from './lib/upgrade-stacks.ts';

const [release] = releases;
const daemonFlags = { '--api-addr': '0.0.0.0:2376' };
const port = 8080;
const stackTask = /^(blog|paused|shop|pr-1|notes|staging|wiki)_/;
const secret = { Name: 'key', Data: btoa('hunter2') };
const makeExclusive = [
  'service',
  'update',
  '--detach',
  '--label-add',
  'shoal.volumes=exclusive',
  'db',
];
let directory: string;
let bed: Testbed;
let swarm: Swarm;
let life: Endurance;
let containers: readonly HostContainer[];
let stacks: UpgradeStacks;
let writes = 0;
/** True if the release's proxy speaks another protocol, so that an upgrade replaces it. */
let isProxyReplaced: boolean;
const traffic = new Map<Host, Traffic>();
/** The period in which each host's proxy was being replaced, when requests may fail. */
const outages = new Map<Host, Outage>();
const stepStarts: { step: string; stepAtMs: number }[] = [];

if (!hasRelease(release))
  console.log(`The upgrade test is skipped: the git history lacks commit ${release.commit}.`);

describe.runIf(hasRelease(release))(`an upgrade from ${release.version}`, () => {
  beforeAll(startOldCluster);

  beforeEach(({ task }) => {
    stepStarts.push({ step: task.name, stepAtMs: Date.now() });
  });

  afterAll(async () => {
    for (const requests of traffic.values()) await requests.stop();
    await bed[Symbol.asyncDispose]();
    await rm(directory, { recursive: true });
  });

  newClientSteps();
  oldLeaderSteps();
  newLeaderSteps();
  oldWorkerSteps();
  workerSteps();
  stackSteps();
  oldNameSteps();
  homeSteps();
  engineUpgradeSteps(() => bed, port);
  overlayStep();
  oldManagerStep();
});

function newClientSteps(): void {
  test('the new client finds nothing to change or ask in the old cluster', async () => {
    await stacks.expectWikiUnchanged(shoalProgram);
  });
}

function oldLeaderSteps(): void {
  test('a new manager agrees with an old leader', async () => {
    console.log(`term ${termOf(swarm.managers)} before the upgrade`);
    await upgrade(bed.host(2));
    expect((await swarm.agreedLeader()).node.program).not.toBe(shoalProgram);
    await expectAgreement();
    await expectOldNames();
    const network = await bed.host(2).docker('network', 'create', '-d', 'overlay', 'early');
    expect([network.code, network.stderr]).toEqual([0, '']);
    const label = await bed.host(2).docker(...makeExclusive);
    expect([label.code, label.stderr]).toEqual([0, '']);
  });

  test('a task with a secret starts on the upgraded node under the old leader', async () => {
    const host = bed.host(2);
    const first = { ...secret, Name: 'first' };
    expect((await host.api('POST', '/secrets/create', first)).status).toBe(201);
    const rest = `--constraint node.hostname==n2 --secret first --init ${busyboxImage} sleep 999`;
    await createService('first-reader', ...rest.split(' '));
    await untilRunning('first-reader', 1);
    const id = outputOf(await host.dockerOfEngine('ps', '-q', '--filter', 'name=first-reader'));
    expect(outputOf(await host.dockerOfEngine('exec', id, 'cat', '/run/secrets/first'))).toBe(
      'hunter2',
    );
    expect((await swarm.agreedLeader()).node.program).toBe(oldProgram());
    await host.mustDocker('service', 'rm', 'first-reader');
  });

  test('node ls shows which node is upgraded', async () => {
    const { version } = release;
    await untilVersions(bed.host(2), [version, packageVersion(), version, version]);
    expect((await bed.host(3).shoal('node', 'ls')).stdout).toContain('n4');
  });
}

function newLeaderSteps(): void {
  let term: number;

  test('an old manager agrees with a new leader', async () => {
    await upgrade(bed.host(1));
    const old = bed.host(3);
    if ((await swarm.agreedLeader()) === old) await restart(old);
    expect(await swarm.agreedLeader()).not.toBe(old);
    term = termOf(swarm.managers);
    await expectAgreement();
    const { status } = await bed
      .host(1)
      .api('POST', '/secrets/create', { ...secret, Name: 'early' });
    expect(status).toBe(201);
    expect(await levelEvents()).toBe('');
  });

  test('the level rises with the last manager, and a follower takes a config of 1000 KB', async () => {
    await upgrade(bed.host(3));
    await until('the level rises', async () => (await levelEvents()).endsWith(String(newestLevel)));
    expect((await bed.host(1).api('POST', '/secrets/create', secret)).status).toBe(201);
    const leader = await swarm.agreedLeader();
    const follower = bed.host((leader.number % 3) + 1);
    const Data = Buffer.alloc(1000 * 1024 - 1, 'c').toString('base64');
    expect((await follower.api('POST', '/configs/create', { Name: 'large', Data })).status).toBe(
      201,
    );
    await expectAgreement();
  });

  test('the old follower has caused no election', () => {
    console.log(`term ${termOf(swarm.managers)} after the upgrade`);
    expect(termOf(swarm.managers)).toBe(term);
  });
}

function oldNameSteps(): void {
  test('the containers of the old release resolve as before, and host names of other nodes too', async () => {
    await expectOldNames();
    await expectResolved(bed.host(4), 'peer-n2', 'crate-n2');
  });
}

function oldWorkerSteps(): void {
  test('old containers resolve on new managers and on the old worker', expectOldNames);

  test('the old worker gets a task with a secret', async () => {
    await createService('reader', '--mode', 'global', '--secret', 'key', bed.image);
    await untilRunning('reader', 4);
    expect((await bed.host(4).containers()).map(({ name }) => name)).toContainEqual(
      expect.stringMatching(/^reader\./),
    );
  });
}

function workerSteps(): void {
  test('the old worker cannot be promoted', async () => {
    expect((await bed.host(1).docker('node', 'promote', 'n4')).stderr).toContain(
      'upgrade the node first',
    );
  });

  test('the upgraded worker runs the task with a secret, and reports its version', async () => {
    await upgrade(bed.host(4));
    await untilRunning('reader', 4);
    await bed.host(1).mustDocker('service', 'rm', 'reader');
    await untilVersions(
      bed.host(1),
      bed.hosts.map(() => packageVersion()),
    );
  });

  test('requests failed only while the proxy of their host was replaced', async () => {
    for (const [host, requests] of traffic) {
      const report = await requests.stop();
      expect(report.requests).toBeGreaterThan(report.failures.length);
      const failures = report.failures.map((failure) => ({
        host: host.name,
        ...stepStarts.findLast(({ stepAtMs }) => stepAtMs <= failure.atMs),
        ...failure,
      }));
      expect.soft(unexplained(failures, [outages.get(host) ?? [0, 0]])).toEqual([]);
    }
  });
}

function stackSteps(): void {
  test('a deploy does not blank a variable that the old release has deployed', async () => {
    await stacks.expectValueKept(shoalProgram);
  });

  test('unchanged deploys by an admin and a stack token restart no task and ask no question, with either client', async () => {
    await stacks.expectUnchanged(oldProgram());
    await stacks.expectUnchanged(shoalProgram);
    // These writes also give the orchestrator time to replace a task, if it wanted to.
    await expectAgreement();
    expect(await keptContainers()).toEqual(containers);
  });

  stackDataSteps();
  wikiSteps();

  test('a service that the old release stopped starts in its container', async () => {
    const paused = async () =>
      (await allContainers()).filter(({ name }) => name.startsWith('paused'));
    const before = await paused();
    expect(before).toMatchObject([{ isRunning: false }]);
    await stacks.startPaused(shoalProgram);
    expect(await paused()).toMatchObject([{ id: before[0]?.id, isRunning: true }]);
    await stacks.remove(shoalProgram);
    containers = containers.filter(({ name }) => !stackTask.test(name));
    await expect.poll(keptContainers, { timeout: 30_000 }).toEqual(containers);
  });
}

function stackDataSteps(): void {
  test('a staging copy keeps its data, and stays isolated', async () => {
    await stacks.expectCopyIsolated(shoalProgram);
  });

  test('a rollback returns to the old checkpoint and variables', { tags: ['long'] }, async () => {
    await stacks.expectCheckpointRestored(shoalProgram);
  });
}

function wikiSteps(): void {
  test('named routes keep their ports, timeouts and header rules', async () => {
    await stacks.expectRoutesServed();
  });

  test('a mail notifier sends', { tags: ['long'] }, async () => {
    await stacks.expectMailSent(shoalProgram);
  });

  // This comes before the next step, whose starting task would make the schedule wait a minute.
  test("the old release's schedule applies a new image", async () => {
    await stacks.expectScheduleApplied(shoalProgram);
  });

  test("a pruned image returns from the old release's layer archives", async () => {
    await stacks.expectArchiveLoaded(shoalProgram);
  });
}

async function volume(): Promise<ClusterVolume> {
  const all = JSON.parse(outputOf(await bed.host(1).shoal('volume', 'ls', '--json')));
  return all.find(({ Name }: ClusterVolume) => Name === 'data');
}

function homeSteps(): void {
  test('a volume keeps its home, and its service keeps its task', async () => {
    const Node = await bed.host(1).mustDocker('service', 'ps', '--format', '{{.Node}}', 'db');
    expect(await volume()).toMatchObject({ Policy: 'exclusive', Home: { Node, State: 'ready' } });
    expect(await keptContainers()).toEqual(containers);
    await bed.host(1).mustDocker('service', 'rm', 'db');
  });
}

function overlayStep(): void {
  test('a service reads a secret and reaches another node by name on an overlay network', async () => {
    const manager = bed.host(1);
    const worker = bed.host(4);
    await loadBusyboxImage(worker.engine.socketPath);
    await manager.mustDocker('network', 'create', '-d', 'overlay', 'back');
    const on = (host: Host): string[] => [
      '--network',
      'back',
      '--constraint',
      `node.hostname==${host.name}`,
    ];
    await createService('server', ...on(manager), '--hostname', 'far-away', bed.image);
    await createService(
      'client',
      ...on(worker),
      '--secret',
      'key',
      '--entrypoint',
      'sleep',
      busyboxImage,
      '600',
    );
    await untilRunning('server', 1);
    await untilRunning('client', 1);
    const id = outputOf(await worker.dockerOfEngine('ps', '-q', '--filter', 'name=client'));
    const run = async (script: string): Promise<string> =>
      (await worker.dockerOfEngine('exec', id, 'sh', '-c', script)).stdout;
    expect(await run('cat /run/secrets/key')).toBe('hunter2');
    await until('the server answers', async () =>
      (await run('echo "GET / HTTP/1.0" | busybox nc -w 2 server 80')).includes('far-away'),
    );
  });
}

function oldManagerStep(): void {
  test('an old node cannot join as a manager, and the cluster goes on', async () => {
    const manager = bed.host(1);
    const old = bed.host(4);
    await old.wipe();
    old.node.program = oldProgram();
    await old.startDaemon();
    await expect(swarm.join(old, 'manager', manager)).rejects.toThrow('upgrade the node first');
    expect(await swarm.nodes(manager)).toHaveLength(4);
    await expectAgreement();
  });
}

function oldProgram(): string {
  return join(directory, 'cli', 'shoal');
}

async function startOldCluster(): Promise<void> {
  directory = await mkdtemp(join(tmpdir(), 'shoal-release-'));
  unpackRelease(release, directory);
  const channel = await readFile(join(directory, 'worker', 'proxy', 'channel.ts'), 'utf8');
  isProxyReplaced = !channel.includes(`proxyProtocol = ${proxyProtocol};`);
  bed = await Testbed.start({ hosts: 4, withDaemons: false, oldEngines: [2, 4] });
  for (const host of bed.hosts) host.node.program = oldProgram();
  await Promise.all(bed.hosts.map(async (host) => await host.startDaemon(daemonFlags)));
  swarm = await Swarm.form(shoalSwarm, bed.hosts.slice(0, 3), bed.hosts.slice(3));
  // `cluster up` encrypts a new cluster.
  const SHOAL_HOST = `unix://${bed.host(1).node.socketPath}`;
  outputOf(await runCommand([oldProgram(), 'encryption', 'on'], { SHOAL_HOST }));
  stacks = new UpgradeStacks(bed);
  await Promise.all([stacks.create(oldProgram()), startServices()]);
  for (const host of bed.hosts) {
    await until(`${host.name} answers`, async () => Boolean(await bed.curl(host, port)));
    traffic.set(host, new Traffic(host.engine, port, 10));
  }
  containers = await keptContainers();
  // `notes` also has the ended container of its first release.
  const current = containers.filter(
    ({ name, isRunning }) => isRunning || !name.startsWith('notes'),
  );
  expect(current.filter(({ name }) => stackTask.test(name))).toHaveLength(10);
}

async function startServices(): Promise<void> {
  life = new Endurance(bed, swarm, 4);
  await life.createWeb(bed.host(1), '-p', `${port}:80`, '--env', 'PARALLEL=1');
  await createService('db', '--mount', 'type=volume,source=data,target=/data', bed.image);
  await untilRunning('db', 1);
  await startNamedContainers();
}

/** Runs a task and an attached container on n2 and on n4, each with a host name. */
async function startNamedContainers(): Promise<void> {
  await bed.host(1).mustDocker('network', 'create', '-d', 'overlay', '--attachable', 'old');
  for (const host of [bed.host(2), bed.host(4)]) {
    await loadBusyboxImage(host.engine.socketPath);
    const rest = `--init --network old ${busyboxImage} sleep 999`.split(' ');
    const place = ['--constraint', `node.hostname==${host.name}`];
    await createService(`on-${host.name}`, ...place, '--hostname', `peer-${host.name}`, ...rest);
    await untilRunning(`on-${host.name}`, 1);
    await host.mustDocker('run', '-d', '--hostname', `crate-${host.name}`, ...rest);
  }
}

async function expectOldNames(): Promise<void> {
  for (const host of [bed.host(2), bed.host(4)])
    await expectResolved(host, 'on-n2', 'on-n4', `peer-${host.name}`, `crate-${host.name}`);
}

/** Waits until the task of `startNamedContainers` on `host` resolves each name. */
async function expectResolved(host: Host, ...names: readonly string[]): Promise<void> {
  const id = outputOf(await host.dockerOfEngine('ps', '-q', '--filter', `name=on-${host.name}`));
  for (const name of names) {
    const ask = async (): Promise<string> =>
      (await host.dockerOfEngine('exec', id, 'busybox', 'nslookup', '-type=a', `${name}.`)).stdout;
    await expect.poll(ask, { timeout: 30_000 }).toMatch(/^Name:.*\nAddress: 10\./m);
  }
}

/** Restarts the daemon as this version. Only a proxy of another protocol is replaced; the containers and their ingress bridge must stay. */
async function upgrade(host: Host): Promise<void> {
  const proxy = await host.node.proxyPid();
  const bridge = await ingressBridge(host);
  const fromMs = Date.now();
  host.node.program = shoalProgram;
  await restart(host);
  if (isProxyReplaced) {
    await until(
      'the proxy is replaced',
      async () => (await host.node.proxyPid().catch(() => proxy)) !== proxy,
    );
    await until('the port answers', async () => Boolean(await bed.curl(host, port)));
    outages.set(host, [fromMs, Date.now()]);
  } else expect(await host.node.proxyPid()).toBe(proxy);
  expect(await keptContainers()).toEqual(containers);
  expect(await ingressBridge(host)).toBe(bridge);
}

async function restart(host: Host): Promise<void> {
  expect(await host.stop()).toBe(0);
  await host.startDaemon(daemonFlags);
  await swarm.settled();
}

/** Managers compare their checksums every 64 entries, so this writes more than that, through each of them in turn. */
async function expectAgreement(): Promise<void> {
  for (let count = 0; count < 72; count += 1) {
    writes += 1;
    const { status } = await bed.host((count % 3) + 1).api('POST', '/services/create', {
      Name: `idle-${writes}`,
      Mode: { Replicated: { Replicas: 0 } },
      TaskTemplate: { ContainerSpec: { Image: bed.image } },
    });
    expect(status).toBe(201);
  }
  for (const host of swarm.managers) {
    const idle = await host.mustDocker('service', 'ls', '-q', '--filter', 'name=idle');
    expect(idle.split('\n')).toHaveLength(writes);
    const log = (await readFile(host.node.logPath, 'utf8')).split('\n');
    expect(log.filter((line) => /differs|cannot go on|fatal error/.test(line))).toEqual([]);
  }
}

/** True for a container of the services that the old release created. */
function isKept(name: string): boolean {
  return /^(web|db|on-n\d)\./.test(name) || stackTask.test(name);
}

async function allContainers(): Promise<readonly HostContainer[]> {
  return (await Promise.all(bed.hosts.map(async (host) => await host.containers()))).flat();
}

async function keptContainers(): Promise<readonly HostContainer[]> {
  return (await allContainers()).filter(({ name }) => isKept(name));
}

/** The levels that the cluster has reached since the daemon of the first host started. */
async function levelEvents(): Promise<string> {
  const period = ['--since', '1', '--until', String(Date.now() / 1000)];
  const format = ['--format', '{{index .Actor.Attributes "level.new"}}'];
  return (
    await bed.host(1).mustDocker('events', ...period, '--filter', 'type=cluster', ...format)
  ).trim();
}

async function untilVersions(via: Host, versions: readonly string[]): Promise<void> {
  await expect
    .poll(async () => outputOf(await via.shoal('node', 'ls', '--format', '{{.ShoalVersion}}')), {
      timeout: 30_000,
    })
    .toBe(versions.join('\n'));
}

/** The id of the engine's network that carries ingress; empty while there is none. */
async function ingressBridge(host: Host): Promise<string> {
  return outputOf(await host.dockerOfEngine('network', 'ls', '-q', '--filter', 'name=ingress'));
}

async function createService(name: string, ...args: readonly string[]): Promise<void> {
  await bed
    .host(1)
    .mustDocker('service', 'create', '--detach', '--no-resolve-image', '--name', name, ...args);
}

async function tasksOf(service: string): Promise<string> {
  return await bed
    .host(1)
    .mustDocker('service', 'ps', '--no-trunc', '--format', '{{.CurrentState}} {{.Error}}', service);
}

async function untilRunning(service: string, count: number): Promise<void> {
  const running = async (): Promise<number | undefined> =>
    (await tasksOf(service)).match(/^Running/gm)?.length;
  await until(`${service} runs`, async () => (await running()) === count).catch(
    async (cause: unknown) => {
      throw new Error(await tasksOf(service), { cause });
    },
  );
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await eventually(what, async () => ((await holds()) ? true : undefined));
}
