import { expect, test } from 'vitest';

import { ClusterClock } from '../../../../manager/time/cluster-clock.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { TimeKeeper } from '../../../../manager/time/time-keeper.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { newTimeRecord } from '../../../../proto/gen/changeset.ts';
import { newCluster, newClusterLifecycle } from '../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../proto/gen/specs.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { StoreFixture } from '../../../lib/manager/store-fixture.ts';

const hourMs = 3_600_000;

test.each([
  [8, false],
  [1, true],
  [0, true],
])('a jump of 8 hours after a suspend of %i is suspect: %s', async (hours, isSuspect) => {
  const fixture = new StoreFixture();
  const value = newCluster({ id: 'c', lifecycle: newClusterLifecycle({ level: 5 }) });
  fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
  const host = new VirtualClock({ wallStartMs: fixture.wallMs });
  const steps = [];
  const stop = new AbortController();
  const parts = {
    clock: new ClusterClock(host, fixture.view),
    proposer: {
      view: fixture.view,
      barrier: () => undefined,
      submit: ({ timeStep }) => steps.push(timeStep),
    },
    newSetId: () => 's',
    readings: () => [{ node: { lifecycle: { role: NodeRole.manager } }, wallMs: host.wallMs() }],
    record: newTimeRecord,
  };
  const running = new TimeKeeper(parts, 1).run(newestLevel, stop.signal).catch(() => undefined);
  await host.advance(3000);
  host.shiftWall(8 * hourMs);
  host.suspendedMs = () => hours * hourMs;
  await host.advance(2000);
  stop.abort();
  await running;
  expect(steps).toMatchObject([{ isSuspect }]);
});
