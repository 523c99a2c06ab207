import { expect, test } from 'vitest';
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

test('a failing route suspects a later service, but none of its own first release', async () => {
  const rig = new ReleasesRig();
  rig.onReport = () => rig.advance(100);
  const after = (name) => ({
    depends_on: { [name]: { condition: 'service_started', required: true } },
  });
  const first = { web: {}, second: after('web'), third: after('second') };
  await rig.deploy(first);
  const streak = { errors: 9, abandoned: 0, taskless: 0, missing: 0 };
  const failingRoutes = [{ serviceId: rig.named('web').id, streak }];
  const cause = () => routeFindings({ view: rig.view, nowMs: 0, failingRoutes })[0].cause;
  expect(cause()).not.toContain('was created after');
  rig.run(60_000);
  await rig.deploy({ ...first, api: {} });
  expect(cause()).toContain('shop_api was created after shop_web');
});
