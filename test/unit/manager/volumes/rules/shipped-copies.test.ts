import { expect, test } from 'vitest';

import { Capability } from '../../../../../common/pure/capabilities.ts';
import { removeNodeChange } from '../../../../../manager/controlapi/nodes/node.ts';
import { tiedReplicaRisks } from '../../../../../manager/reports/risks/tied-replicas.ts';
import { newCopyRecord, NodeState } from '../../../../../proto/gen/objects.ts';
import { newTreeMount, newVolumeSettings } from '../../../../../proto/gen/specs.ts';
import { HomesRig, volumeSpec } from '../../../../lib/manager/homes-rig.ts';

/** `web` runs on n1, with shipped files in `conf`. */
function deployed({ isOnlyShipped = true, ...options } = {}) {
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
      volumes: newVolumeSettings({ firstSlot: 1, labels: rest.labels }),
      task: { ...task, container: { ...task.container, trees } },
    },
  });
  const { lineage, generation } = rig.volume('conf').home;
  rig.copy('n1', 'conf', { record: newCopyRecord({ lineage, generation }), isOnlyShipped });
  rig.run();
  return rig;
}

test.for([
  ['only shipped files', {}, /shipped files with "[^"]* --from empty"; .*:ro.* any node$/],
  ['a second volume beside it', { mounts: ['conf', 'data'] }, /--from empty"$/],
  ['files of its own', { isOnlyShipped: false }, /give up its data .*backup\|stale\|empty"$/],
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
