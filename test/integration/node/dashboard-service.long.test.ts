// Restarts a service, changes its image, compares its releases and searches its stack's logs, in Chromium. The tests run in order.
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';

import { axeViolations, follow } from '../../lib/peers/browser.ts';
import { Dashboard, markup } from './lib/dashboard.ts';

const ui = new Dashboard('127.0.0.130');
const { card, confirm, create, inspect, logIn } = ui;
const imageLabel = 'com.docker.stack.image';
const found = () => card('Search logs').getByRole('log').locator('bdi').allTextContents();
const button = (name) => ui.page.getByRole('button', { name, exact: true });

async function release(Image, Env) {
  const Services = ['api', 'db'].map((Name) => ({
    Name,
    Spec: {
      Name: `blog_${Name}`,
      Labels: { [imageLabel]: Name === 'api' ? Image : 'web:1' },
      TaskTemplate: { ContainerSpec: Name === 'api' ? { Image, Env } : { Image: 'web:1' } },
    },
  }));
  const { Release } = (await ui.daemon.ask('POST', '/shoal/stacks/blog/releases', { Services }))
    .json;
  const state = async () => (await inspect(`/shoal/stacks/blog/releases/${Release}`)).State;
  await ui.daemon.until('the release succeeds', async () => (await state()) === 'succeeded');
}

async function update(name, edit) {
  const { Spec, Version } = await inspect(`/services/${name}`);
  edit(Spec);
  const path = `/services/${name}/update?version=${Version.Index}`;
  expect((await ui.daemon.ask('POST', path, Spec)).status).toBe(200);
}

async function search(text, outcome) {
  await card('Search logs').getByLabel('Text').fill(text);
  await button('Search').click();
  await card('Search logs').getByText(outcome).waitFor();
}

async function expectSound() {
  await ui.expectAccessibleAndFitting();
  expect(await ui.page.locator('main img, main script').count()).toBe(0);
}

beforeAll(async () => {
  await ui.start();
  const program = { health: { afterMs: 10, status: 'healthy' } };
  for (const reference of ['web:1', 'web:2', 'web:3'])
    ui.daemon.engine.addImage({ reference, hasHealthcheck: true, program });
  await release('web:1', ['KEY=hunter1', 'OLD=1']);
  await release('web:2', [`KEY=${markup}`]);
  await logIn('operator');
}, 60_000);

afterEach(() => {
  expect(ui.browser.complaints.splice(0)).toEqual([]);
});

afterAll(() => ui[Symbol.asyncDispose]());

test("a stack's logs are searched as plain text, beyond the newest lines, by service and time", async () => {
  const write = (service, text) => {
    const { id } = ui.daemon.engine.containers().findLast(({ name }) => name.includes(service));
    ui.daemon.engine.write(id, text);
  };
  write('blog_api', `Error ${markup}`);
  await sleep(1100);
  const middle = await ui.page.evaluate(
    `new Date().toLocaleString('sv').replace(' ', 'T').replace(/:00$/, '')`,
  );
  await sleep(1100);
  write('blog_db', 'disk error (.*)');
  for (let line = 1; line <= 3000; line++) write('blog_api', `flood ${line}`);

  await follow(ui.page, 'Stacks', 'blog');
  await search('ERROR', '2 lines found');
  expect(await found()).toEqual([`Error ${markup}`, 'disk error (.*)']);
  await search('.*', '1 line found');
  await search('flood', 'Only the newest 1,000 lines');
  expect((await found()).at(0)).toBe('flood 2001');
  await card('Search logs').getByLabel('db').check();
  await search('flood', 'No line matches');
  await card('Search logs').getByLabel('db').uncheck();

  await card('Search logs').getByLabel('Time range').selectOption('Release 1 (succeeded)');
  await search('error', 'No line matches');
  await card('Search logs').getByLabel('Time range').selectOption('Release 2 (succeeded)');
  await search('error', '2 lines found');

  const time = (name) => card('Search logs').getByLabel(name, { exact: true });
  await card('Search logs').getByLabel('Time range').selectOption('Custom times');
  await time('To').fill(middle);
  await search('error', '1 line found');
  expect(await found()).toEqual([`Error ${markup}`]);
  await expectSound();
  await time('From').fill('2999-01-01T00:00');
  await search('error', 'The time range ends before it begins');
  await time('From').fill(middle);
  await time('To').fill('');
  await search('error', '1 line found');
  expect(await found()).toEqual(['disk error (.*)']);

  await follow(ui.page, 'Services', 'blog_db');
  await search('error', '1 line found');
  expect(await found()).toEqual(['disk error (.*)']);
  await expectSound();
  await follow(ui.page, 'Stacks', 'blog');
}, 90_000);

test("a stack's page lists its variables, and shows their values when asked", async () => {
  await ui.daemon.ask('POST', '/shoal/stacks/blog/variables', {
    Set: { TOKEN: `hunter3${markup}` },
  });
  await ui.page.reload();
  await card('Variables').getByText('TOKEN').waitFor();
  expect(await ui.page.content()).not.toContain('hunter3');
  await button('Show values').click();
  await card('Variables').getByText(`hunter3${markup}`).waitFor();
  await expectSound();
}, 90_000);

test("a service's page shows the difference between its releases", async () => {
  await follow(ui.page, 'blog_api');
  await card('Changes').getByText('Image web:1 → web:2').waitFor();
  const values = (tag) => card('Changes').locator(tag).allTextContents();
  expect(await values('del')).toEqual(['••••••', '••••••', 'web:1']);
  expect(await ui.page.content()).not.toMatch(/hunter1|com\.docker/);
  await button('Show values').click();
  expect(await values('del')).toEqual(['hunter1', '1', 'web:1']);
  expect(await values('ins')).toEqual([markup, 'web:2']);
  await expectSound();
  await card('Changes').getByLabel('From').selectOption('Current spec');
  await card('Changes').getByText('the same settings').waitFor();
}, 90_000);

test('a change of the image keeps other changes made meanwhile, and never overwrites another image', async () => {
  const dialog = ui.page.getByRole('dialog');
  const submit = async (image) => {
    await dialog.getByLabel('Image').fill(image);
    await dialog.getByRole('button', { name: 'Change image' }).click();
  };
  await button('Change image').click();
  await dialog.getByText('The next deploy of the stack blog replaces').waitFor();
  await submit('Not An Image');
  await dialog.getByRole('alert').getByText('Not An Image').waitFor();
  expect(await axeViolations(ui.page)).toEqual([]);
  await update('blog_api', (spec) => (spec.Labels.team = 'a'));
  const { Spec } = await inspect('/services/blog_api');
  await submit(' web:3 ');
  await ui.page.getByText('web:3 could not be accessed on a registry').waitFor();
  Spec.Labels[imageLabel] = Spec.TaskTemplate.ContainerSpec.Image = 'web:3';
  expect((await inspect('/services/blog_api')).Spec).toEqual(Spec);

  await button('Change image').click();
  await update('blog_api', (spec) => (spec.TaskTemplate.ContainerSpec.Image = 'web:1'));
  await submit('web:2');
  await dialog.getByRole('alert').getByText('has just changed to web:1').waitFor();
  await button('Cancel').click();
  await ui.page.getByText('web:3 could not be accessed').waitFor({ state: 'detached' });
}, 60_000);

test('a restart changes only the 64-bit counter, and its canary counts as an extra task', async () => {
  const Labels = {
    'shoal.http.host': 'shop.test',
    'shoal.http.port': '80',
    'shoal.update.canary': '20%:manual',
    'shoal.scale.min': '2',
    'shoal.scale.max': '5',
    'shoal.scale.rate': '500',
  };
  await ui.daemon.ask('POST', '/shoal/route-settings', { HTTPPort: 24930 });
  await create('shop', { ForceUpdate: JSON.rawJSON('9007199254740994') }, { Labels });
  await follow(ui.page, 'Services', 'shop');
  await ui.page.getByText('2 of 2 running').waitFor();
  await confirm('Restart');
  await ui.page.getByText('3 running (2 wanted, 1 extra during the update)').waitFor();
  expect((await inspect('/shoal/services/shop/changes')).Fields).toEqual([
    { Field: 'ForceUpdate', Before: '9007199254740994', After: '9007199254740995' },
  ]);
  await follow(ui.page, 'Services');
  await ui.page.getByText('2 + 1 extra').waitFor();
  await expectSound();
}, 90_000);

test('a stack shows its addresses and volumes, and is stopped, started and restarted', async () => {
  const { page, daemon } = ui;
  const starts = [];
  const program = ({ name }) => {
    starts.push(name);
    return { health: { afterMs: 10, status: 'healthy' }, stopMs: 300 };
  };
  daemon.engine.addImage({ reference: 'shop:1', hasHealthcheck: true, program });
  await daemon.ask('POST', '/shoal/route-settings', { HTTPPort: 24935, HTTPSPort: 24936 });
  // The fake engine has no volumes.
  const json = ['shop', 'blog'].map((name) => ({
    Name: `${name}_data`,
    Services: [`${name}_db`],
    Home: { Node: 'one', State: 'ready' },
    Copies: [],
  }));
  await page.route('**/shoal/volumes?*', (route) => route.fulfill({ json }));
  const Ports = ['tcp', 'udp'].map((Protocol) => ({
    Protocol,
    TargetPort: 80,
    PublishedPort: 24937,
    PublishMode: 'host',
  }));
  const Services = [
    {
      Name: 'db',
      Spec: { Name: 'shop_db', TaskTemplate: { ContainerSpec: { Image: 'shop:1' } } },
    },
    {
      Name: 'app',
      DependsOn: [{ Service: 'db', Condition: 'healthy', Required: true }],
      Spec: {
        Name: 'shop_app',
        EndpointSpec: { Ports },
        TaskTemplate: { ContainerSpec: { Image: 'shop:1' } },
      },
    },
  ];
  expect(
    (await daemon.ask('POST', '/shoal/stacks/shop/releases', { Services })).json.message,
  ).toBeUndefined();
  await daemon.until(
    'the release succeeds',
    async () => (await inspect('/shoal/stacks/shop')).Release.State === 'succeeded',
  );
  const stack = { 'com.docker.stack.namespace': 'shop' };
  await create(
    'shop_report',
    {},
    { Mode: { ReplicatedJob: {} }, Labels: { ...stack, 'shoal.cron.schedule': '@yearly' } },
  );
  await create(
    'shop_site',
    {},
    { Mode: { Replicated: { Replicas: 0 } }, Labels: { ...stack, 'shoal.http.host': 'site.test' } },
  );
  const job = await inspect('/services/shop_report');
  const containers = starts.splice(0);
  const notice = (hasText) => page.locator('.notice').filter({ hasText }).waitFor();
  const badge = (text) => page.locator('.page-title').getByText(text, { exact: true }).waitFor();

  await follow(page, 'Stacks', 'shop');
  await card('Volumes').getByRole('link', { name: 'shop_data' }).waitFor();
  expect(await card('Volumes').getByRole('link').count()).toBe(1);
  const links = () =>
    card('Addresses')
      .getByRole('link')
      .evaluateAll((all) => all.map(({ href }) => href));
  await expect.poll(links).toEqual(['http://site.test:24935/', 'http://127.0.0.130:24937/']);

  await confirm('Stop');
  await notice('shop has stopped');
  await badge('Stopped');
  expect(await card('Services').getByText('Stopped').count()).toBe(3);
  await follow(page, 'Overview');
  await page.getByLabel('Offline stacks').getByText('shop is stopped.').waitFor();
  await follow(page, 'Stacks', 'shop');
  await button('Start').click();
  await notice('shop has started');
  expect(starts.splice(0)).toEqual(containers);
  await confirm('Restart');
  await notice('shop has restarted');
  expect(starts.splice(0)).toEqual(containers);
  expect(await inspect('/services/shop_report')).toEqual(job);

  // A restart outlasts its tab.
  await Promise.all([page.waitForResponse('**/commands'), confirm('Restart')]);
  await page.reload();
  await expect.poll(() => starts, { timeout: 30_000 }).toEqual(containers);
  await badge('Healthy');
  await expectSound();
}, 150_000);

test('a monitor gets no search, no buttons and no values of variables', async () => {
  await logIn('monitor');
  await follow(ui.page, 'Stacks', 'blog');
  await card('Releases').waitFor();
  expect(await card('Search logs').count()).toBe(0);
  expect(await card('Variables').count()).toBe(0);
  expect(await button(/Stop|Start|Restart/).count()).toBe(0);
  await follow(ui.page, 'blog_api');
  await card('Changes').getByLabel('From').selectOption('Release 1');
  await card('Changes').getByText('hidden from this role').first().waitFor();
  expect(await ui.page.content()).not.toContain('hunter1');
  expect(await button(/Restart|Change image/).count()).toBe(0);
}, 60_000);
