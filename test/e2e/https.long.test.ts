// HTTPS on three managers and a worker, with certificates from Pebble, the internal CA and a secret. The steps run in order.
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import { outsideAddress } from '../integration/testbed/network.ts';
import { Pebble } from '../lib/peers/pebble.ts';
import { selfSignedPem } from '../lib/worker/route-certificates.ts';
import { cdnSteps } from './https/cdn-steps.ts';
import { dnsSteps } from './https/dns-steps.ts';
import { guardSteps } from './https/guard-steps.ts';
import { siteSteps } from './https/site-steps.ts';
import { runCommand } from './lib/clients.ts';
import { cloudflareSteps } from './recipes/cloudflare-steps.ts';
import { githubSteps } from './recipes/github-steps.ts';
import { secretSteps } from './recipes/secret-steps.ts';
import { signOnSteps } from './recipes/sign-on-steps.ts';
import { sharedCluster } from './cluster-features/cluster.ts';
import { until } from './cluster-features/mesh-service.ts';
import { gunicornSteps } from './cluster-features/server-steps.ts';

const patiently = { timeout: 60_000, interval: 100 };
const cluster = sharedCluster();
let pebble: Pebble;

beforeAll(async () => {
  const { bed } = cluster;
  const target = { address: bed.host(4).address, port: 80 };
  pebble = await Pebble.start({ inside: bed.outside, address: outsideAddress, target });
});
afterAll(() => pebble[Symbol.asyncDispose]());

function curl(node: Host, name: string, rootFile: string, ...rest: string[]) {
  const resolve = [80, 443].flatMap((port) => ['--resolve', `${name}:${port}:${node.address}`]);
  const options = ['-sS', '-m', '20', '--noproxy', '*', '--cacert', rootFile, ...resolve];
  const report = ['-w', '%{stderr}%{http_code} HTTP/%{http_version}\n'];
  return runCommand([...cluster.bed.outside, 'curl', ...options, ...report, ...rest], {});
}

async function expectHttps(name: string, rootFile: string, nodes = cluster.bed.hosts) {
  for (const node of nodes) {
    const get = async () => (await curl(node, name, rootFile, `https://${name}/`)).stderr;
    await expect.poll(get, patiently).toBe('200 HTTP/2');
  }
}

async function get(node: Host, path: string) {
  return JSON.parse((await node.api('GET', path)).text);
}

function createService(name: string, host: string, tls: string, ...flags: string[]) {
  const { bed } = cluster;
  const labels = [`host=${host}`, 'port=80', `tls=${tls}`].map(
    (one) => `--label=shoal.http.${one}`,
  );
  return bed
    .host(1)
    .docker('service', 'create', '-d', '--name', name, ...labels, ...flags, bed.image);
}

async function saved(name: string, text: string): Promise<string> {
  const path = join(dirname(pebble.rootFile), name);
  await writeFile(path, text);
  return path;
}

test('a route with tls=auto waits for a CA, then answers over HTTPS on every node', async () => {
  const manager = cluster.bed.host(2);
  const flags = '--replicas 4 -e GRACEFUL=1 --update-parallelism 2 --update-monitor 100ms';
  expect(await createService('shop', 'shop.test', 'auto', ...flags.split(' '))).toMatchObject({
    code: 0,
  });
  const inspect = async () => (await manager.shoal('route', 'inspect', '--pretty', 'shop')).stdout;
  expect(await inspect()).toMatch(/^Problem: +certificate for shop.test: no ACME CA is chosen/m);
  const settings = ['--acme-directory', pebble.directory, '--acme-ca', pebble.serverFile];
  const { stdout } = await manager.shoal(
    'route',
    'config',
    ...settings,
    '--acme-contact',
    'me@shop.test',
  );
  expect(stdout).toMatch(/^ACME contact: +me@shop.test$/m);
  await expectHttps('shop.test', pebble.rootFile);
  expect(await inspect()).toMatch(/^Certificate: +shop.test: valid, expires \S+, renewal \S+$/m);
  const plain = await curl(manager, 'shop.test', pebble.rootFile, 'http://shop.test/');
  expect(plain.stderr).toBe('308 HTTP/1.1');
});

test('a rolling update under HTTP/2 load fails no request', async () => {
  const entry = cluster.bed.host(1);
  await until('all tasks serve', async () => (await get(entry, '/shoal/routes/shop')).Tasks === 4);
  const results = new Set<string>();
  const replicas = new Set<string>();
  const state = { isUpdating: true };
  const load = async (node: Host) => {
    const batch = [
      '--no-progress-meter',
      '-Z',
      '--parallel-max',
      '8',
      'https://shop.test/?[1-500]',
    ];
    for (let isLast = false; !isLast;) {
      isLast = !state.isUpdating;
      const { stdout, stderr } = await curl(node, 'shop.test', pebble.rootFile, ...batch);
      for (const line of stderr.split('\n')) results.add(line);
      for (const line of stdout.split('\n')) replicas.add(line);
    }
  };
  const loads = Promise.all([load(entry), load(cluster.bed.host(4))]);
  try {
    await until('requests flow', () => results.size > 0);
    await entry.mustDocker('service', 'update', '-d', '--force', 'shop');
    const updateState = async () => (await get(entry, '/services/shop')).UpdateStatus?.State;
    await expect.poll(updateState, patiently).toBe('completed');
  } finally {
    state.isUpdating = false;
    await loads;
  }
  expect([...results]).toEqual(['200 HTTP/2']);
  expect(replicas.size).toBe(8);
});

test('the next leader completes the order of a leader that dies', async () => {
  const { bed, swarm } = cluster;
  const leader = await swarm.agreedLeader();
  const [survivor] = swarm.managers.filter((manager) => manager !== leader);
  const { Version, Spec } = await get(leader, '/services/shop');
  Spec.Labels['shoal.http.host'] = 'shop.test,late.test';
  const challenges = async () =>
    (await leader.api('GET', '/shoal/timeline?limit=1000')).text.split('the ACME challenge for ')
      .length;
  const challengesBefore = await challenges();
  const ordersBefore = pebble.orders;
  // The order waits for the paused worker to confirm the challenge.
  bed.host(4).pause();
  await leader.api('POST', `/services/shop/update?version=${Version.Index}`, Spec);
  await expect.poll(challenges, { ...patiently, interval: 10 }).toBeGreaterThan(challengesBefore);
  await leader.kill();
  expect(pebble.certificates).toBe(1);
  bed.host(4).resume();
  await expectHttps(
    'late.test',
    pebble.rootFile,
    bed.hosts.filter((host) => host !== leader),
  );
  expect((await get(survivor, '/shoal/routes/shop')).Certificates[1]).toMatchObject({
    State: 'valid',
  });
  expect(pebble.orders).toBe(ordersBefore + 1);
  await leader.startDaemon();
  await swarm.settled();
  await expectHttps('late.test', pebble.rootFile);
});

test('the internal CA signs a wildcard under the root that it prints', async () => {
  const manager = cluster.bed.host(3);
  await createService('apps', '*.apps.test', 'internal');
  await until('the CA exists', async () => (await manager.shoal('route', 'ca')).code === 0);
  const { stdout: root } = await manager.shoal('route', 'ca');
  expect(root).not.toBe(await manager.mustDocker('swarm', 'ca'));
  await expectHttps('a.apps.test', await saved('internal.pem', root));
});

describe('a route to gunicorn', () => {
  gunicornSteps(cluster);
});

describe('a site without a second proxy', () => {
  siteSteps(cluster);
});

describe('the recipes', () => {
  secretSteps(cluster);
  signOnSteps(cluster);
  cloudflareSteps(cluster);
  describe('for GitHub Actions', () => {
    githubSteps(cluster);
  });
});

describe('behind a CDN', () => {
  cdnSteps(cluster);
});

describe('guards', () => {
  guardSteps(cluster);
});

describe('with a DNS provider', () => {
  dnsSteps(cluster);
});

test("a secret's key is on no disk, and outlives the daemon or the proxy", async () => {
  const { bed } = cluster;
  const manager = bed.host(1);
  const worker = bed.host(4);
  const { chainPem, keyPem } = await selfSignedPem(['own.test']);
  const rootFile = await saved('own.pem', chainPem);
  await manager.mustDocker('secret', 'create', 'half', rootFile);
  expect((await createService('own', 'own.test', 'secret:half')).stderr).toContain(
    'label shoal.http.tls: secret half must hold a certificate chain and its private key',
  );
  await manager.mustDocker('secret', 'create', 'own', await saved('both.pem', chainPem + keyPem));
  await createService('own', 'own.test', 'secret:own', '--constraint', 'node.role==manager');
  await expectHttps('own.test', rootFile);
  const places = bed.hosts.flatMap(({ node }) => [node.dataRoot, node.logPath]);
  const search = ['grep', '-rlF', '-D', 'skip', '-e', keyPem.split('\n')[1], ...places];
  expect((await runCommand(search, {})).stdout).toBe('');
  process.kill(await worker.node.proxyPid(), 'SIGKILL');
  await expectHttps('own.test', rootFile, [worker]);
  await worker.kill();
  await expectHttps('own.test', rootFile, [worker]);
});
