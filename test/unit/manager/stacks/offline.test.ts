// What the reports say about a stack that a user stops, starts, puts into maintenance or drains.
import { expect, test } from 'vitest';

import { renderStackList } from '../../../../cli/commands/stacks/render/stacks.ts';
import { drainedTasks } from '../../../../manager/controlapi/moves/move-views.ts';
import { routeFindings } from '../../../../manager/reports/problems/routes.ts';
import { serviceFindings } from '../../../../manager/reports/problems/services.ts';
import { maintenanceChange } from '../../../../manager/routes/maintenance.ts';
import { listStacks } from '../../../../manager/stacks/release/rules/views.ts';
import {
  newTaskRestart,
  newTaskStatus,
  RestartPhase,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const web = { deploy: { labels: { 'shoal.http.host': 'shop.test', 'shoal.http.port': '80' } } };

async function command(rig, Verb, name, durationMs) {
  await rig.api.stacks.command(rig.caller, 'shop', { Verb, Waves: [[rig.named(name).id]] });
  rig.run(durationMs);
}

function problemKinds(rig, failingRoutes) {
  const sources = { view: rig.view, nowMs: rig.fixture.wallMs, failingRoutes };
  const steps = serviceFindings(sources);
  for (;;) {
    const { done, value } = steps.next();
    if (done) return [...value, ...routeFindings(sources)].map(({ kind }) => kind);
  }
}

test('"stack ls" names a maintenance and stopped services, but no finished one', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web, db: {}, setup: { image: 'setup:exit', restart: 'no' } });
  const list = (format) => renderStackList(listStacks(rig.view), { nowMs: 0, format });
  expect(list()).toContain(' succeeded ');
  await command(rig, 'stop', 'db', 60_000);
  expect(list()).toMatch(/ 1 +partly stopped {2}/);
  rig.fixture.change(maintenanceChange(rig.view, 'shop', { Enabled: true }));
  expect(list()).toMatch(/ 1 +maintenance {2}/);
  await command(rig, 'stop', 'web', 60_000);
  expect(list()).toMatch(/ 1 +stopped {2}/);
  expect(list('{{.State}}')).toBe('succeeded\n');
});

test('a start after a long stop is no problem, unless it takes a minute', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web });
  await command(rig, 'stop', 'web', 600_000);
  const serviceId = rig.named('web').id;
  const streak = { firstMs: 0, lastMs: 1, errors: 0, abandoned: 0, missing: 0, taskless: 50 };
  const routes = [{ serviceId, route: '', forMs: 500_000, streak }];
  rig.playsNodes = false;
  await command(rig, 'start', 'web', 1000);
  expect(problemKinds(rig, routes)).toEqual([]);

  const restart = newTaskRestart({ phase: RestartPhase.restartStarting });
  const value = newTaskStatus({
    state: TaskState.running,
    error: 'stopped on request',
    errorCode: 'reboot',
    restart,
  });
  const [{ id }] = rig.view.tasksOfService(serviceId);
  rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
  rig.run(45_000);
  expect(problemKinds(rig, routes)).toEqual([]);
  rig.run(30_000);
  expect(problemKinds(rig, routes)).toEqual(['service-down', 'route-failing']);
});

test('a drain knows the tasks that no other node can take', async () => {
  const rig = new ReleasesRig();
  const pinned = { deploy: { placement: { constraints: ['node.id==n1'] } } };
  await rig.deploy({ pinned, free: { deploy: { replicas: 4 } } });
  const tasks = drainedTasks(rig.view, rig.view.node('n1'));
  expect(tasks.length).toBeGreaterThan(1);
  expect(tasks.filter(({ LacksNode }) => LacksNode)).toMatchObject([{ Name: 'shop_pinned.1' }]);
});
