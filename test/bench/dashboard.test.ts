// Measures how long the dashboard's overview takes to appear with 1,000 services and 10,000 tasks. Results are in docs/development/benchmarks.md.
import { loadavg } from 'node:os';
import { test } from 'vitest';

import { MemberDaemon } from '../integration/node/lib/member-daemon.ts';
import { Chromium, submitToken } from '../lib/peers/browser.ts';
import { median } from './cost.ts';
import { createPendingServices } from './pending-services.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const [services, rounds] = isFull ? [1000, 7] : [50, 1];
const address = '127.0.0.73:24896';

/** Resolves `shownMs` with the time from the start of the navigation to the frame after the totals appear. */
const stopwatch = `globalThis.shownMs = new Promise((resolve) => {
  new MutationObserver(() => {
    if (document.querySelector('.stats')) requestAnimationFrame(() => setTimeout(() => resolve(performance.now())));
  }).observe(document, { childList: true, subtree: true });
})`;

test('the overview of a large cluster', async () => {
  await using daemon = await MemberDaemon.start('one', '127.0.0.73:24890', undefined, {
    '--api-addr': address,
  });
  await daemon.init();
  const tasks = await createPendingServices(daemon, services);
  const summary = async () => (await daemon.ask('GET', '/shoal/summary')).json;

  const { json: token } = await daemon.ask('POST', '/shoal/tokens', {
    Name: 'a',
    Role: 'read-only',
  });
  await using browser = await Chromium.start();
  const page = await browser.open(`https://${address}/ui/`);
  await submitToken(page, token.Token);
  await page.getByRole('heading', { name: 'Overview' }).waitFor();
  await page.addInitScript(stopwatch);
  const shownMs: number[] = [];
  const summaryMs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    await page.reload();
    shownMs.push(Math.round(await page.evaluate<number>('shownMs')));
    await page.getByText(`${services.toLocaleString('en')} open`).waitFor();
    const request = `performance.getEntriesByName('https://${address}/shoal/summary')[0].duration`;
    summaryMs.push(Math.round(await page.evaluate<number>(request)));
  }
  const kB = (value) => Math.round(JSON.stringify(value).length / 1000);
  console.log(
    `overview: median ${median(shownMs)} ms of ${shownMs.join(', ')}; summary: median ${median(summaryMs)} ms of ${summaryMs.join(', ')}, ` +
      `${kB(await summary())} kB; /tasks: ${kB(tasks)} kB; load average ${loadavg()[0]?.toFixed(1)}`,
  );
});
