// A site with a login through oauth2-proxy, compression, maintenance and a tunnel, as Chromium and curl see it.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { outsideAddress } from '../../integration/testbed/network.ts';
import { axeViolations, Chromium, follow, submitToken } from '../../lib/peers/browser.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import type { Cluster } from '../cluster-features/cluster.ts';
import { until } from '../cluster-features/mesh-service.ts';
import { oauth2ProxyService, siteService } from './host-service.ts';

const patiently = { timeout: 60_000, interval: 200 };
const loginFlags = `--http-address=0.0.0.0:4180 --reverse-proxy --upstream=static://202 --set-xauthrequest --skip-provider-button
  --provider=oidc --skip-oidc-discovery --oidc-issuer-url=https://id.test --login-url=https://id.test/authorize
  --redeem-url=http://provider:8000/token --oidc-jwks-url=http://provider:8000/keys --email-domain=wiki.test
  --client-id=wiki --client-secret=secret --cookie-secret=0123456789abcdef0123456789abcdef`;

function project(image: string, forward_auth = 'login:4180/') {
  const node = (role, more: object) => ({ ...siteService(image, role), ...more });
  const at = (host: string, more = {}) => ({ host, port: 8000, tls: 'internal', ...more });
  const wiki = at('wiki.test', {
    forward_auth,
    identity_headers: ['X-Auth-Request-Email'],
    compress: true,
    response_headers: { 'X-Frame-Options': 'DENY', 'X-Powered-By': null },
    redirects: { '/old/*': '/new/*' },
  });
  const open = at('open.test', { path: '/visitor', error_page: './error.html' });
  const services = {
    web: node('app', { 'x-shoal': { route: [wiki, open] } }),
    login: {
      ...oauth2ProxyService(image, loginFlags),
      'x-shoal': { route: at('wiki.test', { path: '/oauth2', port: 4180 }) },
    },
    provider: node('provider', { 'x-shoal': { route: at('id.test') } }),
    tunnel: node('tunnel', { ports: ['8095:8000'], extra_hosts: ['node:host-gateway'] }),
  };
  return { name: 'wiki', services };
}

function toolsOf(cluster: Cluster) {
  const manager = () => cluster.bed.host(1);
  const shoal = async (...args: string[]) => outputOf(await manager().shoal(...args));
  const curl = async (...args: string[]) => {
    const options = [
      '-sk',
      '-m',
      '10',
      '--noproxy',
      '*',
      '--connect-to',
      `::${manager().address}:`,
    ];
    return (await runCommand([...cluster.bed.outside, 'curl', ...options, ...args], {})).stdout;
  };
  const browse = (...flags: string[]) =>
    Chromium.start(cluster.bed.outside, [
      `--host-resolver-rules=MAP *.test ${manager().address}`,
      '--no-proxy-server',
      ...flags,
    ]);
  const deploy = async (...more: string[]) => {
    const { directory } = manager().node;
    await writeFile(join(directory, 'error.html'), '<h1>Own page: {{message}}</h1>');
    await writeFile(
      join(directory, 'compose.yaml'),
      JSON.stringify(project(cluster.bed.image, ...more)),
    );
    return await shoal('deploy', '--yes', '-f', join(directory, 'compose.yaml'));
  };
  return { manager, shoal, curl, browse, deploy };
}

export function siteSteps(cluster: Cluster): void {
  const { manager, shoal, curl, deploy } = toolsOf(cluster);
  beforeAll(async () => {
    await deploy();
    for (const url of ['https://wiki.test/', 'https://id.test/'])
      await until(`${url} answers`, async () => /^HTTP\/2 [23]/.test(await curl('-i', url)));
  });
  afterAll(async () => {
    await shoal('route', 'config', '--trusted-proxies', 'none');
    await shoal('stack', 'rm', 'wiki');
  });

  visitSteps(cluster);
  maintenanceSteps(cluster);
  dashboardStep(cluster);

  test('the site answers 503 without its login service, and status says why', async () => {
    await shoal('service', 'rm', 'wiki_login');
    await expect
      .poll(() => curl('https://wiki.test/'), patiently)
      .toContain('the login service cannot be reached');
    expect((await manager().shoal('status')).stdout).toContain(
      'the login service wiki_login does not exist',
    );
  });
}

function visitSteps(cluster: Cluster): void {
  const { shoal, curl, browse } = toolsOf(cluster);
  test.each([
    ['h2', []],
    ['http/1.1', ['--disable-http2']],
  ])(
    'Chromium logs in through oauth2-proxy and loads a compressed page over %s',
    async (protocol, flags) => {
      await using browser = await browse(...flags);
      const page = await browser.open('https://wiki.test/old/page?a=1');
      await page.getByRole('link', { name: 'Sign in as Ann' }).click();
      await page.getByRole('heading', { name: 'Hello ann@wiki.test' }).waitFor();
      expect(page.url()).toBe('https://wiki.test/new/page?a=1');
      await page.setExtraHTTPHeaders({ 'X-Auth-Request-Email': 'eve@wiki.test' });
      const headers = await (await page.goto('https://wiki.test/other')).allHeaders();
      expect(await page.getByRole('heading').innerText()).toBe('Hello ann@wiki.test');
      expect(headers).toMatchObject({ 'content-encoding': 'zstd', 'x-frame-options': 'DENY' });
      expect(headers).not.toHaveProperty('x-powered-by');
      const timing = await page.evaluate("performance.getEntriesByType('navigation')[0].toJSON()");
      expect(timing.nextHopProtocol).toBe(protocol);
      expect(timing.encodedBodySize).toBeLessThan(timing.decodedBodySize / 10);
    },
  );

  test("Express reports the visitor's address and HTTPS behind a CDN", async () => {
    await shoal('route', 'config', '--trusted-proxies', outsideAddress);
    const headers = ['-H', 'X-Forwarded-For: 203.0.113.7', '-H', 'X-Forwarded-Proto: https'];
    for (const version of ['--http1.1', '--http2-prior-knowledge'])
      await expect
        .poll(() => curl(version, ...headers, 'http://open.test/visitor'), patiently)
        .toBe('203.0.113.7 https for=203.0.113.7;host="open.test";proto=https');
  });

  test('a tunnel that is trusted by its name stays trusted through its update', async () => {
    const visit = () => curl('-H', 'Host: open.test', 'http://tunnel.test:8095/visitor');
    await expect.poll(visit, patiently).toContain('--trusted-proxies');
    await shoal('route', 'config', '--trusted-proxies', 'service:wiki_tunnel');
    await expect.poll(visit, patiently).toMatch(/^203.0.113.7 https/);
    const pages = new Set<string>();
    const update = { isOver: false };
    const updating = shoal('service', 'update', '--force', 'wiki_tunnel').finally(() => {
      update.isOver = true;
    });
    while (!update.isOver) pages.add(await visit());
    await updating;
    pages.add(await visit());
    expect([...pages]).toEqual(['203.0.113.7 https for=203.0.113.7;host="open.test";proto=https']);
  });
}

function maintenanceSteps(cluster: Cluster): void {
  const { shoal, curl, browse, deploy } = toolsOf(cluster);
  test('maintenance shows its page, lasts through a deploy, and is no problem', async () => {
    await shoal('stack', 'maintenance', 'wiki', 'on', '--message', 'We are back at 14:00 <sharp>.');
    await expect
      .poll(() => curl('-i', 'https://wiki.test/'), patiently)
      .toMatch(/503.*retry-after: 300/s);
    for (const flags of [[], ['--disable-http2']]) {
      await using browser = await browse(...flags);
      const page = await browser.open('https://wiki.test/');
      expect(await page.locator('main').innerText()).toMatch(
        /Down for maintenance\s+We are back at 14:00 <sharp>\./,
      );
      expect(await axeViolations(page)).toEqual([]);
    }
    expect(await curl('-H', 'Accept: text/html', 'https://open.test/visitor')).toContain(
      'Own page: We are back',
    );
    await deploy('login:4180/oauth2/auth');
    expect(await shoal('status')).toContain('The stack wiki is in maintenance');
    const { Problems } = JSON.parse(await shoal('status', '--json'));
    expect(Problems.filter(({ Cause }) => Cause.includes('wiki'))).toEqual([]);
    await shoal('stack', 'maintenance', 'wiki', 'on', '--allow', outsideAddress);
    await expect.poll(() => curl('-i', 'https://wiki.test/'), patiently).toMatch(/^HTTP\/2 401/);
  });
}

function dashboardStep(cluster: Cluster): void {
  const { shoal, curl, browse } = toolsOf(cluster);
  test('the dashboard ends and begins maintenance', async () => {
    const host = cluster.bed.host(2);
    await host.stop();
    await host.startDaemon({ '--api-addr': `${host.address}:2376` });
    await cluster.swarm.settled();
    await using browser = await browse();
    const page = await browser.open(`https://${host.address}:2376/`);
    await submitToken(page, await shoal('token', 'create', '-q', '--role', 'operator', 'ada'));
    await follow(page, 'Stacks', 'wiki');
    const confirm = async (button: string, verb: string, status: RegExp, message?: string) => {
      await page.getByRole('button', { name: button, exact: true }).click();
      if (message) await page.getByRole('dialog').getByLabel('Message').fill(message);
      await page.getByRole('dialog').getByRole('button', { name: verb }).click();
      await expect
        .poll(() => curl('-iH', 'Accept: text/html', 'https://open.test/visitor'), patiently)
        .toMatch(status);
    };
    await page.getByText(`The routes answer 503, except to ${outsideAddress}.`).waitFor();
    await confirm('End maintenance', 'End maintenance', /^HTTP\/2 200/);
    await confirm('Maintenance', 'Begin maintenance', /^HTTP\/2 503.*Own page: Soon/s, 'Soon');
    await shoal('stack', 'maintenance', 'wiki', 'off');
    await shoal('token', 'rm', 'ada');
  });
}
