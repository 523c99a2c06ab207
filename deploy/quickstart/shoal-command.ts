import { once } from 'node:events';
import { join, relative } from 'node:path';

import { startProgram } from '../../common/platform/programs.ts';
import type { Settings } from './settings.ts';

/** The directory in which the user typed `npm start`. */
const userDirectory = process.env['INIT_CWD'] ?? process.cwd();

/**
 * Prints a `shoal` command and runs it in the user's directory.
 * @throws if the command fails; the command has printed the reason
 */
export async function shoal(settings: Settings, args: readonly string[]): Promise<void> {
  say(`$ ${[commandName(settings), ...args.map(quoted)].join(' ')}`);
  const child = startProgram(join(settings.root, 'cli', 'shoal'), args, {
    cwd: userDirectory,
    env: settings.environment,
    stdio: ['inherit', 'inherit', 'inherit'],
  });
  await once(child, 'exit');
  if (child.exitCode !== 0) throw new Error(`"shoal ${args[0] ?? ''}" failed: see above`);
}

/** Returns the `shoal` command as the user must type it, with the socket if it is not the default. */
export function commandName(settings: Settings): string {
  const isDefault = settings.socketPath === '/var/run/shoal.sock';
  return `${typedPath(join(settings.root, 'cli', 'shoal'))}${isDefault ? '' : ` -H unix://${settings.socketPath}`}`;
}

/** Returns an absolute path as the user must type it. */
export function typedPath(absolute: string): string {
  const path = relative(userDirectory, absolute);
  return path.startsWith('.') ? path : `./${path}`;
}

function quoted(word: string): string {
  return /^[\w./:=@,-]+$/.test(word) ? word : `'${word}'`;
}

/** Prints lines for the user. */
export function say(...lines: readonly string[]): void {
  process.stdout.write(lines.map((line) => `${line}\n`).join(''));
}
