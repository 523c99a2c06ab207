import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';

/** Building these files takes minutes, so they are kept between runs. */
const cache = '/var/cache/shoal-test';

/** The directory that server-tree.sh has filled. */
export async function serverTree(): Promise<string> {
  return await buildOnce('servers', 'server-tree.sh');
}

/** The directory that machine-image.sh has filled. */
export async function machineImage(kind: 'debian' | 'like-ubuntu'): Promise<string> {
  return await buildOnce('machine', 'machine-image.sh', [await serverTree(), kind]);
}

/** The path in the cache of what is built from `inputs`. */
export function cachePath(name: string, inputs: string): string {
  return join(cache, `${name}-${createHash('sha256').update(inputs).digest('hex').slice(0, 12)}`);
}

/**
 * Runs a script that fills a directory of the cache. @returns that directory
 * @param inputs what the result depends on besides the script and its arguments
 */
export async function buildOnce(
  name: string,
  file: string,
  args: readonly string[] = [],
  inputs = '',
): Promise<string> {
  const script = resolve(import.meta.dirname, file);
  const directory = cachePath(name, (await readFile(script, 'utf8')) + args.join() + inputs);
  await mkdir(cache, { recursive: true });
  await promisify(execFile)('flock', [`${directory}.lock`, 'sh', script, directory, ...args], {
    maxBuffer: 16 * 1024 * 1024,
  });
  return directory;
}
