/**
 * Kills the leader of many real daemons over fake engines. `SHOAL_BENCH=full` runs 100 daemons (or
 * `SHOAL_BENCH_DAEMONS`) with ten tasks each.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { member } from '../../../deploy/quickstart/socket-http.ts';
import type { MemberDaemon } from '../../integration/node/lib/member-daemon.ts';
import {
  callApi,
  formCluster,
  leaderName,
  listOf,
  progress,
  readyNodes,
  runningTasks,
  untilCount,
} from '../cluster-api.ts';
import { logEntries, logged } from '../daemon-log.ts';
import { daemonFlags, fleetImage, startFleet } from './fleet.ts';
import { recoveryOf, type Recovery } from './recovery.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const count = Number(process.env['SHOAL_BENCH_DAEMONS'] ?? (isFull ? 100 : 8));
const managers = 3;
const services = 10;
const tasks = services * count;
const sessionLimitMs = 15_000;
/** `RestartSec` of the systemd unit. */
const restartMs = 1_000;
/** How long the cluster is watched after the kill. It exceeds the grace that a new leader gives to silent nodes. */
const watchMs = 60_000;

test(`${String(count)} daemons with ${String(tasks)} tasks lose only their leader`, async () => {
  await using stack = new AsyncDisposableStack();
  const daemons = await startFleet(count, stack);
  const logs = daemons.map(({ directory }) => join(directory, 'log'));
  const names = await formCluster(daemons, managers);
  const { socketPath } = daemons[0];
  for (let number = 0; number < services; number += 1) {
    await callApi(socketPath, 'POST', '/services/create', {
      Name: `web-${String(number)}`,
      TaskTemplate: { ContainerSpec: { Image: fleetImage } },
      Mode: { Replicated: { Replicas: count } },
    });
  }
  await untilCount('tasks running', tasks, () => runningTasks(socketPath));
  const tasksBefore = await taskStates(socketPath);
  const containerChanges: unknown[] = [];
  for (const { engine } of daemons) engine.observe((change) => containerChanges.push(change));
  progress(
    `sessions lost before the kill: ${String((await logEntries(logs, logged.sessionLost)).length)}`,
  );

  const name = await leaderName(socketPath);
  const leader = daemons.find((daemon) => daemon.name === name);
  if (leader === undefined) throw new Error('the cluster has no leader');
  const ended = leader.end('SIGKILL');
  const killedMs = Date.now();
  await ended;
  progress(`killed the leader, ${leader.name}`);
  await sleep(restartMs);
  await leader.start(daemonFlags);
  const history = (): Promise<Recovery> => recoveryOf(logs, names, leader.name, killedMs);
  await untilCount('nodes with a session', count, async () => (await history()).connected);
  const { orphans, recoveredMs } = await history();
  progress(
    `${String(orphans)} nodes lost their session with the leader; all had one again after ${String(recoveredMs)} ms`,
  );

  await sleep(Math.max(0, killedMs + watchMs - Date.now()));
  const lost = await logEntries(logs, logged.sessionLost, killedMs);
  const down = (await logEntries(logs, logged.nodeDown)).filter(({ nodeId }) => names.has(nodeId));
  const tasksAfter = await taskStates(socketPath);
  progress(
    `sessions lost since the kill: ${String(lost.length)}, nodes marked down: ${String(down.length)}, ` +
      `tasks replaced: ${String(tasksAfter.length - tasks)}`,
  );
  expect.soft(orphans).toBeGreaterThan(0);
  expect.soft(recoveredMs).toBeLessThanOrEqual(sessionLimitMs);
  expect.soft((await history()).connected).toBe(count);
  expect.soft(down).toEqual([]);
  expect.soft(await readyNodes(socketPath)).toEqual(names);
  expect.soft(tasksAfter.length).toBe(tasks);
  expect.soft(tasksAfter.filter((task) => !tasksBefore.includes(task))).toEqual([]);
  expect.soft(containerChanges.length).toBe(0);
  expect(runningContainers(daemons)).toBe(tasks);
}, 1_200_000);

async function taskStates(socketPath: string): Promise<readonly string[]> {
  return (await listOf(socketPath, '/tasks')).map((task) =>
    [member(task, 'ID'), member(task, 'DesiredState'), member(task, 'Status', 'State')].join(' '),
  );
}

function runningContainers(daemons: readonly MemberDaemon[]): number {
  const containers = daemons.flatMap(({ engine }) => engine.containers());
  return containers.filter(({ status }) => status === 'running').length;
}
