import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { busyboxImage } from '../../integration/lib/busybox-image.ts';
import { loadNginxImage } from '../../integration/lib/server-images.ts';
import { outputOf } from '../lib/clients.ts';
import type { Cluster } from './cluster.ts';
import { Stack } from './stack.ts';

const image = 'shoal-test/nginx-resolver:1';
/** Fetches from the host in the parameter `name`, and shows the address that it resolved. */
const site = `server {
  listen 80;
  resolver 127.0.0.11;
  location / { proxy_pass http://$arg_name; add_header X-Upstream $upstream_addr; }
}`;

/** Prints the stack and version of the `redis` that answers, or `failed`. */
const ask = "busybox timeout 2 busybox wget -qO- 'http://redis/env?WHO' 2>/dev/null || echo failed";

/** Runs nginx on n1 with `ndots`, beside a replica whose host name is its service's name, and two stacks with the same service name. */
export function nameSteps(cluster: Cluster): void {
  test('nginx with `resolver 127.0.0.11` gets VIPs, and host names of other nodes', async () => {
    const { bed } = cluster;
    const host = bed.host(1);
    const docker = (line: string, ...more: string[]) =>
      host.mustDocker(...line.split(' '), ...more);
    const create = (node: string, line: string) =>
      docker(
        `service create -d --no-resolve-image --network names --constraint node.hostname==${node} ${line}`,
      );
    await loadNginxImage(host.engine.socketPath, image, { '/etc/nginx/conf.d/default.conf': site });
    await docker('network create -d overlay names');
    await create('n1', `--name site --hostname site ${bed.image}`);
    await create('n4', `--name mq --hostname mq-{{.Task.Slot}} ${bed.image}`);
    await create('n1', `--name edge --dns-option ndots:1 ${image}`);
    const fetch = async (name: string) => {
      const url = `http://127.0.0.1/?name=${name}`;
      const { stdout, stderr } = await host.docker('exec', 'edge.1', 'wget', '-qSO-', url);
      return `${stderr}\n${stdout}`;
    };
    const patiently = { timeout: 30_000, interval: 200 };
    for (const name of ['site', 'mq']) {
      const vip = await docker(
        'service inspect -f',
        '{{(index .Endpoint.VirtualIPs 0).Addr}}',
        name,
      );
      await expect
        .poll(() => fetch(name), patiently)
        .toContain(`X-Upstream: ${vip.split('/')[0]}:80`);
    }
    await expect.poll(() => fetch('mq-1'), patiently).toMatch(/^mq-1$/m);
    await docker('service rm site mq edge');
    await docker('network rm names');
  });
  test("`redis` never leads to another stack's, while the own one starts, updates or is stopped", () =>
    checkOwnNames(cluster));
}

async function checkOwnNames({ bed }: Cluster): Promise<void> {
  const host = bed.host(1);
  const file = join(host.node.directory, 'names.yaml');
  const shoal = async (...args: string[]) => outputOf(await host.shoal(...args));
  const write = (services: object, more = {}) => {
    const networks = { default: {}, shared: { external: true } };
    return writeFile(file, JSON.stringify({ ...more, services, networks }));
  };
  const networks = ['shared', 'default'];
  const redis = (WHO: string) => ({ image: bed.image, networks, environment: { WHO } });
  const deploy = async (WHO: string) => {
    const app = {
      image: `${bed.image.split('/')[0]}/${busyboxImage}`,
      entrypoint: [
        'sh',
        '-c',
        `trap exit TERM; while :; do ${ask}; echo; busybox usleep 50000; done`,
      ],
      networks,
    };
    // `redis` is written only once `gate` is healthy, seconds after `app` has started.
    const healthcheck = { test: ['CMD', '/web', 'health'], interval: '1s', start_period: '30s' };
    const gate = { image: bed.image, environment: { START_DELAY_MS: '3000' }, healthcheck };
    const depends_on = { gate: { condition: 'service_healthy' } };
    const own = { ...redis(WHO), depends_on, deploy: { update_config: { order: 'stop-first' } } };
    await write({ app, gate, redis: own }, { name: 'store' });
    await shoal('deploy', '--yes', '-f', file);
  };
  /** The answers that `app` has had, without repetitions in a row. */
  const answers = async () =>
    (await host.mustDocker('service', 'logs', '--raw', 'store_app'))
      .split(/\s+/)
      .filter((one, index, all) => one !== all[index - 1]);
  const patiently = { timeout: 30_000, interval: 500 };
  const awaitAnswer = async (last: string) => {
    await expect.poll(async () => (await answers()).at(-1), patiently).toBe(last);
  };
  const oneOff = (script: string) =>
    shoal(
      'compose',
      '-f',
      file,
      'run',
      '--rm',
      '--no-deps',
      '--entrypoint',
      'sh',
      'app',
      '-c',
      script,
    );

  await new Stack(bed, host).pushImage();
  await host.mustDocker('network', 'create', '-d', 'overlay', 'shared');
  await write({ redis: redis('blog') }, { version: '3.8' });
  await host.mustDocker('stack', 'deploy', '--detach=false', '-c', file, 'blog');
  for (const version of ['store-1', 'store-2']) {
    await deploy(version);
    await awaitAnswer(version);
  }
  await shoal('compose', '-f', file, 'stop', 'redis');
  await awaitAnswer('failed');
  const qualified = ask.replace('redis', 'redis.shared');
  expect((await oneOff(`${ask}; ${qualified}`)).split(/\s+/)).toEqual(['failed', 'blog']);
  expect(new Set(await answers())).toEqual(new Set(['failed', 'store-1', 'store-2']));

  await shoal('stack', 'rm', 'store');
  await shoal('stack', 'rm', 'blog');
  await host.mustDocker('network', 'rm', 'shared');
}
