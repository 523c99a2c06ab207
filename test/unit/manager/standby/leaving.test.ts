import { expect, test } from 'vitest';
import { homeOf, putOp } from '../../../../manager/store/ops.ts';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { lineage, MoveRig } from '../../../lib/worker/move-rig.ts';

test('a volume keeps its pair until the home reports the plain copy with its record', async () => {
  const clock = new VirtualClock();
  await using rig = new MoveRig(clock, () => []);
  const { fixture } = rig.proposer;
  const report = (fields) => {
    const { status } = rig.proposer.view.node('a');
    const copies = [objects.newVolumeCopy({ name: 'data', ...fields })];
    const volumes = objects.newVolumeInventory({ copies });
    const value = { ...status, description: { ...status.description, volumes } };
    fixture.change({
      ops: [putOp({ ...homeOf.nodeStatus, key: 'a' }, { kind: 'nodeStatus', value })],
    });
  };
  rig.channelTo = () => ({ unary: async () => ({}) });
  rig.addHome('data', true, true);
  report({ empty: true });
  const phase = objects.StandbyPhase.standbyLeaving;
  const standby = objects.newVolumeStandby({ pairId: 'p', nodeId: 'b', phase });
  fixture.change({ ops: [putHome('data', { ...rig.volumes[0].home, standby })] });
  await clock.advance(1000);
  expect(rig.volumes[0].home.standby).toBeDefined();

  report({ record: objects.newCopyRecord({ lineage, generation: 1 }) });
  await clock.advance(1000);
  expect(rig.volumes[0].home.standby).toBeUndefined();
});
