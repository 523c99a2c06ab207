// Replays logs and snapshots that version 1 wrote. These files are never regenerated.
//
// `v1-log` sets every field of every facet, and its last entry holds version 1's checksum. The checksum hashes property names, so renaming a
// stored field or a row's property fails here. In `v1-upgraded-nodes-log` nodes report fields that version 1 keeps as unknown bytes.
import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { captureSnapshot } from '../../../../manager/store/snapshot.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { Store } from '../../../../manager/store/store.ts';

/** Reads a golden file, in which each line encodes one log entry or one snapshot chunk. */
async function linesOf(name: string): Promise<string[]> {
  const url = new URL(`../../../testdata/store/${name}.hex`, import.meta.url);
  return (await readFile(url, 'utf8')).trimEnd().split('\n');
}

function bytesOf(line: string): Uint8Array {
  return new Uint8Array(Buffer.from(line, 'hex'));
}

function hexOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex');
}

/**
 * Replays the entries into a store. The last entry holds the leader's checksum of the state before
 * it.
 */
function replay(log: readonly string[]): Store {
  const store = new Store();
  const results = log.map((line, at) =>
    store.apply({ index: at + 1, term: 1, data: bytesOf(line) }),
  );
  const compared = results.at(-1)?.compared;
  expect(compared?.leader.index).toBe(log.length - 1);
  expect(compared?.own).toEqual(compared?.leader);
  return store;
}

function snapshotOf(store: Store): string[] {
  const cut = captureSnapshot(store);
  const records: string[] = [];
  while (!cut.isDone) records.push(hexOf(cut.encodeSlice(1)));
  return records;
}

/** Compares what `store` writes with `golden`, and shows only the records that differ. */
function expectSnapshot(store: Store, golden: readonly string[]): void {
  const written = snapshotOf(store);
  expect(written.filter((record, at) => record !== golden[at])).toEqual(
    golden.filter((record, at) => record !== written[at]),
  );
}

describe.each(['v1', 'v1-upgraded-nodes'])('what version 1 wrote (%s)', (name) => {
  it('into its log comes to the state that it had', async () => {
    const store = replay(await linesOf(`${name}-log`));
    expectSnapshot(store, await linesOf(`${name}-snapshot`));
  });

  it('as a snapshot is read, and written as it was', async () => {
    const records = await linesOf(`${name}-snapshot`);
    const installer = new SnapshotInstaller();
    for (const record of records) installer.feed(bytesOf(record));
    while (installer.step(100));
    const store = new Store();
    store.replace(installer.finish());
    expectSnapshot(store, records);
    expect(store.check).toEqual(replay(await linesOf(`${name}-log`)).check);
  });
});
