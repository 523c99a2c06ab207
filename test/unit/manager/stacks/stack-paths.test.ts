import { expect, it } from 'vitest';
import { stackPaths } from '../../../../manager/stacks/data/rules/stack-paths.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

it('a stack remembers the states of its paths, also from a deploy that changes no spec', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(
    { web: {} },
    { options: { PathStates: { './a': '1' }, PathClasses: { './a': 'data' } } },
  );
  await rig.deploy({ web: {} }, { options: { PathStates: { './b': '2' } } });
  expect(stackPaths(rig.view, 'shop').States).toEqual({ './a': '1', './b': '2' });
  expect(stackPaths(rig.view, 'blog').Others).toEqual([{ Stack: 'shop', Path: './a' }]);
});

it('the plan warns that a global service reads a shared volume only on one node', async () => {
  const web = { volumes: [{ type: 'volume', source: 'logs', target: '/logs' }] };
  const warnings = async (agent) =>
    JSON.stringify(
      (await new ReleasesRig().plan({ web, agent }, { volumes: { logs: { name: 'shop_logs' } } }))
        .Warnings,
    );
  const volumes = [{ ...web.volumes[0], read_only: true }];
  expect(await warnings({ volumes, deploy: { mode: 'global' } })).toContain(
    'with web only on the same node',
  );
  expect(await warnings(web)).not.toContain('same node');
});
