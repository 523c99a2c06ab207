import { mkdtempDisposable } from 'node:fs/promises';
import { expect, test } from 'vitest';
import {
  ConfinedProcess,
  systemEnv as env,
} from '../../../../worker/volumes/platform/confined-process.ts';
import { watchWrites } from '../../../../worker/volumes/platform/watch-writes.ts';

test("the writes of a confined script's programs are counted", async ({ signal }) => {
  // Unlike /tmp, this is never a tmpfs, whose writes the kernel does not count.
  await using folder = await mkdtempDisposable('/var/tmp/shoal-writes-');
  const script = 'yes | head -c 4000000 > file; read -r _';
  const command = { directory: folder.path, access: 'rw', script, args: [], env };
  await using child = new ConfinedProcess(command, signal);
  let written = 0;
  using _ = watchWrites(child.pid, (bytes) => (written += bytes));
  await expect.poll(() => written, { timeout: 30_000 }).toBeGreaterThanOrEqual(4_000_000);
});
