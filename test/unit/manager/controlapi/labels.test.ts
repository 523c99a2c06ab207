/** Shows that the label registry matches admission. */
import { expect, test } from 'vitest';
import { knownLabels } from '../../../../common/pure/labels/labels.ts';
import { admit } from '../../../lib/manager/admission.ts';
import { HomesRig, volumeSpec } from '../../../lib/manager/homes-rig.ts';

test.each([
  ['shoal.lb.mode', 'proxy'],
  ['shoal.drain', 'stop-first'],
  ['shoal.volumes', 'shared'],
  ['shoal.backup.keep', '7'],
  ['shoal.container.shm-size', '1g'],
])('%s=%s can be planned, and has the described effect on tasks', (name, value) => {
  const rig = new HomesRig();
  rig.create('db');
  const before = rig.serviceNamed('db');
  const taskIds = () => rig.view.tasksOfService(before.id).map(({ id }) => id);
  const [first] = taskIds();
  const options = { labels: { [name]: value } };
  const request = { kind: 'update', ref: 'db', version: before.current.version };
  const plan = admit(rig.view, { ...request, spec: volumeSpec('db', options) });
  expect(rig.serviceNamed('db')).toBe(before);

  expect(rig.change('db', options)).toEqual(plan.result);
  expect(rig.serviceNamed('db').current.spec).toEqual(plan.spec);
  const { replacesTasks } = knownLabels.find((label) => label.name === name);
  expect(taskIds().some((id) => id !== first)).toBe(replacesTasks === 'yes');
});
