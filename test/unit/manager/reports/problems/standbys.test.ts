// What the views, the problems, the risks and the metrics say about a volume with a standby.
import { expect, test } from 'vitest';
import { renderVolume, renderVolumes } from '../../../../../cli/commands/volumes/render/volumes.ts';
import { runSteps } from '../../../../../common/pure/steps.ts';
import { volumeViews } from '../../../../../manager/volumes/api/volume-views.ts';
import { clusterSamples } from '../../../../../manager/reports/metrics/cluster-samples.ts';
import { putHome } from '../../../../../manager/volumes/rules/changes.ts';
import { volumeSamples } from '../../../../../manager/reports/metrics/volume-samples.ts';
import { newVerdicts } from '../../../../../manager/reports/notify/verdicts.ts';
import { standbyFindings } from '../../../../../manager/reports/problems/standbys.ts';
import { volumeFindings } from '../../../../../manager/reports/problems/volumes.ts';
import { findRisks } from '../../../../../manager/reports/risks/risk-list.ts';
import {
  newKeptCopy,
  newNotifierState,
  NodeState,
  StandbyPhase,
} from '../../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../../proto/gen/specs.ts';
import { PairChange } from '../../../../../proto/gen/standby.ts';
import { PairsRig } from '../../../../lib/manager/pairs-rig.ts';

function plain() {
  const rig = new PairsRig();
  for (const id of ['n1', 'n2', 'n3']) rig.nodeRole(id, NodeRole.manager);
  rig.create('db');
  return rig;
}

function problems({ view, fixture }, laterMs = 0) {
  return [volumeFindings, standbyFindings]
    .flatMap((check) => check({ view, nowMs: fixture.wallMs + laterMs }))
    .map(({ kind, cause, remedy }) => `${kind}: ${cause}: ${remedy}`);
}

const only = (pattern) => [expect.stringMatching(pattern)];
const viewOf = (rig) => volumeViews(rig.view, new Map(), undefined, true)[0];

test('a standby ends the risk that suggests it', () => {
  const rig = plain();
  rig.copy('n1', 'data', {});
  const risk = () => runSteps(findRisks(rig.view, 0)).get('volume-no-standby:data');
  expect(risk().remedy).toContain('shoal volume standby add data');
  expect(problems(rig.pair())).toEqual([]);
  expect(risk()).toBeUndefined();
});

test.each([
  ['n1', { usedPercent: 85 }, /^volume-nearly-full.*standby grow data 2G/],
  ['n1', { holdsWrites: true, isConnected: false }, /^volume-writes-held/],
  ['n1', { isReadOnly: true, error: 'read-only' }, /^volume-read-only/],
  ['n1', { error: 'resize2fs failed' }, /^standby-failing.*on n1.*resize2fs failed/],
  ['n1', { isServing: false, wait: 'split-brain' }, /^volume-home-unavailable.*standby promote/],
  ['n2', { disk: 'Diskless' }, /^standby-behind.*copy on n2 has failed/],
  ['n2', { disk: '', error: 'losetup failed' }, /^standby-behind.*losetup failed/],
])('%s reports %o, which is one problem', (node, report, pattern) => {
  const rig = plain().pair();
  rig.reportPair(node, { isServing: node === 'n1', ...report });
  expect(problems(rig)).toEqual(only(pattern));
});

test('a mount is a problem only when it lasts', () => {
  const rig = plain().pair();
  rig.reportPair('n1', {});
  expect([problems(rig), viewOf(rig).Home.State]).toEqual([[], 'ready']);
  expect(problems(rig, 90_000)).toEqual(only(/^volume-waiting.*n1 is mounting/));
});

test('changing reports do not postpone the problem of a task that waits for a mount', () => {
  const rig = plain().pair();
  rig.reportPair('n1', {});
  rig.create('reader');
  expect(problems(rig)).toEqual([]);
  rig.fixture.wallMs += 90_000;
  rig.reportHost('n1', { freeBytes: 2 ** 33 });
  expect(problems(rig)).toEqual(only(/^volume-waiting.*n1 is mounting/));
});

test('a standby that is in sync may still be unable to take over', () => {
  const rig = plain().pair();
  rig.reportHost('n2', { error: 'drbdadm is not installed' });
  expect(problems(rig)).toEqual(only(/^standby-unfit.*drbdadm/));
  rig.nodeRole('n3', NodeRole.worker);
  expect(problems(rig)).toEqual(only(/^standby-unfit.*the cluster has 2/));
});

test('after a failover the old home is a standby that is behind, and no further copy', () => {
  const rig = plain().pair();
  rig.nodeState('n1', NodeState.nodeDown);
  rig.request('n2', PairChange.pairPromote);
  rig.reportPair('n2', { isServing: true, isConnected: false });
  expect(problems(rig)).toEqual(only(/^standby-behind.*n1 is down/));
  expect(viewOf(rig).Copies).toMatchObject([{ Node: 'n2', State: 'home' }]);
  // Only its engine has failed, so it has released the pair.
  rig.reportHost('n1', { pairs: [] });
  expect(viewOf(rig).Copies).toMatchObject([{ Node: 'n2', State: 'home' }]);
});

test('a failover is announced once, even if the pair is in sync again', () => {
  const rig = plain().pair();
  expect(newVerdicts(rig.view, newNotifierState()).failovers).toEqual([]);
  rig.request('n2', PairChange.pairPromote);
  rig.sync();
  const { failovers, stored } = newVerdicts(rig.view, newNotifierState());
  expect(failovers).toMatchObject([{ Volume: 'data', Node: 'n2' }]);
  expect(newVerdicts(rig.view, newNotifierState(stored)).failovers).toEqual([]);
});

test('a resync and a kept copy are shown', () => {
  const rig = plain().pair();
  rig.reportPair('n2', { disk: 'Inconsistent', isResyncing: true, resyncPercent: 40 });
  const kept = newKeptCopy({ name: 'data', copyId: 'c', path: '/c/image', isImage: true });
  rig.reportHost('n3', { kept: [kept] });
  expect(renderVolumes([viewOf(rig)], 0)).toMatch(/data +n1 +n2 \(resyncing 40%\)/);
  expect(renderVolume(viewOf(rig), 0)).toMatch(/n3 +diverged .* ext4 image \/c\/image/);
  expect(problems(rig).join('\n')).toMatch(/^volume-diverged.*\/c\/image.*\nstandby-behind.*40%/);
  const samples = [...volumeSamples(rig.view)];
  expect(samples[0].labels).toMatchObject({ home: 'n1', standby: 'n2', state: 'resyncing' });
  expect(samples.at(-1).value).toBe(0.4);
});

test('a failover shows before the old home counts as down', () => {
  const rig = plain().pair();
  const running = () =>
    [...clusterSamples(rig.view)].find(({ spec }) => /running/.test(spec.name)).value;
  const inspect = () => renderVolume(viewOf(rig), rig.fixture.wallMs + 30_000);
  expect(inspect()).not.toContain('Failed over');
  rig.slowToStop.add('n1');
  rig.reportPair('n2', { isConnected: false });
  expect(inspect()).toContain('n2 (waiting): n2 has a current copy, and takes over unless n1');
  rig.request('n2', PairChange.pairPromote);
  expect(running()).toBe(0);
  rig.reportPair('n2', { isServing: true, isConnected: false });
  expect(running()).toBe(1);
  expect(problems(rig)).toEqual(only(/failed over from n1 to n2, .*check that n1 is running/));
  expect(inspect()).toMatch(/Failed over +\d+ seconds ago\n.*\nn1 +standby .* behind/s);
  rig.fixture.wallMs += 1000;
  rig.sync();
  rig.request('n2', PairChange.pairBehind);
  rig.reportPair('n1', { isConnected: false });
  expect(problems(rig)).toEqual(only(/volume data has only one/));
  expect(viewOf(rig).Standby.State).toBe('behind');
});

test('a new copy has not failed while it attaches', () => {
  const rig = plain().pair();
  const { home } = rig.volume();
  const report = (fields) => {
    rig.reportPair('n2', { disk: 'Diskless', isConnected: false, ...fields });
    const standby = { ...home.standby, phase: StandbyPhase.standbyFilling };
    rig.fixture.change({ ops: [putHome('data', { ...home, standby })] });
    return viewOf(rig).Standby;
  };
  expect(report({})).toMatchObject({ State: 'creating', Reason: undefined });
  expect(report({ error: 'cannot attach' }).Reason).toBe('the copy on n2 has failed');
});
