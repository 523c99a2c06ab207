import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { copyHost } from '../../../cli/commands/compose/platform/copy-host.ts';

test('compose cp unpacks an archive whose stream ends after tar has exited', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'shoal-copy-'));
  await writeFile(join(folder.path, 'from'), 'rows');
  async function* late() {
    yield* copyHost.pack(join(folder.path, 'from'), 'from');
    await sleep(500);
  }
  await copyHost.unpack(late(), join(folder.path, 'to'), false);
  expect(await readFile(join(folder.path, 'to'), 'utf8')).toBe('rows');
});
