// A pause that catches the start of a health check blocks the engine's calls for that container.
import { execFile } from 'node:child_process';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { busyboxImage, loadBusyboxImage } from '../../lib/busybox-image.ts';
import { startDockerd } from '../../lib/dockerd.ts';

const run = promisify(execFile);
const names = ['p1', 'p2', 'p3', 'p4', 'p5'];
/** Less than the 30 s for which an interrupted health check may block the engine. */
const soon = { timeout: 20_000, interval: 100 };
const later = { ...soon, timeout: 90_000 };
const layouts = [
  ["the host's cgroups", ':'],
  ['cgroup v2', 'umount -R /sys/fs/cgroup; mount -t cgroup2 none /sys/fs/cgroup'],
];

describe.each(layouts)('with %s', { timeout: 300_000 }, (_, mount) => {
  let dockerd;
  const ids = [];
  const at = (...path) => join(dirname(dockerd.socketPath), ...path);
  const docker = async (...args) =>
    (await run('docker', ['-H', `unix://${dockerd.socketPath}`, ...args])).stdout.trim();
  const main = join(import.meta.dirname, 'repeated-pauses/main.ts');
  const command = (...args) => [main, dockerd.socketPath, at('node'), ...args];
  const daemon = async (...args) =>
    JSON.parse((await dockerd.exec(process.execPath, command(...args), 280_000)).stdout);
  const size = async (name = 'p1') => (await stat(at('data/volumes', name, '_data/log'))).size;
  const expectResumed = async () => {
    for (const name of names) {
      const before = await size(name);
      await expect.poll(() => size(name), soon).toBeGreaterThan(before);
    }
    await expect.poll(() => readdir(at('node/paused')), later).toEqual([]);
    const states = () => docker('inspect', '-f{{.State.Status}} {{.State.Health.Status}}', ...ids);
    await expect.poll(states, later).toBe(ids.map(() => 'running healthy').join('\n'));
  };

  beforeAll(async () => {
    dockerd = await startDockerd({ connect: (inside) => inside.exec('sh', ['-ec', mount]) });
    await loadBusyboxImage(dockerd.socketPath);
    const options = '-d --network=none --stop-timeout=0 --health-cmd=true --health-interval=300ms';
    const program = [busyboxImage, 'sh', '-c', 'while :; do echo >>/data/log; sleep 0.05; done'];
    for (const name of names)
      ids.push(
        await docker('run', ...options.split(' '), `--name=${name}`, `-v${name}:/data`, ...program),
      );
  }, 120_000);
  afterAll(() => dockerd?.stop(), 120_000);

  test('300 pauses hold and end', async () => {
    expect(await daemon('alive', '60', ...names)).toEqual(Array(300).fill('still'));
    await expectResumed();
  });

  test("100 pauses hold while the node's own health check starts, and fail none", async () => {
    expect(await daemon('early', '20', ...names)).toEqual(Array(100).fill('still'));
    await expectResumed();
  });

  test('the pauses of a killed daemon end', async () => {
    for (let round = 0; round < 6; round += 1) {
      await expect(daemon('killed', '0', ...ids)).rejects.toMatchObject({ signal: 'SIGKILL' });
      await expectResumed();
    }
  });

  test('a copy does not count if another program thaws the cgroup', async () => {
    expect(await daemon('thawed', '1', 'p1')).toEqual([expect.stringContaining('does not count')]);
    await expectResumed();
  });

  test('the next daemon thaws a marked container while the engine hangs', async () => {
    await docker('pause', ids[0]);
    await writeFile(at('node/paused', ids[0]), '');
    const before = await size();
    const pid = Number(await readFile(at('pid'), 'utf8'));
    process.kill(pid, 'SIGSTOP');
    const next = daemon('alive', '0');
    try {
      await expect.poll(() => size(), soon).toBeGreaterThan(before);
    } finally {
      process.kill(pid, 'SIGCONT');
      await next;
    }
    await expectResumed();
  });
});
