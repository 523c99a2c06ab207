import { expect, onTestFinished, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { patiently, routeAnswers, type TrafficCluster } from './cluster.ts';

const curl = ['-s', '-m', '70', '-o', '/dev/null', '--noproxy', '*'];
const hourNs = 3_600e9;

export function sleepSteps(cluster: TrafficCluster): void {
  test.each([
    ['listens late', { Test: ['NONE'] }],
    ['has an hourly health check', { Test: ['CMD', '/web', 'health'], Interval: hourNs }],
  ])('200 simultaneous requests wake a service that %s, and all get 200', async (_name, check) => {
    const { bed } = cluster;
    const host = await create(cluster, { Healthcheck: check, Env: ['START_DELAY_MS=500'] });
    const home = await nodeOfTask(host);
    await asleep(cluster);
    expect((await host.shoal('status')).stdout).toMatch(/^nap .* asleep /m);
    expect((await host.shoal('status')).stdout).not.toContain('service nap');

    const entry = bed.hosts.find(({ name }) => name !== home) ?? host;
    const parallel = ['--parallel', '--parallel-immediate', '--parallel-max', '200'];
    const flags = [...parallel, '-w', '%{http_code} ', '-H', 'Host: nap.test'];
    const args = [...curl, ...flags, 'http://127.0.0.1/?[1-200]'];
    const { stdout } = await entry.engine.exec('curl', args, 80_000);
    expect(stdout).toBe('200 '.repeat(200));
    expect(await nodeOfTask(host)).toBe(home);
    const timeline = (await host.shoal('timeline', 'nap')).stdout;
    expect(timeline).toContain('service nap went to sleep after 3 s without requests');
    expect(timeline).toContain('service nap was woken by a request');
  });
}

/** Uses the API, because the image has no shell for `--health-cmd`. */
async function create(cluster: TrafficCluster, { Healthcheck, Env = [] }): Promise<Host> {
  const host = cluster.bed.host(1);
  const ContainerSpec = { Image: cluster.bed.image, Healthcheck, Env: [...Env, 'PARALLEL=1'] };
  const Labels = {
    'shoal.http.host': 'nap.test',
    'shoal.http.port': '80',
    'shoal.scale.min': '0',
    'shoal.scale.max': '1',
    'shoal.scale.idle': '3s',
  };
  const spec = { Name: 'nap', Labels, TaskTemplate: { ContainerSpec } };
  expect(await host.api('POST', '/services/create', spec)).toMatchObject({ status: 201 });
  onTestFinished(async () => {
    await host.mustDocker('service', 'rm', 'nap');
  });
  await routeAnswers(cluster, 'nap');
  return host;
}

async function tasks(host: Host) {
  const filters = encodeURIComponent(JSON.stringify({ service: ['nap'] }));
  return JSON.parse((await host.api('GET', `/tasks?filters=${filters}`)).text);
}

async function nodeOfTask(host: Host): Promise<string> {
  const [{ NodeID }] = await tasks(host);
  return JSON.parse((await host.api('GET', `/nodes/${NodeID}`)).text).Description.Hostname;
}

async function asleep({ bed }: TrafficCluster): Promise<void> {
  await expect.poll(() => tasks(bed.host(1)), patiently).toEqual([]);
  const containers = async () =>
    (await Promise.all(bed.hosts.map((one) => one.containers()))).flat();
  await expect.poll(async () => JSON.stringify(await containers()), patiently).not.toContain('nap');
}
