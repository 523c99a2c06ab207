import type { Page } from 'playwright-core';
import { expect } from 'vitest';

import { Chromium, submitToken } from '../../lib/peers/browser.ts';
import { callApi } from '../cluster-api.ts';
import { apiAddress, type StackCluster } from './cluster.ts';
import { insideOf } from './networks.ts';

/**
 * Resolves `shown` with the time from the start of the navigation to the frame after the page's last request. Repeated
 * requests and the bodies of streams do not count. A card asks only once it is shown, so the end takes a quiet moment to tell.
 */
const stopwatch = `globalThis.shown = new Promise((resolve) => {
  const { fetch } = globalThis;
  const paths = new Set();
  const failed = [];
  let pending = 0;
  const settle = () => {
    const ms = performance.now();
    const known = paths.size;
    setTimeout(() => {
      if (pending > 0 || paths.size > known) return;
      if (document.querySelector('main')?.textContent.includes('Loading…') ?? true) return settle();
      resolve({ ms, failed, title: document.querySelector('h1').textContent });
    }, 60);
  };
  globalThis.fetch = async (path, init) => {
    if (paths.has(path)) return await fetch(path, init);
    paths.add(path);
    pending += 1;
    const response = await fetch(path, init);
    if (!response.ok) failed.push(path);
    if (!/^.events|follow=1/.test(path)) await response.clone().arrayBuffer();
    requestAnimationFrame(() => setTimeout(() => --pending === 0 && settle()));
    return response;
  };
})`;

/** Returns the fragment of each page's address, by the page's name. */
export async function pagesOf({ manager }: StackCluster): Promise<Record<string, string>> {
  const idOf = async (path: string) => (await callApi(manager.socketPath, 'GET', path)).ID;
  const lists = 'overview stacks services nodes volumes jobs routes secrets map timeline';
  return {
    ...Object.fromEntries(lists.split(' ').map((name) => [name, name])),
    'a stack': 'stacks/app-1',
    'a service': `services/${await idOf('/services/app-1_web')}`,
    'a node': `nodes/${await idOf('/nodes/n1')}`,
    'a volume': 'volumes/app-1_data',
    'a job': `jobs/${await idOf('/services/app-1_report')}`,
  };
}

/** Opens the dashboard in a new browser, which ends with `started`. */
export async function openDashboard(
  { manager }: StackCluster,
  token: string,
  started: AsyncDisposableStack,
): Promise<Page> {
  const browser = started.use(await Chromium.start(insideOf(manager)));
  const page = await browser.open(`https://${apiAddress}/ui/`);
  await submitToken(page, token);
  await page.getByRole('heading', { name: 'Overview' }).waitFor();
  await page.addInitScript(stopwatch);
  return page;
}

/** Reloads the dashboard at a page, and returns the milliseconds until it is complete. */
export async function timePage(page: Page, fragment: string): Promise<number> {
  await page.evaluate(`history.replaceState(null, '', '#/${fragment}')`);
  await page.reload({ waitUntil: 'commit' });
  const { ms, failed, title } = await page.evaluate('shown');
  // The cluster has no backup repository.
  expect(failed.filter((path) => !path.startsWith('/shoal/volumes/snapshots'))).toEqual([]);
  expect(title).not.toBe('Not found');
  return ms;
}
