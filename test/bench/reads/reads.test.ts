/**
 * Times each command that reads, the plan, and each page of the dashboard: on three managers with one stack, and again
 * with 200 stacks and 2,000 tasks. Without `SHOAL_BENCH=full` there are eight stacks, and one round.
 */
import { loadavg } from 'node:os';
import { test, vi } from 'vitest';

import { runInProcess } from '../cli/in-process.ts';
import { callApi, progress } from '../cluster-api.ts';
import { mainThreadMicros, median } from '../cost.ts';
import { StackCluster, tasksPerStack } from './cluster.ts';
import { commands, timeCommand } from './commands.ts';
import { openDashboard, pagesOf, timePage } from './pages.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const sizes = [1, isFull ? 200 : 8];
const rounds = isFull ? 3 : 1;

/** The medians of one row at one size. */
interface Cost {
  readonly ms: number;
  /** The CPU time of the main thread of the manager that got the requests, with its background work. */
  readonly cpuMs: number;
}

async function measure({ manager }: StackCluster, run: () => Promise<number>): Promise<Cost> {
  const times: number[] = [];
  const cpuTimes: number[] = [];
  for (let round = 0; round < rounds; round += 1) {
    const beforeMicros = await mainThreadMicros(manager.pid);
    times.push(await run());
    cpuTimes.push(((await mainThreadMicros(manager.pid)) - beforeMicros) / 1000);
  }
  return { ms: median(times), cpuMs: median(cpuTimes) };
}

async function sweep(cluster: StackCluster, token: string): Promise<ReadonlyMap<string, Cost>> {
  const costs = new Map<string, Cost>();
  for (const command of commands)
    costs.set(`shoal ${command}`, await measure(cluster, () => timeCommand(cluster, command)));
  await using started = new AsyncDisposableStack();
  const page = await openDashboard(cluster, token, started);
  for (const [name, fragment] of Object.entries(await pagesOf(cluster)))
    costs.set(`page: ${name}`, await measure(cluster, () => timePage(page, fragment)));
  return costs;
}

function table(columns: readonly ReadonlyMap<string, Cost>[]): string {
  const line = (name: string, cells: readonly string[]): string =>
    name.padEnd(36) + cells.map((cell) => cell.padStart(13)).join('');
  const head = sizes.flatMap((stacks) => [`${stacks * tasksPerStack} tasks`, 'manager CPU']);
  const rows = columns[0].keys().map((name) => {
    const figures = columns.flatMap((costs) => [costs.get(name).ms, costs.get(name).cpuMs]);
    return line(
      name,
      figures.map((ms) => ms.toFixed(0)),
    );
  });
  return [line(`ms; load average ${loadavg()[0].toFixed(1)}`, head), ...rows, ''].join('\n');
}

test('commands and pages that read, on a small and a large cluster', async () => {
  await using started = new AsyncDisposableStack();
  const cluster = await StackCluster.start(started);
  const { socketPath } = cluster.manager;
  vi.stubEnv('HOME', cluster.folder).stubEnv('DOCKER_HOST', `unix://${cluster.folder}/no-engine`);
  const { Token } = await callApi(socketPath, 'POST', '/shoal/tokens', {
    Name: 'a',
    Role: 'admin',
  });
  await runInProcess(socketPath, 'env', 'set', '-p', 'app-1', 'VERSION=1');
  for (const [kind, name] of [
    ['secrets', 'key'],
    ['configs', 'settings'],
  ])
    await callApi(socketPath, 'POST', `/${kind}/create`, { Name: name, Data: btoa(name) });

  const columns: ReadonlyMap<string, Cost>[] = [];
  for (const stacks of sizes) {
    await cluster.grow(stacks);
    columns.push(await sweep(cluster, Token));
    progress(`measured ${stacks * tasksPerStack} tasks`);
  }
  process.stdout.write(table(columns));
});
