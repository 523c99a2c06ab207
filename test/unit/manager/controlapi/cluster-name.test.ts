import { expect, test } from 'vitest';

import { bootstrapSet } from '../../../../manager/bootstrap/bootstrap.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { renameClusterChange } from '../../../../manager/controlapi/cluster/cluster.ts';
import { NotifyRig, problem } from '../../../lib/manager/notify-rig.ts';
import { simBootstrap } from '../../../sim/machines/bootstrap.ts';
import { calmOptions } from '../../../sim/runner/options.ts';

test("a notification names the cluster, or else a manager's address", async () => {
  const rig = new NotifyRig();
  const bootstrap = simBootstrap('n1', seededRandom(1), calmOptions(1));
  const { claims, ops } = bootstrapSet({
    ...bootstrap,
    spec: { ...bootstrap.spec, clusterName: '' },
  });
  rig.fixture.change({ claims, ops });
  await rig.add('ops', { Type: 'ntfy', Hold: '0s' });
  await rig.test();
  rig.fixture.change({ ops: renameClusterChange(rig.fixture.view, 'production').ops });
  rig.problems = [problem('service-down', 'web')];
  await rig.pass(40);
  expect(rig.requests.map(({ headers }) => headers.title)).toEqual([
    'Shoal (ops) on 192.168.0.1: this is a test',
    'Shoal (ops) on production: web is in trouble',
  ]);
});
