import { expect, test } from 'vitest';
import { planReports } from '../../../manager/agents/dispatcher/status-reports.ts';
import { taskCode } from '../../../manager/specs/tasks/task-code.ts';
import { whyUnplaced } from '../../../manager/store/task-state.ts';
import { newTaskStatus, TaskState } from '../../../proto/gen/objects.ts';
import { reportOf, statusIn } from '../../../worker/agent/task-reports.ts';
import { HomesRig } from '../../lib/manager/homes-rig.ts';

test.each([
  ['ended-unhealthy', 'other words', 'ended-unhealthy', 'unhealthy'],
  ['', 'task: non-zero exit (1)', '', 'exited'],
  ['of-a-later-release', 'other words', '', 'failed'],
])('a manager reads the code "%s" with "%s"', (errorCode, error, stored, code) => {
  const rig = new HomesRig();
  rig.create('db');
  const { id, nodeId } = rig.live('db');
  const status = newTaskStatus({ state: TaskState.failed, error, errorCode });
  const report = reportOf(id, status);
  expect([report.status.errorCode, statusIn(report)]).toEqual(['', status]);
  rig.fixture.change({ ops: planReports(rig.view, nodeId, [report]).ops });
  const task = rig.view.task(id);
  expect([task.errorCode, taskCode(task, rig.view)]).toEqual([stored, code]);
});

test('an output and a notice are stored in any words', () => {
  const rig = new HomesRig();
  rig.create('db');
  const { id, nodeId } = rig.live('db');
  const texts = { message: 'started; reworded', output: 'it said no', notice: 'reworded' };
  const status = newTaskStatus({ state: TaskState.running, ...texts });
  const report = reportOf(id, status);
  expect(report.status).toMatchObject({ output: '', notice: '' });
  expect(statusIn(report)).toEqual(status);
  rig.fixture.change({ ops: planReports(rig.view, nodeId, [report]).ops });
  expect(rig.view.task(id)).toMatchObject(texts);
});

test('the journal of an older release still marks a task as unhealthy', () => {
  const report = reportOf('t1', newTaskStatus({ error: 'unhealthy container' }));
  expect(statusIn(report).errorCode).toBe('unhealthy');
});

test.each([
  [2, 'none', 'held', 'held'],
  [1, 'none', 'no-node', 'no-node'],
  [2, 'n1', 'extra-replica', 'extra-replica'],
])('a manager explains replica %i, confined to %s', (slot, node, stored, code) => {
  const rig = new HomesRig();
  const constraints = [`node.id==${node}`];
  rig.create('db', { constraints });
  rig.changeWhileEmpty('db', { replicas: 2, constraints });
  const task = rig.view.tasksOfService(rig.serviceNamed('db').id).find((one) => one.slot === slot);
  expect(whyUnplaced(task, rig.view).explanationCode).toBe(stored);
  expect(taskCode(task, rig.view)).toBe(code);
});
