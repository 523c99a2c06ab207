import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { promisify } from 'node:util';

import { endOf, hasEnded } from './processes.ts';

const endLimitMs = 30_000;

/** The output of a command that ran in the namespaces. */
export interface InsideResult {
  readonly stdout: string;
  readonly stderr: string;
}

/** Commands of `sh` that are run in the namespaces as root, with `set -e`. */
interface HolderScript {
  /** The script that sets up the new namespaces. `$1` is the host name. */
  readonly setUp: string;
  /** The script that runs before the namespaces are removed. `$2` is `atEndArgument`. */
  readonly atEnd?: string;
  readonly atEndArgument?: string;
}

/**
 * Private network, UTS and mount namespaces. A small holder process owns them and exits with this
 * process, which removes their interfaces, addresses, firewall rules and mounts.
 */
export class Namespaces {
  readonly #holder: ChildProcess;

  private constructor(holder: ChildProcess) {
    this.#holder = holder;
  }

  /** Creates the namespaces and their holder process. Needs root, `ip`, `nsenter` and `unshare`. */
  static async hold(hostname: string, script: HolderScript): Promise<Namespaces> {
    const { setUp, atEnd = '', atEndArgument = '' } = script;
    const text = `set -e\nhostname "$1"\nip link set lo up\n${setUp}\necho ready\ncat >/dev/null\n${atEnd}`;
    const command = ['sh', '-c', text, 'holder', hostname, atEndArgument];
    const holder = spawn('unshare', ['--net', '--uts', '--mount', '--', ...command], {
      stdio: ['pipe', 'pipe', 'pipe'],
      detached: true,
    });
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    let complaint = '';
    holder.stdout.once('data', () => {
      resolve();
    });
    holder.stderr.on('data', (chunk: Uint8Array) => {
      complaint += Buffer.from(chunk).toString();
    });
    holder.once('error', reject);
    holder.once('exit', () => {
      reject(new Error(`cannot make namespaces: ${complaint}`));
    });
    await promise;
    return new Namespaces(holder);
  }

  /** The pid of the process that holds the namespaces. */
  get pid(): number {
    return this.#holder.pid ?? 0;
  }

  /** The command prefix that runs a command inside the namespaces. */
  get inside(): readonly string[] {
    return ['nsenter', '-t', String(this.pid), '-n', '-u', '-m', '--'];
  }

  /** Runs a command inside the namespaces. @throws unless it exits with 0 within `limitMs` */
  async exec(command: string, args: readonly string[], limitMs = 30_000): Promise<InsideResult> {
    const [program = '', ...prefix] = this.inside;
    return await promisify(execFile)(program, [...prefix, command, ...args], {
      timeout: limitMs,
      maxBuffer: 16 * 1024 * 1024,
    });
  }

  /** Releases the namespaces; nothing else may still run inside. Idempotent. */
  async end(): Promise<void> {
    if (hasEnded(this.#holder)) return;
    this.#holder.stdin?.end();
    await endOf(this.#holder, endLimitMs);
    this.#holder.kill('SIGKILL');
  }
}
