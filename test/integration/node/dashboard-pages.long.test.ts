// The dashboard's pages of jobs, routes, secrets and volumes. The tests run in order.
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';

import { follow } from '../../lib/peers/browser.ts';
import { Dashboard, markup } from './lib/dashboard.ts';
import type { MemberDaemon } from './lib/member-daemon.ts';

const dashboard = new Dashboard('127.0.0.125');
const { card, create, logIn } = dashboard;
const stopped = { Mode: { Replicated: { Replicas: 0 } } };
const hostPath = `/srv/a b/100%/#?&${markup}`;
let daemon: MemberDaemon;
let page: Page;

const row = (hasText: string) => page.getByRole('row').filter({ hasText });
const dialog = () => page.getByRole('dialog');
const buttons = () => page.getByRole('main').getByRole('button').allTextContents();

async function expectFinished() {
  expect(await page.locator('main img, main script').count()).toBe(0);
  await dashboard.expectAccessibleAndFitting();
}

async function press(opener: string, verb = opener) {
  await page.getByRole('button', { name: opener }).click();
  await dialog().getByRole('button', { name: verb }).click();
}

async function createFile(kind: string, Name: string, text: string, Labels = {}) {
  const Data = Buffer.from(text).toString('base64');
  return (await daemon.ask('POST', `/${kind}/create`, { Name, Data, Labels })).json.ID;
}

/** Answers the requests for a path in the manager's place, because one node in memory can move no volume. */
async function answer(path: string, respond: (url: URL, body) => object | Promise<object>) {
  await page.route(
    ({ pathname }) => pathname === path,
    async (route) => {
      const request = route.request();
      await route.fulfill(await respond(new URL(request.url()), request.postDataJSON()));
    },
  );
}

beforeAll(async () => {
  ({ daemon, page } = await dashboard.start());
  await logIn('operator');
});

afterEach(() => {
  expect(dashboard.browser.complaints.splice(0)).toEqual([]);
});

afterAll(() => dashboard[Symbol.asyncDispose]());

test('a phone reaches every page through More, and empty pages say what to do', async () => {
  await page.setViewportSize({ width: 360, height: 800 });
  const links = page.getByRole('navigation').getByRole('link');
  for (const [name, hint] of [
    ['Volumes', 'once a service mounts it'],
    ['Jobs', 'shoal.cron.schedule'],
    ['Routes', 'x-shoal.route'],
    ['Secrets', 'shoal secret create'],
  ]) {
    await follow(page, name);
    await page.getByText(hint).waitFor();
    expect(await links.count()).toBe(4);
  }
  await page.getByRole('button', { name: 'More pages' }).click();
  expect(await links.count()).toBe(10);
  await expectFinished();
});

test('a job is run, and each run has its own result and log', async () => {
  const programs = [
    { lines: ['first try', markup], exitAfterMs: 300, exitCode: 3 },
    { lines: ['all done'], exitAfterMs: 300 },
    { lines: ['still busy'] },
  ];
  daemon.engine.addImage({ reference: 'report:1', program: () => programs.shift() });
  await create(
    'report',
    { ContainerSpec: { Image: 'report:1' }, RestartPolicy: { Condition: 'none' } },
    { Mode: { ReplicatedJob: {} }, Labels: { 'shoal.cron.schedule': '@yearly' } },
  );
  await follow(page, 'Jobs');
  await row('report').getByText('Not run yet').waitFor();
  await row('report')
    .getByText(/^in \d+ /)
    .waitFor();
  await follow(page, 'report');
  await press('Run now', 'Run');
  await card('Runs').getByText('non-zero exit (3)').waitFor();
  await follow(page, 'Overview');
  await card('Problems').getByRole('link', { name: 'report' }).click();
  await page.getByRole('log').getByText(markup).waitFor();
  await expectFinished();

  await press('Run now', 'Run');
  await card('Runs').getByText('Complete').waitFor();
  await page.getByRole('log').getByText('all done').waitFor();
  await page.getByRole('button', { name: 'Log of run' }).last().click();
  await page.getByRole('log').getByText('first try').waitFor();
  expect(await page.getByRole('log').textContent()).not.toContain('all done');

  await press('Run now', 'Run');
  await page.getByRole('log').getByText('still busy').waitFor();
  daemon.engine.write(daemon.engine.containers().at(-1).id, 'one more line\n');
  await page.getByRole('log').getByText('one more line').waitFor();
  await press('Run now', 'Run');
  await dialog().getByRole('alert').getByText('is still active').waitFor();
  await page.keyboard.press('Escape');
  await follow(page, 'Jobs');
  await row('report').getByText('Running').waitFor();
  await expectFinished();
});

test('routes link to their hosts, except wildcards, and show guards and certificates', async () => {
  await daemon.ask('POST', '/shoal/route-settings', { HTTPPort: 24925, HTTPSPort: 24926 });
  await createFile('secrets', 'users', 'ada:hush-hush');
  const routes = {
    shop: { host: 'shop.test,*.shop.test', tls: 'internal', auth: 'secret:users' },
    blog: { host: 'blog.test', path: '/posts' },
    wiki: { host: 'wiki.test', tls: 'auto' },
  };
  for (const [name, labels] of Object.entries(routes)) {
    const entries = Object.entries(labels).map(([key, value]) => [`shoal.http.${key}`, value]);
    await create(name, {}, { ...stopped, Labels: Object.fromEntries(entries) });
  }
  await follow(page, 'Routes');
  await row('shop')
    .getByText(/From internal CA · expires in \d+/)
    .last()
    .waitFor();
  await row('shop').getByText('https://*.shop.test:24926/').waitFor();
  await row('shop').getByText('auth: secret:users').waitFor();
  await row('wiki').getByText('no ACME CA is chosen').waitFor();
  const outward = await page.locator('main a:not([href^="#"])').all();
  expect(await Promise.all(outward.map((link) => link.getAttribute('href')))).toEqual([
    'http://blog.test:24925/posts',
    'https://shop.test:24926/',
    'https://wiki.test:24926/',
  ]);
  await expectFinished();
  await row('blog').getByRole('link', { name: 'blog', exact: true }).click();
  await page.getByRole('link', { name: 'Links and certificates' }).click();
  await row('blog.test').waitFor();
  expect(await row('.test').count()).toBe(1);
});

test('secrets and configs are listed with their users, and no value is downloaded', async () => {
  const stack = { 'com.docker.stack.namespace': markup };
  const ConfigID = await createFile('configs', 'nginx.conf', 'hush-hush', stack);
  const Configs = [{ ConfigID, ConfigName: 'nginx.conf', File: { Name: 'nginx.conf' } }];
  for (let index = 1; index <= 6; index++)
    await create(`front${index}`, { ContainerSpec: { Image: 'web:1', Configs } }, stopped);
  const paths = new Set<string>();
  page.on('request', (request) => paths.add(new URL(request.url()).pathname));
  await follow(page, 'Secrets');
  await row('users').getByRole('link', { name: 'shop' }).waitFor();
  await row('nginx.conf').getByText(markup).waitFor();
  await expectFinished();
  expect([...paths].filter((path) => /secrets|configs/.test(path))).toEqual(['/shoal/secrets']);
  await page.getByRole('button', { name: '2 more' }).click();
  await follow(page, 'front6');
  await card('Details').getByRole('link', { name: 'nginx.conf' }).click();
  await row('nginx.conf').waitFor();
  expect(await row('users').count()).toBe(0);
});

const Time = new Date().toISOString();
const volumeNamed = (Name: string) => ({
  Name,
  Policy: 'exclusive',
  Services: ['shop'],
  Home: { NodeID: 'n2', Node: 'two', State: 'ready', Generation: 1, Since: Time },
  Copies: [{ NodeID: 'n2', Node: 'two', State: 'home', Empty: false }],
});
const pgdata = volumeNamed('pgdata');

test('hundreds of volumes are drawn before their sizes, and a host path has a page', async () => {
  const many = Array.from({ length: 400 }, (_, index) => volumeNamed(`vol${index}`));
  const volumes = [pgdata, volumeNamed(hostPath), ...many];
  const measured = Promise.withResolvers<void>();
  await answer('/shoal/volumes', async ({ searchParams }) => {
    if (searchParams.get('size') === 'false') return { json: volumes };
    await measured.promise;
    return { json: volumes.map((volume) => ({ ...volume, Size: 3 * 2 ** 30 })) };
  });
  await answer('/shoal/volumes/inspect', ({ searchParams }) => {
    const json = volumes.find(({ Name }) => Name === searchParams.get('name'));
    return json ? { json } : { status: 404, json: { message: 'volume not found' } };
  });
  await follow(page, 'Volumes');
  await row('pgdata').getByText('measuring…').waitFor();
  measured.resolve();
  await row('pgdata').getByText('3 GiB').waitFor();
  await page.getByRole('button', { name: 'Show more (352 left)' }).waitFor();
  await expectFinished();
  await page.getByLabel('Filter volumes').fill('/srv');
  await follow(page, hostPath);
  await card('Copies').getByText('two').waitFor();
  expect(await buttons()).not.toContain('Move');
  await expectFinished();
  await page.evaluate("location.hash = '#/volumes/%E0%'");
  await page.getByRole('alert').getByText('Volume not found').waitFor();
});

test('a backup is requested, and its failure and the snapshots are shown', async () => {
  const status = { Schedule: '@daily', Keep: '7d', Requested: 0, Served: 0, Error: '' };
  const snapshots = [];
  await answer('/shoal/volumes/snapshots', () => ({ json: snapshots }));
  await answer('/shoal/volumes/backup', (_, body) => {
    if (body !== null) status.Requested += 1;
    return { json: status };
  });
  await follow(page, 'Volumes', 'pgdata');
  await card('Backups').getByText('No snapshots yet').waitFor();
  await press('Back up');
  await card('Backups').getByText('Backing up').waitFor();
  Object.assign(status, { Served: 1, Failed: true, Error: markup });
  await card('Backups').getByText(`The last backup failed: ${markup}`).waitFor();
  await press('Back up');
  await card('Backups').getByText('Backing up').waitFor();
  snapshots.push({ ID: '4f2a9c01ffff', Time, Node: 'two', Size: 2 ** 20, Content: 'files' });
  Object.assign(status, { Served: 2, Failed: false, Error: '', Last: { Snapshot: '4f2a', Time } });
  await row('4f2a9c01').getByText('1 MiB').waitFor();
});

test('a move shows a refusal, its progress, and can be stopped', async () => {
  const requests = [];
  await answer('/shoal/volumes/move', (_, body) => {
    const json = { Volumes: ['pgdata', 'pgwal'], From: 'two', To: 'one', Replaces: [] };
    if (body.DryRun) return { json };
    if (requests.push(body) === 1) return { status: 409, json: { message: markup } };
    const ended = body.Cancel && { State: 'failed', EndedAt: Time, Error: 'it was cancelled' };
    pgdata.Operation = { Kind: 'move', State: 'preparing', To: 'one', StartedAt: Time, ...ended };
    pgdata.Copies[0].Activity = { Text: 'copying', DoneBytes: 2 ** 30, TotalBytes: 3 * 2 ** 30 };
    return { json };
  });
  await page.getByRole('button', { name: 'Move' }).click();
  await dialog().getByText('stop briefly').waitFor();
  await dialog().getByLabel('Destination').selectOption({ label: 'one' });
  await dialog().getByText('pgwal').waitFor();
  await dialog().getByRole('button', { name: 'Move' }).click();
  await dialog().getByRole('alert').getByText(markup).waitFor();
  await expectFinished();
  await dialog().getByRole('button', { name: 'Move' }).click();
  await card('Move in progress').getByText('1 GiB of 3 GiB').waitFor();
  await expectFinished();
  await press('Stop moving');
  await card('Details').getByText('it was cancelled').waitFor();
  const move = { Name: 'pgdata', Node: (await daemon.swarm()).NodeID };
  expect(requests).toEqual([move, move, { Name: 'pgdata', Cancel: true }]);
});

test.each([
  ['read-only', ['Log', 'Log', 'Log'], 'nginx.conf'],
  ['monitor', [], 'may not list secrets'],
])('a %s user can change nothing', async (role, jobButtons, secretsText) => {
  await logIn(role);
  await follow(page, 'Volumes', 'pgdata');
  await row('4f2a9c01').waitFor();
  expect(await buttons()).toEqual([]);
  await follow(page, 'Jobs', 'report');
  await card('Runs').getByText('non-zero exit (3)').waitFor();
  expect(await buttons()).toEqual(jobButtons);
  expect(await page.getByRole('log').count()).toBe(role === 'monitor' ? 0 : 1);
  await follow(page, 'Secrets');
  await page.getByText(secretsText).waitFor();
});

test('a standby shows its node, its resync and the copy that it has replaced', async () => {
  const json = volumeNamed('paired');
  const figures = {
    Size: 2 ** 30,
    UsedPercent: 25,
    ResyncPercent: 40,
    Check: { State: 'trusted' },
  };
  json.Standby = { NodeID: 'n3', Node: 'three', State: 'resyncing', Reason: markup, ...figures };
  const Kept = { ID: 'a', Path: `/var/lib/docker/shoal/standby/${'a'.repeat(25)}/image` };
  json.Copies.push({ ...json.Copies[0], State: 'stale', Kept });
  await answer('/shoal/volumes', () => ({ json: [json] }));
  await answer('/shoal/volumes/inspect', () => ({ json }));
  await answer('/shoal/volumes/snapshots', () => ({ json: [] }));
  await answer('/shoal/volumes/backup', () => ({ json: { Requested: 0, Served: 0 } }));
  await follow(page, 'Volumes');
  await row('standby on three (resyncing 40%)').waitFor();
  await follow(page, 'paired');
  await card('Standby').getByText('Resyncing 40%').waitFor();
  await card('Copies').getByText(Kept.Path).waitFor();
  await expectFinished();
});

test.each(['production', 'a'.repeat(40)])('the cluster name %s stays on one line', async (Name) => {
  await answer('/shoal/cluster', () => ({ json: { Name } }));
  await page.reload();
  const name = page.getByTitle(Name);
  for (const width of [360, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    expect((await name.boundingBox()).height).toBeLessThan(30);
  }
  await expectFinished();
});
