import { Socket } from 'node:net';
import { startProgram, type RunningProgram } from '../../../common/platform/programs.ts';
import { refused } from '../../../common/pure/errors.ts';
import { invariant } from '../../../common/pure/invariant.ts';

const errorTextLength = 16_384;
export const systemEnv: NodeJS.ProcessEnv = {
  PATH: '/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin',
  LC_ALL: 'C',
};

/**
 * Runs in new mount, PID and network namespaces, in the volume's directory. It builds a root that
 * holds the system's programs read-only and that directory as /volume, and runs its arguments there.
 * The first argument names the directory for /scratch. It is opened first, because it may be below /tmp.
 */
const enterRoot = `set -e
[ -z "$1" ] || exec 9< "$1"
mount -n -t tmpfs -o size=1m,mode=755 shoal /tmp
mkdir /tmp/volume /tmp/proc /tmp/dev
: > /tmp/dev/null
mount -n --no-canonicalize --bind -o "$0,nodev,nosuid,noexec" . /tmp/volume
[ -z "$1" ] || mount -n --no-canonicalize --bind -o nodev,nosuid,noexec,X-mount.mkdir /proc/self/fd/9 /tmp/scratch
exec 9<&-
shift
for path in /usr /bin /sbin /lib /lib64; do
  if [ -L $path ]; then links="$links $path"
  elif [ -d $path ]; then mount -n --bind -o ro,nodev,X-mount.mkdir $path /tmp$path
  fi
done
[ -z "$links" ] || cp -P $links /tmp
mount -n -t proc -o ro,subset=pid proc /tmp/proc 2> /dev/null || mount -n -t proc -o ro proc /tmp/proc
exec chroot /tmp "$@"`;

export interface ConfinedCommand {
  /** The only directory of the host's data that the script can reach. It is the script's working directory. */
  readonly directory: string;
  readonly access: 'ro' | 'rw';
  /** A directory of the daemon's own, which the script can write to as /scratch. */
  readonly scratch?: string;
  /** A fixed shell script, which gets `args` as its arguments. */
  readonly script: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

export interface ProcessEnd {
  /** Undefined if a signal ended the process. */
  readonly exitCode: number | undefined;
  /** The last lines of its standard error. */
  readonly errors: readonly string[];
}

/**
 * A script that sees one directory, so that neither a symbolic link nor a path from another node
 * leads out of it. The kernel kills all its processes when the daemon dies. Disposing it kills them too.
 */
export class ConfinedProcess implements AsyncDisposable {
  readonly pid: number | undefined;
  readonly #child: RunningProgram;
  readonly #ended: Promise<number | Error | undefined>;
  readonly #signal: AbortSignal;
  #errorText = '';

  constructor(
    { directory, access, scratch = '', script, args, env }: ConfinedCommand,
    signal: AbortSignal,
  ) {
    signal.throwIfAborted();
    const unshare = ['unshare', '--mount', '--propagation=slave', '--net', '--pid', '--kill-child'];
    const inner = [scratch, 'sh', '-c', `cd /volume || exit; ${script}`, 'sh', ...args];
    const command = ['--pdeathsig=KILL', ...unshare, 'sh', '-c', enterRoot, access, ...inner];
    this.#signal = signal;
    const stdio = Array<'pipe'>(4).fill('pipe');
    this.#child = startProgram('setpriv', command, { cwd: directory, env, stdio });
    this.pid = this.#child.pid;
    const kill = (): void => {
      this.#kill();
    };
    signal.addEventListener('abort', kill, { once: true });
    this.#ended = this.#child.ended.finally(() => {
      signal.removeEventListener('abort', kill);
    });
    // A program that exits early closes its pipes; its exit code says why.
    for (const pipe of this.#child.stdio) pipe?.on('error', () => undefined);
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#errorText = (this.#errorText + text).slice(-errorTextLength);
    });
  }

  /** The end of its standard error so far. */
  get errorText(): string {
    return this.#errorText;
  }

  /** The socket behind the script's file descriptor 0, 1 or 3. */
  pipe(descriptor: 0 | 1 | 3): Socket {
    const pipe = this.#child.stdio[descriptor];
    invariant(pipe instanceof Socket, 'the pipes of a child process are sockets');
    return pipe;
  }

  /** Resolves once every process has ended and its output has been read. @throws the signal's reason */
  async ended(): Promise<ProcessEnd> {
    const end = await this.#ended;
    this.#signal.throwIfAborted();
    if (end instanceof Error) throw refused(`cannot start a process: ${end.message}`);
    return { exitCode: end, errors: this.#errorText.split('\n').filter((line) => line !== '') };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#kill();
    await this.#ended;
  }

  /** Standard error stays open: its end shows that the last process is gone. */
  #kill(): void {
    this.#child.kill('SIGKILL');
    for (const descriptor of [0, 1, 3]) this.#child.stdio[descriptor]?.destroy();
  }
}
