/**
 * A manager's heap while 50 stacks get release after release, and previews come and go. Without `SHOAL_BENCH=full` there is one round.
 * `SHOAL_BENCH_SNAPSHOTS` names a folder that gets a heap snapshot of every tenth round.
 */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';

import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { inspect } from '../soak/samples.ts';
import { runInProcess } from './cli/in-process.ts';
import { installClient } from './cli/install.ts';
import { metricsOf } from './cluster/daemon-metrics.ts';

const rounds = process.env['SHOAL_BENCH'] === 'full' ? 30 : 1;
const snapshots = process.env['SHOAL_BENCH_SNAPSHOTS'];
/** A stack lists 20 releases, and the store's events hold its rows of some more rounds. */
const fillingRounds = 24;
/** The timeline frees its evicted lines in batches of about 4 MiB. */
const growthMebibytesMax = 5;
const stacks = 50;
const previews = 10;
const clients = 16;

function project(name: string, image: string, round: number, hasTask: boolean): object {
  const base = { image, restart: 'always', environment: { VERSION: String(round) } };
  const labels = {
    'shoal.http.host': `${name}.test`,
    'shoal.http.port': '80',
    'shoal.http.tls': 'internal',
  };
  const web = {
    ...base,
    secrets: ['key'],
    volumes: hasTask ? ['./page:/page:ro'] : [],
    healthcheck: { test: ['CMD', '/web', 'health'], interval: '3s' },
    deploy: { replicas: hasTask ? 1 : 0, update_config: { monitor: '1s' }, labels },
  };
  const services = { web, worker: { ...base, deploy: { replicas: 0 } } };
  return { services, secrets: { key: { file: 'key' } } };
}

test("a manager's heap levels off", { timeout: 1_800_000 }, async () => {
  await using started = new AsyncDisposableStack();
  const directory = await mkdtemp(join(tmpdir(), 'shoal-stacks-'));
  started.defer(() => rm(directory, { recursive: true }));
  const bed = started.use(await Testbed.start({ hosts: 1, withDaemons: false }));
  const host = bed.host(1);
  host.node.program = await installClient(directory);
  await host.startDaemon({ '--log-level': 'info' });
  await Swarm.form(shoalSwarm, [host]);
  vi.stubEnv('DOCKER_HOST', `unix://${host.engine.socketPath}`).stubEnv('HOME', directory);
  started.defer(() => void vi.unstubAllEnvs());

  const deploy = async (name: string, round: number, hasTask: boolean, ...flags: string[]) => {
    const file = join(directory, name, 'compose.yaml');
    await mkdir(join(directory, name), { recursive: true });
    for (const one of ['key', 'page']) await writeFile(join(directory, name, one), name + round);
    await writeFile(file, JSON.stringify(project(name, bed.image, round, hasTask)));
    await runInProcess(host.node.socketPath, 'deploy', name, '-f', file, '--yes', ...flags);
  };
  const heaps: number[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    const numbers = Array.from({ length: stacks }).keys();
    const client = async () => {
      for (const number of numbers) {
        const hasTask = number < 2 && round % 5 === 1;
        if (number < previews)
          await deploy(`try-${round}-${number}`, round, hasTask, '--expires=10s', '--detach');
        await deploy(`app-${number}`, round, hasTask);
      }
    };
    await Promise.all(Array.from({ length: clients }, client));
    await runInProcess(host.node.socketPath, 'status');
    const snapshot = snapshots && round % 10 === 0 ? join(snapshots, `${round}.heapsnapshot`) : '';
    const { main, consensus } = await inspect(host, host.node.pid, snapshot);
    heaps.push(main);
    process.stdout.write(
      `${round * stacks} releases, ${round * previews} previews: main thread ${main.toFixed(1)} MiB, consensus ${consensus.toFixed(1)} MiB\n`,
    );
  }
  const stackRows = async () => (await metricsOf(host)).get('shoal_store_rows{table="stacks"}');
  await expect.poll(stackRows, { timeout: 120_000, interval: 1000 }).toBe(stacks);
  expect(heaps.at(-1)).toBeLessThan(
    Math.max(...heaps.slice(0, fillingRounds)) + growthMebibytesMax,
  );
});
