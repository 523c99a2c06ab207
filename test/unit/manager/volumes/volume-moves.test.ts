import { expect, test } from 'vitest';

import { Capability } from '../../../../common/pure/cluster/capabilities.ts';
import { volumeRow } from '../../../../manager/volumes/rules/users.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import * as specs from '../../../../proto/gen/specs.ts';
import { context, ControlRig, spec } from '../../../lib/manager/control-rig.ts';

/** The service `db` ties `pg` and `wal` together on `a`, and `site` ties `uploads` to a host path. */
function start() {
  const rig = new ControlRig();
  const { fixture } = rig.proposer;
  const copies = ['wal', 'loose'].map((name) => objects.newVolumeCopy({ name }));
  for (const id of ['a', 'b', 'c', 'drained', 'down']) {
    const description = objects.newNodeDescription({
      hostname: id,
      engineAvailable: true,
      capabilities: Object.values(Capability),
      volumes: objects.newVolumeInventory({ copies: id === 'b' ? copies : [] }),
    });
    const state = id === 'down' ? objects.NodeState.nodeDown : objects.NodeState.nodeReady;
    const availability = specs.NodeAvailability[id === 'drained' ? 'drain' : 'active'];
    const status = objects.newNodeStatus({ state, description });
    fixture.node(id, { status, spec: specs.newNodeSpec({ availability }) });
  }
  const homes = { pg: 'a', wal: 'a', uploads: 'a', '/srv': 'a', lost: 'down' };
  for (const [id, nodeId] of Object.entries(homes)) {
    const home = objects.newVolumeHome({ nodeId, lineage: 'L', generation: 1 });
    fixture.change({ ops: [createOp({ kind: 'volume', value: objects.newVolume({ id, home }) })] });
  }
  for (const [name, sources] of Object.entries({ db: ['pg', 'wal'], site: ['uploads', '/srv'] })) {
    const mounts = sources.map((source) =>
      specs.newMount({ type: specs.MountType[source === '/srv' ? 'bind' : 'volume'], source }),
    );
    const task = specs.newTaskSpec({ container: specs.newContainerSpec({ image: 'i', mounts }) });
    const volumes = specs.newVolumeSettings({
      defaultPolicy: specs.VolumePolicy.volumesExclusive,
      firstSlot: 1,
      labels: new Map([['shoal.volumes.paths', '/srv']]),
    });
    fixture.service(name, { spec: spec(name, { task, volumes }) });
  }
  const { volumeMoves } = rig.api;
  return {
    move: (name: string, nodeRef: string, isDryRun = false) =>
      volumeMoves.begin(context, { name, nodeRef, overwrite: false, isDryRun }),
    cancel: (name: string) => volumeMoves.cancel(context, name),
    operations: () => ['pg', 'wal'].map((name) => volumeRow(fixture.view, name)?.operation),
  };
}

const described = { Volumes: ['pg', 'wal'], From: 'a', To: 'b', Replaces: ['wal'] };

test('a move takes the tied volumes along, and a dry run stores nothing', async () => {
  const { move, operations } = start();
  expect(await move('wal', 'b', true)).toEqual({ ...described, OperationID: '' });
  expect(operations()).toEqual([undefined, undefined]);

  expect(await move('wal', 'b')).toEqual({ ...described, OperationID: 's1' });
  const stored = { id: 's1', toNodeId: 'b', overwrite: false, automatic: false };
  expect(operations()).toMatchObject([stored, stored]);
});

test('the same move can be asked for again, and another one only after a cancel', async () => {
  const { move, cancel, operations } = start();
  await move('pg', 'b');
  expect((await move('pg', 'b')).OperationID).toBe('s1');
  await expect(move('wal', 'c')).rejects.toThrow('is under way');

  expect(await cancel('wal')).toEqual({ ...described, OperationID: 's1' });

  const failed = { state: objects.VolumeOperationState.operationFailed, error: 'it was cancelled' };
  expect(operations()).toMatchObject([failed, failed]);
  await expect(cancel('pg')).rejects.toThrow('volume pg is not moving');
  expect((await move('wal', 'c')).To).toBe('c');
});

test.each([
  ['nope', 'b', 'volume nope not found'],
  ['loose', 'a', 'volume loose has no home'],
  ['pg', 'nowhere', 'not found'],
  ['pg', 'a', 'cannot move volume pg to node a: that node is its home already'],
  ['pg', 'drained', /^cannot move volume pg to node drained: .*drain/],
  ['pg', 'down', /^cannot move volume pg to node down: .*down/],
  ['lost', 'b', 'its home, node down, is unavailable'],
  ['/srv/', 'b', 'cannot move host path /srv to node b'],
  ['uploads', 'b', 'Shoal never moves the host path /srv'],
])('a move of %s to %s is refused', async (name, node, error) => {
  await expect(start().move(name, node)).rejects.toThrow(error);
});
