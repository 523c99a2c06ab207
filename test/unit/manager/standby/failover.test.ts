import { expect, onTestFinished, test } from 'vitest';

import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { presenceOf } from '../../../../manager/agents/dispatcher/presence.ts';
import { storedStandby } from '../../../../manager/agents/dispatcher/standby-report.ts';
import { PairServer } from '../../../../manager/standby/jobs/pair-server.ts';
import { Presence } from '../../../../proto/gen/dispatcher.ts';
import {
  newCopyRecord,
  newStandbyReport,
  NodeState,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { LinkRole, newGroupLink, newVolumeSettings } from '../../../../proto/gen/specs.ts';
import { PairChange } from '../../../../proto/gen/standby.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { PairsRig } from '../../../lib/manager/pairs-rig.ts';
import { StoreProposer } from '../../../lib/manager/store-proposer.ts';

function paired() {
  const rig = new PairsRig();
  rig.create('db');
  return rig.pair();
}

/** n1 dies, and the managers have not noticed yet. */
function failOver(rig) {
  rig.slowToStop.add('n1');
  rig.request('n2', PairChange.pairPromote);
  rig.reportPair('n2', { isServing: true, isConnected: false });
}

test('writers, readers and their group start on the new home without a word from the old one', () => {
  const rig = new PairsRig();
  const groupAs = (role) => ({ nodeId: '', links: [newGroupLink({ key: 'k', role })] });
  const labels = { 'shoal.volumes': 'exclusive' };
  const volumes = newVolumeSettings({ firstSlot: 1, labels: new Map(Object.entries(labels)) });
  rig.createOld('db', { labels, spec: { volumes, group: groupAs(LinkRole.linkGuest) } });
  rig.createOld('proxy', { mounts: [], spec: { group: groupAs(LinkRole.linkHub) } });
  rig.create('reader', { mounts: ['data:ro'] });
  const names = ['db', 'proxy', 'reader'];
  const old = names.map((name) => rig.live(name));
  expect(old.map(({ nodeId }) => nodeId)).toEqual(['n1', 'n1', 'n1']);
  failOver(rig.pair());
  for (const { id } of old) expect(rig.view.task(id).desiredState).toBe(TaskState.shutdown);
  expect(presenceOf(rig.view, rig.view.task(old[0].id))).toBe(Presence.fenced);
  for (const name of names)
    expect(rig.live(name)).toMatchObject({ nodeId: 'n2', reportedState: TaskState.running });
  expect(assignmentOf(rig.view, rig.live('db')).volumes).toMatchObject([{ pairId: 'p' }]);
});

test('an update that waits for the old task goes on after a promotion', () => {
  const rig = paired();
  rig.slowToStop.add('n1');
  rig.change('db', { image: 'db:2' });
  failOver(rig);
  expect(rig.running('db')).toContain('1@n2');
});

test.for([
  ['UpToDate', /n1 is down, and n2 is taking over$/],
  ['Consistent', /may lack the latest writes: bring back n1, .*standby promote data n2"$/],
  ['Inconsistent', /is incomplete: bring back n1$/],
])('a lost home beside a standby that is %s', ([disk, expected]) => {
  const rig = paired();
  rig.nodeState('n1', NodeState.nodeDown);
  rig.reportPair('n2', { disk, isConnected: false });
  expect(rig.error('db')).toMatch(expected);
});

test('neither an unmounted home nor a copy on another node changes the pair', () => {
  const rig = paired();
  const { home } = rig.volume();
  expect(home.hadData).toBe(true);
  rig.reportPair('n1', { disk: 'Consistent', wait: 'peer' });
  rig.copy('n3', 'data', { record: newCopyRecord({ lineage: home.lineage, generation: 9 }) });
  rig.run();
  expect(rig.volume().home).toEqual(home);
  expect(() => rig.adopt('data', 'n3')).toThrow('volume data has a standby');
});

test('a stored report is bounded', () => {
  const report = newStandbyReport({ error: 'x'.repeat(9000) });
  expect(storedStandby(report).error).toHaveLength(400);
});

function served() {
  const rig = paired();
  const clock = new VirtualClock();
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const proposer = new StoreProposer(rig.fixture);
  const { subscribe, newSetId } = proposer;
  const server = new PairServer({ proposer, subscribe, newSetId, clock });
  const callOf = (nodeId) => ({ peer: { nodeId }, signal: stop.signal });
  const watch = (nodeId) => {
    const lists = [];
    void Array.fromAsync(server.watchPairs({}, callOf(nodeId)), ({ pairs }) => lists.push(pairs));
    return lists;
  };
  return { rig, clock, proposer, server, callOf, watch };
}

test('a node sees and changes only its own pairs', async () => {
  const { rig, clock, server, callOf, watch } = served();
  const own = watch('n1');
  const other = watch('n3');
  const request = { change: PairChange.pairPromote, pairs: [rig.epochOf('n2')] };
  expect((await server.changePairs(request, callOf('n3'))).refusal).toContain('another role');
  expect(await server.changePairs(request, callOf('n2'))).toMatchObject({
    refusal: '',
    list: { pairs: [{ home: { nodeId: 'n2' } }] },
  });
  await clock.settle();
  rig.reportPair('n2', { isServing: true });
  await clock.settle();
  expect(own.at(-1)).toMatchObject([{ home: { nodeId: 'n2' }, peer: { isServing: true } }]);
  expect(other).toEqual([[]]);
});

test('a home is abandoned after a minute in which the managers had a quorum', async () => {
  const { rig, clock, proposer, watch } = served();
  const lists = watch('n2');
  const after = async (durationMs) => {
    await clock.advance(durationMs);
    return lists.at(-1)[0].isHomeAbandoned;
  };
  rig.nodeState('n1', NodeState.nodeDown);
  expect(await after(50_000)).toBe(false);
  const release = proposer.holdBarriers();
  await after(30_000);
  release();
  expect([await after(50_000), await after(15_000)]).toEqual([false, true]);
  rig.nodeState('n1', NodeState.nodeReady);
  expect(await after(1)).toBe(false);
});
