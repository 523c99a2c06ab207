// Builds build/, which an installed package runs.
import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import { buildProgram, exitCodeHelp } from '../../cli/program.ts';
import { renderManPage } from '../../cli/render/man-page.ts';
import { packageVersion } from '../../common/platform/package-version.ts';
import { bundleAll } from './bundle.ts';

const root = resolve(import.meta.dirname, '..', '..');
await bundleAll(join(root, 'build'));
await writeFile(join(root, 'build', 'shoal.1'), manPage());

function manPage(): string {
  const ignore = (): void => undefined;
  const program = buildProgram({ out: ignore, err: ignore, run: () => Promise.resolve() });
  const printHelp = [...process.execArgv, join(root, 'node/daemon/print-help.ts')];
  return renderManPage({
    tree: program.describe(),
    version: packageVersion(),
    daemonHelp: execFileSync(process.execPath, printHelp, { encoding: 'utf8' }),
    exitCodeHelp,
  });
}
