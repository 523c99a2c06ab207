import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';

import { isLongRun } from '../../lib/long-run.ts';

/** The exit code and output of a command, without trailing newlines. */
export interface CommandResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** A stock Docker client of this machine. */
export interface DockerClient {
  /** Path of the `docker` executable. */
  readonly program: string;
  /** The client's version, such as 28.2.2. */
  readonly version: string;
}

const named = process.env['SHOAL_TEST_CLIENT'] ?? '';
const places = named === '' ? ['/usr/local/bin/docker', '/usr/bin/docker'] : [named];
const commandLimitMs = 120_000;

/**
 * The stock clients to test with: the program that SHOAL_TEST_CLIENT names, or else the first one found, and in a long run one of each
 * version. test/run.sh installs one.
 */
export function findDockerClients(): readonly DockerClient[] {
  const found = new Map<string, DockerClient>();
  for (const program of places.filter((path) => existsSync(path))) {
    const text = execFileSync(program, ['--version'], { encoding: 'utf8' });
    const version = /version ([\d.]+)/.exec(text)?.[1] ?? 'unknown';
    if (!found.has(version)) found.set(version, { program, version });
    if (!isLongRun) break;
  }
  if (found.size === 0) throw new Error(`there is no Docker client at ${places.join(' or ')}`);
  const names = [...found.values()].map(({ program, version }) => `${program} (${version})`);
  console.log(`docker clients: ${names.join(', ')}`);
  return [...found.values()];
}

/**
 * Runs a program until it exits, or kills its process group after `limitMs`. A non-zero exit code
 * is returned, not thrown.
 */
export async function runCommand(
  command: readonly string[],
  environment: Readonly<Record<string, string>>,
  limitMs: number = commandLimitMs,
): Promise<CommandResult> {
  const [program = '', ...args] = command;
  const child = spawn(program, args, {
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name].setEncoding('utf8');
    child[name].on('data', (chunk: string) => {
      output[name] += chunk;
    });
  }
  const timer = setTimeout(() => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
      // A process outside the group may hold the pipes, such as the master of a shared SSH connection.
      child.stdout.destroy();
      child.stderr.destroy();
    } catch (error) {
      // The program has just exited, and its last output is still being read.
      if (error.code !== 'ESRCH') throw error;
    }
  }, limitMs);
  const [code] = (await once(child, 'close')) as [number | null];
  clearTimeout(timer);
  const { stdout, stderr } = output;
  if (code === null) throw new Error(`${command.join(' ')} was killed: ${stdout}${stderr}`);
  return { code, stdout: stdout.trimEnd(), stderr: stderr.trimEnd() };
}

/** Returns a command's output. @throws with its error output unless it exited with 0 */
export function outputOf(result: CommandResult): string {
  if (result.code === 0) return result.stdout;
  throw new Error(`exit code ${String(result.code)}: ${result.stdout}\n${result.stderr}`);
}
