/**
 * Runs one global service on many hosts, first with Shoal's bundled build and then with swarm mode on
 * the same engines, and prints what each costs when idle. `SHOAL_BENCH=full` runs 4 and 30 hosts (or
 * `SHOAL_BENCH_HOSTS`) and watches longer. Three are managers, or `SHOAL_BENCH_MANAGERS`.
 * docs/development/benchmarks.md has the method.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { outputOf } from '../../e2e/lib/clients.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { inTurns } from '../../lib/in-turns.ts';
import { installClient } from '../cli/install.ts';
import {
  callApi,
  formCluster,
  leaderName,
  listOf,
  progress,
  runningTasks,
  untilCount,
} from '../cluster-api.ts';
import { mean } from '../cost.ts';
import { raiseSharedLimits } from '../shared-limits.ts';
import { dockerSwarm, shoal, type Contender } from './contenders.ts';
import { costsOf, type HostCost, type Part } from './host-cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const sizes = (process.env['SHOAL_BENCH_HOSTS'] ?? (isFull ? '4,30' : '4')).split(',').map(Number);
/** A new process compiles and collects for minutes. */
const settleMs = isFull ? 600_000 : 2_000;
const watchMs = isFull ? 60_000 : 5_000;
const managers = Number(process.env['SHOAL_BENCH_MANAGERS'] ?? 3);
const turns = 6;

/** One column of the table, by the names of the rows. */
type Column = Readonly<Record<string, string | number>>;

test.each(sizes)(
  'on %i hosts, Shoal marks no node down and replaces no task',
  async (count) => {
    if (!(count > managers))
      throw new Error('SHOAL_BENCH_HOSTS: give more hosts than managers, such as 4,30');
    await using stack = new AsyncDisposableStack();
    stack.use(await raiseSharedLimits(count));
    progress(`starting ${String(count)} engines`);
    const startMs = performance.now();
    const bed = stack.use(await Testbed.start({ hosts: count, withDaemons: false }));
    const enginesMs = performance.now() - startMs;
    progress('pulling the image');
    const program = await installClient(bed.host(1).node.directory);
    await inTurns(bed.hosts, turns, async (host) => {
      outputOf(await host.dockerOfEngine('pull', bed.image));
      host.node.program = program;
    });
    const ours = await measure(shoal, bed, enginesMs);
    expect.soft(ours).toMatchObject({ 'healthy nodes marked down': 0, 'tasks replaced': 0 });
    progress('running shoal doctor');
    const doctor = await bed.host(1).shoal('doctor');
    progress(doctor.stdout);
    expect.soft(doctor.code).toBe(0);
    expect.soft(doctor.stdout).not.toMatch(/incomplete/i);

    progress('removing Shoal');
    await inTurns(bed.hosts.slice(managers), turns, removeShoal);
    await inTurns(bed.hosts.slice(0, managers), turns, removeShoal);
    await inTurns(bed.hosts, turns, async ({ engine }) => {
      await engine.exec('conntrack', ['-F']);
    });
    const theirs = await measure(dockerSwarm, bed, enginesMs);
    const rows = Object.keys(ours).map((row) => [row, theirs[row] ?? '', ours[row]]);
    const table = [
      [`${String(count)} hosts`, 'swarm mode', 'Shoal'],
      ['---', '---', '---'],
      ...rows,
    ];
    progress(`\n${table.map((cells) => `| ${cells.join(' | ')} |`).join('\n')}`);
  },
  3_600_000,
);

async function measure(contender: Contender, bed: Testbed, enginesMs: number): Promise<Column> {
  const { kind } = contender;
  const { hosts } = bed;
  progress(`${kind.name}: starting`);
  const launchMs = performance.now();
  await inTurns(hosts, turns, (host) => contender.start(host));
  const startedMs = performance.now();
  progress(`${kind.name}: forming the cluster`);
  const nodes = hosts.map((host) => ({ socketPath: kind.socketPath(host), address: host.address }));
  const names = await formCluster(nodes, managers);
  const joinedMs = performance.now();
  progress(`${kind.name}: creating the service`);
  const [{ socketPath }] = nodes;
  const lostInJoins = await contender.sessionsLost(hosts);
  await callApi(socketPath, 'POST', '/networks/create', { Name: 'back', Driver: 'overlay' });
  const startMs = performance.now();
  await callApi(socketPath, 'POST', '/services/create', {
    Name: 'web',
    TaskTemplate: { ContainerSpec: { Image: bed.image }, Networks: [{ Target: 'back' }] },
    Mode: { Global: {} },
    EndpointSpec: { Ports: [{ Protocol: 'tcp', TargetPort: 80, PublishedPort: 8080 }] },
  });
  await untilCount('tasks running', hosts.length, () => runningTasks(socketPath));
  const seconds = secondsText(performance.now() - startMs);
  progress(`${kind.name}: the service runs everywhere after ${seconds}; watching the idle hosts`);

  await sleep(settleMs);
  const costs = await costsOf(hosts, watchMs);
  const column = {
    'all hosts started and joined': secondsText(enginesMs + joinedMs - launchMs),
    'of that: engines, daemons, joins': [enginesMs, startedMs - launchMs, joinedMs - startedMs]
      .map(secondsText)
      .join(', '),
    'the service runs everywhere after': seconds,
    'healthy nodes marked down': await contender.nodesMarkedDown(hosts, names),
    'lost sessions': (await contender.sessionsLost(hosts)) - lostInJoins,
    'tasks replaced': (await listOf(socketPath, '/tasks')).length - hosts.length,
    ...costRows(contender, costs, await leaderName(socketPath)),
  };
  for (const [row, value] of Object.entries(column))
    progress(`${kind.name}: ${row}: ${String(value)}`);
  return column;
}

function secondsText(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

function costRows(
  { part }: Contender,
  costs: ReadonlyMap<Host, HostCost>,
  leader: unknown,
): Column {
  const of = (isChosen: (host: Host) => boolean): readonly HostCost[] =>
    [...costs].filter(([host]) => isChosen(host)).map(([, cost]) => cost);
  const workers = of(({ number }) => number > managers);
  const leaders = of(({ name }) => name === leader);
  const followers = of(({ name, number }) => number <= managers && name !== leader);
  const byRole = (read: (cost: HostCost) => number, digits: number): string =>
    [leaders, followers, workers].map((all) => mean(all.map(read)).toFixed(digits)).join(', ');
  const besides = {
    'MB of a machine: leader, follower, worker': byRole(
      (one) => one.daemon.fileMb + one.daemon.anonymousMb + one.proxy.anonymousMb,
      0,
    ),
    "an idle worker's proxy": costText(workers, 'proxy'),
    "an idle worker's dockerd": costText(workers, 'dockerd'),
  };
  return {
    'idle worker': costText(workers, part),
    'idle follower': costText(followers, part),
    'idle leader': costText(leaders, part),
    ...(part === 'daemon' ? besides : {}),
    'packets a second: leader, follower, worker': byRole((one) => one.packetsPerSecond, 1),
    "a worker's conntrack entries": mean(workers.map((one) => one.conntrackEntries)).toFixed(0),
  };
}

function costText(costs: readonly HostCost[], part: Part): string {
  const [percent, pss, rss] = (['percent', 'pssMb', 'rssMb'] as const).map((field) =>
    mean(costs.map((cost) => cost[part][field])),
  );
  return `${percent.toFixed(2)} % of a core, ${pss.toFixed(0)} MB (${rss.toFixed(0)} MB resident)`;
}

/** Leaves the cluster, which removes Shoal's containers, devices and rules, and ends the daemon. */
async function removeShoal(host: Host): Promise<void> {
  await callApi(host.node.socketPath, 'POST', '/swarm/leave?force=true');
  await host.stop();
  await host.node.abandon();
}
