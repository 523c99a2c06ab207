import { expect, test } from 'vitest';

import { frozenFindings } from '../../../../manager/reports/problems/frozen-containers.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

test('a frozen container is a problem, and no deploy succeeds until it runs again', async () => {
  const rig = new ReleasesRig();
  const services = { db: {} };
  await rig.deploy(services);
  const [{ nodeId, containerId }] = rig.tasks(rig.named('db').id);
  rig.nodeDescription(nodeId, { frozenContainers: [containerId] });
  expect(frozenFindings(rig)[0].cause).toContain('of shop_db on n1 is still frozen');
  const { Failure } = await rig.deploy({ ...services, web: {} });
  expect(Failure.Cause).toMatch(/db is not ready .* frozen after a pause/);
  expect((await rig.deploy({ web: {} })).Failure.Cause).toBe('shop_db is frozen after a pause');
  const { Release } = await rig.start(services);
  rig.run(20_000);
  expect((await rig.status(Release)).State).toBe('running');
  rig.nodeDescription(nodeId, { frozenContainers: [] });
  rig.run(15_000);
  expect((await rig.status(Release)).State).toBe('succeeded');
});
