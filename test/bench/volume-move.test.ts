/**
 * `shoal volume move` against rsync between the same two hosts. Aims: at least 0.6 times its speed, and a service that is down for at
 * most 0.2 times a cold copy when 2% of the files change. Without `SHOAL_BENCH=full` the volume is small and there is one round.
 */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import type { ClusterVolume } from '../../proto/http/volumes.ts';
import { outputOf } from '../e2e/lib/clients.ts';
import { eventually } from '../e2e/lib/shoal-node.ts';
import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import type { Host } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { installClient } from './cli/install.ts';
import { median, pssKb } from './cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const files = isFull ? 2000 : 50;
const rounds = isFull ? 3 : 1;

/** Rewrites 2% of the files when it is told to stop, so that the last pass has to copy all of them. */
const service = `change() {
  for n in $(seq 1 ${files / 50}); do head -c 1000000 /dev/urandom > /data/$n; done; exit
}; trap change TERM; sleep 3600 & wait`;

async function sh(host: Host, script: string, ...args: readonly string[]): Promise<string> {
  return (await host.engine.exec('sh', ['-ec', script, ...args], 200_000)).stdout;
}

/** Waits for the host's newest container to be in the given state, and returns when it got there. */
function timeOf(host: Host, state: 'running' | 'exited'): Promise<number> {
  const field = state === 'running' ? '{{.State.StartedAt}}' : '{{.State.FinishedAt}}';
  return eventually(`a container on ${host.name} is ${state}`, async () => {
    const id = outputOf(await host.dockerOfEngine('ps', '-lq', '--filter', `status=${state}`));
    if (id === '') return undefined;
    return Date.parse(outputOf(await host.dockerOfEngine('inspect', '-f', field, id)));
  });
}

/** Copies `directory` with rsync's own daemon, which neither encrypts nor relays, and flushes the copy. Returns the time. */
async function coldCopyMs(from: Host, to: Host, directory: string): Promise<number> {
  const target = join(to.node.directory, 'cold');
  const config = join(to.node.directory, 'rsyncd.conf');
  await sh(to, 'mkdir "$0"', target);
  // A reverse lookup would add the resolver's timeout to the baseline.
  await writeFile(
    config,
    `reverse lookup = no\n[cold]\npath = ${target}\nread only = no\nuid = 0\ngid = 0\n`,
  );
  const daemon = [
    'rsync',
    '--daemon',
    '--no-detach',
    `--config=${config}`,
    `--address=${to.address}`,
  ];
  const [program = '', ...args] = [...to.engine.inside, ...daemon];
  const server = spawn(program, args, { stdio: 'ignore' });
  try {
    await eventually('rsync listens', () =>
      sh(from, 'rsync "$0::"', to.address).catch(() => undefined),
    );
    const startMs = performance.now();
    await sh(from, 'rsync -aHAXS --numeric-ids --delete "$0/" "$1::cold"', directory, to.address);
    await sh(to, 'sync -f "$0"', target);
    return Math.round(performance.now() - startMs);
  } finally {
    server.kill();
    await once(server, 'exit');
    await sh(to, 'rm -r "$0"; sync -f "$1"', target, config);
  }
}

/** Moves the volume to a host that has no copy of it. */
async function move(manager: Host, from: Host, to: Host) {
  let peakKb = 0;
  const sampler = setInterval(() => {
    void pssKb(manager.node.pid).then((kb) => (peakKb = Math.max(peakKb, kb)));
  }, 500);
  const result = await manager.shoal('volume', 'move', 'data', to.name).finally(() => {
    clearInterval(sampler);
  });
  expect(outputOf(result)).toContain(`Moved data to ${to.name}. Service db was stopped for`);
  const downMs = (await timeOf(to, 'running')) - (await timeOf(from, 'exited'));
  const inspected = outputOf(await manager.shoal('volume', 'inspect', '--json', 'data'));
  const { StartedAt = '', StoppedAt = '' } =
    (JSON.parse(inspected) as ClusterVolume).Operation ?? {};
  const liveMs = Date.parse(StoppedAt) - Date.parse(StartedAt);
  return { liveMs, downMs, peakMb: Math.round(peakKb / 1000) };
}

async function directoryOn(host: Host): Promise<string> {
  return outputOf(await host.dockerOfEngine('volume', 'inspect', '-f', '{{.Mountpoint}}', 'data'));
}

test('shoal volume move against rsync', { timeout: 400_000 }, async () => {
  await using bed = await Testbed.start({ hosts: 2, withDaemons: false });
  const manager = bed.host(1);
  const program = await installClient(manager.node.directory);
  for (const host of bed.hosts) {
    host.node.program = program;
    await host.startDaemon({ '--log-level': 'info' });
  }
  let from = manager;
  let to = bed.host(2);
  await Swarm.form(shoalSwarm, [from], [to]);
  await Promise.all(bed.hosts.map(({ engine }) => loadBusyboxImage(engine.socketPath)));
  outputOf(await from.dockerOfEngine('volume', 'create', 'data'));
  const first = await directoryOn(from);
  for (let n = 1; n <= files; n += 1) await writeFile(join(first, String(n)), randomBytes(1e6));
  await sh(from, 'sync -f "$0"', first);
  const flags = '--detach --no-resolve-image --name db --mount src=data,dst=/data'.split(' ');
  await manager.mustDocker('service', 'create', ...flags, busyboxImage, 'sh', '-c', service);
  await timeOf(from, 'running');

  const idleMb = Math.round((await pssKb(manager.node.pid)) / 1000);
  const results = [];
  for (let round = 0; round < rounds; round += 1) {
    const coldMs = await coldCopyMs(from, to, await directoryOn(from));
    results.push({ coldMs, ...(await move(manager, from, to)), load: loadavg()[0] });
    const digest = async (host: Host): Promise<string> =>
      await sh(host, 'cd "$0"; cksum * | cksum', await directoryOn(host));
    expect(await digest(to)).toBe(await digest(from));
    outputOf(await manager.shoal('volume', 'prune', '--yes'));
    expect(outputOf(await from.dockerOfEngine('volume', 'ls', '-q'))).toBe('');
    [from, to] = [to, from];
  }
  const speed = median(results.map(({ coldMs, liveMs }) => coldMs / liveMs));
  const downtime = median(results.map(({ coldMs, downMs }) => downMs / coldMs));
  process.stdout.write(`${JSON.stringify({ files, idleMb, results, speed, downtime })}\n`);
  if (!isFull) return;
  expect.soft(speed).toBeGreaterThanOrEqual(0.6);
  expect.soft(downtime).toBeLessThanOrEqual(0.2);
});
