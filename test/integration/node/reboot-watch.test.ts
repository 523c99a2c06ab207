import { mkdir, mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

import { RebootWatch } from '../../../node/daemon/reboot-watch.ts';

const mapping = (path: string, mode = 'r-xp') =>
  `7f00-7f10 ${mode} 00028000 fe:01 1317    ${path}\n`;

test("replaced libraries of the daemon and the proxy count, and Shoal's own upgrade does not", async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'shoal-reboot-'));
  const watch = new RebootWatch({ status: () => ({ pid: 7 }) }, root.path);
  const after = async (file: string, ...lines: string[]) => {
    await mkdir(dirname(join(root.path, file)), { recursive: true });
    await writeFile(join(root.path, file), lines.join(''));
    await watch.refresh();
    return watch.report;
  };
  const harmless = [
    mapping('/usr/lib/shoal/runtime/node (deleted)'),
    mapping('/opt/a.so.d/node (deleted)'),
    mapping('/etc/ld.so.cache (deleted)', 'r--p'),
    mapping('/usr/lib/libz.so.1'),
  ];
  expect(await after('proc/7/maps', ...harmless)).toEqual({
    replacedLibraries: [],
    rebootRequired: false,
  });
  await after(
    'proc/7/maps',
    mapping('/lib/libc.so.6 (deleted)'),
    mapping('/lib/libm.so.6;65a1 (deleted)'),
  );
  await after(
    'proc/self/maps',
    mapping('/lib/libc.so.6.dpkg-new (deleted)'),
    mapping('/lib/ld-2.28.so (deleted)'),
  );
  expect(await after('run/reboot-required')).toEqual({
    replacedLibraries: ['ld-2.28.so', 'libc.so.6', 'libm.so.6'],
    rebootRequired: true,
  });
});
