// `shoal outdated`, `shoal stack update` and the schedules of `x-shoal.updates`.
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { expendableOn } from '../../../../manager/stacks/checkpoints/rules/retention.ts';
import { keptCheckpoints } from '../../../../manager/stacks/rules/stack.ts';
import { CheckpointState, Table } from '../../../../proto/gen/objects.ts';
import {
  app,
  atOnce,
  digestOf,
  hourMs,
  keyed,
  UpdatesRig,
  volumes,
} from '../../../lib/manager/updates-rig.ts';

let rig;
beforeEach(() => void (rig = new UpdatesRig()));

describe('outdated', () => {
  test('asks once for each tag, and never for a written digest', async () => {
    await rig.schedule({ ...app, fixed: { image: `app:1@${digestOf('a')}` } }, { volumes });
    rig.lookups.length = 0;
    expect(await rig.outdated()).toEqual(['db up-to-date', 'migrate outdated', 'web outdated']);
    const [, , web] = await rig.api.updates.list(rig.caller.context, 'shop');
    expect(web).toMatchObject({
      Latest: digestOf('b'),
      BuiltAt: expect.stringContaining('2029-06-01'),
    });
    expect(rig.lookups).toEqual(['db:1', 'app:1']);
    await expect(rig.updateImages({ Services: ['fixed'] })).rejects.toThrow('given by its digest');
  });

  test('reads the build of one digest once for all its services', async () => {
    await rig.schedule({ web: { image: 'app:1' }, worker: { image: 'app:1' }, db: {} });
    const answerCall = vi.spyOn(rig, 'answerCall');
    const images = await rig.api.updates.list(rig.caller.context, 'shop');
    expect(images.filter(({ BuiltAt }) => BuiltAt)).toHaveLength(3);
    expect(answerCall).toHaveBeenCalledTimes(2);
  });

  test.each([
    ['toomanyrequests: slow down', 'rate limit'],
    ['unauthorized: authentication required', 'login is missing or has expired'],
    ['manifest unknown', 'no longer has the tag'],
    ['no answer', 'lookup failed: no answer'],
    ['b', 'no image for amd64, the platform of node'],
  ])('names "%s", and nothing changes', async (answer, cause) => {
    await rig.schedule({ web: {} }, keyed(atOnce), { 'web:1': answer });
    rig.architectures = ['arm64'];
    await rig.live(71);
    expect(rig.findings()).toEqual([]);
    await rig.live(2);
    expect(rig.findings()).toEqual([expect.stringContaining(cause)]);
    expect(await rig.outdated()).toEqual([expect.stringMatching(`^web unknown .*${cause}`)]);
    await expect(rig.updateImages()).rejects.toThrow(cause);
    rig.tags = {};
    expect([await rig.outdated(), rig.findings()]).toEqual([['web up-to-date'], []]);
  });
});

describe('a database in a container', () => {
  const plain = { web: { image: 'app:1' }, cache: {} };
  const cause = 'shop_cache keeps Redis data in /data/dump.rdb';

  test('holds back its own image, and not one that is due with it', async () => {
    await rig.schedule(plain, keyed(atOnce), { 'app:1': 'b', 'cache:1': 'c' });
    rig.findDump('cache');
    await rig.live(30);
    expect(rig.letters('web', 'cache')).toBe('ba');
    expect(rig.messages).toEqual([
      expect.stringContaining('images of web'),
      expect.stringContaining(cause),
    ]);
  });

  test('holds back no job once its directory is disposable', async () => {
    const cache = { 'x-shoal': { mounts: { '/data': 'disposable' } } };
    await rig.schedule({ ...app, cache });
    rig.findDump('cache');
    await rig.live(2);
    expect(rig.started).toEqual(['migrate app:1', 'web app:1']);
  });

  const restart = { web: { condition: 'service_started', required: true, restart: true } };
  test.each([
    ['runs a job', { ...app, cache: {} }, `all that migrate changes: ${cause}`],
    ['restarts it', { ...plain, cache: { depends_on: restart } }, '/data/dump.rdb'],
    ['replaces what it joins', { ...plain, cache: { pid: 'service:web' } }, '/data/dump.rdb'],
  ])('holds back an update that %s', async (_, services, text) => {
    await rig.schedule(services);
    rig.findDump('cache');
    await rig.live(30);
    expect([rig.started, rig.messages]).toEqual([[], [expect.stringContaining(text)]]);
  });
});

describe('stack update', () => {
  test('moves one tag with its migration after a checkpoint, and a deploy keeps that', async () => {
    await rig.schedule(app, { volumes }, { 'app:1': 'b', 'db:1': 'c' });
    const { Plan } = await rig.updateImages({ Services: ['web'], PlanOnly: true });
    rig.tags['app:1'] = 'd';
    const done = await rig.updateImages({ Services: ['web'], Lookups: Plan.Lookups });
    expect(done).toMatchObject({ State: 'succeeded', Checkpoint: { State: 'kept' } });
    expect([rig.started, rig.letters('db', 'migrate', 'web')]).toEqual([
      ['migrate app:1', 'web app:1'],
      'abb',
    ]);
    expect((await rig.plan(app, { volumes })).Unchanged).toBe(true);
  });

  test("follows the project's checkpoint setting, not a flag of the last deploy", async () => {
    await rig.schedule(app, {
      ...keyed(undefined, { checkpoint: 'required' }),
      options: { Checkpoint: 'off' },
    });
    expect((await rig.updateImages()).Checkpoint.Required).toBe(true);
    expect((await rig.updateImages()).Plan.Unchanged).toBe(true);
  });

  test('leaves a stopped service stopped, and runs no migration without its database', async () => {
    await rig.schedule(app, { volumes });
    await rig.stop('web');
    expect((await rig.updateImages()).Plan.Warnings[0].Message).toContain(
      'does not try its new image',
    );
    expect([rig.letters('web'), rig.named('web').current.spec.labels.get('shoal.stopped')]).toEqual(
      ['b', 'true'],
    );
    await rig.deploy(app, { volumes });
    await expect(rig.rollBack({ To: 1 })).rejects.toThrow('also undoes release 3');
    await rig.rollBack({ To: 2 });
    expect(rig.named('web').current.spec.labels.has('shoal.stopped')).toBe(false);
    await rig.stop('db');
    rig.tags['app:1'] = 'c';
    await expect(rig.updateImages()).rejects.toThrow('migrate: it needs db, which is stopped');
  });

  test('does not run a job that has left the project', async () => {
    await rig.deploy(app, { volumes });
    await rig.schedule({ db: app.db, web: { image: 'app:1' } }, { volumes });
    await rig.updateImages();
    expect(rig.started).toEqual(['web app:1']);
  });

  test('covers the services that a partial deploy has left out, and so does its rollback', async () => {
    await rig.schedule(app, { volumes });
    await rig.deploy(
      { db: { ...app.db, environment: { A: '1' } } },
      { volumes, options: { Updates: { Services: Object.keys(app) } } },
    );
    await rig.updateImages();
    expect(rig.started).toEqual(['migrate app:1', 'web app:1']);
    await rig.rollBack();
    expect(rig.letters('migrate', 'web')).toBe('aa');
  });

  test.each([
    ['postgres:latest', 'PostgreSQL 17', 'PostgreSQL 18', ['major/db']],
    ['postgres:latest', 'PostgreSQL 17', 'PostgreSQL 17', []],
    ['acme/store:1', 'PostgreSQL 17', '', [], true],
    ['acme/postgres:1', '', '', [], true],
    ['redis:8', '', '', []],
    ['redis:8', 'Redis 8.6', 'Redis 8.8', ['major/db']],
    ['postgres:17', 'PostgreSQL 17 on Debian 12', 'PostgreSQL 17 on Debian 13', ['major/db']],
  ])(
    '%s from "%s" to "%s" asks %j, which a schedule does not answer',
    async (image, old, next, ids, isUnknown = false) => {
      rig.builds = { [`${image}@a`]: { database: old }, [`${image}@b`]: { database: next } };
      await rig.schedule(
        { ...app, db: { ...app.db, image, environment: { PGDATA: '/data' } } },
        keyed(atOnce),
        { [image]: 'b', 'app:1': 'c' },
      );
      expect(
        (await rig.updateImages({ PlanOnly: true })).Plan.Questions.map(({ ID }) => ID),
      ).toEqual(ids);
      await rig.live(2);
      expect(rig.letters('db', 'web')).toBe(ids.length === 0 && !isUnknown ? 'bc' : 'ac');
      await rig.updateImages({ Answers: ids });
      expect(rig.letters('db')).toBe('b');
    },
  );

  test('refuses a one-way step without its checkpoint', async () => {
    rig.builds = { 'redis:8@a': { database: 'Redis 8.6' }, 'redis:8@b': { database: 'Redis 8.8' } };
    await rig.schedule({ db: { ...app.db, image: 'redis:8' } }, keyed(atOnce), { 'redis:8': 'b' });
    rig.checkpointObstacle = 'no room';
    const errors = async (more?) =>
      (await rig.updateImages({ PlanOnly: true, ...more })).Plan.Errors;
    expect((await errors())[0].Message).toMatch(/no room.*--no-checkpoint/);
    expect(await errors({ Checkpoint: 'off' })).toEqual([]);
  });
});

describe('a schedule', () => {
  test('is set and ended without a release, and no registry is asked without it', async () => {
    const { Plan } = await rig.schedule(app);
    expect([Plan.Unchanged, Plan.Schedules[0]]).toEqual([
      true,
      `image updates of db, migrate, web: ${atOnce}`,
    ]);
    await rig.deploy(app, { volumes });
    await rig.live(48);
    expect([rig.asked, rig.started]).toEqual([{}, []]);
  });

  test('is refused with an unknown time zone', async () => {
    await expect(rig.start(app, keyed('apply 3:00-4:00 Berlin'))).rejects.toThrow(
      'Berlin is no time zone',
    );
  });

  test('looks each tag up once a day at its own time, and notifies once for each image', async () => {
    await rig.deploy({ db: {} }, { ...keyed('notify'), name: 'blog' });
    await rig.schedule(app, keyed('notify'));
    await rig.live(48);
    [rig.asked, rig.tags['app:1']] = [{}, 'c'];
    await rig.live(72);
    expect(Object.values(rig.asked).map((hours) => hours.length)).toEqual([3, 3]);
    expect(new Set(Object.values(rig.asked).flat()).size).toBe(2);
    const text = 'app:1 has a new image, which "shoal stack update shop web" releases';
    expect([rig.messages, rig.started]).toEqual([[text, text], []]);
  });

  test('applies the digest that it has known for a day, in its window, although the tag moves daily', async () => {
    await rig.schedule(app, keyed('apply 03:00-04:00 Europe/Berlin'));
    const seen = [];
    for (const letter of 'bcdef') {
      rig.tags['app:1'] = letter;
      await rig.outdated();
      await rig.live(24);
      seen.push(rig.letters('web'));
    }
    expect(seen.join('')).toBe('abcde');
    const runs = rig.releases.history
      .slice(1)
      .map(({ actor, startedAtMs }) => `${actor} ${new Date(startedAtMs).getUTCHours()}`);
    expect(runs).toEqual(Array.from({ length: 4 }, () => 'controller:schedule 2'));
    expect(rig.messages[0]).toMatch(
      /succeeded \| .*"shoal stack rollback shop 1".*shop --data --before 2"/,
    );
  });

  test.each([
    ['a', false],
    ['c', true],
  ])('drops a waiting image when the service and the tag have %s', async (letter, pulls) => {
    await rig.schedule(app, keyed('apply 00:00-24:00 after 2h'));
    await rig.live(1);
    rig.tags['app:1'] = letter;
    const pulled = {
      ...app,
      web: { ...app.web, pull_policy: 'always' },
      migrate: { ...app.migrate, pull_policy: 'always' },
    };
    await (pulls ? rig.deploy(pulled, keyed('apply 00:00-24:00 after 2h')) : rig.outdated());
    await rig.live(48);
    expect([rig.letters('web'), rig.messages]).toEqual([letter, []]);
  });

  test('restarts nothing for an image that has changed only for other platforms', async () => {
    rig.builds = { 'app:1@a': { fingerprint: 'x' }, 'app:1@b': { fingerprint: 'x' } };
    await rig.schedule(app);
    await rig.live(48);
    expect([rig.started, (await rig.outdated())[2]]).toEqual([[], 'web up-to-date']);
  });

  test('does not repeat a failed image, and holds the next one while the damage can be undone', async () => {
    await rig.schedule(app);
    rig.crashes = (image) => image.endsWith('b');
    await rig.live(72);
    expect(rig.messages).toEqual([
      expect.stringMatching(/rolled back.*\| .*shop --data --before 2"$/),
    ]);
    rig.tags['app:1'] = 'c';
    await rig.live(48);
    expect(rig.messages.slice(1)).toEqual([expect.stringContaining('release 2 may have damaged')]);
    await rig.live(60);
    expect([rig.letters('web'), rig.releases.history.length]).toEqual(['c', 3]);
  });

  test.each(['live', 'pass'])(
    'does not repeat what a person has rolled back after %s',
    async (step) => {
      await rig.schedule(app);
      await rig[step](1);
      await rig.rollBack();
      await rig.live(72);
      expect((await rig.outdated())[2]).toBe(
        'web outdated this image has failed or was replaced before',
      );
      expect(rig.messages).toHaveLength(1);
      await expect(rig.updateImages()).rejects.toThrow('needs an answer');
      expect((await rig.updateImages({ Answers: ['repeat/web'] })).State).toBe('succeeded');
    },
  );

  test('keeps a digest that a person has set on the service, also after a release of another tag', async () => {
    await rig.schedule({ web: { image: 'app:1' }, cache: {} }, keyed(atOnce), {
      'app:1': 'b',
      'cache:1': 'c',
    });
    const { id: ref, current } = rig.named('web');
    const { task } = current.spec;
    const spec = {
      ...current.spec,
      task: { ...task, container: { ...task.container, image: `app:1@${digestOf('e')}` } },
    };
    rig.fixture.change(admitService(rig.view, { ...current, kind: 'update', ref, spec }, {}));
    rig.run(30_000);
    await rig.live(2);
    expect([rig.letters('web'), rig.messages]).toEqual([
      'e',
      [
        expect.stringContaining('images of cache'),
        expect.stringContaining('set outside a release'),
      ],
    ]);
    await rig.rollBack();
    expect(rig.letters('web', 'cache')).toBe('ea');
  });

  test('does not repeat a failed build under a new digest, and keeps the fix of its database', async () => {
    rig.builds = { 'app:1@b': { fingerprint: 'x' }, 'app:1@c': { fingerprint: 'x' } };
    const services = { ...app, db: { ...app.db, image: 'redis:8' } };
    await rig.schedule(services, keyed(atOnce), { 'app:1': 'b', 'redis:8': 'd' });
    rig.crashes = (image) => image.endsWith('b');
    await rig.live(2);
    rig.tags['app:1'] = 'c';
    await rig.live(200);
    expect([rig.letters('db', 'web'), rig.releases.history.length]).toEqual(['da', 3]);
  });

  test('fails with a job for which nothing waits', async () => {
    await rig.schedule({
      db: app.db,
      migrate: { image: 'app:1', deploy: { mode: 'replicated-job' } },
    });
    rig.crashes = (image) => image.endsWith('b');
    await rig.live(1);
    expect(rig.messages).toEqual([expect.stringContaining('rolled back: migrate failed')]);
  });

  const hostPath = { volumes: [{ type: 'bind', source: '/srv/x', target: '/x' }] };
  const down = {
    Kind: 'service-down',
    Severity: 'critical',
    Subject: { Type: 'stack', ID: 'shop', Name: 'shop' },
  };
  test.each([
    ['leaves out /srv/x', { ...app, files: hostPath }, {}, {}],
    ['migrate would run without a checkpoint', { ...app, db: {} }, {}, {}],
    [
      'no verdict is possible',
      { dump: { image: 'app:1', 'x-shoal': { cron: { schedule: '@yearly' } } } },
      {},
      {},
    ],
    ['has lasted through its window', app, {}, { problems: [{ Kind: 'node-draining' }] }],
    ['it is turned off', app, { checkpoint: 'off' }, {}],
    ['the pause is too long', app, {}, { checkpointObstacle: 'the pause is too long' }],
    ['reports service-down', app, {}, { problems: [down] }],
    [
      'cannot be pulled: toomanyrequests',
      app,
      {},
      { builds: { 'app:1@b': new ShoalError('notFound', 'toomanyrequests') } },
    ],
  ])('only notifies: %s', async (text, services, keys, state) => {
    await rig.schedule(services, keyed(atOnce, keys));
    Object.assign(rig, state);
    await rig.live(30);
    expect([rig.started, rig.messages]).toEqual([[], [expect.stringContaining(text)]]);
  });

  test('an image that is held back for a day is a problem until it is released', async () => {
    await rig.schedule(app, keyed(atOnce, { checkpoint: 'off' }));
    await rig.live(12);
    expect(rig.findings()).toEqual([]);
    await rig.live(18);
    expect(rig.findings()).toEqual([expect.stringMatching(/holds back .*app:1.*turned off/)]);
    await rig.updateImages();
    expect(rig.findings()).toEqual([]);
  });

  test('changes nothing if its checkpoint fails, and tries again the next day', async () => {
    await rig.schedule(app, keyed(atOnce, { checkpoint: 'required', 'checkpoint-pause': '1m' }));
    rig.checkpointOutcome = { state: CheckpointState.checkpointSkipped, reason: 'too slow' };
    await rig.live(12);
    expect([rig.started, rig.messages]).toEqual([[], [expect.stringContaining('too slow')]]);
    expect(rig.releases.history[1].checkpoint).toMatchObject({
      isDemanded: false,
      pauseLimitMs: 10_000,
    });
    expect((await rig.outdated())[2]).toContain('release 2 has failed');
    // The id begins that of the checkpoint, which nodes check.
    expect(rig.releases.history[1].id).toMatch(/^[a-z\d]+$/);
    rig.checkpointOutcome = { state: CheckpointState.checkpointKept };
    await rig.live(12);
    expect(rig.letters('web')).toBe('b');
  });

  test("displaces no person's checkpoint, by count or for disk space", async () => {
    await rig.schedule(app);
    for (const letter of 'bcdef') {
      rig.tags['app:1'] = letter;
      await rig.outdated();
      await (letter < 'd' ? rig.updateImages() : rig.live(1));
    }
    const kept = keptCheckpoints(rig.releases);
    expect(kept.map(({ number }) => number)).toEqual([2, 3, 5, 6]);
    const spare = expendableOn(rig.view, kept[0].checkpoint.volumes[0].nodeId);
    expect([...spare.keys()]).toEqual(kept.slice(2).map(({ id }) => id));
  });

  test('logs a check of problems that throws, instead of stopping the manager', async () => {
    await rig.schedule(app);
    Object.defineProperty(rig, 'problems', { get: () => expect.fail('a bug') });
    // The rig's log throws its line.
    await expect(rig.pass()).rejects.toThrow('retrying: cannot list the problems');
  });

  test('takes one stack at a time, and none during maintenance', async () => {
    await rig.deploy({ web: { image: 'app:1' } }, { ...keyed(atOnce), name: 'blog' });
    await rig.schedule(app);
    const counts = () => rig.view.rows(Table.stacks).map(({ releases }) => releases.history.length);
    rig.problems = [{ Kind: 'node-draining' }];
    await rig.pass();
    expect(counts()).toEqual([1, 1]);
    rig.problems = [];
    await rig.pass();
    expect(counts()).toEqual([2, 1]);
  });

  test("gives way to a person's deploy until it has changed a service", async () => {
    await rig.schedule(app);
    const edited = { ...app, more: {} };
    const { Basis } = await rig.plan(edited, keyed(atOnce));
    await rig.pass();
    expect((await rig.deploy(edited, { ...keyed(atOnce), options: { Basis } })).State).toBe(
      'succeeded',
    );
    expect([rig.started, (await rig.status(2)).Failure.Cause]).toEqual([
      ['more more:1'],
      expect.stringContaining('gave way'),
    ]);
    rig.advance(24 * hourMs);
    await rig.pass();
    rig.run();
    expect((await rig.plan(app, keyed(atOnce))).AwaitedRelease).toBe(4);
  });

  test('does not undo a deploy that removes the key while its release is staged', async () => {
    await rig.schedule(app);
    const submit = rig.proposer.submit.bind(rig.proposer);
    rig.proposer.submit = async (set, signal) => {
      if (JSON.stringify(set.ops).includes('"isScheduled":true'))
        await rig.deploy(app, { volumes });
      return await submit(set, signal);
    };
    await expect(rig.pass()).rejects.toThrow('has changed since the plan');
    const { schedules } = rig.view.row(Table.stacks, 'shop').memory.updates;
    expect([schedules.size, rig.releases.history.length]).toEqual([0, 1]);
  });

  describe('of a token', () => {
    const create = (more = {}) =>
      rig.api.tokens.create(rig.caller.context, {
        name: 'ci',
        role: 'operator',
        kind: 'bearer',
        ttlMs: 0,
        ...more,
      });
    beforeEach(() => void (rig.caller.context.actor = { kind: 'user', name: 'ci' }));

    test('ends with the token, although another takes its name', async () => {
      await create({ scope: { stacks: ['shop'], grants: [] } });
      await rig.schedule({ web: { image: 'app:1' } });
      await rig.live(1);
      await rig.api.tokens.remove(rig.caller.context, 'ci');
      await create();
      rig.tags['app:1'] = 'c';
      await rig.live(48);
      expect([rig.letters('web'), rig.findings()]).toEqual([
        'b',
        [expect.stringContaining('token ci, which has deployed the stack, was removed')],
      ]);
    });

    test('passes to a token that deploys with an older client', async () => {
      await create();
      await rig.schedule(app);
      rig.caller.context.actor = { kind: 'user', name: 'other' };
      await rig.deploy(app, { volumes, options: { Updates: undefined } });
      expect(rig.findings()[0]).toContain('the token other');
    });

    test('changes no service that the token may not run', async () => {
      await create();
      await rig.schedule({ web: { image: 'app:1', cap_add: ['SYS_ADMIN'] } });
      await rig.live(1);
      expect([rig.started, rig.messages]).toEqual([
        [],
        [expect.stringContaining('needs the admin role')],
      ]);
    });
  });
});
