import { expect, test } from 'vitest';
import { explainService } from '../../../../manager/reports/explain/explain-service.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const site = (image) => ({ web: { image, ports: [{ target: 80, published: '8080' }] }, we: {} });

test('the plan and explain name a task that takes no connections', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(site('web:1'));
  rig.nodeDescription('n1', { warnings: ['task shop_web.1 does not listen on port 80'] });
  const Message = expect.stringMatching(/does not listen on port 80.*--force shop_web"/);
  expect((await rig.plan(site('web:1'))).Warnings).toEqual([{ Service: 'web', Message }]);
  expect(explainService(rig.view, rig.named('web'), 0).Notes).toEqual([Message]);
  expect((await rig.plan(site('web:2'))).Warnings).toEqual([]);
});

test("a site's update warns about requests through a node that is down", async () => {
  const rig = new ReleasesRig();
  await rig.deploy(site('web:1'));
  rig.nodeState('n2', NodeState.nodeDown);
  rig.run(60_000);
  const Message = expect.stringContaining('requests that still reach');
  expect((await rig.plan(site('web:2'))).Warnings).toEqual([{ Message }]);
  expect((await rig.plan(site('web:1'))).Warnings).toEqual([]);
});
