import { mkdir, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir, totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

import { KernelMemory } from '../../../../common/platform/host-memory.ts';

const slice = 'sys/fs/cgroup/system.slice';

test('reads this host', () => {
  expect(new KernelMemory().read().totalBytes).toBe(totalmem());
  expect(new KernelMemory().units()).toEqual([]);
  expect(new KernelMemory('/missing').read()).toBeUndefined();
});

test('counts the page cache as available, unless it is protected', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'shoal-memory-'));
  for (const [path, text] of Object.entries({
    'proc/meminfo': 'MemTotal: 100 kB\nMemFree: 1 kB\nMemAvailable: 50 kB\n',
    'proc/pressure/memory': 'some avg10=12.50 avg60=1.00\nfull avg10=3.00 avg60=0.00\n',
    'proc/self/cgroup': '0::/system.slice/shoal.service\n',
    'sys/fs/cgroup/user.slice/memory.events': 'oom 0\noom_kill 1\n',
    [`${slice}/memory.events`]: 'oom 2\noom_kill 5\n',
    [`${slice}/memory.min`]: 'max\n',
    [`${slice}/shoal.service/memory.min`]: '5000\n',
    [`${slice}/shoal.service/memory.current`]: '9100\n',
    [`${slice}/shoal.service/memory.stat`]:
      'inactive_file 2000\nactive_file 4000\nslab_reclaimable 100\n',
  })) {
    await mkdir(dirname(join(root.path, path)), { recursive: true });
    await writeFile(join(root.path, path), text);
  }
  const memory = new KernelMemory(root.path);
  expect(memory.units()).toMatchObject([
    { unit: 'shoal.service', minBytes: 5000, fixedBytes: 3000 },
  ]);
  expect(memory.runOomKiller()).toBe(true);
  expect(await readFile(join(root.path, 'proc/sysrq-trigger'), 'utf8')).toBe('f');
  expect(memory.read()).toEqual({
    totalBytes: 102_400,
    availableBytes: 49_200,
    freeSwapBytes: 0,
    stalledPercent: 12.5,
    kills: 6,
    limitHits: 2,
  });
  await writeFile(join(root.path, slice, 'shoal.service/memory.min'), '0');
  expect(memory.runOomKiller()).toBe(false);
});
