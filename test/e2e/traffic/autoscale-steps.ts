import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { Wrk } from '../lib/wrk.ts';
import { loadRoute, patiently, routeAnswers, type TrafficCluster } from './cluster.ts';

/** Each connection of wrk then has one request in flight, however fast the machine is. */
const slowPath = '/slow?ms=2000';

export function autoscaleSteps(cluster: TrafficCluster): void {
  test('a tenfold burst takes 2 replicas to 10 and back, across a leader change, and fails no request', async () => {
    const { bed, swarm } = cluster;
    const leader = await swarm.agreedLeader();
    const [entry, other] = bed.hosts.filter((host) => host !== leader);
    const labels = ['min=2', 'max=10', 'requests=4', 'down-after=5s'];
    await create(cluster, entry, 'web', labels, '--label=shoal.http.host=web.test');
    await routeAnswers(cluster, 'web');
    const before = await inspect(entry, 'web');
    await using base = loadRoute(entry, 'web', 4, slowPath);
    await expect.poll(() => listed(entry, 'web'), patiently).toBe('2/2');

    const startMs = performance.now();
    await using burst = loadRoute(other, 'web', 36, slowPath);
    await expect.poll(() => count(entry, 'web'), patiently).toBeGreaterThanOrEqual(8);
    console.log(`8 replicas were wanted after ${Math.round(performance.now() - startMs)} ms`);
    await expect.poll(() => listed(entry, 'web'), patiently).toBe('10/10');

    await leader.kill();
    await swarm.agreedLeader([entry, other]);
    await leader.startDaemon();
    await swarm.settled();
    expect(await count(entry, 'web')).toBe(10);
    expect(await inspect(entry, 'web')).toMatchObject({ Version: before.Version });

    // Docker's client waits until the tasks match the count that it reads.
    const scaled = await entry.docker('service', 'scale', 'web=3');
    expect(scaled).toMatchObject({ code: 0, stderr: expect.stringContaining('has no effect') });
    expect((await entry.shoal('service', 'scale', 'web=3')).stderr).toContain('is autoscaled');

    const reports = [await burst.stop()];
    await expect.poll(() => listed(entry, 'web'), patiently).toBe('2/2');
    reports.push(await base.stop());
    for (const report of reports) {
      expect(report).toMatchObject({ socketErrors: 0, badStatuses: 0 });
      expect(report.requests).toBeGreaterThan(20);
    }
    const { stdout } = await entry.shoal('timeline', 'web');
    expect(stdout).toMatch(
      /web was scaled from 2 to \d+ replicas: \d+ requests in flight, target 4 per/,
    );
    expect(stdout).toMatch(
      /web was scaled from 10 to 5 replicas: at most [\d.]+ requests in flight/,
    );
  });

  test('CPU use scales a service without a route', async () => {
    const host = cluster.bed.host(1);
    const labels = ['max=2', 'cpu=1%', 'down-after=3s'];
    await create(cluster, host, 'busy', labels, '--publish=8090:80');
    await expect.poll(() => host.curl('http://127.0.0.1:8090/'), patiently).toBeDefined();
    // CPU use counts once the task has been calm.
    await sleep(8000);
    expect(await count(host, 'busy')).toBe(1);
    {
      await using _load = new Wrk(host.engine, { port: 8090, connections: 8, closes: true });
      await expect.poll(() => listed(host, 'busy'), patiently).toBe('2/2');
    }
    await expect.poll(() => listed(host, 'busy'), patiently).toBe('1/1');
  });
}

async function create(
  { bed }: TrafficCluster,
  host: Host,
  name: string,
  scale: readonly string[],
  flag: string,
): Promise<void> {
  const flags = [...scale.map((one) => `--label=shoal.scale.${one}`), flag, '--env=GRACEFUL=1'];
  const quick = ['--no-healthcheck', '--update-monitor=100ms'];
  await host.mustDocker('service', 'create', '-d', '--name', name, ...flags, ...quick, bed.image);
  onTestFinished(async () => {
    await host.mustDocker('service', 'rm', name);
  });
}

async function inspect(host: Host, name: string) {
  return JSON.parse((await host.api('GET', `/services/${name}`)).text);
}

async function count(host: Host, name: string): Promise<number> {
  return (await inspect(host, name)).Spec.Mode.Replicated.Replicas;
}

async function listed(host: Host, name: string): Promise<string> {
  const flags = ['--filter', `name=${name}`, '--format', '{{.Replicas}}'];
  return (await host.docker('service', 'ls', ...flags)).stdout.trim();
}
