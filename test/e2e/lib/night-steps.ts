/** A bad night of one application on three managers and a worker, and what Shoal says about it the morning after. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';

import { settleMs } from '../../../manager/reports/notify/problem-tracker.ts';
import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import type { Swarm } from '../../integration/testbed/swarm.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { Chromium, follow, submitToken } from '../../lib/peers/browser.ts';
import { outputOf } from './clients.ts';
import { startMailServer } from './mail-server.ts';

const patiently = { timeout: 75_000, interval: 250 };
const errorLine = 'error: the cache does not stop growing';
/** Once /leak exists, the program logs an error and its first process takes all memory. */
const program = `until [ -e /leak ]; do sleep 0.1; done; busybox rm /leak; echo "${errorLine}" >&2; exec busybox tail /dev/zero`;

function project(image: string, VERSION: number): string {
  const web = {
    image,
    command: ['sh', '-c', program],
    environment: { VERSION },
    restart: 'always',
    mem_limit: '32m',
    memswap_limit: '32m',
    stop_signal: 'SIGKILL',
    deploy: {
      placement: { constraints: ['node.hostname==n4'] },
      update_config: { monitor: '500ms' },
    },
  };
  return JSON.stringify({ services: { web } });
}

/** Opens the service's page, and returns the times of the kills that its charts mark. */
async function killsOnPage(bed: Testbed, host: Host): Promise<readonly string[]> {
  const token = outputOf(await host.shoal('token', 'create', '-q', '--role', 'read-only', 'early'));
  await using browser = await Chromium.start(bed.outside);
  const page = await browser.open(`https://${host.address}:2376/`);
  await submitToken(page, token);
  await follow(page, 'Services', 'night_web');
  await page.locator('.marks summary', { hasText: 'out of memory' }).click();
  const kills = await page.locator('.marks li', { hasText: 'ran out of memory on n4' }).all();
  const times = await Promise.all(kills.map((one) => one.locator('time').getAttribute('datetime')));
  expect(browser.complaints).toEqual([]);
  outputOf(await host.shoal('token', 'rm', 'early'));
  return times.toReversed();
}

/** Restarts each daemon, and then kills the leader until another one is elected. `via` opens the remote API. */
async function restartAll(bed: Testbed, swarm: Swarm, via: Host): Promise<void> {
  const start = async (host: Host) => {
    await host.startDaemon(host === via ? { '--api-addr': `${via.address}:2376` } : {});
    await swarm.settled();
  };
  for (const host of bed.hosts) {
    await host.stop();
    await start(host);
  }
  const leader = await swarm.agreedLeader();
  await leader.kill();
  await swarm.agreedLeader(swarm.managers.filter((host) => host !== leader));
  await start(leader);
}

async function pushBusybox(bed: Testbed, host: Host): Promise<string> {
  const image = bed.image.replace('/web:', '/busybox:');
  await loadBusyboxImage(host.engine.socketPath);
  outputOf(await host.dockerOfEngine('tag', busyboxImage, image));
  outputOf(await host.dockerOfEngine('push', image));
  return image;
}

const addresses = '--from shoal@example.test --to ops@example.test';

export function nightSteps(cluster: () => { bed: Testbed; swarm: Swarm }): void {
  test(
    'kills at the memory limit outlast ten deploys, restarts and a new leader, and are mailed once',
    { timeout: 420_000 },
    async () => {
      const { bed, swarm } = cluster();
      const via = bed.host(2);
      const worker = bed.host(4);
      const shoal = async (line: string) => outputOf(await via.shoal(...line.split(' ')));
      const directory = await mkdtemp(join(tmpdir(), 'shoal-night-'));
      const image = await pushBusybox(bed, worker);
      const deploy = async (version: number) => {
        await writeFile(join(directory, 'compose.yaml'), project(image, version));
        await shoal(`deploy -y -f ${directory}/compose.yaml night`);
      };
      const timeline = async () => JSON.parse(await shoal('timeline night_web --json')).Entries;
      const kills = async () =>
        (await timeline()).filter(({ Code }) => Code === 'task-out-of-memory');
      const { url, mails } = await startMailServer(via);
      await shoal(`notify add oncall --type email ${addresses} ${url}`);
      await shoal('notify update oncall --events failures');
      onTestFinished(async () => {
        await shoal('notify rm oncall');
        await shoal('stack rm night');
        await via.stop();
        await via.startDaemon();
        await swarm.settled();
        await rm(directory, { recursive: true });
      }, 90_000);
      await deploy(0);

      // The night: the container survives the first kill, and ends with the second.
      const id = outputOf(await worker.dockerOfEngine('ps', '-qf', 'name=night_web')).trim();
      const spans = [];
      for (const command of ['busybox tail /dev/zero', 'busybox touch /leak']) {
        const fromMs = Date.now();
        await worker.dockerOfEngine('exec', id, ...command.split(' '));
        await expect.poll(kills, patiently).toHaveLength(spans.length + 1);
        spans.push({ fromMs, toMs: Date.now() });
      }
      const night = await kills();
      const { stdout: status } = await via.shoal('status');
      expect(status).toMatch(/service night_web ran out of memory.*32MiB.*mem_limit: 64M/s);
      await expect.poll(() => shoal('timeline night_web'), patiently).toContain('was restarted');
      await expect.poll(mails, patiently).toHaveLength(1);

      for (let version = 1; version <= 11; version += 1) await deploy(version);
      await restartAll(bed, swarm, via);

      // The morning.
      const logs = await via.shoal('stack', 'logs', 'night', '--timestamps', '--since', '1h');
      const errors = `${outputOf(logs)}\n${logs.stderr}`
        .split('\n')
        .filter((line) => line.includes(errorLine));
      expect(errors).toHaveLength(1);
      expect(Date.parse(/\d{4}-\S+Z/.exec(errors[0])[0])).toSatisfy(
        (atMs) => atMs >= spans[1].fromMs && atMs <= spans[1].toMs,
      );
      expect(await kills()).toEqual(night);
      expect(night.map(({ ExitCode }) => ExitCode)).toEqual([undefined, 137]);
      for (const [at, { fromMs, toMs }] of spans.entries())
        expect(Date.parse(night[at].Time)).toSatisfy((atMs) => atMs >= fromMs && atMs <= toMs);
      expect(await timeline()).toContainEqual(
        expect.objectContaining({ Code: 'problem-began', Time: night[0].Time }),
      );
      expect(await killsOnPage(bed, via)).toEqual(night.map(({ Time }) => Time));

      // A new leader reports problems only after it has settled.
      await sleep(settleMs + 10_000);
      expect(mails().map((mail) => mail.replaceAll(/\r?\n(?= )/g, ''))).toEqual([
        expect.stringMatching(
          /^Subject: Shoal \(oncall\) on \S+: stack night: service night_web ran out of memory$/m,
        ),
      ]);
    },
  );
}
