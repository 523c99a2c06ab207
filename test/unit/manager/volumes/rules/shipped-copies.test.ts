import { expect, test } from 'vitest';

import { Capability } from '../../../../../common/pure/cluster/capabilities.ts';
import { keepVolumesLabel } from '../../../../../common/pure/labels/labels.ts';
import { removeNodeChange } from '../../../../../manager/controlapi/nodes/node.ts';
import { tiedReplicaRisks } from '../../../../../manager/reports/risks/tied-replicas.ts';
import { CopyState, newCopyRecord, NodeState } from '../../../../../proto/gen/objects.ts';
import {
  LinkRole,
  newGroupLink,
  newTreeMount,
  newVolumeSettings,
  NodeAvailability,
} from '../../../../../proto/gen/specs.ts';
import { HomesRig, volumeSpec } from '../../../../lib/manager/homes-rig.ts';

/** `web` runs on n1, with shipped files in `conf`. */
function deployed({ isOnlyShipped = true, isReplaceable = false, group, ...options } = {}) {
  const rig = new HomesRig();
  for (const id of ['n1', 'n2', 'n3'])
    rig.nodeDescription(id, { capabilities: Object.values(Capability) });
  const labels = { 'shoal.volumes': 'shared' };
  const { task, ...rest } = volumeSpec('web', {
    mounts: ['conf'],
    replicas: 3,
    labels,
    ...options,
  });
  const trees = [newTreeMount({ hash: 'h', target: '/m0', writable: true })];
  rig.createOld('web', {
    spec: {
      ...rest,
      group,
      volumes: newVolumeSettings({ firstSlot: 1, labels: rest.labels }),
      task: { ...task, container: { ...task.container, trees } },
    },
  });
  const { lineage, generation } = rig.volume('conf').home;
  rig.copy('n1', 'conf', {
    record: newCopyRecord({ lineage, generation }),
    isOnlyShipped,
    isReplaceable,
  });
  rig.run();
  return rig;
}

test.for([
  ['only shipped files', {}, /shipped files with "[^"]* --from empty"; .*:ro.* any node$/],
  ['a second volume beside it', { mounts: ['conf', 'data'] }, /--from empty"$/],
  ['files of its own', { isOnlyShipped: false }, /give up its data .*--to n\d --from empty"$/],
])('a lost copy with %s gets the remedy that works', ([, options, expected]) => {
  const rig = deployed(options);
  const remedy = () => rig.problems().find(({ Volume }) => Volume === 'conf').Remedy;
  rig.nodeState('n1', NodeState.nodeDown);
  expect(remedy()).toMatch(expected);
  rig.fixture.change(removeNodeChange(rig.view, 'n1', true));
  expect(remedy()).toMatch(expected);
});

test('replicas that only shipped files tie to a node are a risk', () => {
  expect(tiedReplicaRisks(deployed())).toMatchObject([
    {
      cause:
        'all 3 replicas of service web would stop with n1, which has their writable copy of /m0',
      remedy: expect.stringContaining(':ro'),
    },
  ]);
});

test.for([
  { replicas: 1 },
  { isOnlyShipped: false },
  { mounts: ['conf', 'data'] },
  { constraints: ['node.id==n1'] },
])('a service with %o is no such risk', (options) => {
  expect(tiedReplicaRisks(deployed(options))).toEqual([]);
});

function lose(rig, node) {
  rig.nodeState(node, NodeState.nodeDown);
  rig.run(60_000);
  return rig.volume('conf').home.nodeId;
}

function report(rig, node, { state = CopyState.copyLive, generation = 1, ...contents }) {
  const { lineage } = rig.volume('conf').home;
  rig.copy(node, 'conf', { record: newCopyRecord({ lineage, generation, state }), ...contents });
}

const unchanged = { isOnlyShipped: true, isReplaceable: true };

test.for([
  ['unchanged', unchanged, [], 'n1'],
  ['changed', { hasOwnFiles: true }, ['diverged'], 'n3'],
])('an unchanged copy fails over, and returns %s', ([, contents, problems, next]) => {
  const rig = deployed({ ...unchanged, replicas: 1, labels: { 'shoal.volumes': 'exclusive' } });
  expect(lose(rig, 'n1')).toBe('n2');
  expect(rig.problems()).toMatchObject([
    { Message: expect.stringContaining('written on n1 after') },
  ]);
  report(rig, 'n2', { ...unchanged, generation: 2 });
  report(rig, 'n1', contents);
  rig.nodeState('n1', NodeState.nodeReady);
  rig.run();
  expect(rig.running('web')).toEqual(['1@n2']);
  expect(rig.problems().map(({ Kind }) => Kind)).toEqual(problems);
  expect(lose(rig, 'n2')).toBe(next);
});

test.for([
  { isReplaceable: false },
  { mounts: ['conf', 'data'] },
  { constraints: ['node.id==n1'] },
])('a service with %o waits for its node', (options) => {
  expect(lose(deployed({ ...unchanged, ...options }), 'n1')).toBe('n1');
});

test('a copy does not fail over onto old data or half a move', () => {
  const rig = deployed(unchanged);
  report(rig, 'n2', { state: CopyState.copySealed });
  report(rig, 'n3', { ...unchanged, state: CopyState.copyIncoming });
  expect(lose(rig, 'n1')).toBe('n1');
});

test('a copy does not fail over during a planned reboot', () => {
  const rig = deployed(unchanged);
  const labels = new Map([[keepVolumesLabel, 'reboot']]);
  rig.nodeSpec('n1', { availability: NodeAvailability.drain, labels });
  expect(lose(rig, 'n1')).toBe('n1');
});

test.for([
  ['fails over with its group', [], 'n2'],
  ['waits with the data of its group', ['data'], 'n1'],
])('the unchanged copy of a proxy %s', ([, mounts, node]) => {
  const groupAs = (role) => ({ nodeId: '', links: [newGroupLink({ key: 'proxy', role })] });
  const rig = deployed({ ...unchanged, replicas: 1, group: groupAs(LinkRole.linkHub) });
  const labels = { 'shoal.volumes': 'exclusive' };
  const spec = { ...volumeSpec('site', { mounts, labels }), group: groupAs(LinkRole.linkGuest) };
  const volumes = newVolumeSettings({ firstSlot: 1, labels: spec.labels });
  rig.createOld('site', { spec: { ...spec, volumes } });
  rig.run();
  expect(rig.running('site')).toEqual(['1@n1']);
  expect(lose(rig, 'n1')).toBe(node);
  rig.nodeState('n1', NodeState.nodeReady);
  rig.run(60_000);
  const slot = `1@${String(node)}`;
  expect([...rig.running('web'), ...rig.running('site')]).toEqual([slot, slot]);
});
