// The comparison of a pair's copies, and what may happen to a pair that is not trusted.
import { expect, onTestFinished, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { StandbyControl } from '../../../../manager/standby/api/standby-control.ts';
import { VolumeMoveControl } from '../../../../manager/volumes/moves/move-control.ts';
import {
  nextKernelFindings,
  standbyFindings,
} from '../../../../manager/reports/problems/standbys.ts';
import { whyNotOnStandby } from '../../../../manager/backups/volumes/standby-backups.ts';
import {
  pickTarget,
  readyStandby,
  whyStandbyNeeded,
} from '../../../../manager/standby/placement/standby-swap.ts';
import { standbyState } from '../../../../manager/standby/rules/state.ts';
import { PairServer } from '../../../../manager/standby/jobs/pair-server.ts';
import { verifyPairs } from '../../../../manager/standby/jobs/verify-job.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { NodeAvailability, NodeRole } from '../../../../proto/gen/specs.ts';
import { PairChange } from '../../../../proto/gen/standby.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { gib, PairsRig } from '../../../lib/manager/pairs-rig.ts';
import { StoreProposer } from '../../../lib/manager/store-proposer.ts';

const blockAt = 700 * 2 ** 20 + 8192;
const day = 86_400_000;

/** `db` runs on n1 with a standby on n2. `disks[copyId]()` is the content of the one block that is not zero. */
function setUp(fields = { check: undefined }) {
  const rig = new PairsRig();
  for (const id of ['n1', 'n2', 'n3']) rig.nodeRole(id, NodeRole.manager);
  rig.create('db');
  rig.pair(fields);
  const clock = new VirtualClock();
  const stop = new AbortController();
  const proposer = new StoreProposer(rig.fixture);
  const disks = { a: () => 1, b: () => 1, readBytes: 0 };
  const unary = async (_, { copyId, offsetBytes, chunkBytes, chunks }) => {
    const checksums = new Uint8Array(4 * chunks);
    const index = Math.floor((blockAt - offsetBytes) / chunkBytes);
    if (index >= 0 && index < chunks) checksums[4 * index] = disks[copyId]();
    if (copyId === 'a') disks.readBytes += chunks * chunkBytes;
    return { checksums };
  };
  const { subscribe, newSetId } = proposer;
  const wallMs = () => clock.wallMs();
  const parts = { proposer, subscribe, newSetId, clock, wallMs, channelTo: () => ({ unary }) };
  const { signal } = stop;
  const context = { actor: { kind: 'node', nodeId: 'n1' }, role: 'admin', traceId: '', signal };
  const standbys = new StandbyControl({ ...parts, newServiceId: newSetId });
  onTestFinished(() => stop.abort());
  return {
    rig,
    clock,
    disks,
    check: () => rig.volume().home.standby.check,
    lead: () =>
      void verifyPairs(parts, 0, signal).catch((error: unknown) =>
        expect(signal.aborted || error).toBe(true),
      ),
    order: (verb, nodeRef = '') =>
      standbys.change(context, { verb, names: ['data'], nodeRef, token: '' }),
    move: (role) =>
      new VolumeMoveControl({ ...parts, newServiceId: newSetId, wallMs }).begin(
        { ...context, role },
        { name: 'data', nodeRef: 'n2' },
      ),
    ask: (change) =>
      new PairServer(parts).changePairs(
        { change, pairs: [rig.epochOf('n2')] },
        { peer: { nodeId: 'n2' }, signal },
      ),
    problems: () =>
      [standbyFindings, nextKernelFindings]
        .flatMap((find) => find({ view: rig.view, nowMs: 0 }))
        .map(({ kind, cause, remedy }) => `${kind}: ${cause}: ${remedy}`)
        .join('\n'),
  };
}

test('only an admin lets a pair of 0.4.0 take over, until it is verified', async () => {
  const { rig, clock, disks, lead, ask, move, problems } = setUp();
  const uses = () => [
    whyNotOnStandby(rig.view, rig.volume()) === undefined,
    readyStandby(rig.view, [rig.volume()])?.id === 'n2',
    pickTarget(rig.view, [rig.volume()], []).id === 'n2',
  ];
  disks.a = () => {
    throw new ShoalError('unavailable', 'the node does not respond');
  };
  lead();
  await clock.advance(20_000);
  expect(disks.readBytes).toBeLessThanOrEqual(21 * 32 * 2 ** 20);
  await clock.advance(40_000);
  expect(problems()).toMatch(/^standby-unfit.*not been verified.*wait for the comparison/);
  expect(uses()).toEqual([false, false, false]);
  expect((await ask(PairChange.pairPromote)).refusal).toContain('not been verified');
  await expect(move('operator')).rejects.toThrow('only an admin');

  disks.a = disks.b;
  await clock.advance(40_000);
  expect([disks.readBytes, problems(), uses()]).toEqual([gib, '', [true, true, true]]);
  expect((await ask(PairChange.pairPromote)).refusal).toBe('');
});

test('an admin may swap a pair that is not verified', async () => {
  expect(await setUp().move('admin')).toMatchObject({ To: 'n2' });
});

test('the copies are compared on demand, and a week later', async () => {
  const { clock, disks, lead, order, check } = setUp();
  lead();
  await clock.advance(60_000);
  const { verifiedAtMs } = check();
  await order('verify');
  await clock.advance(60_000);
  expect(check().verifiedAtMs).toBeGreaterThan(verifiedAtMs);
  clock.shiftWall(6 * day);
  await clock.advance(60_000);
  expect(disks.readBytes).toBe(2 * gib);
  clock.shiftWall(day);
  await clock.advance(60_000);
  expect(disks.readBytes).toBe(3 * gib);
});

test.for([
  ['is written all the time', (clock) => ({ a: () => 2 + (Math.floor(clock.nowMs() / 70) % 200) })],
  ['reaches the standby 20 s late', (clock) => ({ b: () => Number(clock.nowMs() > 44_000) })],
])('a block that %s is no alarm', async ([, blocks]) => {
  const { clock, disks, lead, check } = setUp();
  Object.assign(disks, blocks(clock));
  lead();
  await clock.advance(120_000);
  expect(disks.readBytes).toBeGreaterThan(gib);
  expect(check()).toMatchObject({ isTrusted: true, isDifferent: false });
});

test('a block that the home has written alone is no alarm', async () => {
  const { rig, clock, disks, lead, check } = setUp();
  disks.a = () => 2;
  lead();
  await clock.advance(40_000);
  rig.request('n1', PairChange.pairBehind);
  await clock.advance(120_000);
  disks.b = disks.a;
  rig.sync();
  await clock.advance(120_000);
  expect(check()).toMatchObject({ isTrusted: true, isDifferent: false });
});

test('a difference keeps both copies until an admin has chosen', async () => {
  const { rig, clock, disks, lead, check, order, move, problems } = setUp({});
  disks.b = () => 2;
  await order('verify');
  lead();
  await clock.advance(120_000);
  expect(check()).toMatchObject({ isTrusted: false, isDifferent: true, comparedBytes: blockAt });
  expect(problems()).toMatch(/^standby-differs[^\n]*promote data n1[^\n]*promote data n2[^\n]*$/);
  expect(whyNotOnStandby(rig.view, rig.volume())).toBeDefined();
  expect(whyStandbyNeeded(rig.view, [rig.volume()])).toBeDefined();
  expect(() => rig.sync()).toThrow('differ');
  await expect(move('admin')).rejects.toThrow('differ');
  for (const verb of ['remove', 'add', 'grow']) await expect(order(verb)).rejects.toThrow('differ');
  rig.nodeState('n1', NodeState.nodeDown);
  expect(standbyState(rig.view, rig.volume()).reason).toContain('the copy on n2 may be damaged');
  rig.nodeState('n1', NodeState.nodeReady);

  await order('promote', 'n1');
  expect(rig.volume().home.givenUpCopyIds).toEqual(['b']);
  expect(check()).toMatchObject({ isTrusted: true, isDifferent: false });
});

test('a copy that cannot be read is a problem', async () => {
  const { clock, disks, lead, problems } = setUp({});
  disks.b = () => {
    throw new ShoalError('storageFailed', 'I/O error');
  };
  clock.shiftWall(8 * day);
  lead();
  await clock.advance(60_000);
  expect(problems()).toMatch(/^standby-failing.*cannot be compared: node n2: I\/O error/);
});

test('a standby takes over only if the service can run there', async () => {
  const { rig, ask, problems } = setUp({});
  rig.nodeSpec('n2', { availability: NodeAvailability.pause });
  rig.nodeState('n1', NodeState.nodeDown);
  const { refusal, list } = await ask(PairChange.pairPrepare);
  expect([refusal, list.pairs[0].isTakeoverBarred]).toEqual(['the node is paused', true]);
  expect(problems()).toMatch(
    /^volume-waiting.*n1 is down.*cannot take over.*--availability active n2/,
  );
  rig.nodeSpec('n2', { availability: NodeAvailability.active });
  expect((await ask(PairChange.pairPrepare)).refusal).toBe('');
});

test('a copy that is being attached has not failed', () => {
  const { rig, problems } = setUp({});
  rig.request('n1', PairChange.pairBehind);
  rig.reportPair('n2', { disk: 'Diskless', isConnected: false });
  expect(problems()).toContain('n2 is setting up its copy');
  rig.reportPair('n2', { disk: 'Diskless', isConnected: false, error: 'cannot attach' });
  expect(problems()).toContain('the copy on n2 has failed');
});

test('a next kernel without DRBD is a problem on a node with a pair', () => {
  const { rig, problems } = setUp({});
  for (const id of ['n2', 'n3']) rig.reportHost(id, { kernelWithoutDrbd: '6.8.0-51' });
  expect(problems()).toMatch(
    /^next-kernel-lacks-drbd: on node n2[^\n]*linux-modules-extra-6.8.0-51"$/,
  );
});
