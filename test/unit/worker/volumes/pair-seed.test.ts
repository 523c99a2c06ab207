import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { EngineTreeHost } from '../../../../worker/volumes/platform/trees/engine-tree-host.ts';

test('seeding a pair, which may hold writes, occupies at most two threads', async () => {
  const root = mkdtempSync(join(tmpdir(), 'shoal-seed-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const volumes = { storage: async () => ({ root, securityOptions: [] }) };
  const host = new EngineTreeHost({ volumes, fallback: root, clock: { wallMs: () => 0 } });
  const common = { uid: 0, gid: 0, data: new Uint8Array(1) };
  const writing = new Set<string>();
  let most = 0;
  // The writing of a file begins with its path, and ends with its mode.
  const files = ['a', 'b', 'c', 'd', 'e'].map((name) => ({
    ...common,
    kind: 'file',
    get path() {
      most = Math.max(most, writing.add(name).size);
      return name;
    },
    get mode() {
      writing.delete(name);
      return 0o644;
    },
  }));
  const top = { ...common, kind: 'directory', path: '', mode: 0o755 };
  const volume = { name: 'db', directory: join(root, '_data'), pairId: 'pair' };
  await host.seed(volume, [top, ...files], new AbortController().signal);
  expect([most, readdirSync(volume.directory).length]).toEqual([2, 5]);
});
