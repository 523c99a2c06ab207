// Measures the memory that a node's history takes after a simulated day.
import { expect, test } from 'vitest';

import { liveMegabytes } from '../lib/live-memory.ts';
import { HistoryRig } from '../lib/worker/history-rig.ts';

const services = 100;
const hours = process.env['SHOAL_BENCH'] === 'full' ? 24 : 1;
const targetMegabytes = 10;

test('the history of 100 services with a task and a route each', async () => {
  const before = await liveMegabytes();
  await using rig = await HistoryRig.start();
  const ids = Array.from({ length: services }, (_, index) => String(index).padStart(25, 's'));
  for (let hour = 0; hour < hours; hour++) {
    rig.tasks.clear();
    for (const id of ids) rig.runTask(`${id}.${hour}`, id);
    for (let sample = 0; sample < 360; sample++) {
      for (const id of ids) rig.count(id, { requests: 100, errors: 1, latencySumMs: 500 });
      await rig.clock.advance(10_000);
    }
  }
  const [file] = await rig.disk.list('/worker');
  // The in-memory disk holds every version of the file until its directory is synced.
  await rig.disk.remove('/worker/history');
  await rig.disk.syncDirectory('/worker');
  const megabytes = (await liveMegabytes()) - before;
  console.log(`history after ${hours} h: ${megabytes.toFixed(1)} MB; file: ${file.bytes} bytes`);
  const { steps } = await rig.report(ids[0], hours === 24 ? '24h' : '1h');
  expect(steps[0]).toMatchObject({ cpuPercent: 25, requests: 10 });
  expect(megabytes).toBeLessThan(targetMegabytes);
}, 120_000);
