import { expect, test } from 'vitest';
import {
  newVolumeCopy,
  encodeVolumeInventory,
  newVolumeInventory,
} from '../../../../proto/gen/objects.ts';
import { Inventory } from '../../../../worker/volumes/inventory.ts';
import { signal } from '../../../lib/worker/executor-world.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { dbTask, live, recordOf, VolumeRig } from './volume-rig.ts';
import { maxVolumeInventoryBytes } from '../../../../worker/volumes/inventory.ts';

class Rig extends VolumeRig {
  changes = 0;
  readonly inventory = new Inventory({
    nodeId: this.nodeId,
    host: this.host,
    clock: this.clock,
    log: new KeptLog(),
    changed: () => (this.changes += 1),
  });

  async start(): Promise<void> {
    this.changed = () => this.inventory.refresh();
    this.group.spawn('inventory', (inner) => this.inventory.run(inner));
    await this.world.run(this.inventory.whenTried(signal));
  }

  get listed() {
    return this.inventory.current?.copies;
  }
}

test('lists volumes and recorded host paths by name, with the containers that are no tasks', async () => {
  await using rig = new Rig();
  await rig.world.launch(dbTask('a'));
  rig.host.write('old', 'rows', 'x');
  await rig.runForeign('compose-db-1', 'old');
  rig.host.setRecord('/srv/pg', recordOf(live, 4));
  await rig.runForeign('monitor', '/');
  await rig.runForeign('wal-reader', '/srv/pg/wal');
  await rig.start();
  expect(rig.listed).toEqual(
    [
      {
        name: '/srv/pg',
        record: { lineage: 'l', generation: 4, state: live },
        empty: true,
        foreignContainer: 'wal-reader',
      },
      { name: 'db', empty: true, foreignContainer: '' },
      { name: 'old', empty: false, foreignContainer: 'compose-db-1' },
    ].map((copy) => newVolumeCopy({ ...copy, foreignWriter: copy.foreignContainer })),
  );
  rig.engine.exitContainer('compose-db-1', 0);
  await rig.clock.advance(200);
  expect(rig.listed?.at(-1)?.foreignContainer).toBe('');
});

test('reports within seconds that a copy may no longer fail over', async () => {
  await using rig = new Rig();
  let isReplaceable = true;
  rig.host.contents = async () => ({ isReplaceable });
  rig.host.write('conf', 'file', 'x');
  rig.host.setRecord('conf', recordOf(live, 1));
  await rig.start();
  await rig.clock.advance(130_000);
  expect(rig.listed).toMatchObject([{ isReplaceable: true }]);
  isReplaceable = false;
  await rig.clock.advance(2500);
  expect(rig.listed).toMatchObject([{ isReplaceable: false }]);
});

test('polls once a minute when idle, and changes only when a fact does', async () => {
  await using rig = new Rig();
  rig.host.replace('db', new Map());
  await rig.start();
  await rig.clock.advance(120_000);
  const calls = rig.engine.callCount('ping');
  await rig.clock.advance(600_000);
  // A listing makes two calls.
  expect(rig.engine.callCount('ping') - calls).toBeLessThanOrEqual(20);
  expect(rig.changes).toBe(1);
  rig.host.write('db', 'rows', 'one');
  await rig.clock.advance(61_000);
  rig.host.write('db', 'rows', 'two');
  await rig.clock.advance(61_000);
  expect([rig.changes, rig.listed?.[0]?.empty]).toEqual([2, false]);
});

test.each([
  ['a slow prune never shows as an emptied copy', true, [false, undefined]],
  ['a copy that its service has emptied shows within seconds', false, [false, true]],
])('%s', async (_, isPruned, expected) => {
  await using rig = new Rig();
  rig.host.write('db', 'rows', 'x');
  rig.host.setRecord('db', recordOf(live, 1));
  await rig.start();
  const list = rig.host.list.bind(rig.host);
  const seen = new Set();
  rig.host.list = async (inner) => (await list(inner)).map((one) => ({ ...one, isEmpty: true }));
  rig.inventory.refresh();
  for (let tenths = 0; tenths < 50; tenths += 1) {
    if (isPruned && tenths === 20) rig.host.list = async () => [];
    await rig.clock.advance(100);
    seen.add(rig.listed[0]?.empty);
  }
  expect([...seen]).toEqual(expected);
});

test('shows a record as soon as the job that wrote it has ended', async () => {
  await using rig = new Rig();
  rig.host.write('db', 'rows', 'x');
  await rig.start();
  await rig.clock.advance(100_000);
  await rig.copies.hold('db', { activity: 'marking', preempt: false }, signal, async () =>
    rig.host.setRecord('db', recordOf(live, 1)),
  );
  await rig.clock.advance(10);
  expect(rig.listed?.[0]?.record?.generation).toBe(1);
});

test('is absent, not empty, while the engine does not answer', async () => {
  await using rig = new Rig();
  rig.engine.stop();
  await rig.start();
  await rig.clock.advance(100_000);
  expect(rig.inventory.current).toBeUndefined();
  rig.engine.start();
  await rig.clock.advance(5200);
  expect(rig.listed).toEqual([]);
  rig.engine.stop();
  await rig.clock.advance(61_000);
  expect([rig.inventory.current, rig.changes]).toEqual([undefined, 2]);
});

test('is bounded, and keeps the copies with a record or with data', async () => {
  await using rig = new Rig();
  for (let index = 0; index < 2000; index += 1)
    rig.host.replace(`build-cache-of-branch-${index}`, new Map());
  rig.host.write('y-data', 'rows', 'x');
  rig.host.setRecord('z-home', recordOf(live, 1));
  await rig.start();
  const { current = newVolumeInventory({}) } = rig.inventory;
  expect(current.truncated).toBe(true);
  expect(encodeVolumeInventory(current).length).toBeLessThanOrEqual(maxVolumeInventoryBytes);
  expect(current.copies.slice(-2).map(({ name }) => name)).toEqual(['y-data', 'z-home']);
});

test('spends little time on the files of an idle node, and still visits every volume', async () => {
  await using rig = new Rig();
  const read: string[] = [];
  for (let index = 0; index < 20; index += 1) rig.host.write(`v${index}`, 'rows', 'x');
  rig.host.contents = async ({ name }, inner) => {
    read.push(name);
    await rig.clock.sleep(10, inner);
  };
  await rig.start();
  await rig.clock.advance(130_000);
  read.length = 0;
  await rig.clock.advance(600_000);
  expect(new Set(read).size).toBe(20);
  expect(read.length).toBeLessThanOrEqual(60);
});
