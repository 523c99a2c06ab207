import { describe, expect, test } from 'vitest';

import { systemCalendar } from '../../../../common/platform/calendar.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { runJobChange, stopJobChange } from '../../../../manager/controlapi/services/job.ts';
import { deadlines } from '../../../../manager/deadlines.ts';
import { CronDecider } from '../../../../manager/orchestrator/job/cron.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';
import { JobRunState, newTaskStatus, TaskState } from '../../../../proto/gen/objects.ts';
import { ReleasesRig, requestOf } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const afterMigration = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };
const stack = (migration, more = {}) => ({
  migrate: { image: `migrate:${migration}` },
  web: afterMigration,
  ...more,
});
const liveTask = (rig, id) => rig.view.tasksOfService(id).find(isLive);

function end(rig, serviceId, status = { state: TaskState.complete }) {
  const { id, nodeId } = liveTask(rig, serviceId);
  const ops = [putValue(id, { kind: 'taskStatus', value: newTaskStatus(status) })];
  rig.fixture.change({ actor: `node:${nodeId}`, reason: 'status report', ops });
}

describe.each([
  ['cron', '* * * * *', 'replicated-job'],
  ['job run', '0 0 1 1 *', 'replicated-job'],
  ['job run', '0 0 1 1 *', 'global-job'],
])('%s (%s) of a %s', (trigger, schedule, mode) => {
  const report = (version, more) => ({
    image: `report:${version}`,
    deploy: { mode, labels: { 'shoal.cron.schedule': schedule } },
    ...more,
  });
  const runs = (rig) => [...new Set(rig.started.filter((one) => one.startsWith('report')))];

  /** Starts a release whose migration hangs, and lets a run of `report` become due. */
  async function duringMigration(services) {
    const rig = new ReleasesRig();
    rig.moreDeciders = [new CronDecider(systemCalendar)];
    rig.newLeader();
    await rig.deploy(stack(1, { report: report(1) }));
    rig.started.length = 0;
    const release = await rig.start(stack('hang', services));
    rig.run(1000);
    if (trigger === 'job run') rig.fixture.change(runJobChange(rig.named('report'), false));
    rig.run(70_000);
    expect(rig.started).toEqual(['migrate migrate:hang']);
    return { rig, release, migration: rig.named('migrate').id };
  }

  test('waits for a migration, and starts with the version that follows it', async () => {
    const { rig, release, migration } = await duringMigration({
      report: report(2, afterMigration),
    });
    end(rig, migration);
    expect((await rig.finish(release)).State).toBe('succeeded');
    rig.run(2000);
    expect(runs(rig)).toEqual(['report report:2']);
    expect(rig.named('report').job.runs.at(-1).state).toBe(JobRunState.runComplete);
  });

  test('starts with the old version after the rollback of a failed migration', async () => {
    const { rig, release, migration } = await duringMigration({ report: report(2) });
    end(rig, migration, { state: TaskState.failed, exitCode: 1 });
    expect((await rig.finish(release)).State).toBe('rolled-back');
    rig.run(2000);
    expect(runs(rig)).toEqual(['report report:1']);
  });

  test('does not wait for the services that start after the migration', async () => {
    const web = { ...afterMigration, image: 'web:hang' };
    const { rig, release, migration } = await duringMigration({ report: report(1), web });
    end(rig, migration);
    rig.run(2000);
    expect(runs(rig)).toEqual(['report report:1']);
    expect((await rig.status(release.Release)).EndedAt).toBeUndefined();
  });
});

describe('beside a one-off', () => {
  const volumes = { data: { name: 'shop_data' } };
  const database = (version) => ({
    db: {
      image: `db:${version}`,
      volumes: [{ type: 'volume', source: 'data', target: '/data' }],
    },
  });

  function createOneOff(rig) {
    const body = requestOf(
      { web: { image: 'web:hang' } },
      { options: { OneOff: { Detach: true } } },
    );
    const project = readProject(new JsonFields(body), ({ message }) => message);
    return rig.api.stacks.createOneOff(rig.caller, 'shop', project, {});
  }

  async function withOneOff() {
    const rig = new ReleasesRig();
    await rig.deploy(stack(1, database(0)), { volumes });
    await rig.deploy(stack(1, database(1)), { volumes });
    const oneOff = await createOneOff(rig);
    rig.run();
    rig.started.length = 0;
    return { rig, ...oneOff };
  }

  test.each([
    ['restarts its database', stack(1, database(2))],
    ['runs a migration', stack(2, database(1))],
  ])('a deploy that %s waits for ten minutes, and then names job stop', async (_, services) => {
    const { rig, ID, Name } = await withOneOff();
    expect((await rig.plan(services, { volumes })).Warnings).toContainEqual({
      Message: `the release first waits for one-off ${Name}`,
    });
    const release = await rig.start(services, { volumes });
    rig.run(deadlines.oneOffWaitMs - 5000);
    expect(await rig.status(release.Release)).toMatchObject({ Awaits: `one-off ${Name}` });
    rig.run(10_000);
    const { State, Failure } = await rig.status(release.Release);
    expect(State).toBe('rolled-back');
    expect(Failure.Cause).toMatch(new RegExp(`^nothing was changed.*"shoal job stop ${Name}"`));
    expect(rig.started).toEqual([]);

    const repeated = await rig.start(services, { volumes });
    rig.run(5000);
    rig.fixture.change(stopJobChange(rig.view.service(ID)));
    expect((await rig.finish(repeated)).State).toBe('succeeded');
  });

  test('a one-off that was planned before a deploy waits for its migration', async () => {
    const rig = new ReleasesRig();
    await rig.deploy(stack(1));
    await rig.start(stack('hang'));
    rig.run(1000);
    await createOneOff(rig);
    rig.run(5000);
    expect(rig.started.at(-1)).toBe('migrate migrate:hang');
    end(rig, rig.named('migrate').id);
    rig.run(2000);
    expect(rig.started.at(-1)).toMatch(/^web-run/);
  });

  test('a deploy of the application alone does not wait, and neither does a rollback', async () => {
    const { rig } = await withOneOff();
    const services = { ...stack(1, database(1)), web: { ...afterMigration, image: 'web:2' } };
    expect((await rig.deploy(services, { volumes })).State).toBe('succeeded');
    expect((await rig.rollBack({ To: 1 })).State).toBe('succeeded');
    expect(rig.started).toContain('db db:0');
  });
});
