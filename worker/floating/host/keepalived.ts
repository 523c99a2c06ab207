// The files are small and in /run, so they are read and written synchronously, and a reboot leaves no stale pid.
import { mkdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { readKernelFile } from '../../../common/platform/host-gauges.ts';
import {
  runProgram,
  signalProcess,
  type ProgramFailure,
} from '../../../common/platform/programs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import {
  electedScript,
  keepalivedConfig,
  leaseScript,
  type InstancePlan,
} from '../../dataplane/floating/keepalived-config.ts';
import type { VrrpInstance } from '../port.ts';
import { deadlines } from '../../deadlines.ts';

/** keepalived needs this time after its start to read its configuration and install its signal handlers. */
const startMs = 1000;
const commandMs = 10_000;
const stopMs = 3000;
const stopPollMs = 50;

/** A keepalived with its own configuration and pid files. It logs to syslog. */
export class Keepalived implements VrrpInstance {
  readonly #directory: string;
  readonly #config: string;
  readonly #path: string;

  /** @param path the `PATH` of keepalived, which gets nothing else of the daemon's environment */
  constructor(directory: string, path: string) {
    this.#directory = directory;
    this.#config = `${directory}/keepalived.conf`;
    this.#path = path;
  }

  isRunning(): boolean {
    return this.#pidIn('main.pid') !== undefined;
  }

  async apply(plan: InstancePlan, signal: AbortSignal): Promise<void> {
    const directory = this.#directory;
    const config = keepalivedConfig(plan, directory, shellCommand());
    const isRunning = this.isRunning();
    if (isRunning && this.#read('loaded') === config) return;
    this.#write('lease.sh', leaseScript(plan, directory));
    this.#write('elected.sh', electedScript(directory));
    this.#write('keepalived.conf', config);
    if (isRunning) this.#signal('main.pid', 'SIGHUP');
    else await this.#run('--vrrp', '-p', `${directory}/main.pid`, '-r', `${directory}/vrrp.pid`);
    this.#write('loaded', config);
    await sleep(startMs);
    signal.throwIfAborted();
    if (this.isRunning()) return;
    await this.#run('--config-test');
    throw new ShoalError('unavailable', 'keepalived has exited: see "journalctl -u shoal"');
  }

  renew(priority: number | undefined): void {
    this.#write(
      'lease',
      `${Number.parseInt(readKernelFile('/proc/uptime'), 10) + deadlines.addressLeaseSeconds}\n`,
    );
    if (priority !== undefined) this.#write('priority', `${priority}\n`);
  }

  unconfirmedElection(): string {
    const id = this.#read('elected');
    return id === this.#read('confirmed') ? '' : id;
  }

  confirmElection(id: string): void {
    this.#write('confirmed', id);
  }

  async stop(signal: AbortSignal): Promise<void> {
    const files = ['main.pid', 'vrrp.pid'];
    for (const file of files) this.#signal(file, 'SIGTERM');
    const isAlive = (): boolean => files.some((file) => this.#pidIn(file) !== undefined);
    for (let ms = 0; ms < stopMs && isAlive(); ms += stopPollMs)
      await sleep(stopPollMs, undefined, { signal });
    for (const file of files) this.#signal(file, 'SIGKILL');
    changeFiles(() => rmSync(this.#directory, { recursive: true, force: true }));
  }

  async #run(...args: readonly string[]): Promise<void> {
    const options = { cwd: '/', env: { PATH: this.#path }, timeout: commandMs };
    try {
      await runProgram('keepalived', ['-f', this.#config, ...args], options);
    } catch (cause) {
      const { stderr = '', code } = cause as ProgramFailure;
      const reason = stderr.trim().split('\n')[0] || `code ${String(code)}`;
      throw new ShoalError('unavailable', `keepalived does not start: ${reason}`, { cause });
    }
  }

  /** A pid may be stale, so the process must name this instance's configuration. */
  #pidIn(file: string): number | undefined {
    const pid = Number(this.#read(file));
    return readKernelFile(`/proc/${pid}/cmdline`).includes(`\0-f\0${this.#config}\0`)
      ? pid
      : undefined;
  }

  #signal(file: string, name: NodeJS.Signals): void {
    const pid = this.#pidIn(file);
    if (pid !== undefined) signalProcess(pid, name);
  }

  #read(name: string): string {
    return readKernelFile(`${this.#directory}/${name}`);
  }

  #write(name: string, text: string): void {
    if (this.#read(name) === text) return;
    changeFiles(() => {
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      writeFileSync(`${this.#directory}/next`, text, { mode: 0o600 });
      renameSync(`${this.#directory}/next`, `${this.#directory}/${name}`);
    });
  }
}

/** keepalived 2.3 disables a script whose path contains a symbolic link. */
function shellCommand(): string {
  const path = realpathSync('/bin/sh');
  return path.endsWith('/busybox') ? `${path} sh` : path;
}

function changeFiles(change: () => void): void {
  try {
    change();
  } catch (cause) {
    const message = `cannot change the files of keepalived: ${(cause as Error).message}`;
    throw new ShoalError('unavailable', message, { cause });
  }
}
