// Releases that give a database's data another image, and their rollbacks.
import { describe, expect, onTestFinished, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';
import { VerbLabel } from '../../../../common/pure/labels/labels.ts';
import { admitService } from '../../../../manager/controlapi/services/admission.ts';
import { withImage } from '../../../../manager/stacks/plan/images.ts';
import { isSetByHand } from '../../../../manager/images/updates/rules/tags.ts';
import { readProject } from '../../../../node/httpapi/shapes/release-reader.ts';
import {
  newVolumeCopy,
  newVolumeInventory,
  Table,
  UpdateState,
} from '../../../../proto/gen/objects.ts';
import { newUpgradeFacts } from '../../../../proto/gen/backups.ts';
import { FetchRig } from '../../../lib/manager/fetch-rig.ts';
import { requestOf } from '../../../lib/manager/releases-rig.ts';

const volumes = { data: { name: 'shop_data' }, fresh: { name: 'shop_fresh' } };
const mount = (target, source = 'data') => ({ type: 'volume', source, target });
const redis = (image = 'redis:8') => ({ image, volumes: [mount('/data')] });
const pgData = '/var/lib/postgresql/data';
const postgres = (image = 'postgres:latest', more = {}) => ({
  image,
  volumes: [mount(pgData)],
  ...more,
});
const pull = { pull_policy: 'always' };
const badWeb = { image: 'web:crash', depends_on: { db: { condition: 'service_started' } } };

class Rig extends FetchRig {
  /** What the nodes find in the images, by reference with its digest. */
  readonly versions = new Map();
  /** The version that each tag names now. */
  tags = {};
  /** The content of `PG_VERSION` in `shop_data`, and its path. */
  files = { databaseVersion: '', databaseFile: 'PG_VERSION' };
  /** The pulls of a plan run into their deadline. */
  isSlow = false;

  constructor(options?) {
    super(options);
    onTestFinished(() => this[Symbol.dispose]());
    this.caller.lookUpImage = async (image) => {
      if (image.includes('@') && !this.versions.has(image)) return { kind: 'missing', message: '' };
      const version = this.tags[image] ?? '';
      const digest =
        image.split('@')[1] ?? `sha256:${Buffer.from(version).toString('hex').padEnd(64, 'f')}`;
      if (!image.includes('@')) this.versions.set(`${image}@${digest}`, version);
      return { kind: 'found', digest, platforms: [] };
    };
    this.lead();
  }

  override databaseOf = (image) => this.versions.get(image) ?? '';

  override answerCall = ({ name }, { image, keepsCopy, names }) => {
    if (names) return { copies: [{ copy: { name: 'shop_data', ...this.files } }] };
    if (this.isSlow && name.endsWith('fetchImage') && !keepsCopy)
      throw new ShoalError('timeout', 'deadline exceeded');
    return image && { database: this.databaseOf(image), pgdata: '' };
  };

  async release(services, Answers = ['major/db', 'major/queue', 'major/store'], more = {}) {
    const started = await this.start(services, { volumes, options: { Answers, ...more } });
    return { Plan: started.Plan, ...(started.Release && (await this.verdict(started))) };
  }

  /** Deploys a database, and moves its tag. */
  async moved(db, from, to) {
    this.tags[db.image] = from;
    await this.release({ db, web: {} });
    this.tags[db.image] = to;
  }

  async questions(services) {
    const { Questions, Errors } = await this.plan(services, { volumes });
    expect(Errors).toEqual([]);
    return Questions.map(({ ID, Consent, Text }) => `${ID} ${Consent}: ${Text}`);
  }

  version(name = 'db') {
    return this.databaseOf(this.named(name).current.spec.task.container.image);
  }

  async down() {
    const { home } = this.view.row(Table.volumes, 'shop_data');
    const copies = [newVolumeCopy({ name: 'shop_data' })];
    this.nodeDescription(home.nodeId, { volumes: newVolumeInventory({ copies }) });
    await this.api.stacks.remove(this.caller, 'shop', false);
    this.run(1000);
  }
}

describe('the plan', () => {
  test('refuses a one-way step unless it is accepted', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    expect(await rig.questions({ db: redis() })).toEqual([]);
    expect(await rig.questions({ db: { ...redis(), ...pull } })).toEqual([
      expect.stringMatching(
        /^major\/db explicit: db changes from Redis 8.6 to Redis 8.8, .* the image redis:8@sha256:/,
      ),
    ]);
    await expect(rig.release({ db: { ...redis(), ...pull } }, [])).rejects.toThrow('Redis 8.8');
    expect((await rig.release({ db: { ...redis(), ...pull } })).State).toBe('succeeded');
    expect(rig.version()).toBe('Redis 8.8');
  });

  test("also sees the data in an image's volume", async () => {
    const rig = new Rig();
    rig.imageVolumes = { 'redis:8.6': ['/data'], 'redis:8.8': ['/data'] };
    await rig.release({ db: { image: 'redis:8.6' } });
    expect(await rig.questions({ db: { image: 'redis:8.8' } })).toHaveLength(1);
    expect(await rig.questions({ db: { image: 'redis:8.6.3' } })).toEqual([]);
  });

  test('compares with the last user of the volume, whatever its name', async () => {
    const rig = new Rig();
    await rig.release({ db: redis('redis:8.6') });
    await rig.release({ queue: redis('redis:8.8') }, undefined, { Prune: true });
    const asked = async (image) =>
      (await rig.plan({ db: redis(image) }, { volumes, options: { Prune: true } })).Questions.map(
        ({ Text }) => Text,
      );
    for (const isDown of [false, true]) {
      if (isDown) await rig.down();
      expect(await asked('redis:8.8')).toEqual([]);
      expect(await asked('redis:8.6')).toEqual([expect.stringContaining('8.8 to Redis 8.6')]);
    }
  });

  test("knows the version in another stack's volume", async () => {
    const rig = new Rig();
    await rig.release({ db: redis('redis:8.8') });
    await rig.down();
    const request = requestOf(
      { cache: redis('redis:8.6') },
      { volumes: { data: { name: 'shop_data', external: true } }, name: 'blog' },
    );
    const project = readProject(
      new JsonFields(JSON.parse(JSON.stringify(request).replaceAll(/shop(?!_data)/g, 'blog'))),
      String,
    );
    const { Questions, Errors } = await rig.api.stacks.plan(rig.caller, 'blog', project);
    expect([Errors, Questions.map(({ ID }) => ID)]).toEqual([[], ['major/cache']]);
  });

  test.each([
    [undefined, ['major/db']],
    [['redis-server', '--save', '1'], ['major/db']],
    [['redis-cli', 'ping'], []],
  ])('of a one-off with the command %j', async (command, expected) => {
    const rig = new Rig();
    await rig.release({ db: redis('redis:8.6') });
    await rig.down();
    const options = { OneOff: {} };
    const { Questions, Errors } = await rig.plan(
      { db: { ...redis('redis:8.8'), command } },
      { volumes, options },
    );
    expect([Errors, Questions.map(({ ID }) => ID)]).toEqual([[], expected]);
  });

  test('falls back on the tags if the pull is slow', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    rig.isSlow = true;
    expect((await rig.questions({ db: redis('redis:9') }))[0]).toContain('Redis 8.6 to Redis 9');
  });

  test('asks nothing about an unknown version, and the release stops once it knows a step', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    rig.isSlow = true;
    const { Plan, Failure } = await rig.release({ db: { ...redis(), ...pull } }, []);
    expect([Plan.Questions, rig.version()]).toEqual([[], 'Redis 8.6']);
    expect(Failure.Cause).toMatch(/^nothing was changed.*--accept major\/db/);
  });

  test.each([
    [undefined, []],
    ['Redis 8.6', []],
    ['Redis 8.8', ['major/db']],
  ])('of a built image with the version %s asks %j', async (Database, expected) => {
    const rig = new Rig();
    await rig.moved(redis('acme/redis:1'), 'Redis 8.6', '');
    const options = {
      PendingImages: [{ Tag: 'acme/redis:1', ID: `sha256:${'b'.repeat(64)}`, Database }],
    };
    const { Questions, Errors } = await rig.plan(
      { db: redis('acme/redis:1') },
      { volumes, options },
    );
    expect([Errors, Questions.map(({ ID }) => ID)]).toEqual([[], expected]);
  });

  test('refuses a step that the product does not allow, whatever is accepted', async () => {
    const rig = new Rig();
    const mongo = (image) => ({ db: { image, volumes: [mount('/data/db')] } });
    await rig.release(mongo('mongo:6'));
    await expect(rig.release(mongo('mongo:8'))).rejects.toThrow('deploy MongoDB 7.0 first');
    expect((await rig.release(mongo('mongo:7'))).State).toBe('succeeded');
  });

  test('says that it rebuilds the indexes on another system', async () => {
    const rig = new Rig();
    await rig.moved(postgres(), 'PostgreSQL 17 on Debian 12', 'PostgreSQL 17 on Debian 13');
    rig.files.databaseVersion = '17';
    expect((await rig.questions({ db: postgres(undefined, pull) }))[0]).toMatch(
      /^major\/db explicit: .*so its indexes are rebuilt/,
    );
  });

  test.each([
    ['the files of 16', '16', { db: postgres('postgres:17') }, ['major/db explicit']],
    ['files that were converted by hand', '17', { db: postgres('postgres:17') }, []],
    ['no files', '', { db: postgres('postgres:17') }, ['major/db explicit']],
    ['an image that converts', '16', { db: postgres('pgautoupgrade:17') }, ['major/db explicit']],
    [
      'another directory',
      '16',
      { db: postgres('postgres:17', { environment: { PGDATA: `${pgData}/17` } }) },
      ['major/db explicit'],
    ],
    [
      'a fresh volume',
      '16',
      { db: postgres('postgres:17', { volumes: [mount(pgData, 'fresh'), mount('/old')] }) },
      [],
    ],
  ])('for PostgreSQL 17 with %s', async (_, databaseVersion, services, expected) => {
    const rig = new Rig();
    await rig.release({ db: postgres('postgres:16') });
    rig.tags['pgautoupgrade:17'] = 'PostgreSQL 17';
    rig.files.databaseVersion = databaseVersion;
    const asked = (await rig.questions(services)).map((one) => one.split(':')[0]);
    expect(asked.filter((one) => one.startsWith('major/'))).toEqual(expected);
  });

  test.each([
    [{}, /^db is upgraded from PostgreSQL 16.* to PostgreSQL 17.* 2 min, and it needs 1.\d+GiB/],
    [{ losses: ['the replication slot cdc'] }, /It loses the replication slot cdc\./],
    [{ freeBytes: 1e9 }, /^cannot upgrade .* needs 1.\d+GiB of free disk space, and its node has/],
    [{ obstacle: 'the new image lacks x' }, /^cannot upgrade to .*: the new image lacks x$/],
  ])('of an upgrade tells what the node has found: %j', async (facts, expected) => {
    const rig = new Rig();
    await rig.release({ db: postgres('postgres:16') });
    const upgrade = newUpgradeFacts({ neededBytes: 2e9, freeBytes: 3e9, ...facts });
    rig.jobResult = () => ({ upgrade });
    const { Errors, Questions } = await rig.plan({ db: postgres('postgres:17') }, { volumes });
    expect(Errors[0]?.Message ?? Questions[0].Text).toMatch(expected);
  });

  test('says why it cannot upgrade a part of a volume', async () => {
    const rig = new Rig();
    const part = { volumes: [{ ...mount(pgData), volume: { subpath: 'pg' } }] };
    await rig.release({ db: postgres('postgres:16', part) });
    expect(await rig.questions({ db: postgres('postgres:17', part) })).toEqual([
      expect.stringContaining('cannot do that, because shop_data/pg is not a whole local volume'),
    ]);
  });

  test('an update whose plan could not pull in time stops before it changes anything', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    rig.isSlow = true;
    const update = async (Answers) =>
      await rig.verdict(await rig.api.updates.update(rig.caller, 'shop', { Answers }));
    expect((await update([])).Failure.Cause).toMatch(/^nothing was changed.*--accept major\/db/);
    expect(rig.version()).toBe('Redis 8.6');
    expect((await update(['major/db'])).State).toBe('succeeded');
  });
});

describe('service update', () => {
  async function deployed(image) {
    const rig = new Rig();
    await rig.release({ db: postgres(image) });
    const update = (next, options?) => {
      const { id, current } = rig.named('db');
      const spec = withImage(current.spec, next, []);
      return rig.api.updateService(rig.caller.context, id, current.version, spec, options);
    };
    return { rig, update };
  }

  test('refuses a one-way step and its later rollback, and names the command that goes on', async () => {
    const { rig, update } = await deployed('postgres:15');
    await expect(update('postgres:15-alpine')).rejects.toThrow(
      /sort text.*shoal service update --image postgres:15-alpine --accept major\/db shop_db$/,
    );
    await update('postgres:15-alpine', { answers: ['major/db'] });
    await expect
      .poll(() => (rig.run(1000), rig.named('db').lifecycle?.updateState), { interval: 5 })
      .toBe(UpdateState.completed);
    await expect(update('', { rollback: true })).rejects.toThrow(
      'shoal service rollback --accept major/db shop_db',
    );
    await expect(update('postgres:15.9-alpine')).resolves.toEqual({ warnings: [] });
  });

  test('refuses a PostgreSQL that cannot read the files, whatever is accepted', async () => {
    const { rig, update } = await deployed('postgres:17');
    rig.files.databaseVersion = '17';
    await expect(update('postgres:16', { answers: ['major/db'] })).rejects.toThrow(
      /cannot read the files of PostgreSQL 17.*stack rollback shop --data/,
    );
  });

  test('does not take the silence of a slow pull for the same version', async () => {
    const { rig, update } = await deployed('postgres:15');
    rig.isSlow = true;
    await expect(update('postgres:15.9')).rejects.toThrow('docker pull postgres:15.9');
  });
});

describe('after down', () => {
  const services = { db: redis(), web: {} };

  test('PostgreSQL returns to the version of its restored files, and is upgraded again', async () => {
    const rig = new Rig();
    const newer = { db: postgres('postgres:18', { volumes: [mount('/var/lib/postgresql')] }) };
    await rig.release({ ...newer, web: {} });
    await rig.api.removeService(rig.caller.context, 'shop_db');
    rig.run(1000);
    rig.files.databaseVersion = '15';
    const older = { db: postgres('postgres:15'), web: {} };
    expect((await rig.release(older, ['leave/db/shop_data'])).State).toBe('succeeded');
    expect(await rig.questions({ ...newer, web: {} })).toEqual([
      expect.stringContaining('upgraded from PostgreSQL 15 to PostgreSQL 18'),
    ]);
  });

  test('a database keeps its digest', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    await rig.down();
    expect((await rig.release(services)).Plan.Questions).toEqual([]);
    expect(rig.version()).toBe('Redis 8.6');
  });

  test.each(['before', 'after'])('a pull %s it renews the digest', async (when) => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    if (when === 'before') {
      const { id: ref, current } = rig.named('db');
      const spec = { ...current.spec, labels: new Map(current.spec.labels) };
      spec.labels.set(VerbLabel.pull, 'true');
      const request = { kind: 'update', ref, version: current.version, spec };
      rig.fixture.change(admitService(rig.view, request, { role: 'admin' }));
    }
    await rig.down();
    const pulled = { db: { ...redis(), ...pull } };
    await rig.plan(pulled, { volumes });
    expect(await rig.questions(services)).toHaveLength(when === 'before' ? 1 : 0);
    const project = readProject(new JsonFields(requestOf(pulled, { volumes })), String);
    await rig.api.stacks.plan(rig.caller, 'shop', { ...project, isPull: true });
    const { Plan, Number } = await rig.release(services);
    expect([Plan.Questions[0].ID, rig.version()]).toEqual(['major/db', 'Redis 8.8']);
    const { history } = rig.view.row(Table.stacks, 'shop').releases;
    expect(history.find(({ number }) => number === Number).checkpoint).toMatchObject({
      isNeeded: true,
      pauseLimitMs: 10_000,
    });
  });

  test('a downgrade that has failed does not count as the version of the data', async () => {
    const rig = new Rig();
    await rig.release({ db: redis('redis:8.8') });
    await rig.down();
    rig.crashes = (image) => image.includes('8.6');
    expect((await rig.release({ db: redis('redis:8.6') })).State).toBe('failed');
    await rig.down();
    expect(await rig.questions({ db: redis('redis:8.8') })).toEqual([]);
    expect(await rig.questions({ db: redis('redis:8.6') })).toHaveLength(1);
  });

  test('the tag stands in for a digest that is gone', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    await rig.down();
    rig.versions.clear();
    await rig.release(services, []);
    expect(rig.version()).toBe('Redis 8.8');
  });
});

describe('a rollback', () => {
  const failing = { db: { ...redis(), ...pull }, web: badWeb };

  test('leaves the database on its new version, whichever leader decides', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    rig.onReport = () => (rig.losesLeaders = true);
    const { State, Failure } = await rig.release(failing);
    expect([State, rig.version(), rig.running()]).toEqual([
      'rolled-back',
      'Redis 8.8',
      ['db redis:8', 'web web:1'],
    ]);
    expect(Failure.Cause).toMatch(
      /^db stays on Redis 8.8, because Redis 8.6 may no .*; web failed/,
    );
    expect(isSetByHand(rig.view, rig.named('db'))).toBe(false);
  });

  test.each([
    ['a Redis that crashes', redis(), 'Redis 8.6', 'Redis 8.8', true, 'Redis 8.6'],
    ['a downgrade', redis(), 'Redis 8.8', 'Redis 8.6', true, 'Redis 8.8'],
    ['a Valkey that fails', redis(), 'Redis 7.4', 'Valkey 8.1', true, 'Redis 7.4'],
    ['a Redis after one without a version', redis(), '', 'Redis 8.8', false, 'Redis 8.8'],
    [
      'a PostgreSQL that refuses',
      postgres(),
      'PostgreSQL 16',
      'PostgreSQL 17',
      true,
      'PostgreSQL 16',
    ],
    [
      'a PostgreSQL that converts',
      postgres('pgautoupgrade:latest'),
      'PostgreSQL 16',
      'PostgreSQL 17',
      false,
      'PostgreSQL 17',
    ],
    [
      'another system',
      postgres(),
      'PostgreSQL 17 on Debian 12',
      'PostgreSQL 17 on Alpine',
      false,
      'PostgreSQL 17 on Alpine',
    ],
  ])('after %s', async (_, db, from, to, crashes, expected) => {
    const rig = new Rig();
    await rig.moved(db, from, to);
    rig.crashes = (image) => crashes && rig.databaseOf(image) === to;
    const { State } = await rig.release({ db: { ...db, ...pull }, web: badWeb });
    expect([State, rig.version()]).toEqual(['rolled-back', expected]);
  });

  test('keeps a working database whose images name no version', async () => {
    const rig = new Rig();
    await rig.release({ db: redis('acme/redis:a'), web: {} });
    const { Failure } = await rig.release({ db: redis('acme/redis:b'), web: badWeb });
    expect(Failure.Cause).toMatch(/^db stays on its new image/);
    expect(rig.running()).toEqual(['db acme/redis:b', 'web web:1']);
  });

  test('returns an application that embeds a database, and never gets ready', async () => {
    const rig = new Rig();
    const app = (image) => ({ image, volumes: [mount('/var/lib/mysql')] });
    await rig.release({ web: app('web:1') });
    const { State } = await rig.release({ web: app('web:hang') }, [], { TimeoutSeconds: 30 });
    expect([State, rig.running()]).toEqual(['rolled-back', ['web web:1']]);
  });

  test.each([
    ['without a checkpoint', {}, { Checkpoint: 'off' }],
    [
      'if another service has its files',
      { dumper: { image: 'tools:1', volumes: [{ ...mount('/in'), read_only: true }] } },
      {},
    ],
  ])('says that a kept database is down %s', async (_, others, options) => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    rig.crashes = (image) => rig.databaseOf(image) === 'Redis 8.8';
    const { Failure } = await rig.release({ ...failing, ...others }, undefined, options);
    expect(Failure.Cause).toContain('it is DOWN');
  });

  test('returns a database whose new version has not started', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    const depends_on = { first: { condition: 'service_completed_successfully' } };
    const services = { db: { ...failing.db, depends_on }, first: { image: 'web:crash' } };
    expect([(await rig.release(services)).State, rig.version()]).toEqual([
      'rolled-back',
      'Redis 8.6',
    ]);
  });

  test('keeps a renamed database, and does not bring back its predecessor', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    const web = { image: 'web:crash', depends_on: { store: badWeb.depends_on.db } };
    const { State, Plan, Failure } = await rig.release({ store: failing.db, web }, undefined, {
      Prune: true,
    });
    expect(Failure.Cause).toContain('no longer find it as db');
    expect(Plan.Questions.map(({ ID }) => ID)).toEqual(['major/store']);
    expect([State, rig.running()]).toEqual(['rolled-back', ['store redis:8', 'web web:1']]);
  });

  test('by hand says during the release what stays', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    const options = { Answers: ['major/db'] };
    const started = await rig.start(
      { ...failing, web: { image: 'web:hang' } },
      { volumes, options },
    );
    await expect.poll(() => (rig.run(1000), rig.started.length), { interval: 5 }).toBe(4);
    const { Plan } = await rig.api.stacks.rollBack(rig.caller, 'shop', {});
    expect(Plan.Warnings[1].Message).toContain('db stays on Redis 8.8');
    expect([(await rig.verdict(started)).State, rig.version()]).toEqual([
      'rolled-back',
      'Redis 8.8',
    ]);
  });

  test('by hand asks later, and with --data returns to the version of that data', async () => {
    const rig = new Rig();
    await rig.moved(redis(), 'Redis 8.6', 'Redis 8.8');
    await rig.release(failing);
    await rig.release({ db: redis(), web: { image: 'web:2' } });
    const plan = async (request) => {
      const { Plan } = await rig.api.stacks.rollBack(rig.caller, 'shop', {
        ...request,
        PlanOnly: true,
      });
      const asked = Plan.Questions.filter(({ ID }) => ID === 'major/db').map(({ Text }) => Text);
      return [Plan.Services.find(({ Name }) => Name === 'db').Action, ...asked];
    };
    expect(await plan({})).toEqual([
      'update',
      expect.stringMatching(
        /Redis 8.8 to Redis 8.6.*"shoal stack rollback shop --data --before 2"/,
      ),
    ]);
    expect(await plan({ Data: true, Before: 2 })).toEqual(['update']);
    // That checkpoint follows the rollback, although its release is still the first.
    expect(await plan({ Data: true, Before: 3 })).toEqual(['restart']);
  });
});
