import { expect, test } from 'vitest';
import { ProblemControl } from '../../../../manager/reports/api/problem-control.ts';
import { deadlines } from '../../../../node/deadlines.ts';
import { Impairment } from '../../../../proto/gen/objects.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { context } from '../../../lib/manager/control-rig.ts';

test('a manager whose store stands still names its disk before the request expires', async () => {
  const rig = new DeciderRig();
  const clock = new VirtualClock();
  const kinds = [];
  rig.node('n1');
  const control = new ProblemControl({
    ca: { clock },
    nodeId: 'n1',
    proposer: { view: rig.view, barrier: (signal) => clock.sleep(1e9, signal) },
    impairment: () => Impairment.diskStalled,
    isReachable: () => true,
    leaderNodeId: () => '',
    wallMs: () => 0,
  });
  void control.list(context).then((all) => kinds.push(...all.map(({ Kind }) => Kind)));
  await clock.advance(deadlines.apiRequestMs - 1000);
  expect(kinds).toContain('node-impaired');
});
