import { expect, test } from 'vitest';
import { explainService } from '../../../../manager/reports/explain/explain-service.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const site = (image) => ({ web: { image, ports: [{ target: 80, published: '8080' }] }, we: {} });

test('the plan and explain name a deaf task', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(site('web:1'));
  const [{ id }] = rig.view.tasksOfService(rig.named('web').id);
  const text = 'it does not listen on port 80';
  rig.nodeDescription('n1', { warnings: [text], taskWarnings: new Map([[id, text]]) });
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
