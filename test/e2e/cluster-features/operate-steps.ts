import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

import type { History } from '../../../proto/http/history.ts';
import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { axeViolations, Chromium, follow, submitToken } from '../../lib/peers/browser.ts';
import { outputOf } from '../lib/clients.ts';
import type { Cluster } from './cluster.ts';

const patiently = { timeout: 60_000, interval: 250 };
const screens = [
  { name: 'desktop', width: 1280, from: 'n4', to: 'n3' },
  { name: 'phone', width: 360, from: 'n3', to: 'n4' },
];

/** Creates `diary` on n4 and `report`, and waits for the first point of the history. */
async function createServices({ bed }: Cluster): Promise<void> {
  const first = bed.host(1);
  const docker = (line: string, ...rest: string[]) => first.mustDocker(...line.split(' '), ...rest);
  const image = bed.image.replace('/web:', '/busybox:');
  await loadBusyboxImage(first.engine.socketPath);
  outputOf(await first.dockerOfEngine('tag', busyboxImage, image));
  outputOf(await first.dockerOfEngine('push', image));
  const create = 'service create -d --stop-signal KILL --hostname {{.Node.Hostname}}';
  await docker(
    `${create} --name diary --mount src=diary,dst=/data --constraint node.hostname==n4 ${image} sleep 3600`,
  );
  await vi.waitUntil(
    async () => /Running +Running/.test(await docker('service ps diary')),
    patiently,
  );
  await docker('service update -q --update-monitor 100ms --constraint-rm node.hostname==n4 diary');
  const job = '--name report --mode replicated-job --label shoal.cron.schedule=@yearly';
  await docker(`${create} ${job} ${image} echo`, 'the report is done');
  const measuredPoints = async () => {
    const { text } = await first.api('GET', '/shoal/services/diary/history?range=15m');
    return (JSON.parse(text) as History).MemoryBytes.filter(Boolean).length;
  };
  await vi.waitUntil(measuredPoints, patiently);
}

/** A phone shows some links only after a press on More. */
async function openSection(page: Page, name: string): Promise<void> {
  const more = page.getByRole('button', { name: 'More pages' });
  if (!(await page.getByRole('navigation').getByRole('link', { name }).isVisible()))
    await more.click();
  await follow(page, name);
}

/**
 * An admin operates the service `diary`, with its volume, and the job `report` from Chromium. It
 * uses the remote API of n2, which `dashboardSteps` has opened.
 */
export function operateSteps(cluster: Cluster): void {
  const docker = (line: string) => cluster.bed.host(1).mustDocker(...line.split(' '));
  const shoal = async (line: string) =>
    outputOf(await cluster.bed.host(2).shoal(...line.split(' ')));
  let browser: Chromium;
  let page: Page;
  const dialog = () => page.getByRole('dialog');

  async function expectAccessibleAndFitting(): Promise<void> {
    expect(await axeViolations(page)).toEqual([]);
    expect(await page.evaluate('document.documentElement.scrollWidth > innerWidth')).toBe(false);
    expect(browser.complaints).toEqual([]);
  }

  /** Opens a shell in the task of `diary`, runs a command, and waits for the text in its output. */
  async function runInShell(command: string, output: string): Promise<void> {
    await follow(page, 'Services', 'diary');
    await page.getByRole('button', { name: 'Shell in diary.1' }).click();
    await dialog().locator('.xterm-rows').getByText('#').waitFor();
    await page.keyboard.type(`${command}\n`);
    await dialog().locator('.xterm-rows').getByText(output).waitFor();
    await expectAccessibleAndFitting();
    await dialog().getByRole('button', { name: 'Close' }).click();
  }

  beforeAll(async () => {
    await createServices(cluster);
    browser = await Chromium.start(cluster.bed.outside);
    page = await browser.open(`https://${cluster.bed.host(2).address}:2376/`);
    await submitToken(page, await shoal('token create -q --role admin grace'));
  });
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await docker('service rm diary report');
    await shoal('token rm grace');
    await vi.waitFor(() => shoal('volume rm --yes diary'), patiently);
  });

  describe.each(screens)('on a $name', ({ name, width, from, to }) => {
    beforeAll(() => page.setViewportSize({ width, height: 800 }));

    test('the first history that a page loads has figures and marks', async () => {
      const loaded = page.waitForResponse(/\/history\?/);
      await follow(page, 'Services', 'diary');
      const history: History = await (await loaded).json();
      expect(history.MemoryBytes.filter(Boolean)).not.toEqual([]);
      expect(history.Marks).not.toEqual([]);
      await page.getByText(/^average [1-9][\d.]* [KM]iB, peak/).waitFor();
      await expectAccessibleAndFitting();
    });

    test('what a shell writes is still there after its volume has moved', async () => {
      await runInShell(`echo ${name} >/data/last; echo at-$(hostname)`, `at-${from}`);
      await openSection(page, 'Volumes');
      await follow(page, 'diary');
      await page.getByRole('button', { name: 'Move' }).click();
      await dialog().getByLabel('Destination').selectOption({ label: to });
      await expectAccessibleAndFitting();
      await dialog().getByRole('button', { name: 'Move' }).click();
      await expect
        .poll(() => docker('service ps -f desired-state=running diary'), patiently)
        .toMatch(new RegExp(`${to} +Running +Running`));
      await runInShell('echo $(cat /data/last)-$(hostname)', `${name}-${to}`);
      expect(await shoal('timeline diary')).toMatch(/grace.*diary\.1/);
    });

    test('a job runs and shows its log', async () => {
      await openSection(page, 'Jobs');
      await follow(page, 'report');
      const complete = page.getByRole('region', { name: 'Runs' }).getByText('Complete');
      await page.getByRole('button', { name: 'Run now' }).click();
      await dialog().getByRole('button', { name: 'Run' }).click();
      await expect.poll(() => complete.count(), patiently).toBe(name === 'desktop' ? 1 : 2);
      await page.getByRole('log').getByText('the report is done').waitFor();
      await expectAccessibleAndFitting();
    });
  });
}
