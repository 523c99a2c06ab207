import { expect, test } from 'vitest';
import { planReports } from '../../../manager/agents/dispatcher/status-reports.ts';
import { taskCode } from '../../../manager/specs/task-code.ts';
import { whyUnplaced } from '../../../manager/store/task-state.ts';
import { newTaskStatus, TaskState } from '../../../proto/gen/objects.ts';
import { reportOf, statusIn } from '../../../worker/agent/task-reports.ts';
import { HomesRig } from '../../lib/manager/homes-rig.ts';

test.each([
  [4, 'ended-unhealthy', 'other words', 'ended-unhealthy', 'unhealthy'],
  [4, '', 'task: non-zero exit (1)', '', 'exited'],
  [4, 'of-a-later-release', 'other words', '', 'failed'],
  [3, 'exited', 'task: non-zero exit (1)', '', 'exited'],
])('level %i reads the code "%s" with "%s"', (level, errorCode, error, stored, code) => {
  const rig = new HomesRig(level);
  rig.create('db');
  const { id, nodeId } = rig.live('db');
  const status = newTaskStatus({ state: TaskState.failed, error, errorCode });
  const report = reportOf(id, status);
  expect([report.status.errorCode, statusIn(report)]).toEqual(['', status]);
  rig.fixture.change({ ops: planReports(rig.view, nodeId, [report]).ops });
  const task = rig.view.task(id);
  expect([task.errorCode, taskCode(task, rig.view)]).toEqual([stored, code]);
});

test.each([
  [4, { message: 'started; reworded', output: 'it said no', notice: 'reworded' }],
  [3, { message: 'started; reworded; it said no', output: '', notice: '' }],
])('level %i stores an output and a notice in any words', (level, stored) => {
  const rig = new HomesRig(level);
  rig.create('db');
  const { id, nodeId } = rig.live('db');
  const texts = { message: 'started; reworded', output: 'it said no', notice: 'reworded' };
  const status = newTaskStatus({ state: TaskState.running, ...texts });
  const report = reportOf(id, status);
  expect(report.status).toMatchObject({ output: '', notice: '' });
  expect(statusIn(report)).toEqual(status);
  rig.fixture.change({ ops: planReports(rig.view, nodeId, [report]).ops });
  expect(rig.view.task(id)).toMatchObject(stored);
});

test('the journal of an older release still marks a task as unhealthy', () => {
  const report = reportOf('t1', newTaskStatus({ error: 'unhealthy container' }));
  expect(statusIn(report).errorCode).toBe('unhealthy');
});

test.each([
  [3, 1, 'none', '', 'no-node'],
  [4, 2, 'none', 'held', 'held'],
  [4, 1, 'none', 'no-node', 'no-node'],
  [4, 2, 'n1', 'extra-replica', 'extra-replica'],
])('level %i explains replica %i, confined to %s', (level, slot, node, stored, code) => {
  const rig = new HomesRig(level);
  const constraints = [`node.id==${node}`];
  rig.create('db', { constraints });
  rig.changeWhileEmpty('db', { replicas: 2, constraints });
  const task = rig.view.tasksOfService(rig.serviceNamed('db').id).find((one) => one.slot === slot);
  expect(whyUnplaced(task, rig.view).explanationCode).toBe(stored);
  expect(taskCode(task, rig.view)).toBe(code);
});
