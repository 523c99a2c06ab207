// The daemon's watchdog against real proxy processes that are stopped with SIGSTOP.
import { readFile, writeFile } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { ProxyProcess } from '../../../worker/proxy/process/spawn.ts';
import { startProxyDaemon } from '../../lib/worker/proxy-daemon.ts';
import { routeTo, selfSigned } from '../../lib/worker/proxy-routes.ts';
import { HttpStage, startHttpTasks } from './http-stage.ts';

const patience = { timeout: 60_000, interval: 100 };
const host = 'shop.test';

const isAlive = (pid: number) =>
  readFile(`/proc/${String(pid)}/cmdline`, 'utf8').then(
    (text) => text !== '',
    () => false,
  );

function freeze(pid: number): void {
  // Process id 0 would stop the test run itself.
  expect(pid).toBeGreaterThan(0);
  process.kill(pid, 'SIGSTOP');
  onTestFinished(async () => {
    if (await isAlive(pid)) process.kill(pid, 'SIGCONT');
  });
}

it('replaces a frozen proxy, also after a restart of the daemon', async () => {
  await using tasks = await startHttpTasks(1, (_request, response) => response.end('served'));
  await using stage = await HttpStage.start();
  const { client, directory } = stage.daemon;
  await stage.route([routeTo(host, tasks, { tls: true }), routeTo('plain.test', tasks)]);
  await stage.certify([selfSigned(host)]);
  const first = client.status().pid;

  // A stale pid file of another data root names this proxy, which must survive that.
  await using other = await HttpStage.start();
  await other.route([routeTo(host, tasks)]);
  const otherProcess = new ProxyProcess(other.daemon.directory, 'test');
  await writeFile(otherProcess.files.pid, String(first));
  expect(await otherProcess.killFrozen(undefined)).toBeUndefined();
  const otherPid = other.daemon.client.status().pid;

  freeze(first);
  await expect.poll(() => [0, first].includes(client.status().pid), patience).toBe(false);
  await expect.poll(() => isAlive(first), patience).toBe(false);
  await expect
    .poll(() => stage.ask(host, { serverName: host }), patience)
    .toMatchObject({ body: 'served' });

  const second = client.status().pid;
  await stage.daemon.leave();
  freeze(second);
  await using next = await startProxyDaemon(directory);
  await expect.poll(() => next.client.status().running, patience).toBe(true);
  await expect.poll(() => isAlive(second), patience).toBe(false);
  await expect.poll(() => stage.ask('plain.test'), patience).toMatchObject({ body: 'served' });

  // The other proxy was idle all along, and answered every check.
  expect(other.daemon.client.status().pid).toBe(otherPid);
}, 180_000);
