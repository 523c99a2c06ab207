import { expect, onTestFinished, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { keepVolumesLabel } from '../../../../common/pure/labels/labels.ts';
import { leavingVolumes } from '../../../../manager/volumes/api/leaving-volumes.ts';
import { removeNodeChange } from '../../../../manager/controlapi/nodes/node.ts';
import { VolumeMoveControl } from '../../../../manager/volumes/moves/move-control.ts';
import { takeoverObstacle } from '../../../../manager/standby/placement/takeover.ts';
import { careForPairs } from '../../../../manager/standby/jobs/care-job.ts';
import { ImagePlacer } from '../../../../manager/images/placement/placement-job.ts';
import { withSwaps } from '../../../../manager/standby/jobs/swap-runner.ts';
import { VolumeKeeper } from '../../../../manager/volumes/volume-keeper.ts';
import { newKeptCopy, NodeState, VolumeOperationKind } from '../../../../proto/gen/objects.ts';
import { NodeAvailability, NodeRole } from '../../../../proto/gen/specs.ts';
import { PairChange } from '../../../../proto/gen/standby.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { gib, PairsRig } from '../../../lib/manager/pairs-rig.ts';
import { StoreProposer } from '../../../lib/manager/store-proposer.ts';
import { whyNoCopy } from '../../../../manager/standby/rules/room.ts';

const drain = { availability: NodeAvailability.drain };

/** `db` runs on n1 with a standby on n2, under the leader's jobs. */
function led() {
  const rig = new PairsRig();
  rig.create('db');
  rig.pair();
  const clock = new VirtualClock();
  const stop = new AbortController();
  const { signal } = stop;
  const proposer = new StoreProposer(rig.fixture);
  const fetched = [];
  const channelTo = (nodeId) => ({
    unary: async ({ name }, { image }) => {
      if (name.endsWith('readOrigin') || image === 'db:gone')
        throw new ShoalError('notFound', 'No such image');
      if (image) fetched.push(`${image}@${nodeId}`);
      return {};
    },
  });
  const { subscribe, newSetId } = proposer;
  const parts = { proposer, subscribe, newSetId, clock, channelTo, log: { at: () => undefined } };
  const runners = new Map([[VolumeOperationKind.operationMove, withSwaps(parts)]]);
  const jobs = Promise.all([
    new VolumeKeeper({ ...parts, runners }, 0).run(signal),
    careForPairs(parts, 0, signal),
    new ImagePlacer(parts).run(0, signal),
  ]).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  onTestFinished(async () => {
    stop.abort();
    await jobs;
  });
  const pass = async (durationMs = 2000) => {
    for (const stepMs of [durationMs, 200, 200]) {
      rig.run();
      await clock.advance(stepMs);
    }
    rig.run();
  };
  /** Plays the nodes' part of a swap. */
  const handOver = async () => {
    await pass();
    rig.request('n1', PairChange.pairHandedOver);
    rig.sync();
    await pass();
  };
  const moves = new VolumeMoveControl({ ...parts, newServiceId: newSetId, wallMs: () => 1 });
  const context = { actor: { kind: 'node', nodeId: 'n1' }, role: 'admin', traceId: '', signal };
  const move = (nodeRef) => moves.begin(context, { name: 'data', nodeRef, overwrite: false });
  return { rig, pass, handOver, move, fetched };
}

test.for([
  ['a drain', drain, 'n2>n3'],
  ['a reboot', { ...drain, labels: new Map([[keepVolumesLabel, 'reboot']]) }, 'n2>n1'],
])('%s swaps the roles', async ([, spec, roles]) => {
  const { rig, pass, handOver } = led();
  rig.nodeSpec('n1', spec);
  await pass();
  expect(rig.running('db')).toEqual([]);
  await handOver();
  expect([rig.roles, ...rig.running('db')]).toEqual([roles, '1@n2']);
});

test.for([
  ['disk', (rig) => rig.reportPair('n1', { isServing: true, disk: 'Diskless' })],
  [
    'engine',
    (rig) => rig.slowToStop.add('n1') && rig.nodeDescription('n1', { engineAvailable: false }),
  ],
])('a home whose %s has failed hands over', async ([, fail]) => {
  const { rig, pass, handOver } = led();
  fail(rig);
  await pass(35_000);
  await handOver();
  expect(rig.running('db')).toContain('1@n2');
});

test('a move to a third node takes the standby there, while the task runs', async () => {
  const { rig, pass, handOver, move } = led();
  await move('n3');
  await pass();
  expect([rig.roles, ...rig.running('db')]).toEqual(['n1>n3', '1@n1']);
  rig.sync();
  await handOver();
  expect([rig.roles, ...rig.running('db')]).toEqual(['n3>n1', '1@n3']);
});

test('a move to a node without DRBD is refused', async () => {
  const { rig, move } = led();
  rig.reportHost('n3', { error: 'no module' });
  await expect(move('n3')).rejects.toThrow('to node n3: no module');
});

test('a home that does not hand over serves again', async () => {
  const { rig, pass, move } = led();
  await move('n2');
  await pass();
  await pass(61_000);
  expect(rig.volume().operation.error).toContain('not swapped in time');
  expect(rig.running('db')).toEqual(['1@n1']);
});

test('a standby is replaced after ten minutes', async () => {
  const { rig, pass } = led();
  rig.nodeState('n2', NodeState.nodeDown);
  await pass(590_000);
  expect(rig.roles).toBe('n1>n2');
  await pass(15_000);
  expect(rig.roles).toBe('n1>n3');
  expect(whyNoCopy(rig.view, rig.view.node('n3'), 9 * gib)).toMatch(/^it has 9/);
});

test('a standby that the constraints exclude is replaced once another node fits', async () => {
  const { rig, pass } = led();
  rig.change('db', { constraints: ['node.id!=n2'] });
  rig.reportHost('n3', { idMapping: '1000.1000' });
  await pass();
  expect(rig.roles).toBe('n1>n2');
  rig.reportHost('n3', { idMapping: '' });
  await pass();
  expect(rig.roles).toBe('n1>n3');
});

test('a standby that may be the only current copy is neither replaced nor removed', async () => {
  const { rig, pass } = led();
  rig.reportPair('n1', { disk: 'Consistent', wait: 'peer', isConnected: false });
  rig.nodeState('n2', NodeState.nodeDown);
  rig.nodeSpec('n2', drain);
  await pass();
  expect(rig.roles).toBe('n1>n2');
  expect(() => removeNodeChange(rig.view, 'n2', false)).toThrow('only current copy of volume data');
  expect(leavingVolumes(rig.view, rig.view.node('n2'))).toMatchObject([{ Fate: 'blocked' }]);
});

test('a home that joins again under a new id keeps its copy, which is doubted', async () => {
  const { rig, pass } = led();
  rig.nodeState('n1', NodeState.nodeDown);
  rig.reportHost('n3', { kept: [newKeptCopy({ name: 'data', copyId: 'a', isImage: true })] });
  await pass();
  expect(rig.roles).toBe('n1>n2');
  rig.nodeDescription('n3', { hostname: 'n1' });
  await pass();
  expect(rig.volume().home).toMatchObject({ nodeId: 'n3', standby: { isDoubted: true } });
  // The disk may be an old clone, so the copies are compared again.
  expect(rig.volume().home.standby.check?.isTrusted).not.toBe(true);
});

test("the standby's node fetches each new image, and one that it lacks is named", async () => {
  const { rig, pass, fetched } = led();
  for (const id of ['n1', 'n2', 'n3']) rig.nodeRole(id, NodeRole.manager);
  const gapWith = async (image) => {
    rig.change('db', { image });
    await pass(6000);
    return takeoverObstacle(rig.view, rig.volume())?.why;
  };
  await pass();
  expect(await gapWith('db:gone')).toContain('cannot get the image of service db: No such image');
  expect(await gapWith('db:2')).toBeUndefined();
  expect(fetched).toEqual(['db:1@n2', 'db:2@n2']);
});

test('the removal of a node names a kept image, and waits if that may be the last copy', () => {
  const rig = new PairsRig();
  const kept = [newKeptCopy({ name: 'data', copyId: 'x', path: '/image', isImage: true })];
  const fates = (one) => {
    one.reportHost('n3', { kept });
    return leavingVolumes(one.view, one.view.node('n3')).map(({ Fate }) => Fate);
  };
  expect(fates(rig)).toEqual(['blocked']);
  expect(fates(led().rig)).toEqual(['stays']);
});
