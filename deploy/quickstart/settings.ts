import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { homedir, networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';

import { decodeSetting } from '../../common/pure/text/text.ts';

/**
 * The paths and environment of the quick start's daemon. The daemon's own environment variables
 * override them.
 */
export interface Settings {
  /** Root of the checkout. */
  readonly root: string;
  readonly dataRoot: string;
  readonly logPath: string;
  readonly socketPath: string;
  readonly engineSocket: string;
  /** Environment for `shoal daemon` and for the client. */
  readonly environment: NodeJS.ProcessEnv;
}

/** How many ports are tried, counting up from a preferred one that is taken. */
export const portsTried = 100;

/** The default metrics port of `shoal daemon`. */
const metricsPort = 9323;

/** The preferred port of the remote API and the dashboard. */
const apiPort = 9443;

/**
 * Returns the daemon's default paths for root, and per-user paths for any other user, who must have
 * access to the engine.
 */
export async function readSettings(environment: NodeJS.ProcessEnv): Promise<Settings> {
  const isRoot = process.getuid?.() === 0;
  const home = environment['XDG_DATA_HOME'] ?? join(homedir(), '.local', 'share');
  const runtime = environment['XDG_RUNTIME_DIR'] ?? join(home, 'shoal');
  const dataRoot =
    given(environment, 'SHOAL_DATA_ROOT') ??
    (isRoot ? '/var/lib/shoal' : join(home, 'shoal', 'data'));
  const host =
    given(environment, 'SHOAL_HOST') ??
    `unix://${isRoot ? '/var/run/shoal.sock' : join(runtime, 'shoal.sock')}`;
  const engine = given(environment, 'SHOAL_ENGINE') ?? 'unix:///var/run/docker.sock';
  const metrics =
    given(environment, 'SHOAL_METRICS_ADDR') ??
    `127.0.0.1:${String((await isFreePort(metricsPort, '127.0.0.1')) ? metricsPort : 0)}`;
  return {
    root: resolve(import.meta.dirname, '..', '..'),
    dataRoot,
    logPath: join(dataRoot, 'daemon.log'),
    socketPath: host.replace(/^unix:\/\//, ''),
    engineSocket: engine.replace(/^unix:\/\//, ''),
    environment: {
      ...environment,
      SHOAL_DATA_ROOT: dataRoot,
      SHOAL_HOST: host,
      SHOAL_ENGINE: engine,
      SHOAL_METRICS_ADDR: metrics,
      SHOAL_API_ADDR: given(environment, 'SHOAL_API_ADDR') ?? (await freeApiAddress()),
    },
  };
}

/** Returns a loopback address, or an empty string, which turns the remote API off, if no port is free. */
async function freeApiAddress(): Promise<string> {
  for (let port = apiPort; port < apiPort + portsTried; port += 1)
    if (await isFreePort(port, '127.0.0.1')) return `127.0.0.1:${String(port)}`;
  return '';
}

/** True when a listener on the port could be opened now. */
export async function isFreePort(port: number, host?: string): Promise<boolean> {
  const { promise, resolve: settle } = Promise.withResolvers<boolean>();
  const server = createServer();
  server.once('error', () => {
    settle(false);
  });
  server.listen(port, host, () => {
    server.close(() => {
      settle(true);
    });
  });
  return await promise;
}

/**
 * Returns the address to advertise: that of the default route's interface, because a host with
 * several addresses must name one. A host without a network uses loopback.
 */
export function advertiseAddress(): string {
  const interfaces = networkInterfaces();
  const name = defaultRouteInterface();
  const named = name === undefined ? [] : (interfaces[name] ?? []);
  const all = [...named, ...Object.values(interfaces).flatMap((addresses) => addresses ?? [])];
  const found = all.find(({ family, internal }) => family === 'IPv4' && !internal);
  return found?.address ?? '127.0.0.1';
}

function defaultRouteInterface(): string | undefined {
  try {
    const [, ...routes] = readFileSync('/proc/net/route', 'utf8').split('\n');
    return routes.map((line) => line.split('\t')).find(([, target]) => target === '00000000')?.[0];
  } catch {
    return undefined;
  }
}

function given(environment: NodeJS.ProcessEnv, name: string): string | undefined {
  const text = environment[name] ?? '';
  // A data root that an earlier version created under the undecoded name stays in use.
  if (name === 'SHOAL_DATA_ROOT' && text !== '' && existsSync(`${text}/VERSION`)) return text;
  return decodeSetting(name, text) || undefined;
}
