// What happens during and after a wait. test/sim/pairs shows which operations wait.
import { describe, expect, test } from 'vitest';

import { drivers } from './pairs/drivers.ts';
import { inScene } from './pairs/calm-world.ts';
import { cronMs, oftenPattern } from './pairs/points.ts';
import { slowStarter, volume, work } from './pairs/scene.ts';

const minute = 60_000;
const { signal } = new AbortController();
const get = (scene, path, query = {}) => scene.api.call({ method: 'GET', path, query }, signal);
const problems = async (scene, kind) =>
  (await get(scene, '/shoal/problems')).filter(({ Kind }) => Kind === kind);
const home = async (scene) =>
  (await get(scene, '/shoal/volumes/inspect', { name: volume })).Home.Node;
const runsOf = (scene, name) => scene.runs.filter((run) => run.name === name);

/** Starts a command, and returns its outcome as `ended` once its program is at the point. */
async function hold(scene, point, start) {
  scene.points.arm(point);
  const ended = start();
  expect(await scene.until(() => scene.points.isHolding, minute)).toBe(true);
  return { ended };
}

/** A stack with the job `audit`, which is running. */
async function withRunningJob(scene, command = 'job run shop_audit') {
  const labels = { 'shoal.cron.schedule': '0 0 * * *' };
  scene.project.services.audit = work('audit', { labels });
  await scene.open();
  return await hold(scene, 'audit', () => scene.shoal(command));
}

test.each(['before it begins', 'while it waits'])(
  'a backup does not stop a database whose node is paused %s',
  (when) =>
    inScene(async (scene) => {
      const backUp = () => scene.shoal(`volume backup ${volume}`);
      await withRunningJob(scene);
      const waiting = when === 'while it waits' && backUp();
      await scene.world.sleep(10_000);
      await scene.shoal(`node update --availability pause ${await home(scene)}`);
      scene.points.release();
      const { code, text } = await (waiting || backUp());
      expect([code, text]).toEqual([1, expect.stringContaining('its node is paused')]);
      expect(scene.points.count('last upload')).toBe(0);
    }),
);

describe('behind a job', () => {
  test('cron is held back while a move waits, and fires once when the database is back', () =>
    inScene(async (scene) => {
      const labels = { 'shoal.cron.schedule': oftenPattern, 'shoal.cron.overlap': 'allow' };
      scene.project.services.tick = work('tick', { labels });
      await withRunningJob(scene);
      const move = scene.shoal(`volume move ${volume} ${scene.other.name}`);
      await scene.world.sleep(5000);
      const before = runsOf(scene, 'tick').length;
      await scene.world.sleep(4 * cronMs - (scene.world.clock.wallMs() % cronMs));
      expect(runsOf(scene, 'tick').length).toBe(before);
      scene.points.release();
      expect(await move).toMatchObject({
        code: 0,
        text: expect.stringContaining('waiting for job shop_audit'),
      });
      await scene.world.sleep(cronMs - 1000 - (scene.world.clock.wallMs() % cronMs));
      expect(runsOf(scene, 'tick').slice(before)).toEqual([{ name: 'tick', end: 'done' }]);
    }));

  test('a deploy outlasts its default timeout, and status names the command that ends the job', () =>
    inScene(async (scene) => {
      await withRunningJob(scene);
      const deploy = scene.deploy();
      await scene.world.sleep(4 * minute);
      expect(await problems(scene, 'operation-waiting')).toEqual([]);
      await scene.world.sleep(7 * minute);
      expect(await problems(scene, 'operation-waiting')).toMatchObject([
        {
          Cause: 'release 2 of stack shop waits for job shop_audit',
          Remedy: 'wait, or end job shop_audit with "shoal job stop shop_audit"',
        },
      ]);
      expect(await problems(scene, 'release-stuck')).toEqual([]);
      await scene.must(scene.request('POST', '/shoal/jobs/shop_audit/stop'));
      const { code, text } = await deploy;
      expect([code, text]).toEqual([0, expect.stringContaining('waiting for job shop_audit')]);
      await scene.must(scene.request('POST', '/shoal/jobs/shop_audit/stop'));
      const timeline = JSON.stringify(await get(scene, '/shoal/timeline'));
      expect(timeline.match(/was stopped by hand|had no active run/g)).toHaveLength(2);
      expect(timeline).toContain('had no active run');
    }));

  test('the plan of a deploy names a restore that will follow it', () =>
    inScene(async (scene) => {
      scene.project.labels = { 'shoal.backup.mode': 'pause' };
      await withRunningJob(scene);
      await drivers.restore.prepare(scene);
      await scene.must(scene.shoal(`volume restore ${volume} --detach`));
      await scene.world.sleep(2000);
      const { text } = await scene.deploy({ keepsDatabase: true });
      expect(text).toContain(`the restore of volume ${volume} waits, and will then replace`);
    }));

  test('a deploy with --timeout fails without a change', () =>
    inScene(async (scene) => {
      await withRunningJob(scene);
      const { code, text } = await scene.deploy({ flags: '--timeout 20s' });
      expect(code).not.toBe(0);
      expect(text).toContain(
        'nothing was changed, because it was still waiting for job shop_audit',
      );
      expect(runsOf(scene, 'audit')).toEqual([{ name: 'audit' }]);
    }));

  test('a scheduled backup gives up after 30 minutes, until its next time', () =>
    inScene(async (scene) => {
      scene.project.labels = { 'shoal.backup.schedule': '0 * * * *' };
      scene.project.services.tick = work('tick', {
        labels: { 'shoal.cron.schedule': '* * * * *' },
      });
      await withRunningJob(scene, 'compose run --detach audit');
      const operation = async () =>
        (await get(scene, '/shoal/volumes/inspect', { name: volume })).Operation;
      while (!(await operation())?.Awaits) await scene.world.sleep(minute);
      await scene.world.sleep(28 * minute);
      expect(await problems(scene, 'operation-waiting')).toMatchObject([
        { Cause: expect.stringContaining('holds back the schedule of shop_tick') },
      ]);
      await scene.world.sleep(10 * minute);
      const [failed] = await problems(scene, 'backup-failed');
      expect(failed.Cause).toMatch(
        /gave up waiting for one-off (shop_audit-run-\w+), which "shoal job stop \1" ends/,
      );
      expect((await operation()).State).toBe('failed');
      scene.points.release();
      await scene.world.sleep(25 * minute);
      expect([(await operation()).State, await problems(scene, 'backup-failed')]).toEqual([
        'done',
        [],
      ]);
    }));

  test('a deploy passes a drain that waits for a one-off, and restarts the database there', () =>
    inScene(async (scene) => {
      await withRunningJob(scene, 'compose run --detach audit');
      const drain = scene.shoal(`node drain --wait ${scene.home.name}`);
      await scene.world.sleep(5000);
      const deploy = scene.deploy();
      await scene.world.sleep(10_000);
      scene.points.release();
      const { code, text } = await deploy;
      expect([code, text]).toEqual([0, expect.stringMatching(/waits for one-off shop_audit-run/)]);
      expect((await drain).code).toBe(0);
      expect(await home(scene)).toBe(scene.other.name);
      expect(scene.runs.filter(({ end }) => end !== 'done')).toEqual([]);
    }));
});

describe('a job that hangs', () => {
  async function withHangingCron(scene, overlap) {
    const labels = { 'shoal.cron.schedule': oftenPattern, 'shoal.cron.overlap': overlap };
    scene.project.services.tick = work('tick', { labels });
    await scene.open();
    await hold(scene, 'tick', () => undefined);
  }

  test('is still replaced by its schedule while a deploy waits for it', () =>
    inScene(async (scene) => {
      await withHangingCron(scene, 'replace');
      expect(await scene.deploy()).toMatchObject({ code: 0 });
    }));

  test('starts no further run while compose restart waits for it', () =>
    inScene(async (scene) => {
      await withHangingCron(scene, 'allow');
      const restart = scene.shoal('compose restart db');
      await scene.world.sleep(3 * cronMs);
      expect(runsOf(scene, 'tick').at(-1)).toEqual({ name: 'tick' });
      scene.points.release();
      expect(await restart).toMatchObject({
        code: 0,
        text: expect.stringContaining('waiting for job shop_tick'),
      });
    }));

  test('holds up the next deploy, also if its schedule has started it during a failed first release', () =>
    inScene(async (scene) => {
      const tick = work('tick', { labels: { 'shoal.cron.schedule': '* * * * *' } });
      Object.assign(scene.project.services, {
        tick,
        stuck: { ...slowStarter, entrypoint: ['/stuck'] },
      });
      await scene.world.sleep(3000);
      const { ended } = await hold(scene, 'tick', () => scene.deploy({ flags: '--timeout 2m' }));
      expect((await ended).text).toContain('stays in place');
      scene.project.services.stuck = slowStarter;
      const repair = scene.deploy();
      await scene.world.sleep(20_000);
      scene.points.release();
      expect((await repair).text).toContain('waiting for job shop_tick');
      expect(runsOf(scene, 'tick')[0].end).toBe('done');
    }));

  test('does not keep a preview from expiring, although a deploy waits for it', () =>
    inScene(async (scene) => {
      scene.project.flags = '--expires 60s';
      await withRunningJob(scene);
      const { code, text } = await scene.deploy({ flags: scene.project.flags });
      expect([code, text]).toEqual([1, expect.stringContaining('the stack was removed')]);
    }));
});

describe('behind a release', () => {
  test('recover does not wait, although the home is not given up yet', () =>
    inScene(async (scene) => {
      await scene.open();
      await drivers.restore.prepare(scene);
      await hold(scene, 'migration', () => scene.deploy());
      scene.home.isEngineUp = false;
      scene.home.engine.stop(false);
      await scene.world.sleep(20_000);
      const { code, text } = await scene.shoal(
        `volume recover ${volume} --to ${scene.other.name} --from backup`,
      );
      expect([code, text]).toEqual([0, expect.not.stringContaining('waiting for')]);
    }));

  test('stack rm --volumes ends the move that waits', () =>
    inScene(async (scene) => {
      await scene.open();
      await hold(scene, 'migration', () => scene.deploy());
      const move = drivers.move.run(scene);
      await scene.world.sleep(2000);
      await scene.must(scene.shoal('stack rm shop --volumes'));
      expect((await move).code).toBe(1);
    }));

  test('compose run waits for the migration that it starts, and fails with it', () =>
    inScene(async (scene) => {
      await scene.open();
      await scene.must(scene.shoal('compose down'));
      const { ended } = await hold(scene, 'migration', () =>
        scene.shoal('compose run --detach web'),
      );
      await scene.world.sleep(10_000);
      await scene.must(scene.shoal('compose stop db'));
      expect(await ended).toMatchObject({
        code: 1,
        text: expect.stringContaining('migrate failed'),
      });
    }));

  test.for(['', '--keep-volumes'])(
    'a drain %s lets the release start its tasks on the node',
    (flag) =>
      inScene(async (scene) => {
        await scene.open();
        const { ended } = await hold(scene, 'live copy', () => scene.deploy());
        const drain = scene.shoal(`node drain --wait ${scene.home.name} ${flag}`);
        await scene.world.sleep(5000);
        scene.points.release();
        expect(await ended).toMatchObject({ code: 0 });
        const { code, text } = await drain;
        expect([code, text]).toEqual([
          0,
          expect.stringContaining('waiting for release 2 of stack shop'),
        ]);
        expect(await home(scene)).toBe(flag ? scene.home.name : scene.other.name);
      }),
  );

  test.for([false, true])(
    'the move that the release causes waits only for its migration; same database: %s',
    (keepsDatabase) =>
      inScene(async (scene) => {
        await scene.open();
        scene.project.constraints = [`node.hostname==${scene.other.name}`];
        const { ended } = await hold(scene, 'migration', () => scene.deploy({ keepsDatabase }));
        await scene.world.sleep(10_000);
        scene.points.release();
        expect(await ended).toMatchObject({ code: 0 });
        await scene.world.sleep(10_000);
        expect(await home(scene)).toBe(scene.other.name);
      }),
  );

  test('a move that a stuck release needs does not wait for it', () =>
    inScene(async (scene) => {
      await scene.open();
      const { ended } = await hold(scene, 'live copy', () => scene.deploy());
      await scene.must(scene.shoal(`node update --availability pause ${scene.home.name}`));
      scene.points.release();
      await scene.world.sleep(20_000);
      await scene.must(scene.shoal(`volume move ${volume} ${scene.other.name}`));
      expect(await ended).toMatchObject({ code: 0 });
    }));

  test('a restore says that it has undone the migration, and so does status', () =>
    inScene(async (scene) => {
      await scene.open();
      await drivers.restore.prepare(scene);
      const { ended } = await hold(scene, 'migration', () => scene.deploy());
      const restore = drivers.restore.run(scene);
      await scene.world.sleep(5000);
      scene.points.release();
      expect((await ended).code).toBe(0);
      expect((await restore).text).toContain('the restore undid the last run of job shop_migrate');
      expect(await problems(scene, 'job-undone')).toHaveLength(1);
    }));

  test('a failure after compose stop names that command', () =>
    inScene(async (scene) => {
      await scene.open();
      const { ended } = await hold(scene, 'migration', () => scene.deploy());
      const stop = await scene.shoal('compose stop db');
      expect(stop.text).toContain('this interrupts release 2 of stack shop and job shop_migrate');
      expect((await ended).text).toContain('"compose stop" interrupted it; migrate failed');
    }));
});

test("the verdict says that a migration has ended with its node's engine", () =>
  inScene(async (scene) => {
    await scene.open();
    const { ended } = await hold(scene, 'migration', () => scene.deploy());
    const { engine } = scene.world.nodes.find(({ engine }) =>
      engine.containers().some((one) => one.status === 'running' && one.name.includes('migrate')),
    );
    engine.stop();
    await scene.world.sleep(2000);
    engine.start();
    scene.points.release();
    expect((await ended).text).toMatch(/migrate failed: .* when its engine stopped/);
  }));
