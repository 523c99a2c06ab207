// Uses `shoal route` against a real daemon and its proxy process, with an engine in memory. The tests run in order.
import { once } from 'node:events';
import { get } from 'node:http';
import { createServer } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { MemberDaemon } from './lib/member-daemon.ts';

const httpPort = 25_317;
const takenPort = 25_318;
const patiently = { timeout: 20_000, interval: 100 };
let daemon: MemberDaemon;

async function statusOf(host: string): Promise<number | undefined> {
  const request = get({ host: '127.0.0.1', port: httpPort, headers: { host }, agent: false });
  const [response] = await once(request, 'response');
  return response.resume().statusCode;
}

const config = (...flags: string[]) => daemon.shoal('route', 'config', ...flags);

function create(name: string, ...labels: string[]) {
  const flags = labels.flatMap((label) => ['--label', `shoal.http.${label}`]);
  return daemon.shoal('service', 'create', '-d', '--name', name, '--replicas=0', ...flags, 'web:1');
}

beforeAll(async () => {
  daemon = await MemberDaemon.start('one', '127.0.0.79:25310');
  await daemon.init();
});

afterAll(async () => {
  // Leave the swarm, so that the proxy process exits.
  await daemon.ask('POST', '/swarm/leave?force=1').catch(() => undefined);
  await daemon[Symbol.asyncDispose]();
});

test("the settings change by flag, and survive Docker's swarm update", async () => {
  await config('--http-port', String(httpPort), '--trusted-proxies', '10.0.0.0/8, ::1');
  const { Version, Spec } = (await daemon.ask('GET', '/swarm')).json;
  const updated = await daemon.ask('POST', `/swarm/update?version=${Version.Index}`, Spec);
  expect(updated.status).toBe(200);
  expect((await config('--access-log', 'on')).stdout).toContain(
    `HTTP port:       ${httpPort}\nHTTPS port:      443\nTrusted proxies: 10.0.0.0/8, ::1\nPer client:      512 connections, when the proxy is nearly full\nAccess log:      on`,
  );
  const cleared = await config('--trusted-proxies', 'none', '--json');
  expect(JSON.parse(cleared.stdout)).toMatchObject({ TrustedProxies: [], AccessLog: true });
  expect((await config('--https-port', '0')).stderr).toContain('invalid --https-port "0"');
  expect((await config('--trusted-proxies', 'lb')).stderr).toContain('invalid trusted proxy "lb"');
});

test('the ACME settings change by flag, and a bad one changes nothing', async () => {
  const directory = 'https://127.0.0.1:1/dir';
  await config('--acme-directory', directory, '--acme-contact', 'me@shop.test');
  expect((await config('--acme-directory', 'ca.test')).stderr).toContain('an https:// URL');
  expect((await config('--acme-ca', import.meta.filename)).stderr).toContain('certificates in PEM');
  expect((await config('--acme-ca', import.meta.dirname)).stderr).toContain('file of --acme-ca');
  expect((await config('--acme-retry')).stdout).toContain(
    `ACME directory:  ${directory}\nACME contact:    me@shop.test\nACME trusted CA: public roots`,
  );
  const cleared = await config('--acme-directory', 'none', '--acme-contact', 'none', '--json');
  expect(JSON.parse(cleared.stdout)).toMatchObject({ ACMEDirectoryInUse: '', ACMEContact: '' });
  expect((await daemon.shoal('route', 'ca')).stderr).toContain('there is no internal CA yet');
});

test('a bad or taken route is refused with its label', async () => {
  expect(await create('shop', 'host=shop.test')).toMatchObject({ code: 0 });
  expect((await create('twin', 'host=shop.test')).stderr).toContain(
    'label shoal.http.host: service shop',
  );
  expect((await create('bad', 'host=a.test', 'port=web')).stderr).toContain(
    'for label shoal.http.port',
  );
  const listed = await daemon.shoal('route', 'ls', '--format', '{{.Service}} {{.Hosts}}');
  expect(listed.stdout).toBe('shop shop.test');
  expect(await daemon.shoal('route', 'inspect', 'twin')).toMatchObject({ code: 1, stdout: '[]' });
});

test('the route and its counts outlive the daemon', async () => {
  await expect.poll(() => statusOf('other.test'), patiently).toBe(404);
  await daemon.end('SIGKILL');
  expect(await statusOf('shop.test')).toBe(503);
  await daemon.start();
  const errors = ['route', 'inspect', '-f', '{{.Traffic.ServerErrors}}', 'shop'];
  await expect.poll(async () => (await daemon.shoal(...errors)).stdout, patiently).toBe('1');
  expect(await statusOf('shop.test')).toBe(503);
});

test('an inspection names the node on which another program holds the port', async () => {
  await using holder = createServer().listen(takenPort);
  await once(holder, 'listening');
  await config('--http-port', String(takenPort));
  await expect
    .poll(
      async () => (await daemon.shoal('route', 'inspect', '--pretty', 'shop')).stdout,
      patiently,
    )
    .toMatch(/^Problem: +node one: port 25318 is not served: .*in use/m);
});
