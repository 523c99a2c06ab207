// Checks the store after random change sets: all members have the same state, indexes match the
// tables, claims are unique, snapshots lose nothing, and the pending view predicts the store.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import type { ChangeSet } from '../../../../proto/gen/changeset.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import type { Table } from '../../../../proto/gen/objects.ts';
import type { StoreEvent } from '../../../../manager/store/events.ts';
import { PendingView } from '../../../../manager/store/pending-view.ts';
import type { TaskRow } from '../../../../manager/store/rows.ts';
import { SnapshotInstaller } from '../../../../manager/store/snapshot-installer.ts';
import { captureSnapshot, stateHash } from '../../../../manager/store/snapshot.ts';
import { Store } from '../../../../manager/store/store.ts';
import type { StoreView } from '../../../../manager/store/view.ts';
import { StoreFixture } from '../../../lib/manager/store-fixture.ts';
import { anyEntries, anySet } from '../../../lib/manager/store-sets.ts';

const runs = { numRuns: 150 };
const serviceIds = ['s1', 's2', 's3'].map((id) => asId<'service'>(id));
const nodeIds = ['n1', 'n2', 'n3'].map((id) => asId<'node'>(id));

function filled(entries: readonly Partial<ChangeSet>[][]): StoreFixture {
  const fixture = new StoreFixture();
  for (const sets of entries) {
    fixture.wallMs += 7;
    fixture.applyAll(sets);
  }
  return fixture;
}

function restored(store: Store, sliceRows: number): Store {
  const cut = captureSnapshot(store);
  const installer = new SnapshotInstaller();
  while (!cut.isDone) {
    installer.feed(cut.encodeSlice(sliceRows));
    while (installer.step(sliceRows));
  }
  const other = new Store();
  other.replace(installer.finish());
  return other;
}

/**
 * Snapshots `store` and restores it, applying one entry of `later` before each chunk is encoded.
 */
function restoredDuring(fixture: StoreFixture, later: readonly Partial<ChangeSet>[][]): Store {
  const cut = captureSnapshot(fixture.store);
  const installer = new SnapshotInstaller();
  const rest = [...later];
  while (!cut.isDone) {
    fixture.wallMs += 7;
    const sets = rest.shift();
    if (sets !== undefined) fixture.applyAll(sets);
    installer.feed(cut.encodeSlice(1));
    while (installer.step(1));
  }
  const other = new Store();
  other.replace(installer.finish());
  return other;
}

const buckets = ['services', 'nodes', 'service/s1', 'node/n1', 'network/w1'];

/** Dumps a store view as plain data, without its buckets. */
function dump(view: StoreView): unknown {
  const services = serviceIds.map((id) => ({
    tasks: view.tasksOfService(id),
    slots: [1, 2, 3].map((slot) => view.tasksOfSlot(id, slot)),
    revision: view.specRevision(id, view.service(id)?.current.version ?? 0),
  }));
  return {
    clusterMs: view.clusterMs,
    level: view.level,
    cluster: view.cluster(),
    rows: [view.nodes(), view.services(), view.networks(), [...view.tasks()]],
    services,
    nodes: nodeIds.map((id) => view.tasksOfNode(id)),
    retired: [...view.retiredTasks()],
    eachService: [...view.eachService()],
    withPorts: view.servicesWithPorts(),
    withTasks: [...view.servicesWithTasks()],
    claims: ['a', 'b'].map((owner) =>
      view.claimsOf(owner).map(({ space, key }) => `${space} ${key}`),
    ),
    counts: ['port/tcp', 'vni'].map((space) => view.claimCount(space)),
  };
}

function ids(rows: Iterable<TaskRow>): string[] {
  return [...rows].map((row) => row.id);
}

function sortedIds(rows: readonly TaskRow[], matches: (row: TaskRow) => boolean): string[] {
  return rows
    .filter(matches)
    .map((row) => row.id)
    .toSorted();
}

describe('any sequence of sets', () => {
  it('gives every member the same state and the same outcomes', async () => {
    await fc.assert(
      fc.property(anyEntries, (entries) => {
        const one = new StoreFixture();
        const two = new StoreFixture();
        for (const sets of entries) expect(one.applyAll(sets)).toEqual(two.applyAll(sets));
        expect(stateHash(one.store)).toBe(stateHash(two.store));
        expect(one.store.check).toEqual(two.store.check);
      }),
      runs,
    );
  });

  it('leaves indexes that agree with the tables', async () => {
    await fc.assert(
      fc.property(anyEntries, (entries) => {
        const { view } = filled(entries);
        const tasks = [...view.tasks()];
        for (const id of serviceIds) {
          expect(ids(view.tasksOfService(id))).toEqual(sortedIds(tasks, (t) => t.serviceId === id));
          const inSlot = sortedIds(tasks, (t) => t.serviceId === id && t.slot === 2);
          expect(ids(view.tasksOfSlot(id, 2))).toEqual(inSlot);
        }
        for (const id of nodeIds) {
          expect(ids(view.tasksOfNode(id))).toEqual(sortedIds(tasks, (t) => t.nodeId === id));
        }
        const retired = new Set<TaskState>([TaskState.shutdown, TaskState.remove]);
        expect(ids(view.retiredTasks())).toEqual(
          sortedIds(tasks, (t) => retired.has(t.desiredState)),
        );
        const publish = view
          .services()
          .filter(({ current: { spec }, endpoint }) =>
            [spec.endpoint, endpoint].some((named) => (named?.ports.length ?? 0) > 0),
          );
        expect(view.servicesWithPorts()).toEqual(publish);
        for (const task of tasks) {
          expect(view.task(task.id)).toBe(task);
          const { serviceId, version } = task.revision;
          expect(view.specRevision(serviceId, version)).toBe(task.revision);
        }
      }),
      runs,
    );
  });

  it('never gives one key to two owners', async () => {
    await fc.assert(
      fc.property(anyEntries, (entries) => {
        const { view } = filled(entries);
        const held = ['a', 'b'].flatMap((owner) =>
          view.claimsOf(owner).map(({ space, key }) => {
            expect(view.claimOwner(space, key)).toBe(owner);
            return `${space} ${key}`;
          }),
        );
        expect(new Set(held).size).toBe(held.length);
        expect(view.claimCount('vni') + view.claimCount('port/tcp')).toBe(held.length);
      }),
      runs,
    );
  });

  it('is whole after a snapshot, and goes on alike', async () => {
    await fc.assert(
      fc.property(anyEntries, anyEntries, fc.integer({ min: 1, max: 20 }), (first, more, slice) => {
        const fixture = filled(first);
        const other = restored(fixture.store, slice);
        // The incrementally updated checksum equals that of a store whose rows were all written at
        // once.
        expect(other.check).toEqual(fixture.store.check);
        expect(dump(other.view)).toEqual(dump(fixture.view));
        for (const name of buckets) {
          expect(other.view.bucketVersion(name)).toBe(fixture.view.bucketVersion(name));
        }
        expect(stateHash(other)).toBe(stateHash(fixture.store));
        expect(other.view.revision).toBe(fixture.view.revision);
        expect(other.applied).toEqual(fixture.store.applied);
        for (const sets of more) {
          const data = fixture.encode(sets);
          const index = fixture.store.applied.index + 1;
          const results = fixture.applyBytes(data);
          expect(other.apply({ index, term: fixture.term, data }).results).toEqual(results);
        }
        expect(stateHash(other)).toBe(stateHash(fixture.store));
      }),
      runs,
    );
  });

  it('is in a snapshot as it was at its cut, whatever is applied meanwhile', async () => {
    await fc.assert(
      fc.property(anyEntries, anyEntries, (entries, later) => {
        const fixture = filled(entries);
        const applied = { ...fixture.store.applied };
        const hash = stateHash(fixture.store);
        const before = structuredClone(dump(fixture.view));
        const other = restoredDuring(fixture, later);
        expect(other.applied).toEqual(applied);
        expect(stateHash(other)).toBe(hash);
        expect(dump(other.view)).toEqual(before);
      }),
      runs,
    );
  });

  it('is told to a watcher event by event, from any revision', async () => {
    await fc.assert(
      fc.property(anyEntries, fc.nat(60), (entries, from) => {
        const fixture = new StoreFixture();
        const all: StoreEvent[] = [];
        const watcher = fixture.store.watch(undefined, () => undefined);
        for (const sets of entries) {
          fixture.applyAll(sets);
          const take = watcher.take();
          if (take.kind === 'events') all.push(...take.events);
        }
        const start = Math.min(from, fixture.view.revision);
        const late = fixture.store.watch(start, () => undefined).take();
        const missed = all.filter((event) => event.revision > start);
        expect(late.kind === 'events' ? late.events : []).toEqual(missed);
        const rows = new Map<string, object | undefined>();
        for (const { table, key, before, after } of all) {
          expect(rows.get(`${table}/${key}`)).toBe(before);
          rows.set(`${table}/${key}`, after);
        }
        for (const [name, row] of rows) {
          const [table, key = ''] = name.split('/');
          expect(fixture.view.row(Number(table) as Table, key)).toBe(row);
        }
      }),
      runs,
    );
  });
});

describe('the pending view', () => {
  it('shows what the store shows once the sets are applied', async () => {
    await fc.assert(
      fc.property(anyEntries, fc.array(anySet, { maxLength: 12 }), (entries, sets) => {
        const fixture = filled(entries);
        const pending = new PendingView(fixture.store);
        // Drop the sets' read conditions, which may refer to a bucket that the store deletes
        // meanwhile.
        const inFlight = sets
          .map((set) => fixture.complete({ ...set, term: 0, reads: [] }))
          .filter((set) => pending.add(set) === undefined);
        const foretold = withoutTimes(dump(pending));
        const versions = buckets.map((name) => pending.bucketVersion(name));
        fixture.applyAll(inFlight);
        for (const [index, name] of buckets.entries()) {
          // The pending view does not predict that the store deletes a bucket with its object.
          const version = fixture.view.bucketVersion(name);
          if (version !== 0) expect(versions[index]).toBe(version);
        }
        expect(pending.size).toBe(0);
        const now = withoutTimes(dump(fixture.view));
        expect(foretold).toEqual(now);
        expect(withoutTimes(dump(pending))).toEqual(now);
      }),
      runs,
    );
  });

  it('shows the store again once nothing is in flight, whatever others did meanwhile', async () => {
    await fc.assert(
      fc.property(anyEntries, fc.array(anySet), anyEntries, (entries, sets, others) => {
        const fixture = filled(entries);
        const pending = new PendingView(fixture.store);
        const added = sets
          .map((set) => fixture.complete({ ...set, term: 0 }))
          .filter((set) => pending.add(set) === undefined);
        for (const foreign of others) {
          fixture.applyAll(foreign);
          dump(pending);
        }
        for (const set of added) pending.remove(set.id);
        expect(dump(pending)).toEqual(dump(fixture.view));
      }),
      runs,
    );
  });

  it('gives a key to one of two sets in flight', async () => {
    await fc.assert(
      fc.property(fc.array(anySet, { maxLength: 20 }), (sets) => {
        const fixture = new StoreFixture();
        const pending = new PendingView(fixture.store);
        for (const set of sets) pending.add(fixture.complete({ ...set, term: 0 }));
        const held = ['a', 'b'].flatMap((owner) =>
          pending.claimsOf(owner).map(({ space, key }) => `${space} ${key}`),
        );
        expect(new Set(held).size).toBe(held.length);
      }),
      runs,
    );
  });
});

/** Strips the timestamps from rows, because the pending view cannot predict them. */
function withoutTimes(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value, (key, item: unknown) => (key.endsWith('Ms') ? 0 : item)));
}
