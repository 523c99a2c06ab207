// Opens shells from the dashboard in Chromium, on a manager and a worker with real engines. The tests run in order.
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';

import { outputOf } from '../../e2e/lib/clients.ts';
import { axeViolations, Chromium, follow, submitToken } from '../../lib/peers/browser.ts';
import { busyboxImage, loadBusyboxImage } from '../lib/busybox-image.ts';
import { loadDebianImage } from '../lib/debian-image.ts';
import type { Host } from '../testbed/host.ts';
import { shoalSwarm, Swarm } from '../testbed/swarm.ts';
import { Testbed } from '../testbed/testbed.ts';

const stack = new AsyncDisposableStack();
const patience = { timeout: 15_000 };
let manager: Host;
let worker: Host;
let browser: Chromium;
let page: Page;

const dialog = () => page.getByRole('dialog');
const button = (name) => dialog().getByRole('button', { name, exact: true });
const shows = (text) => dialog().locator('.xterm-rows > div').getByText(text).first().waitFor();
const says = (text) => dialog().getByRole('alert').getByText(text).waitFor();
const enter = (line) => page.keyboard.type(`${line}\n`);
const clipboard = () => page.evaluate('navigator.clipboard.readText()');

async function logIn(role, name = role) {
  await submitToken(
    page,
    outputOf(await manager.shoal('token', 'create', '-q', '--role', role, name)),
  );
}

async function open(service) {
  await follow(page, 'Services', service);
  await page.getByRole('button', { name: `Shell in ${service}.1` }).click();
}

async function run(command) {
  await dialog().getByLabel('Command').fill(command);
  await button('Run').click();
}

/** The names of the processes in the service's container. */
async function processes(service) {
  const lines = (await manager.mustDocker('top', `${service}.1`, '-o', 'pid,comm')).split('\n');
  return lines.slice(1).map((line) => line.trim().split(/\s+/)[1]);
}

beforeAll(async () => {
  const bed = stack.use(await Testbed.start({ hosts: 2, withDaemons: false }));
  [manager, worker] = [bed.host(1), bed.host(2)];
  await Promise.all([
    manager.startDaemon({ '--api-addr': `${manager.address}:2376` }),
    worker.startDaemon(),
    loadBusyboxImage(manager.engine.socketPath),
    loadDebianImage(worker.engine.socketPath, 'bash:1', {
      programs: ['/usr/bin/bash'],
      changes: ['ENV LANG=C'],
    }),
  ]);
  await Swarm.form(shoalSwarm, [manager], [worker]);
  const create = (name, role, ...rest) =>
    manager.mustDocker(
      'service',
      'create',
      '-d',
      '--no-resolve-image',
      '--stop-grace-period=1s',
      `--name=${name}`,
      `--constraint=node.role==${role}`,
      ...rest,
    );
  await create('far', 'worker', 'bash:1', 'sleep', '9999');
  await create('near', 'manager', busyboxImage, 'sleep', '9999');
  await create('bare', 'worker', bed.image);
  browser = stack.use(await Chromium.start(bed.outside));
  page = await browser.open(`https://${manager.address}:2376/`);
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
}, 180_000);

afterEach(() => {
  expect(browser.complaints.splice(0)).toEqual([]);
});

afterAll(() => stack.disposeAsync(), 60_000);

test('an operator has no button, and the page has not loaded the terminal', async () => {
  await logIn('operator');
  await follow(page, 'Services', 'far');
  await page.getByRole('region', { name: 'Tasks' }).getByText('Running').waitFor();
  expect(await page.getByRole('button', { name: 'Shell' }).count()).toBe(0);
  const loaded = await page.evaluate('performance.getEntries().map(({ name }) => name).join()');
  expect(loaded).toContain('app.js');
  expect(loaded).not.toContain('terminal.js');
  await page.getByRole('button', { name: 'Log out' }).click();
});

test("an admin gets bash in a worker's task, in colour, and the timeline has it", async () => {
  await logIn('admin');
  await open('far');
  await shows('bash-');
  await enter(String.raw`printf '\e[38;2;255;200;0m%s\e[0m\n' "$0 on $TERM"; ls /`);
  await shows('bash on xterm-256color');
  const coloured = dialog().getByText('bash on xterm-256color');
  expect(await coloured.evaluate((span) => getComputedStyle(span).color)).toBe('rgb(255, 200, 0)');
  expect(outputOf(await manager.shoal('timeline', 'far'))).toMatch(/admin.*far\.1/);
});

test('the terminal follows the size of the window, and is accessible', async () => {
  const columns = [];
  for (const width of [360, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    expect(await axeViolations(page)).toEqual([]);
    expect(await dialog().evaluate((each) => each.scrollWidth - each.clientWidth)).toBe(0);
    await enter(`echo "at ${width}: $(stty size)."`);
    const rows = await dialog().locator('.xterm-rows > div').count();
    const line = dialog().getByText(new RegExp(String.raw`at ${width}: ${rows} \d+\.`));
    columns.push(Number(/(\d+)\./.exec(await line.textContent())[1]));
  }
  expect(columns[0]).toBeLessThan(50);
  expect(columns[1]).toBeGreaterThan(120);
});

test('the user copies and pastes, and output can do neither that nor make a link', async () => {
  await page.evaluate(
    `navigator.clipboard.writeText('0123456789'.repeat(9).concat('\\n').repeat(2000))`,
  );
  await enter(`stty -echo; bind 'set enable-bracketed-paste off'; echo go$?; wc -c; stty echo`);
  await shows('go0');
  await page.keyboard.press('Control+v');
  await page.keyboard.press('Control+d');
  await shows('182000');
  const box = await dialog().locator('.xterm-rows').getByText('182000').boundingBox();
  await page.mouse.dblclick(box.x + 10, box.y + 5);
  await page.keyboard.press('Control+c');
  await expect.poll(clipboard).toBe('182000');
  await enter(String.raw`printf '\e]52;c;b3RoZXI=\a\e]8;;https://a.test\alink%s\e]8;;\a\n' 1`);
  const link = await dialog().locator('.xterm-rows').getByText('link1').boundingBox();
  await page.mouse.click(link.x + 10, link.y + 5, { delay: 100 });
  expect(await clipboard()).toBe('182000');
});

test('Ctrl+C stops a flood of output, and Escape stays in the terminal', async () => {
  await enter('yes flood');
  await shows(/^flood$/);
  await page.waitForTimeout(2000);
  await page.keyboard.press('Control+c');
  await shows('bash-');
  await enter('echo calm$?');
  await shows('calm130');
  await page.keyboard.press('Escape');
  await page.keyboard.press('Control+c');
  expect(await dialog().isVisible()).toBe(true);
});

test('the keyboard leaves and closes the terminal, which ends its processes', async () => {
  await enter('yes');
  await expect.poll(() => processes('far'), patience).toEqual(['sleep', 'bash', 'yes']);
  await page.keyboard.press('Shift+Tab');
  expect(await page.evaluate('document.activeElement.textContent')).toBe('Close');
  await page.keyboard.press('Enter');
  await expect.poll(() => processes('far'), patience).toEqual(['sleep']);
  expect(await axeViolations(page)).toEqual([]);
});

test('an image without a shell says so', async () => {
  await open('bare');
  await says('if the image has no shell');
  await button('Close').click();
});

test("the manager's own task falls back to sh, runs other commands, and says why they end", async () => {
  await open('near');
  await shows('#');
  await enter('exit 3');
  await says('exited with code 3');
  await run('psql');
  await says('could not be started: check that the image has it');
  await run(`sh -c 'trap "" HUP; echo deaf; cat'`);
  await shows('deaf');
  await run('sh -c "echo second; exec dd"');
  await shows('second');
  await expect.poll(() => processes('near'), patience).toEqual(['sleep', 'dd']);
  await manager.mustDocker('service', 'scale', '-d', 'near=0');
  await says('near.1 has stopped');
  await button('Close').click();
});

test('revoking the token ends the terminal and its process', async () => {
  await open('far');
  await shows('bash-');
  outputOf(await manager.shoal('token', 'rm', 'admin'));
  await page.getByRole('alert').getByText('expired or was revoked').waitFor();
  await expect.poll(() => processes('far'), patience).toEqual(['sleep']);
});

test('a manager that stops ends the processes of its terminals', async () => {
  await logIn('admin', 'ada');
  await open('far');
  await shows('bash-');
  await manager.stop();
  await says('the manager does not respond');
  await manager.startDaemon({ '--api-addr': `${manager.address}:2376` });
  await expect.poll(() => processes('far'), patience).toEqual(['sleep']);
});
