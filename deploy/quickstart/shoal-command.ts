import { spawn } from 'node:child_process';
import { join, relative } from 'node:path';

import type { Settings } from './settings.ts';

/**
 * Prints a `shoal` command and runs it. `input` goes to its standard input and is not printed.
 * @throws if the command fails; the command has printed the reason
 */
export async function shoal(
  settings: Settings,
  args: readonly string[],
  input = '',
): Promise<void> {
  const program = join(settings.root, 'cli', 'shoal');
  say(`$ ${[commandName(settings), ...args.map(quoted)].join(' ')}`);
  const { promise, resolve, reject } = Promise.withResolvers<number | null>();
  const child = spawn(program, args, {
    env: settings.environment,
    stdio: ['pipe', 'inherit', 'inherit'],
  });
  // A command that exits without reading its input is reported by its exit code.
  child.stdin.on('error', () => undefined).end(input);
  child.once('error', reject);
  child.once('exit', resolve);
  const code = await promise;
  if (code !== 0) throw new Error(`"shoal ${args[0] ?? ''}" failed: see above`);
}

/**
 * Returns the `shoal` command as the user must type it in the current directory, with the socket if
 * it is not the default.
 */
export function commandName(settings: Settings): string {
  const path = relative(
    process.env['INIT_CWD'] ?? process.cwd(),
    join(settings.root, 'cli', 'shoal'),
  );
  const isDefault = settings.socketPath === '/var/run/shoal.sock';
  return `${path.startsWith('.') ? path : `./${path}`}${isDefault ? '' : ` -H unix://${settings.socketPath}`}`;
}

function quoted(word: string): string {
  return /^[\w./:=@,-]+$/.test(word) ? word : `'${word}'`;
}

/** Prints lines for the user. */
export function say(...lines: readonly string[]): void {
  process.stdout.write(lines.map((line) => `${line}\n`).join(''));
}
