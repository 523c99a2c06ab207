// Operations on a volume whose home is drained, so that its tasks cannot start there again.
import { expect, test } from 'vitest';

import { awaitedByVolume, turnChange } from '../../../../manager/volumes/placement/turn.ts';
import { Table, VolumeOperationState } from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const volumes = { data: { name: 'shop_data' } };
const db = { volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
const drain = { availability: NodeAvailability.drain };
const volumeOf = (rig) => rig.view.rows(Table.volumes)[0];

/** Asks the table whether the volume's move may stop its tasks, as the leader does after the live copy. */
function takeTurn(rig) {
  const { id } = volumeOf(rig).operation;
  rig.fixture.change(turnChange(rig.view, id, { stops: true, nowMs: rig.nowMs }));
}

test('a move does not wait for a release whose database cannot start before it', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ db }, { volumes });
  await rig.deploy({ web: { deploy: { replicas: 0 } } }, { options: { Prune: true } });
  const { Release } = await rig.start({ db }, { volumes });
  rig.nodeSpec(volumeOf(rig).home.nodeId, drain);
  rig.run(1000);
  expect([rig.running(), (await rig.status(Release)).EndedAt]).toEqual([[], undefined]);

  takeTurn(rig);

  expect(volumeOf(rig).operation.state).toBe(VolumeOperationState.operationStopping);
});

test('a move waits for a release that was at work on the node before the drain', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ db }, { volumes });
  rig.silentNodes = ['n1', 'n2'];
  await rig.start({ db: { ...db, environment: { A: '1' } } }, { volumes });
  rig.run(1000);
  rig.nodeSpec(volumeOf(rig).home.nodeId, drain);
  rig.run(1000);

  takeTurn(rig);

  expect(awaitedByVolume(rig.view, volumeOf(rig))?.title).toBe('release 2 of stack shop');
});
