import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { appendFile, mkdtemp, readFile, rm } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import type { Dockerd } from '../../integration/lib/dockerd.ts';
import { endProxies } from '../../lib/worker/end-proxies.ts';
import { runCommand, type CommandResult, type DockerClient } from './clients.ts';

const answerLimitMs = 120_000;
/** Path of the `shoal` launcher in this checkout, which runs the sources. */
export const sourceProgram: string = resolve(import.meta.dirname, '..', '..', '..', 'cli', 'shoal');
/** The `shoal` under test. `test:hosts` and the suites name a built one, which starts with a fraction of the CPU time. */
export const shoalProgram: string = process.env['SHOAL_TEST_PROGRAM'] ?? sourceProgram;
/** Programs that imitate the faults of other distributions' versions. */
const wrappers = resolve(import.meta.dirname, '..', '..', 'testdata', 'programs');

/** A real `shoal daemon` in the namespaces of a private engine. */
export class ShoalNode implements AsyncDisposable {
  readonly engine: Dockerd;
  readonly directory: string;
  readonly dataRoot: string;
  readonly socketPath: string;
  readonly logPath: string;
  /** The `shoal` that the next daemon runs from; set it to run another version. */
  program: string = shoalProgram;
  #daemon: ChildProcess | undefined;

  private constructor(engine: Dockerd, directory: string, dataRoot = join(directory, 'data')) {
    this.engine = engine;
    this.directory = directory;
    this.dataRoot = dataRoot;
    this.socketPath = join(directory, 'shoal.sock');
    this.logPath = join(directory, 'log');
  }

  /**
   * Creates a node without starting its daemon. Its files live in `directory`, which the caller
   * creates and removes.
   */
  static at(engine: Dockerd, directory: string, dataRoot?: string): ShoalNode {
    return new ShoalNode(engine, directory, dataRoot);
  }

  /**
   * Starts a daemon with an empty data root and waits until it responds. Disposal removes the
   * daemon and its swarm.
   * @param prepare creates the data root folder, for tests that need a special one.
   */
  static async start(
    engine: Dockerd,
    prepare?: (dataRoot: string) => Promise<void>,
  ): Promise<ShoalNode> {
    const node = new ShoalNode(engine, await mkdtemp(join(tmpdir(), 'shoal-e2e-')));
    await prepare?.(node.dataRoot);
    await node.start();
    return node;
  }

  get pid(): number {
    return this.#daemon?.pid ?? 0;
  }

  /** The proxy's pid; fails when no proxy was started. */
  async proxyPid(): Promise<number> {
    const path = join(this.dataRoot, 'proxy', 'pid');
    // A data root with a file system of its own is mounted only in the host's namespaces.
    const inside = () => `/proc/${/\d+/.exec(this.engine.netns)?.[0]}/root${path}`;
    return Number(await readFile(path, 'utf8').catch(() => readFile(inside(), 'utf8')));
  }

  /**
   * Restarts the daemon on the same data root and waits until it responds.
   * @param options extra daemon flags
   * @param until `socket` starts no client process, whose CPU would count in a benchmark
   */
  async start(
    options: Readonly<Record<string, string>> = {},
    until: 'status' | 'socket' = 'status',
  ): Promise<void> {
    const daemon = this.spawnDaemon(options);
    this.#daemon = daemon;
    const deadlineMs = performance.now() + answerLimitMs;
    while (!(await this.#answers(until))) {
      if (daemon.exitCode !== null || performance.now() > deadlineMs)
        throw new Error(this.#complaint());
      await sleep(50);
    }
  }

  /** Spawns a second daemon process for this node, for tests that expect it to be refused. */
  spawnDaemon(overrides: Readonly<Record<string, string>> = {}): ChildProcess {
    const [program = '', ...prefix] = this.engine.inside;
    const flags = {
      '--data-root': this.dataRoot,
      '--host': `unix://${this.socketPath}`,
      '--engine': `unix://${this.engine.socketPath}`,
      '--metrics-addr': '127.0.0.1:0',
      '--log-level': 'debug',
      ...overrides,
    };
    const log = openSync(this.logPath, 'a');
    const args = [...prefix, this.program, 'daemon', ...Object.entries(flags).flat()];
    // Releases before 0.6.0 fail with the wrappers, and a benchmark would measure them.
    const isWrapped = this.program === shoalProgram && process.env['SHOAL_BENCH'] === undefined;
    const env = {
      ...process.env,
      ...(isWrapped && { PATH: `${wrappers}:${process.env['PATH']}` }),
    };
    const child = spawn(program, args, { env, stdio: ['ignore', log, log] });
    closeSync(log);
    return child;
  }

  /** Sends the daemon a signal and waits for its end. @returns its exit code, or the signal that ended it */
  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<number | string> {
    const daemon = this.#daemon;
    if (daemon === undefined || daemon.exitCode !== null) return daemon?.exitCode ?? 0;
    if (daemon.signalCode !== null) return daemon.signalCode;
    const ended = once(daemon, 'exit') as Promise<[number | null, string | null]>;
    daemon.kill(signal);
    const [code, byWhat] = await ended;
    this.#daemon = undefined;
    return code ?? byWhat ?? 0;
  }

  /** Runs a command of the Docker client `client` against this daemon. */
  async docker(client: DockerClient, ...args: readonly string[]): Promise<CommandResult> {
    return await runCommand([client.program, ...args], {
      DOCKER_HOST: `unix://${this.socketPath}`,
      DOCKER_CONFIG: join(this.directory, 'docker-config'),
    });
  }

  async shoal(...args: readonly string[]): Promise<CommandResult> {
    return await runCommand([shoalProgram, ...args], {
      SHOAL_HOST: `unix://${this.socketPath}`,
      DOCKER_HOST: `unix://${this.engine.socketPath}`,
    });
  }

  /** Containers of the swarm on the engine, ended ones too, by id: `{ id: "web.1.<task> running" }`. */
  async containers(): Promise<Readonly<Record<string, string>>> {
    const format = '{{.ID}}\t{{.Names}} {{.State}}';
    const { stdout } = await runCommand(
      [
        'docker',
        '-H',
        `unix://${this.engine.socketPath}`,
        'ps',
        '-a',
        '--no-trunc',
        '--format',
        format,
      ],
      {},
    );
    return Object.fromEntries(
      stdout
        .split('\n')
        .filter(Boolean)
        .map((line) => line.split('\t') as [string, string]),
    );
  }

  /**
   * Kills the daemon and the proxy without leaving the swarm. The data root and the containers
   * stay.
   */
  async abandon(): Promise<void> {
    await this.end('SIGKILL');
    await endProxies(join(this.dataRoot, 'proxy'));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#daemon === undefined) await this.start().catch(() => undefined);
    await this.shoal('leave', '--force');
    await this.end('SIGTERM');
    await endProxies(join(this.dataRoot, 'proxy'));
    await this.#tellTroubles();
    await rm(this.directory, { recursive: true, force: true });
  }

  /**
   * True if the daemon responds. It tries the socket first, because a `shoal status` process would
   * compete with the starting daemon for CPU.
   */
  async #answers(until: 'status' | 'socket'): Promise<boolean> {
    const socket = connect(this.socketPath);
    try {
      await once(socket, 'connect');
    } catch {
      return false;
    } finally {
      socket.destroy();
    }
    if (until === 'socket') return true;
    const { code, stderr } = await this.shoal('status');
    // The client refuses a daemon that is older than the last release, once that has answered.
    return code === 0 || stderr.includes('runs a release of Shoal before');
  }

  /** Prints the daemon's problems from its log, so that a failing test shows them. */
  async #tellTroubles(): Promise<void> {
    const lines = (await readFile(this.logPath, 'utf8')).split('\n');
    const troubles = lines.filter((line) => !/^$|"level":"(?:info|debug)"/.test(line));
    if (troubles.length > 0)
      console.log(`warnings and errors of the daemon:\n${troubles.join('\n')}`);
    await this.keepLog();
  }

  /** Appends the daemon's log to the file that `SHOAL_E2E_LOGS` names, if it is set. */
  async keepLog(): Promise<void> {
    const { SHOAL_E2E_LOGS: kept = '' } = process.env;
    if (kept !== '') await appendFile(kept, await readFile(this.logPath, 'utf8').catch(() => ''));
  }

  #complaint(): string {
    const tail = readFileSync(this.logPath, 'utf8').split('\n').slice(-20).join('\n');
    return `the daemon does not answer; the end of its log:\n${tail}`;
  }
}

/** Polls `look` until it returns a defined value. @throws with `what` after `limitMs` */
export async function eventually<T>(
  what: string,
  look: () => Promise<T | undefined>,
  limitMs = 30_000,
): Promise<T> {
  const deadlineMs = performance.now() + limitMs;
  // Each poll may start a process, so the interval grows during a long wait.
  for (let pauseMs = 20; ; pauseMs = Math.min(pauseMs * 1.5, 200)) {
    const seen = await look();
    if (seen !== undefined) return seen;
    if (performance.now() > deadlineMs)
      throw new Error(`not within ${String(limitMs)} ms: ${what}`);
    await sleep(pauseMs);
  }
}
