// A daemon of this version meets the proxy process of an earlier release.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, stat, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { dnsPort } from '../../../common/pure/net/data-plane.ts';
import { proxyFiles } from '../../../worker/proxy/process/files.ts';
import { askUdp, dataOf, ownLoopback, queryOf } from '../../lib/peers/dns-client.ts';
import { completeUpdate, localNode, localServiceOf } from '../../lib/worker/network-state.ts';
import { startProxyDaemon } from '../../lib/worker/proxy-daemon.ts';
import { connectTo, exchange, freePort, readAll, startBackends } from '../../lib/sockets.ts';
import { releases, unpackSources } from '../../lib/releases.ts';

const never = new AbortController().signal;
const patience = { timeout: 30_000, interval: 10 };

async function temporaryDirectory(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), 'shoal-proxy-'));
  onTestFinished(() => rm(path, { recursive: true, force: true }));
  return path;
}

async function releasedTree(version: string): Promise<string> {
  const tree = await temporaryDirectory();
  unpackSources(
    releases.find((one) => one.version === version),
    tree,
  );
  await symlink(join(import.meta.dirname, '../../../node_modules'), join(tree, 'node_modules'));
  return tree;
}

/** The released daemon publishes the port and is killed. Returns the pid of its proxy. */
async function startReleasedProxy(
  version: string,
  directory: string,
  port: number,
  targetPort: number,
): Promise<number> {
  const script = join(await releasedTree(version), 'test/integration/proxy/first-daemon.ts');
  const args = [script, directory, String(port), String(targetPort), '127.0.0.2'];
  const daemon = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [line] = await once(daemon.stdout, 'data');
  daemon.kill('SIGKILL');
  await once(daemon, 'exit');
  return Number(String(line));
}

const isAlive = (pid: number) =>
  readFile(`/proc/${String(pid)}/cmdline`, 'utf8').then(
    (text) => text !== '',
    () => false,
  );

// The proxy of 0.6.0 speaks the present protocol.
describe.each(['0.1.0', '0.3.0', '0.6.0'])('the proxy process of %s', (version) => {
  it('is replaced, finishes its connections, and leaves the files of its successor alone', async () => {
    await using group = await startBackends(1, (socket) => socket.pipe(socket));
    const files = proxyFiles(join(await temporaryDirectory(), 'proxy'));
    const port = await freePort();
    const oldPid = await startReleasedProxy(version, files.directory, port, group.port);
    const oldSocket = await stat(files.socket);
    const open = await connectTo(port);
    await expect.poll(() => group.backends[0]?.accepted(), patience).toBe(1);

    await using daemon = await startProxyDaemon(files.directory);
    let refusedMs = 0;
    while (!daemon.client.status().running) {
      const beginMs = performance.now();
      const isServed = await exchange(port, 'probe').then(Boolean, () => false);
      await sleep(10);
      if (!isServed) refusedMs += performance.now() - beginMs;
    }
    console.log(`the published port refused connections for ${refusedMs.toFixed(0)} ms`);
    const { pid } = daemon.client.status();
    expect(pid).not.toBe(oldPid);
    // The old proxy recognises its control socket by inode number, so the new socket must have a
    // different one.
    expect((await stat(files.socket)).ino).not.toBe(oldSocket.ino);
    // The port comes from the old process's snapshot: this daemon has published nothing.
    expect(await exchange(port, 'new')).toBe('new');
    const route = { host: ownLoopback, port: dnsPort, from: '127.50.0.9' };
    const update = completeUpdate([localServiceOf('web', [route.from])], route.host);
    await daemon.client.namesSink(localNode).apply(update, never);
    await expect
      .poll(() => askUdp(route, queryOf('web')).then(dataOf), patience)
      .toEqual([route.from]);

    expect(await isAlive(oldPid)).toBe(true);
    open.end('old');
    expect(await readAll(open)).toBe('old');
    await expect.poll(() => isAlive(oldPid), patience).toBe(false);
    expect(await readdir(files.directory)).toEqual(
      expect.arrayContaining(['proxy.sock', 'endpoints.bin']),
    );
    expect(Number(await readFile(files.pid, 'utf8'))).toBe(pid);

    await daemon.leave();
    await using next = await startProxyDaemon(files.directory);
    await expect.poll(() => next.client.status().pid, patience).toBe(pid);
  });
});

it('the proxy process of 0.7.0 is adopted', async () => {
  await using group = await startBackends(1, (socket) => socket.pipe(socket));
  const directory = join(await temporaryDirectory(), 'proxy');
  const port = await freePort();
  const pid = await startReleasedProxy('0.7.0', directory, port, group.port);
  await using daemon = await startProxyDaemon(directory);
  await expect.poll(() => daemon.client.status(), patience).toMatchObject({ running: true, pid });
  expect(await exchange(port, 'probe')).toBeTruthy();
  await daemon.client.stop(0, never);
});
