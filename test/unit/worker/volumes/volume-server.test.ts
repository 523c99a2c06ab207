import { describe, expect, test } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import { previewLabel } from '../../../../common/pure/stacks/previews.ts';
import { newCopyRecord, type CopyRecord } from '../../../../proto/gen/objects.ts';
import { VolumeServer } from '../../../../worker/volumes/volume-server.ts';
import { signal, silent } from '../../../lib/worker/executor-world.ts';
import { dbTask, incoming, live, recordOf, sealed, VolumeRig } from './volume-rig.ts';
import { volumeMeasureMs } from '../../../../worker/volumes/volume-server.ts';

const peer = {
  nodeId: asId<'node'>('m'),
  clusterId: asId<'cluster'>('c'),
  role: 'manager',
} as const;
const call = { peer, signal };

class Rig extends VolumeRig {
  readonly server = new VolumeServer(this);

  constructor() {
    super();
    this.host.write('db', 'rows', '12345');
  }

  async seal(generation: number): Promise<void> {
    const volume = await this.world.run(this.host.create('db', {}, signal));
    const { fingerprint } = await this.world.run(this.host.measure(volume, signal));
    this.host.setRecord('db', { ...recordOf(sealed, generation), sealedFingerprint: fingerprint });
  }

  inspect(...names: readonly string[]) {
    return this.world.run(
      this.server.inspectVolumes({ names, measure: true, wantedBytes: 0 }, call),
    );
  }

  mark(generation: number, name = 'db') {
    return this.world.run(this.server.markVolume({ name, lineage: 'l', generation }, call));
  }

  remove(onlyStale?: CopyRecord, name = 'db') {
    return this.world.run(this.server.removeVolume({ name, onlyStale }, call));
  }
}

describe('inspecting', () => {
  test('shows size, activity and free space, and leaves out a missing name', async () => {
    await using rig = new Rig();
    await rig.holdDb(async (hold) => hold.report({ doneBytes: 3 }));
    expect(await rig.inspect('db', 'missing')).toMatchObject({
      freeBytes: rig.host.freeBytes,
      copies: [
        {
          copy: { name: 'db' },
          usage: { sizeBytes: 5, files: 1, changedSinceSeal: false },
          activity: { text: 'backing up', doneBytes: 3 },
        },
      ],
    });
  });

  test('reuses a measurement briefly, then notices a write to a sealed copy', async () => {
    await using rig = new Rig();
    await rig.seal(1);
    const hasChanged = async () => (await rig.inspect()).copies[0]?.usage?.changedSinceSeal;
    expect(await hasChanged()).toBe(false);
    rig.host.write('db', 'rows', 'later');
    expect(await hasChanged()).toBe(false);
    await rig.clock.advance(2000);
    expect(await hasChanged()).toBe(true);
  });

  test("shows what a pair's file system uses if its walk takes too long", async () => {
    await using rig = new Rig();
    const find = rig.host.find.bind(rig.host);
    rig.host.find = async (name, inner) => ({ ...(await find(name, inner)), usedBytes: 4096 });
    rig.host.measure = (_, inner) => rig.clock.sleep(3_600_000, inner);
    expect((await rig.inspect('db')).copies[0]?.usage?.sizeBytes).toBe(4096);
  });

  test('answers in time without the size of a volume that takes too long, and has it later', async () => {
    await using rig = new Rig();
    rig.host.write('small', 'rows', 'x');
    const measure = rig.host.measure.bind(rig.host);
    rig.host.measure = async (volume, inner) => {
      if (volume.name === 'db') await rig.clock.sleep(3_600_000, inner);
      return await measure(volume, inner);
    };
    const { copies } = await rig.inspect();
    expect(copies.map(({ usage }) => usage?.sizeBytes)).toEqual([undefined, 1]);
    expect(rig.clock.nowMs()).toBeLessThan(volumeMeasureMs + 100);
    rig.group.spawn('slow walks', (inner) => rig.server.slowWalks.run(inner));
    await rig.clock.advance(3_600_001);
    expect((await rig.inspect()).copies.map(({ usage }) => usage?.sizeBytes)).toEqual([5, 1]);
  });
});

test('marking only moves a record forward, and creates no volume', async () => {
  await using rig = new Rig();
  await rig.seal(2);
  await expect(rig.mark(2)).rejects.toMatchObject({ code: 'failedPrecondition' });
  await rig.mark(3);
  await expect(rig.mark(2)).rejects.toThrow('belongs to a newer home');
  const job = await rig.holdDb();
  await rig.mark(3);
  await expect(rig.mark(1, 'missing')).rejects.toMatchObject({ code: 'notFound' });
  expect([rig.host.record('db'), job.state]).toEqual([recordOf(live, 3), 'holds']);
});

test('marking waits for the container that had the copy before, unless a task already runs beside it', async () => {
  await using rig = new Rig();
  await rig.runForeign('compose-db-1', 'db');
  await expect(rig.mark(2)).rejects.toThrow('container compose-db-1 uses volume db');
  await rig.world.launch(dbTask('a'));
  await rig.mark(2);
  expect(rig.host.record('db')).toEqual(recordOf(live, 2));
});

describe('removing', () => {
  test('takes the containers of ended tasks along, and can be repeated', async () => {
    await using rig = new Rig();
    await rig.world.launch(dbTask('a'));
    await expect(rig.remove()).rejects.toThrow('container web.1.a uses volume db');
    rig.engine.exitContainer('web.1.a', 0);
    expect(await rig.remove()).toEqual({ freedBytes: 5, kept: false });
    expect([rig.host.names(), rig.engine.containers()]).toEqual([[], []]);
    expect(await rig.remove()).toEqual({ freedBytes: 0, kept: false });
  });

  test('leaves a container that was replaced and kept', async () => {
    await using rig = new Rig();
    await rig.world.launch(dbTask('a'));
    rig.engine.exitContainer('web.1.a', 0);
    await rig.world.run(rig.world.executor.replace(dbTask('a'), signal));
    rig.engine.exitContainer('web.1.a', 0);
    await expect(rig.remove()).rejects.toThrow('container web.1.a.kept-');
  });

  test('removes nothing while a job, a prepared task or any other container has the volume', async () => {
    await using rig = new Rig();
    await rig.world.launch(dbTask('ended'));
    rig.engine.exitContainer('web.1.ended', 0);
    await rig.runForeign('compose-db-1', 'db');
    rig.engine.exitContainer('compose-db-1', 0);
    await expect(rig.remove()).rejects.toThrow('container compose-db-1 uses volume db');
    rig.engine.dropContainer('compose-db-1');
    await rig.world.run(rig.world.executor.prepare(dbTask('ready'), silent, signal));
    await expect(rig.remove()).rejects.toThrow('container web.1.ready uses volume db');
    await rig.holdDb();
    await expect(rig.remove()).rejects.toThrow('volume db is busy: backing up');
    expect([rig.host.files('db')?.size, rig.engine.containers().length]).toEqual([1, 2]);
  });

  test('a removal cancels a backup', async () => {
    await using rig = new Rig();
    const options = { activity: 'backing up', preempt: false };
    const backup = rig.copies.hold('db', options, signal, async (hold) => {
      hold.report({ isBackup: true });
      await new Promise((resolve) => hold.signal.addEventListener('abort', resolve));
      return hold.signal.reason.code;
    });
    await rig.remove();
    expect([await backup, rig.host.names()]).toEqual(['cancelled', []]);
  });

  test.for([
    ['no move of this volume has left it', undefined],
    ['no move of this volume has left it', recordOf(incoming, 1, 'other')],
    ['tasks may have written to it', recordOf(live, 1)],
    ['it is newer than the request', recordOf(incoming, 3)],
  ] as const)('a prune keeps a copy if %s', async ([text, record]) => {
    await using rig = new Rig();
    rig.host.setRecord('db', record);
    await expect(rig.remove(recordOf(sealed, 2))).rejects.toThrow(text);
    expect(rig.host.names()).toEqual(['db']);
  });

  test('a prune measures a sealed copy afresh, and removes only an unchanged or incoming one', async () => {
    await using rig = new Rig();
    await rig.seal(2);
    await rig.inspect();
    rig.host.write('db', 'rows', 'later');
    await expect(rig.remove(recordOf(sealed, 2))).rejects.toThrow('has changed since the move');
    await rig.seal(2);
    rig.host.setRecord('partial', recordOf(incoming, 1));
    await rig.remove(recordOf(sealed, 2));
    await rig.remove(recordOf(sealed, 2), 'partial');
    expect(rig.host.names()).toEqual([]);
  });

  test('keeps a named copy that has become the home since it was listed', async () => {
    await using rig = new Rig();
    const remove = (onlyRecord: CopyRecord) =>
      rig.world.run(rig.server.removeVolume({ name: 'db', onlyRecord }, call));
    await rig.mark(3);
    for (const listed of [newCopyRecord(), recordOf(live, 2), recordOf(incoming, 3)])
      await expect(remove(listed)).rejects.toThrow('has changed its role');
    expect(await remove(recordOf(live, 3))).toEqual({ freedBytes: 5, kept: false });
    rig.host.write('db', 'rows', '1');
    expect(await remove(newCopyRecord())).toEqual({ freedBytes: 1, kept: false });
  });

  test('for a preview keeps a copy that another has created or a plain container mounts', async () => {
    await using rig = new Rig();
    const remove = (onlyPreviewId: string) =>
      rig.world.run(rig.server.removeVolume({ name: 'pr', onlyPreviewId }, call));
    await rig.world.run(rig.host.create('pr', { [previewLabel]: 'p' }, signal));
    expect((await remove('other')).kept).toBe(true);
    await rig.runForeign('borrower', 'pr');
    expect((await remove('p')).kept).toBe(true);
    rig.engine.dropContainer('borrower');
    expect([(await remove('p')).kept, rig.host.names()]).toEqual([false, ['db']]);
  });

  test('of a host path removes only the record', async () => {
    await using rig = new Rig();
    rig.host.write('/srv/pg', 'rows', 'kept');
    await rig.mark(1, '/srv/pg');
    expect(await rig.remove(undefined, '/srv/pg')).toEqual({ freedBytes: 0, kept: false });
    expect([rig.host.record('/srv/pg'), rig.host.files('/srv/pg')?.size]).toEqual([undefined, 1]);
  });
});

test('a mark for a copy that has its record renews the inventory, as when a disk is back', async () => {
  await using rig = new Rig();
  rig.host.setRecord('db', recordOf(live, 1));
  let listings = 0;
  rig.changed = () => (listings += 1);
  await rig.mark(1);
  expect(listings).toBe(1);
});
