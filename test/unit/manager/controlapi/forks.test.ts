import { expect, test } from 'vitest';

import { checkNoUnreportedFork } from '../../../../manager/volumes/api/unreported-forks.ts';
import { withReplicas } from '../../../../manager/store/replicas.ts';
import { newVolumeCopy } from '../../../../proto/gen/objects.ts';
import { HomesRig } from '../../../lib/manager/homes-rig.ts';

test.each(['shared', 'per-node'])('scaling a volume with data needs a choice: %s', (policy) => {
  const rig = new HomesRig();
  rig.create('db');
  rig.copy('n1', 'data', { empty: false });
  expect(() => rig.change('db', { replicas: 2 })).toThrow(
    `"shoal service update --label-add shoal.volumes=${policy} --replicas 2 db"`,
  );
  rig.change('db', { replicas: 0 });
  rig.change('db', { replicas: 1 });
  rig.change('db', { replicas: 2, labels: { 'shoal.volumes': policy } });
  expect(rig.running('db')).toHaveLength(2);
});

test('the home is asked about data that it has not reported yet', async () => {
  const rig = new HomesRig();
  rig.create('db');
  const spec = withReplicas(rig.serviceNamed('db').current.spec, 2);
  const check = (empty) => {
    const unary = async () => ({ copies: [{ copy: newVolumeCopy({ name: 'data', empty }) }] });
    const { signal } = new AbortController();
    return checkNoUnreportedFork({ channelTo: () => ({ unary }) }, rig.view, spec, signal);
  };
  await expect(check(true)).resolves.toBeUndefined();
  await expect(check(false)).rejects.toThrow('volume data has data');
});
