// Builds the `shoal` that tests on real hosts run. As a program, it prints the path for SHOAL_TEST_PROGRAM.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { installClient } from './bench/cli/install.ts';

/** Each tier or suite has its own folder, so that one may start while another runs. @returns the launcher */
export async function buildProgram(name: string): Promise<string> {
  const folder = join(import.meta.dirname, '../node_modules/.cache/program', name);
  await rm(folder, { recursive: true, force: true });
  return await installClient(folder);
}

if (import.meta.main) console.log(await buildProgram('hosts'));
