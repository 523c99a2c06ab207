import { cp, mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { bundleAll } from '../../../deploy/bundle/bundle.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));

/** Installs the package into `folder`: the launcher, the bundle, and the running Node.js binary. Returns the launcher. */
export async function installClient(folder: string): Promise<string> {
  await mkdir(join(folder, 'package', 'cli'), { recursive: true });
  await cp(join(root, 'cli', 'shoal'), join(folder, 'package', 'cli', 'shoal'));
  await cp(join(root, 'package.json'), join(folder, 'package', 'package.json'));
  await bundleAll(join(folder, 'package', 'build'));
  for (const arch of ['x64', 'arm64']) {
    const node = join(folder, 'package', 'node_modules', `node-linux-${arch}`);
    await mkdir(join(node, 'bin'), { recursive: true });
    await writeFile(join(node, 'package.json'), `{\n  "version": "${process.versions.node}"\n}\n`);
    await symlink(process.execPath, join(node, 'bin', 'node'));
  }
  return join(folder, 'package', 'cli', 'shoal');
}
