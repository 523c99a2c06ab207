import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, open, link, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  startProgram,
  type RunningProgram,
  type StartOptions,
  type Stdio,
} from '../../../common/platform/programs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { ProxySpawner } from '../client.ts';
import { proxyFiles, type ProxyFiles } from './files.ts';
import { killProxy } from './kill.ts';

const pinPattern = /^replaced\.(\d+)$/;

/**
 * Node flags of the proxy process. Proxied data lives outside the V8 heap, so small heap sizes keep
 * its memory use low.
 */
const nodeFlags = [
  '--expose-gc',
  '--max-semi-space-size=4',
  '--v8-pool-size=1',
  '--disable-warning=ExperimentalWarning',
];

/** How long a run that only fills the compile cache may take. */
const compileMs = 3_000;

/** Spawns proxy processes from the daemon's own build and Node binary. */
export class ProxyProcess implements ProxySpawner {
  readonly files: ProxyFiles;
  readonly #build: string;
  readonly #entry: string;

  /** @param directory `<data root>/proxy`. */
  constructor(directory: string, build: string, entry: string = entryPath()) {
    this.files = proxyFiles(directory);
    this.#build = build;
    this.#entry = entry;
  }

  /**
   * Spawns a detached proxy process that outlives the daemon. It exits immediately if the data root
   * already has a proxy.
   */
  async spawn(): Promise<void> {
    try {
      await mkdir(this.files.directory, { recursive: true, mode: 0o700 });
      // Redirect stdout and stderr so that Node's own crash output also reaches the proxy's log.
      await using output = await open(this.files.log, 'a', 0o600);
      const child = this.#start({ detached: true, stdio: ['ignore', output.fd, output.fd] });
      child.unref();
      await once(child, 'spawn');
    } catch (cause) {
      throw new ShoalError('unavailable', 'proxy process cannot be started', { cause });
    }
    await unpinSockets(this.files);
  }

  /** Published ports refuse connections until the successor has started, so its code is compiled while the old process still serves. */
  async prepareReplacement(pid: number): Promise<void> {
    await pinSocket(this.files, pid);
    try {
      const stdio: Stdio = ['ignore', 'ignore', 'ignore'];
      await this.#start({ stdio, timeout: compileMs }, '--compile-only').ended;
    } catch {
      // `spawn` reports why no process can be started.
    }
  }

  killFrozen(pid: number | undefined): Promise<number | undefined> {
    return killProxy(this.files, pid);
  }

  #start(options: StartOptions<Stdio>, ...flags: readonly string[]): RunningProgram<Stdio> {
    const { directory } = this.files;
    return startProgram(
      process.execPath,
      [...nodeFlags, this.#entry, directory, this.#build, ...flags],
      {
        ...options,
        // The proxy inherits neither the daemon's working directory nor its environment.
        cwd: '/',
        env: { UV_THREADPOOL_SIZE: '1', NODE_COMPILE_CACHE: this.files.cache },
      },
    );
  }
}

/** `main.ts` in a checkout, `main.js` in a build: whichever kind this file is. */
function entryPath(): string {
  const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js';
  return fileURLToPath(new URL(`./main.${extension}`, import.meta.url));
}

/**
 * Links the control socket of the process `pid`. A failure is ignored: a successor that loses its socket exits and is started again.
 *
 * A proxy process of protocol version 1 removes the control socket when it exits, if that file has the inode number of the socket it once
 * created. File systems reuse inode numbers at once, so it could remove its successor's socket. A hard link keeps the old number taken.
 */
async function pinSocket(files: ProxyFiles, pid: number): Promise<void> {
  await link(files.socket, join(files.directory, `replaced.${String(pid)}`)).catch(() => undefined);
}

/** Removes the links of processes that have exited. A failure is ignored: a link takes no space. */
async function unpinSockets({ directory }: ProxyFiles): Promise<void> {
  for (const name of await readdir(directory).catch(() => [])) {
    const pid = pinPattern.exec(name)?.[1];
    if (pid === undefined || existsSync(`/proc/${pid}`)) continue;
    await rm(join(directory, name)).catch(() => undefined);
  }
}
