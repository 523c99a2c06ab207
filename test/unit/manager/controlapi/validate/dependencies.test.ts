// Shows what `shoal.depends-on` means and which values the API refuses.
import { expect, test } from 'vitest';
import { checkDependencies } from '../../../../../manager/controlapi/validate/dependencies.ts';
import { dependenciesOf } from '../../../../../manager/store/dependency-label.ts';
import { createOp } from '../../../../../manager/store/ops.ts';
import { newestLevel } from '../../../../../manager/store/levels.ts';
import { newCluster, newClusterLifecycle } from '../../../../../proto/gen/objects.ts';
import { context, ControlRig, spec } from '../../../../lib/manager/control-rig.ts';

const dependent = (name, value) =>
  spec(`shop_${name}`, {
    labels: new Map([
      ['com.docker.stack.namespace', 'shop'],
      ['shoal.depends-on', value],
    ]),
  });

test('spaces, case and a missing condition are accepted', () => {
  expect(dependenciesOf(dependent('web', ' db , migrate : Completed\r'))).toEqual([
    { name: 'shop_db', condition: 'healthy' },
    { name: 'shop_migrate', condition: 'completed' },
  ]);
});

test.each([
  'db:running',
  'db,',
  'db cache',
  ':healthy',
  'db:healthy:completed',
  `${'a,'.repeat(64)}a`,
])('%j is refused with the label named, unless the service has it already', async (value) => {
  const rig = new ControlRig();
  const bad = dependent('web', value);
  await expect(rig.create(bad)).rejects.toMatchObject({
    code: 'invalidSpec',
    message: expect.stringContaining('label shoal.depends-on'),
  });
  checkDependencies(rig.proposer.view, bad, bad);
  expect(dependenciesOf(bad)).toEqual([]);
});

test('a cycle is refused in a creation, an update and a rollback', async () => {
  const rig = new ControlRig();
  const value = newCluster({
    id: 'cluster',
    lifecycle: newClusterLifecycle({ level: newestLevel }),
  });
  rig.proposer.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
  const update = (id, ...change) =>
    rig.api.updateService(context, id, rig.proposer.view.service(id).current.version, ...change);
  const web = await rig.create(dependent('web', 'api'));
  const api = await rig.create(dependent('api', 'db'));
  await expect(rig.create(dependent('db', 'cache,WEB'))).rejects.toThrow(
    'label shoal.depends-on forms a cycle: shop_db -> shop_WEB -> shop_api -> shop_db',
  );
  await expect(update(api, dependent('api', 'api'))).rejects.toThrow('cycle: shop_api -> shop_api');
  await update(web, dependent('web', ''));
  await update(api, dependent('api', 'web'));
  await expect(update(web, spec('shop_web'), { rollback: true })).rejects.toThrow(
    'shop_web -> shop_api -> shop_web',
  );
});
