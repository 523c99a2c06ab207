import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { networkInterfaces } from 'node:os';
import type { Log } from '../../../common/ports/log.ts';
import type { Net } from '../../../common/ports/net.ts';
import { unlessThrown } from '../../../common/pure/errors.ts';
import { dnsPort } from '../../../common/pure/net/data-plane.ts';
import { seededRandom } from '../../../common/pure/random.ts';
import { NodeClock } from '../../../common/platform/clock.ts';
import { NodeDisk } from '../../../common/platform/disk.ts';
import { EngineProcess } from '../../../common/platform/engine/engine-process.ts';
import { NodeEntropy } from '../../../common/platform/entropy.ts';
import { NodeNet } from '../../../common/platform/net.ts';
import { ProxyControl } from '../control.ts';
import { NameTable } from '../name-table.ts';
import { Proxy } from '../proxy.ts';
import { EndpointsFile } from '../endpoints-file.ts';
import { ControlSocket, isServed } from './control-socket.ts';
import { Forwarder } from './dns/forwarder.ts';
import { HostResolvers } from './dns/host-resolvers.ts';
import { Responder } from './dns/responder.ts';
import { DnsServer } from './dns/server.ts';
import { proxyFiles } from './files.ts';
import { HandleNet } from './handle-net.ts';
import { NodeHttpPlatform } from './http/node-platform.ts';
import { NodeDatagrams } from './node-datagrams.ts';
import { tcpHandles } from './tcp-handles.ts';

/** Interval at which the proxy checks that its directory and control socket still exist. */
const watchPeriodMs = 2_000;
/** How long a proxy with HTTP routes must be without traffic before it releases memory. Doing so discards the optimized code of the request path. */
const httpQuietMs = 30_000;
/** How long open connections may last after SIGTERM. */
const terminationGraceMs = 10_000;
/** Timeout of the startup check for another proxy on the same data root. */
const probeMs = 2_000;

/** Why the proxy is exiting, and the grace period for its open connections. */
interface Ending {
  readonly reason: string;
  readonly graceMs: number;
}

/**
 * Runs the proxy of one data root until it is asked to stop, its directory is removed, or another
 * proxy replaces it.
 *
 * @param directory `<data root>/proxy`, created if it is missing.
 */
export async function serveProxy(directory: string, build: string, log: Log): Promise<void> {
  const files = proxyFiles(directory);
  const net = leanNet();
  const clock = new NodeClock();
  await mkdir(directory, { recursive: true, mode: 0o700 });
  if (await isServed(files, net, AbortSignal.timeout(probeMs))) {
    log.at('warn', 'another proxy is already running for this data root', {});
    return;
  }
  await writePidFile(files.pid, log);

  const ending = Promise.withResolvers<Ending>();
  const life = new AbortController();
  const random = seededRandom(newSeed());
  using http = new NodeHttpPlatform(files.accessLog, log);
  await using proxy = new Proxy({
    http,
    net,
    datagrams: new NodeDatagrams(),
    clock,
    random,
    log,
    addresses: hostAddresses,
    openFilesMax: await openFilesMax(),
    collect: collectYoung,
  });
  const names = new NameTable();
  const forwarder = new Forwarder({
    resolvers: new HostResolvers('/etc/resolv.conf', clock, new EngineProcess()),
    port: 53,
  });
  const responder = new Responder({ names, forwarder, random: random.fork('dns') });
  await using dns = new DnsServer({ names, responder, port: dnsPort, clock, log });
  await using control = new ProxyControl({
    proxy,
    names,
    dnsStats: () => responder.stats(),
    snapshot: new EndpointsFile(new NodeDisk(), files.snapshot, log),
    log,
    pid: process.pid,
    build,
    stop: (graceMs) => {
      ending.resolve({ reason: 'asked by the daemon', graceMs });
    },
  });
  await control.restore(life.signal);
  await using socket = await ControlSocket.listen(files, net, (stream) => {
    control.accept(stream);
  });
  log.at('info', 'proxy started', { pid: process.pid, build });

  failOnBug(proxy.ended, ending.reject);
  failOnBug(control.ended, ending.reject);
  failOnBug(dns.ended, ending.reject);
  onTermination(ending.resolve);
  watch(socket, ending.resolve);
  shrinkWhenQuiet(proxy);
  const { reason, graceMs } = await ending.promise;
  log.at('info', 'proxy is stopping', { reason, graceMs });
  const draining = proxy.stop(graceMs, life.signal);
  // A successor needs the DNS port while this process still drains its connections.
  await dns[Symbol.asyncDispose]();
  await socket[Symbol.asyncDispose]();
  await draining;
  await removePidFile(files.pid);
}

/** Returns the `Net` with the least CPU overhead that this Node version supports. */
function leanNet(): Net {
  const net = new NodeNet();
  const handles = tcpHandles();
  return handles === undefined ? net : new HandleNet(handles, net);
}

/**
 * Writes the pid file, by which a new daemon finds a frozen proxy. A failure is only logged, because
 * a full disk must not keep ports closed.
 */
async function writePidFile(path: string, log: Log): Promise<void> {
  try {
    await writeFile(path, `${String(process.pid)}\n`, { mode: 0o600 });
  } catch (error) {
    log.at('warn', 'pid file cannot be written', { error });
  }
}

/** Removes the pid file, unless a successor has already replaced it with its own. */
async function removePidFile(path: string): Promise<void> {
  const text = await readFile(path, 'utf8').catch(() => '');
  if (text.trim() === String(process.pid)) await rm(path, { force: true });
}

/**
 * Runs a minor garbage collection. It takes under a millisecond and pays off, because reused
 * buffers are still in the CPU cache.
 */
function collectYoung(): void {
  globalThis.gc?.({ type: 'minor' });
}

/**
 * Runs a major garbage collection once traffic has stopped, to release the memory that the traffic
 * used.
 */
function shrinkWhenQuiet(proxy: Proxy): void {
  let seen = 0;
  let quietMs = 0;
  let isShrunk = true;
  setInterval(() => {
    const carried = proxy.carriedBytes;
    quietMs = carried === seen ? quietMs + watchPeriodMs : 0;
    if (quietMs === 0) isShrunk = false;
    else if (!isShrunk && (quietMs >= httpQuietMs || !proxy.hasHttpRoutes)) {
      isShrunk = true;
      globalThis.gc?.({ type: 'major', flavor: 'last-resort' });
    }
    seen = carried;
  }, watchPeriodMs);
}

function newSeed(): number {
  const bytes = new NodeEntropy().bytes(6);
  return bytes.reduce((seed, byte) => seed * 256 + byte, 0);
}

function failOnBug(ended: AbortSignal, fail: (error: unknown) => void): void {
  ended.addEventListener('abort', () => {
    fail(ended.reason);
  });
}

/**
 * Handles SIGTERM and SIGINT: the first signal drains connections, and the second exits
 * immediately.
 */
function onTermination(end: (ending: Ending) => void): void {
  let count = 0;
  const onSignal = (): void => {
    count += 1;
    if (count > 1) process.exit(0);
    end({ reason: 'terminated', graceMs: terminationGraceMs });
  };
  process.on('SIGTERM', onSignal);
  process.on('SIGINT', onSignal);
  process.on('SIGHUP', () => undefined);
}

/**
 * Stops the proxy when its control socket is removed or replaced. A proxy that no daemon can reach
 * would hold its ports forever.
 */
function watch(socket: ControlSocket, end: (ending: Ending) => void): void {
  const timer = setInterval(() => {
    void look();
  }, watchPeriodMs);
  async function look(): Promise<void> {
    const state = await socket.state();
    if (state === 'ours') return;
    clearInterval(timer);
    if (state === 'folder gone') end({ reason: 'data root is gone', graceMs: 0 });
    else end({ reason: 'control socket was replaced', graceMs: terminationGraceMs });
  }
}

/** The addresses of this machine's running interfaces, except link-local IPv6 ones. Empty when they cannot be read. */
function hostAddresses(): readonly string[] {
  const all = Object.values(unlessThrown(networkInterfaces) ?? {}).flatMap(
    (entries) => entries ?? [],
  );
  return all.filter(({ scopeid }) => (scopeid ?? 0) === 0).map(({ address }) => address);
}

/** How many files this process may open. Node has raised the soft limit to the hard one at its start. */
async function openFilesMax(): Promise<number> {
  const text = await readFile('/proc/self/limits', 'utf8').catch(() => '');
  return Number(/^Max open files\s+(\d+)/m.exec(text)?.[1] ?? Infinity);
}
