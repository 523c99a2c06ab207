// Uses the dashboard in Chromium, against a real manager with an engine in memory. The tests run in order.
import { matchesGlob } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';

import { axeViolations, follow, submitToken } from '../../lib/peers/browser.ts';
import { Dashboard, markup } from './lib/dashboard.ts';
import type { MemberDaemon } from './lib/member-daemon.ts';

const dashboard = new Dashboard('127.0.0.72');
const { address, flags, newToken, inspect, card, create, confirm, expectAccessibleAndFitting } =
  dashboard;
let daemon: MemberDaemon;
let page: Page;

const focused = () => page.evaluate('document.activeElement.textContent');

async function tabTo(text) {
  for (let presses = 0; presses < 40 && (await focused()) !== text; presses++)
    await page.keyboard.press('Tab');
  expect(await focused()).toBe(text);
}

beforeAll(async () => {
  ({ daemon, page } = await dashboard.start());
  daemon.engine.addImage({ reference: 'web:1', program: { lines: ['listening', markup] } });
  daemon.engine.addImage({ reference: 'once:1', program: { exitAfterMs: 10 } });
  daemon.engine.addImage({
    reference: 'broken:1',
    program: { startError: { statusCode: 400, message: markup } },
  });
  const Labels = { 'com.docker.stack.namespace': markup, [markup]: markup };
  // If scaling in the dashboard rounded this 64-bit `ForceUpdate`, the running task would be
  // replaced.
  const ForceUpdate = JSON.rawJSON('9007199254740993');
  await create('web', { ForceUpdate, Resources: { Reservations: { NanoCPUs: 5e8 } } }, { Labels });
  await create('huge', { Resources: { Reservations: { MemoryBytes: 2 ** 40 } } });
  await create('broken', {
    ContainerSpec: { Image: 'broken:1' },
    RestartPolicy: { Condition: 'none' },
  });
  await create('once', { ContainerSpec: { Image: 'once:1' } }, { Mode: { ReplicatedJob: {} } });
});

afterEach(() => {
  expect(dashboard.browser.complaints.splice(0)).toEqual([]);
});

afterAll(() => dashboard[Symbol.asyncDispose]());

test('the login names what is wrong with a token, and accepts a pasted one with spaces', async () => {
  await submitToken(page, 'two wörds');
  await page.getByRole('alert').getByText('not a token').waitFor();
  await submitToken(page, 'wrong');
  await page.getByRole('alert').getByText('unknown, expired or revoked').waitFor();
  expect(await axeViolations(page)).toEqual([]);
  await submitToken(page, `\ufeff ${await newToken('operator', 'ada')} `);
  await page.getByRole('heading', { name: 'Overview' }).waitFor();
  await page.reload();
  await page.getByRole('heading', { name: 'Overview' }).waitFor();
  expect(await page.context().cookies()).toEqual([]);
  expect(await page.evaluate('localStorage.length')).toBe(0);
});

test('the overview lists problems, and a service says why its task is pending', async () => {
  await card('Problems').getByText('insufficient resources').waitFor();
  await card('Problems').getByText(markup).waitFor();
  expect(await card('Problems').getByRole('link').allTextContents()).toEqual(
    expect.arrayContaining(['broken', 'huge']),
  );
  expect(await card('Problems').textContent()).not.toMatch(/once|web/);
  await follow(page, 'huge');
  await card('Why tasks are not running').getByText('not enough memory').waitFor();
});

test('only an admin accepts a risk, and can show it again', async () => {
  await follow(page, 'Overview');
  await card('Risks').getByText('has no backup').waitFor();
  expect(await card('Risks').getByRole('button').count()).toBe(0);
  await using own = await dashboard.browser.open(`https://${address}/ui/`);
  await submitToken(own, await newToken('admin', 'grace'));
  const press = async (name) => {
    await own.getByRole('button', { name, exact: true }).click();
    await own.getByRole('dialog').getByRole('button', { name }).click();
  };
  await press('Accept');
  await own.getByRole('button', { name: 'Show 1 accepted' }).click();
  await own.getByText(/accepted by .*grace/).waitFor();
  expect(await axeViolations(own)).toEqual([]);
  await press('Unaccept');
  await own.getByRole('button', { name: 'Accept', exact: true }).waitFor();
});

test('markup in stack names, labels, errors and log lines stays text', async () => {
  await follow(page, 'Services');
  await page.getByRole('heading', { name: `Stack ${markup}` }).waitFor();
  await follow(page, 'Stacks', markup);
  await card('Releases').getByText('No releases').waitFor();
  expect(await page.locator('main img, main script').count()).toBe(0);
  await follow(page, 'web');
  await card('Labels').getByText(`${markup}=••••••`).waitFor();
  await card('Labels').getByRole('button', { name: 'Show values' }).click();
  await card('Labels').getByText(`${markup}=${markup}`).waitFor();
  await page.getByRole('log').getByText(markup).waitFor();
  expect(await page.locator('main img, main script').count()).toBe(0);
});

test('a flood of log lines keeps only the newest', async () => {
  const { id } = daemon.engine.containers().find(({ name }) => name.includes('web.1'));
  for (let line = 1; line <= 3000; line++) daemon.engine.write(id, `flood ${line}\n`);
  await page.getByRole('log').getByText('flood 3000').waitFor();
  expect(await page.getByRole('log').locator('> div').count()).toBe(1000);
  await page.getByLabel('Filter lines').fill('flood 2999');
  await expect.poll(() => page.getByRole('log').locator('> div').count()).toBe(1);
});

test('the keyboard alone reaches a service and scales it, and the running task stays', async () => {
  const [{ ID }] = await inspect('/tasks?filters={"service":["web"]}');
  await page.goto(`https://${address}/ui/`);
  await page.getByRole('heading', { name: 'Overview' }).waitFor();
  await page.keyboard.press('Tab');
  expect(await focused()).toBe('Skip to content');
  for (const name of ['Services', 'web']) {
    await tabTo(name);
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name, level: 1 }).waitFor();
  }
  await card('Details').waitFor();
  await tabTo('Scale');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Escape');
  await page.locator('dialog').waitFor({ state: 'detached' });
  expect(await focused()).toBe('Scale');
  await page.keyboard.press('Enter');
  await page.keyboard.type('3\n');
  await page.getByText('3 of 3 running').waitFor();
  expect((await inspect(`/tasks/${ID}`)).DesiredState).toBe('running');
  await card('Timeline').getByText('ada', { exact: true }).waitFor();
});

test('a rollback restores the previous spec', async () => {
  await confirm('Roll back');
  await page.getByText('1 of 1 running').waitFor();
  expect((await inspect('/services/web')).Spec.Mode.Replicated.Replicas).toBe(1);
});

test('the dialog shows why the server refuses a change', async () => {
  const ContainerSpec = {
    Image: 'web:1',
    Mounts: [{ Type: 'bind', Source: '/tmp', Target: '/t' }],
  };
  await create('mounts', { ContainerSpec }, { Mode: { Replicated: { Replicas: 0 } } });
  await follow(page, 'Services', 'mounts');
  await page.getByRole('button', { name: 'Scale' }).click();
  await page.keyboard.type('1\n');
  expect(await page.getByRole('dialog').getByRole('alert').textContent()).toMatch(
    /bind.*admin|admin.*bind/i,
  );
  expect(await axeViolations(page)).toEqual([]);
  await page.keyboard.press('Escape');
});

test.each([
  [['Overview']],
  [['Stacks']],
  [['Services']],
  [['Services', 'web']],
  [['Services', 'huge']],
  [['Nodes']],
  [['Nodes', 'one']],
  [['Map']],
  [['Timeline']],
])('%j has no accessibility violation, and fits a phone', async (links) => {
  await follow(page, ...links);
  await page.getByText('Loading…').first().waitFor({ state: 'detached' });
  if (links.includes('web')) await page.getByLabel('Filter lines').fill('flood 299');
  if (links.length > 1) await page.getByRole('img', { name: 'Chart of CPU' }).waitFor();
  if (links.includes('huge')) await card('Why tasks are not running').waitFor();
  await expectAccessibleAndFitting();
});

test('the theme switch overrides the system, also after a reload', async () => {
  const scheme = () => page.evaluate('getComputedStyle(document.documentElement).colorScheme');
  await page.getByRole('button', { name: 'light and dark' }).click();
  await page.reload();
  await page.getByRole('heading', { name: 'Timeline' }).waitFor();
  expect(await scheme()).toBe('dark');
  await page.getByRole('button', { name: 'light and dark' }).click();
  expect(await scheme()).toBe('light dark');
});

test("a routed service's page shows its address and follows its requests", async () => {
  await daemon.ask('POST', '/shoal/route-settings', { HTTPPort: 24887 });
  await create(
    'shop',
    {},
    { Labels: { 'shoal.http.host': 'shop.test' }, Mode: { Replicated: { Replicas: 0 } } },
  );
  const route = await inspect('/shoal/routes/shop');
  const LatencyBuckets = [{ UpperMs: 5, Count: 1000 }];
  const Traffic = { ...route.Traffic, Nodes: 3, Requests: 1000, ServerErrors: 5, LatencyBuckets };
  const counts = { Requests: 40, Errors: 10, LatencySumMs: 80, InFlight: 0, WebSockets: 1 };
  const Versions = [{ SpecVersion: 2, Retried: 0, ...counts }];
  const Recent = { ...route.Recent, Versions, Gaps: [{ Node: 'n2', Reason: 'old' }] };
  await page.route('**/shoal/routes/*', (request) =>
    request.fulfill({ json: { ...route, Traffic, Recent } }),
  );
  await follow(page, 'Services');
  await follow(page, 'shop');
  for (const text of [
    'http://shop.test:24887/',
    'no healthy task',
    '1,000 on 3 nodes',
    '5 (0.5%)',
    'p99 within 5 ms',
    '40 requests · 25% errors · mean 2 ms · 1 WebSocket',
    'The recent figures lack 1 node.',
  ])
    await card('HTTP route').getByText(text).waitFor();
  Traffic.Requests = 2000;
  await card('HTTP route')
    .getByText(/^[1-9][\d,.]* per second$/)
    .waitFor();
  expect(await axeViolations(page)).toEqual([]);
  await follow(page, 'Overview');
  await daemon.ask('DELETE', '/services/shop');
});

test('volumes are named in the problems, on the service page and in the drain dialog', async () => {
  const Mounts = [{ Type: 'volume', Source: 'pgdata', Target: '/data' }];
  const Services = ['db'];
  const Copies = [{ Node: 'two', State: 'stale' }];
  const answers = {
    problems: [
      {
        ID: 'pgdata',
        Kind: 'volume-home-unavailable',
        Severity: 'critical',
        Subject: { Type: 'volume', ID: 'pgdata', Name: 'pgdata' },
        Cause: markup,
        Since: '2026-01-01T00:00:00Z',
        Remedy: 'bring it back',
      },
    ],
    'volumes?*': [
      { Name: 'pgdata', Policy: 'exclusive', Home: { Node: 'three', State: 'down' }, Copies },
    ],
    'nodes/*/volumes': [{ Name: 'pgdata', Services, Fate: 'blocked', Text: 'cannot move' }],
  };
  for (const [path, json] of Object.entries(answers))
    await page.route(
      (url) => matchesGlob(url.pathname + url.search, `/shoal/${path}`),
      (request) => request.fulfill({ json }),
    );
  await create(
    'db',
    { ContainerSpec: { Image: 'web:1', Mounts } },
    { Mode: { Replicated: { Replicas: 0 } } },
  );
  await card('Problems').getByText('Bring it back').waitFor();
  await follow(page, 'Services', 'db');
  await card('Volumes').getByText('home on three, which is down · stale copy on two').waitFor();
  expect(await axeViolations(page)).toEqual([]);
  await follow(page, 'Nodes', 'one');
  await page.getByRole('button', { name: 'Drain' }).click();
  await page.getByRole('dialog').getByText('pgdata (db) cannot move.').waitFor();
  expect(await axeViolations(page)).toEqual([]);
  await page.keyboard.press('Escape');
  await page.unrouteAll();
  await follow(page, 'Overview');
  await daemon.ask('DELETE', '/services/db');
});

test('a quiet cluster causes no requests', async () => {
  let requests = 0;
  page.on('request', () => (requests += 1));
  await daemon.until('five seconds pass without a request', async () => {
    requests = 0;
    await sleep(5000);
    return requests === 0;
  });
});

test("a stack's page follows its releases, and rolls back a running and a finished one", async () => {
  const release = async (Image, number) => {
    const TaskTemplate = { ContainerSpec: { Image } };
    const Services = [{ Name: 'api', Spec: { Name: 'blog_api', TaskTemplate } }];
    const { json } = await daemon.ask('POST', '/shoal/stacks/blog/releases', { Services });
    expect(json.Release).toBe(number);
  };
  const row = (number) =>
    card('Releases')
      .getByRole('listitem')
      .filter({ has: page.getByText(`Release ${number}`, { exact: true }) });
  const rollBack = async (within, planned) => {
    await within.getByRole('button', { name: 'Roll back' }).click();
    await page.locator('dialog [name=basis]').waitFor({ state: 'attached' });
    expect(await page.getByRole('dialog').textContent()).toContain(planned);
    expect(await axeViolations(page)).toEqual([]);
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click();
  };
  const healthy = { health: { afterMs: 10, status: 'healthy' } };
  for (const [index, program] of [healthy, healthy, { checkOutput: markup }].entries())
    daemon.engine.addImage({ reference: `blog:${index + 1}`, hasHealthcheck: true, program });
  await release('blog:1', 1);
  await follow(page, 'Stacks', 'blog');
  await row(1).getByText('Succeeded').waitFor();
  await release('blog:2', 2);
  await row(2).getByText('Succeeded').waitFor();

  await release('blog:3', 3);
  await card('Release 3').getByText('0 of 1 task running').waitFor();
  await expectAccessibleAndFitting();
  await follow(page, 'blog_api');
  await card('Tasks').getByText(`health check output (exit code 1): ${markup}`).waitFor();
  await follow(page, 'Stacks', 'blog');
  await rollBack(card('Release 3'), 'keep their current data');
  await row(3).getByText('Rolled back', { exact: true }).waitFor();

  await rollBack(row(1), 'blog:2 → blog:1');
  await row(4).getByText('Succeeded').waitFor();
  expect(await row(4).textContent()).toMatch(/current.*returns to release 1 · by .*ada/);
  expect((await inspect('/services/blog_api')).Spec.TaskTemplate.ContainerSpec.Image).toBe(
    'blog:1',
  );

  // The fake engine has no volumes.
  const json = await inspect('/shoal/stacks/blog');
  json.Releases[1].Checkpoint = { State: 'skipped', Reason: markup, Volumes: [], Omitted: [] };
  json.Releases[2].Checkpoint = {
    State: 'kept',
    Volumes: [{ Name: 'blog_data', Node: 'one' }],
    Omitted: [{ Name: '/srv', Kind: 'host-path' }],
    Size: 2048,
    ExpiresAt: new Date(Date.now() + 5.5 * 3_600_000).toISOString(),
  };
  await page.route('**/shoal/stacks/blog', (request) => request.fulfill({ json }));
  await row(3).getByText(`Checkpoint skipped: ${markup}`).waitFor();
  expect(await row(2).textContent()).toMatch(
    /blog_data on one.*out \/srv · 2 KiB · expires in 5 h/,
  );
  await expectAccessibleAndFitting();
}, 120_000);

test("a stack's images are checked, and an update sends back what its plan has shown", async () => {
  const reopen = () => follow(page, 'Stacks', 'blog');
  // The stack has just been removed.
  await page.route('**/outdated', (route) => route.fulfill({ status: 404, json: {} }));
  await Promise.all([page.waitForResponse('**/outdated'), reopen()]);
  await expectAccessibleAndFitting();
  expect(await card('Images').or(page.getByRole('alert')).count()).toBe(0);

  // The fake engine has no registry.
  await page.route('**/outdated', (route) => {
    const State = route.request().method() === 'POST' ? 'outdated' : 'unknown';
    const NewerTags = { State: 'found', SameMajor: '1.10', LaterMajor: '2.0' };
    const image = { Service: 'api', Tag: 'blog:1.9', State, Reason: markup, NewerTags };
    return route.fulfill({ json: [image] });
  });
  const sealed = { Basis: 'basis', Lookups: 'lookups' };
  const Questions = [{ ID: 'major/api', Text: markup }];
  const Checkpoint = {
    State: 'planned',
    Expected: false,
    Reason: 'no space',
    Volumes: [],
    Omitted: [],
  };
  const Plan = { ...sealed, Questions, Checkpoint, Services: [], Errors: [], Warnings: [] };
  const requests = [];
  await page.route('**/shoal/stacks/blog/update', (route) => {
    requests.push(route.request().postDataJSON());
    return route.fulfill({ json: { Plan } });
  });
  await reopen();
  await card('Images').getByText(markup).waitFor();
  await card('Images').getByText('Newer tags: 1.10, 2.0').waitFor();
  expect(await card('Images').getByRole('button').allTextContents()).toEqual(['Check now']);
  await confirm('Check', card('Images'));
  await card('Images').getByRole('button', { name: 'Update' }).click();
  const dialog = page.getByRole('dialog');
  await dialog.getByText('Checkpoint not expected: no space').waitFor();
  await expectAccessibleAndFitting();
  await dialog.getByLabel(markup).check();
  await dialog.getByRole('button', { name: 'Update' }).click();
  await dialog.waitFor({ state: 'detached' });
  expect(requests).toEqual([
    { Services: ['api'], PlanOnly: true, KnowsConsent: true },
    { Services: ['api'], ...sealed, Answers: ['major/api'] },
  ]);
  await page.unrouteAll();
});

test('a node is drained and activated', async () => {
  await follow(page, 'Nodes', 'one');
  await page.getByRole('button', { name: 'Drain' }).click();
  await page.getByRole('dialog').getByText('The drain stops everything on one').waitFor();
  await page.getByRole('dialog').getByRole('button', { name: 'Drain' }).click();
  await page.getByText('Drained', { exact: true }).waitFor();
  expect((await daemon.nodes()).get('one').Spec.Availability).toBe('drain');
  await confirm('Activate');
  await card('Resources').getByText('0.5 reserved').waitFor();
});

test('the page says that the manager is gone, and catches up when it is back', async () => {
  await follow(page, 'Services');
  await daemon.end('SIGKILL');
  await page.getByRole('status').getByText('Reconnecting').waitFor();
  await page.getByRole('alert').getByText('may be out of date').waitFor();
  await daemon.start(flags);
  await daemon.until('a service is created', async () => (await daemon.create('later')) === 201);
  await page.getByRole('link', { name: 'later' }).waitFor();
  await page.getByRole('status').getByText('Live').waitFor();
});

test('a revoked token returns to the login page', async () => {
  await daemon.ask('DELETE', '/shoal/tokens/ada');
  await page.getByRole('alert').getByText('expired or was revoked').waitFor();
  expect(await page.evaluate('sessionStorage.length')).toBe(0);
});

test.each(['read-only', 'monitor'])(
  'a %s user sees no button that changes anything, and can log out',
  async (role) => {
    await submitToken(page, await newToken(role, role));
    for (const links of [
      ['Services', 'web'],
      ['Nodes', 'one'],
    ]) {
      await follow(page, ...links);
      await card('Details').waitFor();
      await page.getByRole('group', { name: 'Time range' }).waitFor();
      const ranges = ['15 min', '1 h', '6 h', '24 h'];
      const others = page
        .getByRole('main')
        .getByRole('button')
        .filter({ hasNotText: 'Show values' });
      const readsLogs = role === 'read-only' && links[1] === 'web';
      expect(await others.allTextContents()).toEqual(readsLogs ? [...ranges, 'Search'] : ranges);
      // The live log and its search are two cards.
      expect(await card('Logs').count()).toBe(readsLogs ? 2 : 0);
    }
    await follow(page, 'Stacks', 'blog');
    await card('Releases').getByText('Release 1', { exact: true }).waitFor();
    const buttons = await page.getByRole('main').getByRole('button').allTextContents();
    expect(buttons).toEqual(role === 'read-only' ? ['Search'] : []);
    await page.getByRole('button', { name: 'Log out' }).click();
    await page.getByLabel('API token').waitFor();
    expect(await page.evaluate('sessionStorage.length')).toBe(0);
  },
);
