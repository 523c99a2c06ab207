import { AsyncLocalStorage, createHook } from 'node:async_hooks';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { EngineTreeHost } from '../../../../worker/volumes/platform/trees/engine-tree-host.ts';

test('seeding a pair, which may hold writes, occupies at most one thread of the pool', async () => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-seed-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const volumes = { storage: async () => ({ root, securityOptions: [] }) };
  const host = new EngineTreeHost({ volumes, fallback: root, clock: { wallMs: () => 0 } });
  const common = { uid: 0, gid: 0, data: new Uint8Array(1) };
  const pending = new Set<number>();
  const seeding = new AsyncLocalStorage();
  let most = 0;
  const hook = createHook({
    init(id, type) {
      if (seeding.getStore() && type.startsWith('FSREQ'))
        most = Math.max(most, pending.add(id).size);
    },
    before: (id) => void pending.delete(id),
  }).enable();
  onTestFinished(() => void hook.disable());
  const files = ['a', 'b', 'c', 'd', 'e'].map((path) => ({
    ...common,
    kind: 'file',
    path,
    mode: 0o644,
  }));
  const top = { ...common, kind: 'directory', path: '', mode: 0o755 };
  const volume = { name: 'db', directory: join(root, '_data'), pairId: 'pair' };
  await seeding.run(true, () => host.seed(volume, [top, ...files], new AbortController()));
  expect([most, readdirSync(volume.directory).length]).toEqual([1, 5]);
});
