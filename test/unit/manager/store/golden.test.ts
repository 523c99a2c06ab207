// Replays logs and snapshots that version 1 wrote. These files are never regenerated.
//
// `v1-log` sets every field of every facet, and its last entry holds version 1's checksum. The checksum hashes property names, so renaming a
// stored field or a row's property fails here. In `v1-upgraded-nodes-log` nodes report fields that version 1 keeps as unknown bytes.
import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { minLevelOf } from '../../../../manager/store/min-level.ts';
import { captureSnapshot } from '../../../../manager/store/snapshot.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { Store } from '../../../../manager/store/store.ts';
import { decodeBatch, type PutValue } from '../../../../proto/gen/changeset.ts';
import { codecOf, filledMessage, messageSchema, type AnyMessage } from '../../../lib/contract.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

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

/** For each field below message `name` that `released` lacks: its path, and a message in which only that field is set. */
function* newFields(name: string, released: AnyMessage): Generator<[string, AnyMessage]> {
  const { create, encode } = codecOf(name);
  for (const member of messageSchema(name).members) {
    if (member.kind !== 'field') continue;
    const { name: field, type, shape } = member.field;
    if (encode(create({ [field]: released[field] })).length === 0) {
      yield [field, create({ [field]: filledMessage(name)[field] })];
    } else if (type.kind === 'message') {
      const [inner] = [released[field]].flat() as [AnyMessage];
      for (const [path, value] of newFields(type.name, inner))
        yield [`${field}.${path}`, create({ [field]: shape === 'repeated' ? [value] : value })];
    }
  }
}

it('a stored field that version 1 lacks needs level 2, unless it is in the node description', async () => {
  const puts = (await linesOf('v1-log'))
    .flatMap((line) => decodeBatch(bytesOf(line)).sets)
    .flatMap(({ ops }) => ops)
    .flatMap(({ op }) => (op?.kind === 'put' ? (op.value.value ?? []) : []));
  const levels = puts.flatMap(({ kind, value }) => {
    const message = kind.replace(/^./, (first) => first.toUpperCase());
    return [...newFields(message, { ...value })].map(([path, only]) => {
      const op = putValue('id', { kind, value: only } as unknown as PutValue);
      return { path: `${kind}.${path}`, level: minLevelOf({ reads: [], ops: [op] }) };
    });
  });
  expect(levels).toContainEqual({ path: 'serviceSpec.task.container.secrets', level: 2 });
  // Version 1 would compute another checksum for such a field. Give its facet a `levelOf` in manager/store/tables.
  const unguarded = levels.filter(
    ({ path, level }) => level < 2 && !path.startsWith('nodeStatus.description.'),
  );
  expect(unguarded).toEqual([]);
});
