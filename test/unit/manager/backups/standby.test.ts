// Backups, restores and recoveries of volumes with a standby.
import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { recoverySet } from '../../../../manager/bootstrap/recovery.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import { changePairs } from '../../../../manager/standby/rules/transitions.ts';
import {
  newCopyRecord,
  newKeptCopy,
  newStandbyReport,
  NodeState,
  StandbyPhase,
} from '../../../../proto/gen/objects.ts';
import { PairChange } from '../../../../proto/gen/standby.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';
import { givePairs } from '../../../lib/manager/give-pairs.ts';

/** The service `db`, whose volumes are on n2 with a standby on n3. */
async function setUp({ labels = {}, mounts = ['data'], pair = {} } = {}) {
  const rig = new BackupsRig();
  await rig.setRepository();
  rig.nodeState('n3', NodeState.nodeDown);
  await rig.deploy(labels, { mounts });
  rig.nodeState('n3', NodeState.nodeReady);
  givePairs(rig, mounts, { nodeId: 'n3', ...pair });
  rig.onCall = () => ({ copies: [], freeBytes: 2 ** 30 });
  rig.pause = { pausedMs: 100 };
  rig.takeSteps();
  return rig;
}

async function promote(rig) {
  const pairs = [{ name: 'data', copyId: 'datab', epoch: rig.volume().home.standby.epoch }];
  rig.fixture.change(changePairs(rig.view, 'n3', { change: PairChange.pairPromote, pairs }, 1));
  await rig.pass();
}

function forceNewCluster(rig) {
  const self = { nodeId: 'n1', raftId: 0, managerAddress: 'n1:2377', recoversAs: 9 };
  rig.fixture.change({ ops: recoverySet(rig.view, self, 'set').ops });
}

const hangs = (signal) =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)));
const on = (node) => ({ name: 'data', node, token: '', dryRun: false });

describe('a backup', () => {
  test('on the standby reports what Redis has not saved on the home', async () => {
    const rig = await setUp();
    rig.reported = { unsaved: 'it refuses BGSAVE' };
    rig.hooks.standby = () => void (rig.reported = {});
    expect((await rig.backUp()).Error).toContain('it refuses BGSAVE');
    expect(rig.takeSteps()).toContain('standby@n3');
  });

  test('stops the tasks on the home if only that saves their data', async () => {
    const rig = await setUp();
    rig.takeSteps();
    rig.reported = { stopReason: 'it saves at its end' };
    expect((await rig.backUp()).Failed).toBe(false);
    expect(rig.takeSteps()).toEqual(['flush@n2', 'warm@n2', 'stopped@n2']);
  });

  test("reads all of a service's due volumes in one batch on the standby", async () => {
    const rig = await setUp({ labels: { schedule: '@hourly' }, mounts: ['v1', 'v2', 'v3', 'v4'] });
    rig.hooks.standby = hangs;
    await rig.pass(3_600_000);
    const jobs = rig.jobs.filter(({ step }) => step === 'standby');
    const batch = { batchId: jobs[0].standby.batchId, batchSize: 4, repositoryId: 'repo' };
    expect(jobs).toMatchObject(
      [1, 2, 3, 4].map((at) => ({ nodeId: 'n3', standby: { ...batch, copyId: `v${at}b` } })),
    );
  });

  test.each([
    ['the standby is behind', { isInSync: false }, '', []],
    ["the home's own disk", {}, 'localhost', ['flush@n2']],
    ['node n3: overflow', {}, '', ['flush@n2', 'standby@n3']],
  ])('runs on the home and says why: %s', async (reason, pair, storageHost, before) => {
    const rig = await setUp({ pair });
    rig.reported = { storageHost };
    rig.hooks.standby = () => Promise.reject(new ShoalError('limitExceeded', 'overflow'));
    expect((await rig.backUp()).Last.Pause.Text).toContain(reason);
    expect(rig.takeSteps()).toEqual([...before, 'pause@n2']);
  });

  test('begins again on the new home after a failover', async () => {
    const rig = await setUp();
    rig.hooks.standby = hangs;
    await rig.backUp();
    await promote(rig);
    expect(rig.takeSteps()).toEqual(['flush@n2', 'standby@n3', 'pause@n3']);
  });
});

test('a restore keeps the pair, and a failover fails it', async () => {
  const rig = await setUp();
  await rig.backUp();
  await rig.restore();
  expect(rig.jobs.at(-1)).toMatchObject({ step: 'swap', nodeId: 'n2', pairId: 'data' });
  rig.hooks.stage = hangs;
  await rig.restore();
  await promote(rig);
  expect(rig.volume()).toMatchObject({
    home: { nodeId: 'n3', standby: { nodeId: 'n2' } },
    operation: { error: expect.stringContaining('promoted') },
  });
});

test.each([
  ['a backup', (rig) => rig.restore({ To: 'n1' })],
  ['nothing', (rig) => rig.api.volumes.recover(admin, { ...on('n1'), from: 'empty' })],
])('a recovery from %s needs both copies to be lost', async (_, recover) => {
  const rig = await setUp();
  await rig.backUp();
  rig.nodeState('n2', NodeState.nodeDown);
  await expect(recover(rig)).rejects.toThrow('"shoal volume standby promote data n3"');
  rig.nodeState('n3', NodeState.nodeDown, true);
  await expect(recover(rig)).rejects.toThrow('n3 may only have paused');
  rig.nodeState('n3', NodeState.nodeDown);
  await recover(rig);
  expect(rig.volume().home).toMatchObject({
    nodeId: 'n1',
    standby: undefined,
    staleCopyIds: [],
    givenUpCopyIds: ['dataa', 'datab'],
  });
});

describe('a state that went back in time', () => {
  test('doubts a pair, and ends it for a later plain copy', async () => {
    const rig = await setUp({ pair: { isForced: true } });
    forceNewCluster(rig);
    const { lineage, generation } = rig.volume().home;
    const later = (by) => newCopyRecord({ lineage, generation: generation + by });
    rig.copy('n2', 'data', { record: later(1), isPair: true });
    await rig.pass();
    expect(rig.volume().home.standby).toMatchObject({ isDoubted: true, isForced: false, epoch: 2 });
    rig.copy('n3', 'data', { record: later(5) });
    await rig.pass();
    expect(rig.volume().home).toMatchObject({ nodeId: 'n3', standby: undefined });
  });

  /** The state has lost the conversion's commit, and the nodes keep its images. */
  async function beforeCommit() {
    const rig = await setUp();
    const { home } = rig.volume();
    const standby = { ...home.standby, phase: StandbyPhase.standbyFilling };
    rig.fixture.change({ ops: [putHome('data', { ...home, standby })] });
    forceNewCluster(rig);
    rig.copy('n2', 'data', undefined);
    for (const [id, copyId] of Object.entries({ n2: 'dataa', n3: 'datab' })) {
      const kept = [newKeptCopy({ name: 'data', pairId: 'data', copyId, isImage: true })];
      rig.nodeDescription(id, { standby: newStandbyReport({ kept }) });
    }
    await rig.deploy({}, { image: 'db:2' });
    expect(rig.running('db')).toEqual([]);
    expect(rig.error('db')).toContain('"shoal volume adopt data n2"');
    return rig;
  }

  test('waits until the unknown images are adopted, and has them compared', async () => {
    const rig = await beforeCommit();
    await rig.api.volumes.adopt(admin, on('n2'));
    expect(rig.volume().home.standby).toMatchObject({
      phase: StandbyPhase.standbyActive,
      homeCopyId: 'dataa',
      standbyCopyId: 'datab',
      isDoubted: true,
    });
  });

  test('starts on a plain copy beside a later pair only after a choice', async () => {
    const rig = await setUp();
    const { home } = rig.volume();
    rig.fixture.change({ ops: [putHome('data', { ...home, standby: undefined })] });
    rig.nodeDescription('n2', { standby: newStandbyReport() });
    const image = { name: 'data', pairId: 'p', copyId: 'pa', isImage: true };
    rig.nodeDescription('n3', { standby: newStandbyReport({ kept: [newKeptCopy(image)] }) });
    await rig.deploy({}, { image: 'db:2' });
    expect(rig.running('db')).toEqual([]);
    expect(rig.error('db')).toContain('"shoal volume adopt data n3"');
    const [copy] = rig.view.node('n2').status.description.volumes.copies;
    rig.onCall = () => ({ copies: [{ copy, replaced: [] }] });
    await rig.api.volumes.adopt(admin, on('n2'));
    await rig.pass();
    expect(rig.running('db')).toEqual(['1@n2']);
  });

  test('starts empty only once they are given up', async () => {
    const rig = await beforeCommit();
    await rig.api.volumes.recover(admin, { ...on('n2'), from: 'empty' });
    await rig.pass();
    expect(rig.running('db')).toEqual(['1@n2']);
  });
});
