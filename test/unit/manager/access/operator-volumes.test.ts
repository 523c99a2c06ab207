import { expect, test } from 'vitest';

import { systemCalendar } from '../../../../common/platform/calendar.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { HomesRig, volumeSpec } from '../../../lib/manager/homes-rig.ts';

test("a task names the volumes that an operator chose, also after an admin's update", () => {
  const rig = new HomesRig();
  const request = { kind: 'create', id: 'db1', spec: volumeSpec('db', { mounts: ['a', 'b'] }) };
  const parts = { calendar: systemCalendar, role: 'operator' };
  rig.fixture.change(admitService(rig.view, request, parts));
  rig.run();
  expect(assignmentOf(rig.view, rig.live('db')).operatorVolumes).toEqual(['a', 'b']);
  rig.change('db', { mounts: ['a', 'c'] });
  expect(assignmentOf(rig.view, rig.live('db')).operatorVolumes).toEqual(['a']);
});
