import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';

import type { Servers } from '../../integration/testbed/servers.ts';
import { root } from '../../tidy/repository.ts';
import { outputOf, runCommand } from '../lib/clients.ts';

const buildLimitMs = 240_000;
export const password = 'open sesame';

/** Runs a command on a terminal of the laptop, types the password, and agrees to everything. */
export async function onTerminal(
  bed: Servers,
  command: string,
): Promise<{ code: number; text: string }> {
  const [program = '', ...prefix] = bed.outside;
  const child = spawn(program, [...prefix, 'script', '-qec', command, '/dev/null']);
  let text = '';
  child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
    text += chunk;
    if (/sudo password for .*: $/.test(text)) child.stdin.write(`${password}\r`);
    if (/\[y\/n\] $/i.test(text)) child.stdin.write('y\r');
  });
  const [code] = await once(child, 'close');
  return { code, text };
}

/** Builds the Debian package into the servers' share, and unpacks it on the laptop, where `shoal` is then on the PATH. */
export async function installOnLaptop(bed: Servers): Promise<void> {
  const build = [process.execPath, join(root, 'deploy/package/main.ts'), bed.share];
  // Every build writes the checkout's build/, so files that run side by side take turns.
  outputOf(await runCommand(['flock', join(root, 'deploy'), ...build], {}, buildLimitMs));
  const files = join(bed.home, 'root');
  outputOf(await bed.laptop('dpkg-deb', '-x', globSync(join(bed.share, '*.deb')).join(), files));
  await symlink(join(files, 'usr/bin/shoal'), join(bed.home, 'bin/shoal'));
}
