import type { RunningProgram } from '../../../../common/platform/programs.ts';
import { awaitSignal } from '../../../../common/run/await-signal.ts';
import { collectText, sshFailed, SshLogins, stop } from '../../../platform/ssh-logins.ts';
import { printable } from '../../../render/text.ts';
import { lastLine, loginFailure, shellWord, SshError } from '../../ssh-port.ts';

/** The user at a terminal. */
export interface PasswordPrompt {
  readonly readSecret: (prompt: string, signal: AbortSignal) => Promise<string>;
  /** The command's signal. A question outlives the connection that caused it. */
  readonly signal: AbortSignal;
}

/** What sudo prints to ask for the password, and what its command prints first. */
const promptMark = 'shoal-sudo-password:';
const rootMark = 'shoal-sudo-done';
const triesMax = 3;

/**
 * Logins that run every script through sudo on the hosts where sudo wants a password. A password is written to standard input only
 * in response to sudo's prompt, and the script's own input only after sudo has started the script.
 */
export class SudoLogins extends SshLogins {
  readonly #prompt: PasswordPrompt | undefined;
  readonly #probes = new Map<string, Promise<void>>();
  readonly #passwords = new Map<string, string>();
  #lastProbe: Promise<unknown> = Promise.resolve();

  constructor(commandLine: string | undefined, prompt: PasswordPrompt | undefined) {
    super(commandLine);
    this.#prompt = prompt;
  }

  needsPassword(destination: string): boolean {
    return this.#passwords.has(destination);
  }

  override async start(
    destination: string,
    script: string,
    signal: AbortSignal,
  ): Promise<RunningProgram> {
    if (this.#prompt !== undefined)
      await awaitSignal(
        this.#probes.get(destination) ?? this.#queueProbe(destination, this.#prompt),
        signal,
      );
    const password = this.#passwords.get(destination);
    if (password === undefined) return await super.start(destination, script, signal);
    const child = await super.start(
      destination,
      throughSudo(`read -r _ || exit; ${script}`),
      signal,
    );
    await answerSudo(
      child,
      destination,
      async (tries) => (tries === 0 ? password : undefined),
      signal,
    );
    // The script waits for this line, so none of its output precedes the caller's listeners.
    child.stdin.write('\n');
    return child;
  }

  /** Probes take turns, so that the questions of ssh and sudo do not mix. A refusal is final, or each poll would ask again. */
  #queueProbe(destination: string, prompt: PasswordPrompt): Promise<void> {
    const probe = this.#lastProbe.then(() => this.#probe(destination, prompt));
    this.#probes.set(destination, probe);
    this.#lastProbe = probe.catch((error: unknown) => {
      if (!isSudoRefusal(error)) this.#probes.delete(destination);
    });
    return probe;
  }

  async #probe(destination: string, { readSecret, signal }: PasswordPrompt): Promise<void> {
    const script = `if [ "$(id -u)" = 0 ]; then echo ${rootMark} >&2; else ${throughSudo('true')}; fi`;
    const child = await super.start(destination, script, signal);
    const [otherHost, otherPassword = ''] = [...this.#passwords].at(-1) ?? [];
    const typed: string[] = [];
    const ask = async (tries: number): Promise<string | undefined> => {
      if (tries === triesMax) return undefined;
      const offers = tries === 0 && otherHost !== undefined;
      const question = `${tries === 0 ? '' : 'Wrong password. '}sudo password for ${destination}${offers ? ` (Enter: as for ${otherHost})` : ''}: `;
      typed.unshift(
        (await readSecret(printable(question), signal)) || (offers ? otherPassword : ''),
      );
      return typed[0];
    };
    try {
      child.stdout.resume();
      await answerSudo(child, destination, ask, signal);
      if (typed[0] !== undefined) this.#passwords.set(destination, typed[0]);
    } catch (error) {
      // A user without sudo may still have the daemon's socket.
      if (typed.length > 0 || !isSudoRefusal(error)) throw error;
    } finally {
      stop(child);
    }
  }
}

function isSudoRefusal(error: unknown): boolean {
  return error instanceof SshError && error.failure === 'noSudo';
}

/** `-k` neither uses nor leaves cached credentials. */
function throughSudo(script: string): string {
  return `LC_ALL=C exec sudo -k -S -p ${promptMark} sh -c ${shellWord(`echo ${rootMark} >&2; ${script}`)}`;
}

/**
 * Answers sudo's prompts until its command has started.
 * @param password gets the number of rejected passwords, and returns undefined to give up
 */
async function answerSudo(
  child: RunningProgram,
  destination: string,
  password: (tries: number) => Promise<string | undefined>,
  signal: AbortSignal,
): Promise<void> {
  const stderr = collectText(child.stderr);
  const started = Promise.withResolvers<void>();
  const wrong = new SshError(destination, 'noSudo', 'the sudo password is wrong');
  let tries = 0;
  const onData = (): void => {
    if (stderr().includes(`${rootMark}\n`)) started.resolve();
    else if (stderr().split(promptMark).length - 1 > tries)
      password(tries++).then(
        (text) => (text === undefined ? started.reject(wrong) : child.stdin.write(`${text}\n`)),
        started.reject,
      );
  };
  child.stderr.on('data', onData);
  child.on('close', (code) => {
    const said = lastLine(stderr().replaceAll(promptMark, '\n'));
    if (code === sshFailed) started.reject(loginFailure(destination, said));
    else if (/incorrect (?:password|authentication)/.test(said)) started.reject(wrong);
    else started.reject(new SshError(destination, 'noSudo', `sudo failed: ${said}`));
  });
  try {
    await awaitSignal(started.promise, signal);
  } catch (error) {
    stop(child);
    throw error;
  } finally {
    child.stderr.off('data', onData);
  }
}
