import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Server } from '../../integration/testbed/server.ts';
import { startWebhook } from '../lib/notify-steps.ts';
import type { SharedServers } from './cluster.ts';
import { runTimed, shoalOn } from './rolling.ts';

const limitMs = 600_000;
const patiently = { timeout: 180_000, interval: 2000 };
const stacks = ['blog', 'shop', 'wiki'];

/** `db` writes the time every second. A new `web` takes 25 s to get healthy. */
const composeFile = `
services:
  db:
    image: ${busyboxImage}
    entrypoint: [sh, -c, 'trap exit TERM; while :; do date +%s >>/data/log; sleep 1; done']
    volumes: [data:/data]
    deploy: { placement: { constraints: [node.hostname == s2] } }
  web:
    image: ${busyboxImage}
    entrypoint: [sh, -c, 'sleep 25; : >/up; exec sleep 99999']
    healthcheck: { test: 'test -e /up', interval: 10s, start_period: 2m }
    stop_signal: KILL
    depends_on: [db]
    deploy: { replicas: 3 }
volumes: { data: }
`;

/** The longest time in which a stack's `db` wrote nothing, in seconds. */
async function longestGap(server: Server, stack: string): Promise<number> {
  const log = await server.must(`cat /var/lib/docker/volumes/${stack}_data/_data/log`);
  const times = log.split('\n').map(Number);
  return Math.max(...times.slice(1).map((time, index) => time - times[index]));
}

/** Three stacks have their data on s2, which is rebooted and then loses power. */
export function outageSteps(servers: SharedServers): void {
  const shoal = (line: string): Promise<string> => shoalOn(servers.bed, ...line.split(' '));
  const section = async (title: string): Promise<string> =>
    (await shoal('status')).split('\n\n').find((one) => one.startsWith(title)) ?? '';

  async function listen(hold: string) {
    const { origin, messages } = await startWebhook(servers.bed);
    await shoal(`notify add ops --hold ${hold} ${origin}/`);
    onTestFinished(() => shoal('notify rm ops'), 60_000);
    await shoal('notify test ops');
    return () => messages().slice(1);
  }

  describe('three stacks', { timeout: limitMs }, () => {
    beforeAll(async () => {
      const { bed } = servers;
      await Promise.all(bed.all.map((server) => loadBusyboxImage(server.engineSocket)));
      const file = join(bed.home, 'compose.yaml');
      await writeFile(file, composeFile);
      await Promise.all(stacks.map((name) => shoal(`deploy -f ${file} -p ${name}`)));
    }, limitMs);
    afterAll(
      () => Promise.all(stacks.map((name) => shoal(`stack rm --volumes --yes ${name}`))),
      limitMs,
    );

    test('a reboot alarms nobody, and stops a database for the reboot and at most 20 s', async () => {
      const { bed } = servers;
      const messages = await listen('5s');
      const running = runTimed(bed, ['cluster', 'reboot', '--yes', '--node', 's2']);
      let shown = '';
      await expect
        .poll(async () => (shown = await section('Maintenance:')), patiently)
        .toContain('shop_db');
      const run = await running;
      console.log(shown);
      expect(run).toMatchObject({ code: 0 });
      const started = await bed
        .server(2)
        .must('systemctl show --timestamp=unix -P ActiveEnterTimestamp docker');
      const rebootSeconds =
        Number(started.slice(1)) -
        run.lines.find(({ text }) => text === 's2: rebooting').atMs / 1000;
      for (const name of stacks) {
        const downSeconds = await longestGap(bed.server(2), name);
        console.log({ name, rebootSeconds, downSeconds });
        expect.soft(downSeconds).toBeGreaterThan(rebootSeconds);
        expect.soft(downSeconds).toBeLessThanOrEqual(rebootSeconds + 20);
      }
      const began = messages().flatMap(({ Began }) => Began);
      expect(began.filter((one) => !one.Maintenance)).toEqual([]);
    });

    test('a dead server is one problem of at most twelve lines, and one notification', async () => {
      const server = servers.bed.server(2);
      const messages = await listen('20s');
      const offAtMs = Date.now();
      await server.powerOff();
      onTestFinished(async () => {
        await server.powerOn();
        await expect.poll(() => shoal('status'), patiently).toContain('No problems.');
      }, limitMs);
      await expect.poll(() => messages().length, patiently).toBe(1);
      // Meanwhile the node is given up, and its replicas are replaced.
      await sleep(45_000);
      const text = await section('Problems:');
      console.log(text);
      expect(text.match(/^ {2}\S.*/gm)).toEqual([expect.stringContaining('node s2 is down')]);
      expect(text.split('\n').length).toBeLessThanOrEqual(12);
      expect(text).toMatch(/^ {4}bring back s2[^]*blog_db, shop_db, wiki_db/m);
      expect(messages()).toMatchObject([{ Title: '1 problem began' }]);
      expect(messages()[0].Began.filter(({ Since }) => Date.parse(Since) < offAtMs)).toEqual([]);
    });
  });
}
