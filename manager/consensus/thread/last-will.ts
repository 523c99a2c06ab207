import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import type { TransportConfig } from '../transport/config.ts';

/** Where this manager is reached, and the port on which managers listen for each other. */
interface WillConfig {
  readonly advertise: string;
  readonly listen: Pick<TransportConfig['listen'], 'port'>;
}

/**
 * Not SIGTERM, which may go to all processes of a service at once. The shell is handed from one dying thread to the next, and each sends the signal again, which
 * would end `ss` before it has done its work.
 */
const will = `trap 'trap "" USR1; exec ss --kill --tcp state connected "$1"' USR1; read -r never`;

/**
 * Ends the connections between this manager and the others as soon as its process is killed. By itself the kernel frees all memory first, 60 to 300 ms for half
 * a gigabyte, and so long the others take a dead leader for a silent one.
 *
 * The kernel tells a shell, which does nothing else, that the thread that started it is gone (`PR_SET_PDEATHSIG`). The last thread to go frees the memory
 * first, and any may be the last: so main and consensus leave a will each. The others learn of it later where the shell's programs (of util-linux and iproute2) or
 * the right to it are missing, and where the address is another one since, or managers are reached under others than they have.
 */
export class LastWill implements AsyncDisposable {
  readonly #shell: ChildProcess | undefined;

  /** Only the calling thread can wait for the shell: one that ends without disposing of it leaves a zombie until the process ends. */
  constructor({ advertise, listen: { port } }: WillConfig) {
    const host = advertise.slice(0, advertise.lastIndexOf(':'));
    const filter = `src ${host} and ( sport = :${port} or dport = :${port} )`;
    const args = ['--pdeathsig', 'USR1', 'sh', '-c', will, 'shoal-last-will', filter];
    const stdio: StdioOptions = ['pipe', 'ignore', 'ignore'];
    try {
      this.#shell = spawn('setpriv', args, { stdio, cwd: '/', detached: true });
    } catch {
      // There is no memory for it.
      return;
    }
    this.#shell.on('error', () => undefined);
    this.#shell.unref();
  }

  /** Twice is harmless. */
  async [Symbol.asyncDispose](): Promise<void> {
    const shell = this.#shell;
    if (shell?.pid === undefined || shell.exitCode !== null || shell.signalCode !== null) return;
    shell.ref();
    shell.kill('SIGKILL');
    await once(shell, 'exit');
  }
}
