// What protects a volume from a restore: warnings, refusals, cancelling and undoing.
import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import {
  CopyState,
  DataPhase,
  newCheckpointVolume,
  newDataHold,
  newDataRollback,
  newRelease,
  newStack,
  newStackReleases,
  newVolumeCopy,
  NodeState,
} from '../../../../proto/gen/objects.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const first = '20260101-080000';
const second = '20260101-090000';

/** The service `db` on n2, with two snapshots. `kept` has the ids of each node's replaced contents. */
async function setUp({ kept = { n2: [first, second] }, sizes = [100, 100] } = {}) {
  const rig = new BackupsRig();
  await rig.setRepository({ Password: 'master' });
  await rig.deploy({}, { constraints: ['node.id==n2'] });
  for (const sizeBytes of sizes) {
    await rig.backUp();
    rig.repositories.get('s3:host/bucket/volume-data').snapshots.at(-1).sizeBytes = sizeBytes;
  }
  const record = { ...rig.volume().home, state: CopyState.copyLive };
  for (const id of Object.keys(kept)) rig.copy(id, 'data', { record });
  const removals = [];
  rig.onCall = (node, request) => {
    if (request.names === undefined) return removals.push({ node, ...request });
    const replaced = kept[node]?.map((id) => ({ id, usage: { sizeBytes: 7 } }));
    return {
      freeBytes: 1000,
      copies: [{ copy: newVolumeCopy({ name: 'data', record }), replaced }],
    };
  };
  rig.takeSteps();
  const undo = (ID = '') => rig.api.volumes.undoRestore(admin, { Name: 'data', ID, DryRun: false });
  return { rig, undo, removals, cancel: () => rig.api.volumes.cancel(admin, 'data', 'restore') };
}

describe('an undo', () => {
  test.each([
    ['', second],
    [first, first],
  ])('of "%s" swaps %s in, without the repository', async (given, replacedId) => {
    const { rig, undo } = await setUp();
    await undo(given);
    await rig.pass();
    expect(rig.jobs.slice(-2)).toMatchObject([
      { step: 'stage', replacedId, repository: { password: '' } },
      { step: 'swap', running: [] },
    ]);
    expect(rig.running('db')).toEqual(['1@n2']);
  });

  test.each([
    [{ kept: {} }, '', 'has no restore to undo'],
    [{}, '../x', 'has no replaced content ../x'],
    [{ kept: { n2: [first], n3: [second] } }, '', '"shoal volume move data n3"'],
  ])('is refused with %j and "%s"', async (options, id, message) => {
    await expect((await setUp(options)).undo(id)).rejects.toThrow(message);
  });

  test.each([
    [second, true],
    [first, false],
  ])("of %s warns that it breaks the undo of a stack's rollback: %s", async (id, warns) => {
    const { rig, undo } = await setUp();
    const data = newDataRollback({
      phase: DataPhase.dataSwapped,
      keepAs: second,
      formerRelease: 2,
      volumes: [newCheckpointVolume({ name: 'data', nodeId: 'n2' })],
    });
    const releases = newStackReleases({ history: [newRelease({ number: 3, endedAtMs: 1, data })] });
    rig.fixture.change({
      ops: [createOp({ kind: 'stack', value: newStack({ id: 'shop', releases }) })],
    });
    const { Consequences } = await undo(id);
    expect(Consequences.join().includes('"shoal stack rollback shop --data --undo"')).toBe(warns);
  });

  test('is promised by the plan of a restore', async () => {
    const { rig } = await setUp();
    const plan = await rig.restore({ DryRun: true });
    expect([plan.KeepsReplaced, plan.Consequences[0]]).toEqual([
      true,
      expect.stringContaining('keeps it until'),
    ]);
  });
});

test("a prune removes the home's replaced contents, and not its copy", async () => {
  const { rig, removals } = await setUp();
  const { Removed } = await rig.api.volumes.prune(admin, { names: [], dryRun: false });
  expect(Removed).toMatchObject([{ State: 'replaced', Size: 14 }]);
  expect(removals).toEqual([{ node: 'n2', name: 'data', ids: [first, second] }]);
  expect(rig.volume().home.generation).toBe(1);
});

test('a prune keeps what half a data rollback has replaced', async () => {
  const { rig, removals } = await setUp();
  const releases = newStackReleases({ hold: newDataHold({ mixedVolumes: ['data'] }) });
  rig.fixture.change({
    ops: [createOp({ kind: 'stack', value: newStack({ id: 'a', releases }) })],
  });
  const { Kept } = await rig.api.volumes.prune(admin, { names: [], dryRun: false });
  expect([Kept[0].Reason, removals]).toEqual([expect.stringContaining('unfinished'), []]);
});

describe('a restore', () => {
  test('can be cancelled until the tasks stop', async () => {
    const { rig, cancel } = await setUp();
    const { id } = rig.live('db');
    const hang = (signal) => rig.clock.sleep(60_000, signal);
    await expect(cancel()).rejects.toThrow('is not being restored');
    rig.hooks = { stage: hang };
    await rig.restore();
    await cancel();
    await rig.pass();
    expect([rig.steps.at(-1), rig.live('db').id, rig.problems()]).toEqual(['discard@n2', id, []]);
    rig.hooks = { swap: hang };
    await rig.restore();
    await expect(cancel()).rejects.toThrow('"shoal volume restore data --undo"');
  });

  test.each([
    [49, '', true],
    [50, '', false],
    [49, '1', false],
  ])('with 100 and then %i bytes, of snapshot "%s", warns: %s', async (size, Snapshot, warns) => {
    const { rig } = await setUp({ sizes: [100, size] });
    const { Consequences } = await rig.restore({ Snapshot, DryRun: true });
    expect(Consequences.join().includes('far smaller than the one before, 1aaaaaaa')).toBe(warns);
  });

  test('does not list again after its dry run', async () => {
    const { rig } = await setUp();
    await rig.restore({ Snapshot: (await rig.restore({ DryRun: true })).Snapshot.ID });
    expect(rig.steps).toEqual(['list@n2', 'stage@n2', 'swap@n2']);
  });

  test.each([
    [{}, '"shoal volume restore data 1aaaaaaa"'],
    [{ To: 'n3' }, '"shoal volume recover data --to n3 --from backup --snapshot 1aaaaaaa"'],
    [{ Snapshot: '1' }, 'no earlier snapshot'],
  ])('of a damaged snapshot offers the one before: %j', async (fields, advice) => {
    const { rig } = await setUp();
    if (fields.To) rig.nodeState('n2', NodeState.nodeDown);
    rig.hooks.stage = () => Promise.reject(new ShoalError('corrupt', 'the snapshot is damaged'));
    await rig.restore(fields);
    expect(rig.volume().operation.error).toContain(advice);
  });
});
