/**
 * Measures the time to the first response of a sleeping service, against that of a container after
 * `docker run` on the same engine. Results are in docs/development/benchmarks.md.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { limits } from '../../common/pure/limits.ts';
import type { Host } from '../integration/testbed/host.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { installClient } from './cli/install.ts';
import { formCluster, listOf } from './cluster-api.ts';
import { median } from './cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const rounds = isFull ? 9 : 3;
/** A short run on a busy machine only catches gross regressions. */
const ratioMax = isFull ? 1.2 : 3;
const patiently = { timeout: 60_000, interval: 200 };

test('a service wakes in little more time than docker run takes', async () => {
  await using bed = await Testbed.start({ hosts: 1, withDaemons: false });
  const host = bed.host(1);
  host.node.program = await installClient(host.node.directory);
  await host.startDaemon({ '--log-level': 'info' });
  await formCluster([{ socketPath: host.node.socketPath, address: host.address }], 1);
  for (const name of ['quiet', 'busy']) await create(host, name, bed.image);

  const times: Record<'run' | 'quiet' | 'busy', number[]> = { run: [], quiet: [], busy: [] };
  for (let round = 0; round < rounds; round += 1) {
    const containers = () => listOf(host.engine.socketPath, '/containers/json?all=1');
    await expect.poll(containers, patiently).toEqual([]);
    times.run.push(await runMs(host, bed.image));
    times.quiet.push(await responseMs(host, 'quiet'));
    // The node pauses its traffic reports after a request. The rounds spread over that pause.
    await sleep(2 * limits.trafficReportMs);
    await responseMs(host, 'quiet');
    await sleep((limits.trafficReportMs * round) / rounds);
    times.busy.push(await responseMs(host, 'busy'));
  }
  for (const [name, each] of Object.entries(times)) {
    const ratio = median(each) / median(times.run);
    console.log(`${name}: ${median(each)} ms, ratio ${ratio.toFixed(2)} (${each.join(' ')})`);
    expect.soft(ratio, name).toBeLessThan(ratioMax);
  }
});

async function create(host: Host, name: string, image: string): Promise<void> {
  const labels = [
    `http.host=${name}.test`,
    'http.port=80',
    'scale.min=0',
    'scale.max=1',
    'scale.idle=3s',
  ];
  const flags = labels.map((label) => `--label=shoal.${label}`);
  await host.mustDocker('service', 'create', '-d', `--name=${name}`, ...flags, image);
  await expect.poll(() => status(host, 80, name), patiently).toBe('200');
}

async function runMs(host: Host, image: string): Promise<number> {
  const startMs = performance.now();
  const run = ['run', '-d', '--name=plain', '-p', '8095:80', image];
  expect(await host.dockerOfEngine(...run)).toMatchObject({ code: 0 });
  await expect.poll(() => status(host, 8095, 'plain'), { ...patiently, interval: 1 }).toBe('200');
  const tookMs = Math.round(performance.now() - startMs);
  await host.dockerOfEngine('rm', '-f', 'plain');
  return tookMs;
}

async function responseMs(host: Host, name: string): Promise<number> {
  const startMs = performance.now();
  expect(await status(host, 80, name)).toBe('200');
  return Math.round(performance.now() - startMs);
}

async function status(host: Host, port: number, name: string): Promise<string> {
  const flags = ['-s', '-o', '/dev/null', '--noproxy', '*', '-w', '%{http_code}'];
  const request = ['-H', `Host: ${name}.test`, `http://127.0.0.1:${port}/`];
  return (await host.engine.exec('curl', [...flags, ...request])).stdout;
}
