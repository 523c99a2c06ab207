// Changes that are checked against the record of a stack's data.
import { describe, expect, it } from 'vitest';
import { newVolumeCopy, newVolumeInventory, Table } from '../../../../proto/gen/objects.ts';
import { deleteOp } from '../../../../manager/store/ops.ts';
import { FetchRig } from '../../../lib/manager/fetch-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const volumes = { data: { name: 'shop_data' }, other: { name: 'shop_other' } };
const db = (source, image = 'db:1', target = '/data') => ({
  image,
  volumes: source ? [{ type: source.startsWith('/') ? 'bind' : 'volume', source, target }] : [],
});
const on = (node) => ({ deploy: { placement: { constraints: [`node.id==${node}`] } } });

class Rig extends FetchRig {
  imageVolumes = {
    'db:1': ['/data'],
    'db:2': ['/data'],
    'db:moved': ['/srv'],
    'db:crash': ['/srv'],
    'db:inner': ['/data', '/data/db'],
    'db:more': ['/data', '/logs'],
    'db:pgdata': ['/data', '/tmp'],
  };
  imagePgdata = { 'db:1': '/data', 'db:2': '/data', 'db:pgdata': '/tmp/18' };

  static async running(services) {
    const rig = new Rig();
    rig.lead();
    await rig.release(services);
    rig.fill();
    rig.started.length = 0;
    return rig;
  }

  async release(services, Answers = []) {
    return await this.verdict(
      await this.start(services, { volumes, options: { Answers, Prune: true } }),
    );
  }

  /** Every home reports files. */
  fill(fields = {}) {
    for (const [node, rows] of Map.groupBy(
      this.view.rows(Table.volumes),
      ({ home }) => home.nodeId,
    )) {
      const copies = rows.map(({ id }) => newVolumeCopy({ name: id, ...fields }));
      this.nodeDescription(node, { volumes: newVolumeInventory({ copies }) });
    }
    this.run();
  }

  async down() {
    await this.api.stacks.remove(this.caller, 'shop', false);
    this.run(1000);
  }

  async questions(services) {
    const { Questions } = await this.plan(services, { volumes });
    return Questions.map(({ ID, Consent = 'yes' }) => `${ID} ${Consent}`);
  }

  forgetRecord() {
    const value = { ...this.view.row(Table.stacks, 'shop').memory, data: undefined };
    this.fixture.change({ ops: [putValue('shop', { kind: 'stackMemory', value })] });
    this.run();
  }
}

describe('after a removal', () => {
  it.each([
    ['data', 'shop_data'],
    ['/srv/db', '/srv/db'],
  ])('a plan asks before it leaves %s, for as long as that exists', async (source, name) => {
    using rig = await Rig.running({ db: db(source) });
    expect(await rig.questions({ db: db('other') })).toEqual(['mount/db//data explicit']);
    await rig.down();
    expect(await rig.questions({ db: db(source) })).toEqual([]);
    expect(await rig.questions({ web: {} })).toEqual([]);
    expect(await rig.questions({ db: db('other') })).toEqual([`leave/db/${name} explicit`]);
    expect(await rig.questions({ pg: db('other') })).toEqual([`leave/pg/${name} explicit`]);
    for (const node of ['n1', 'n2']) rig.nodeDescription(node, { volumes: newVolumeInventory() });
    rig.fixture.change({ ops: [deleteOp(Table.volumes, name)] });
    expect(await rig.questions({ db: db('other') })).toEqual([]);
  });

  it('a mount with data that is renamed on both sides or deleted needs a consent', async () => {
    using rig = await Rig.running({ db: db('data', 'db:bare') });
    await rig.down();
    expect(await rig.questions({ db: db('other', 'db:bare', '/storage') })).toEqual([
      'leave/db/shop_data explicit',
    ]);
    expect(await rig.questions({ db: db('', 'db:bare') })).toEqual(['leave/db/shop_data explicit']);
  });

  it('an accepted question does not return', async () => {
    using rig = await Rig.running({ db: db('data') });
    await rig.down();
    await rig.release({ db: db('other') }, ['leave/db/shop_data']);
    await rig.down();
    expect(await rig.questions({ db: db('other') })).toEqual([]);
  });

  it.each(['pruned', 'down'])(
    'a stack from before the record knows the data of a service that is %s',
    async (how) => {
      using rig = await Rig.running({ db: db('data'), web: {} });
      await (how === 'down' ? rig.down() : rig.release({ web: {} }));
      rig.forgetRecord();
      expect(await rig.questions({ db: db('other') })).toEqual(['leave/db/shop_data explicit']);
    },
  );
});

describe('PostgreSQL', () => {
  const path = '/var/lib/postgresql/data';
  const pg = (PGDATA) => ({
    db: { ...db('data', 'postgres:17', path), environment: PGDATA && { PGDATA } },
  });

  it.each([
    [undefined, `${path}/pg`, true],
    [`${path}/pg`, undefined, true],
    [`${path}/pg`, '/tmp/pg', true],
    [undefined, `${path}/`, false],
    [path, undefined, false],
  ])('with PGDATA %s and then %s needs a consent: %s', async (before, after, asks) => {
    using rig = await Rig.running(pg(before));
    const wanted = asks ? ['leave/db/shop_data explicit'] : [];
    expect(await rig.questions(pg(after))).toEqual(wanted);
    await rig.down();
    expect(await rig.questions(pg(after))).toEqual(wanted);
  });

  it('gets no advice to copy over its earlier data', async () => {
    using rig = await Rig.running({ db: db('data', 'db:1', '/wrong') });
    rig.fill({ database: 'PostgreSQL', databaseFile: 'PG_VERSION' });
    const asked = async (source) =>
      (await rig.plan({ db: db(source) }, { volumes })).Questions.at(-1).Text;
    expect(await asked('data')).toMatch(
      /copied. The service returns to the earlier data in shop_data.$/,
    );
    expect(await asked('other')).toContain('To copy it');
  });
});

describe('a new image', () => {
  it.each([
    ['', 'db:moved', false],
    ['', 'db:bare', false],
    ['', 'db:moved', true],
    ['data', 'db:moved', false],
    ['data', 'db:inner', false],
    ['data', 'db:pgdata', false],
    ['data', 'db:moved', true],
  ])(
    'that hides the volume "%s" needs a consent: %s, after a removal: %s',
    async (source, image, isDown) => {
      using rig = await Rig.running({ db: db(source) });
      if (isDown) await rig.down();
      const next = { db: db(source, image) };
      const running = rig.running();
      const [, id] = /--accept (\S+)$/.exec((await rig.release(next)).Failure.Cause);
      expect([rig.started, rig.running()]).toEqual([[], running]);
      expect(await rig.questions(next)).toEqual([`${id} explicit`]);
      expect((await rig.release(next, [id])).State).toBe('succeeded');
    },
  );

  it.each([
    ['', 'db:2'],
    ['', 'db:more'],
    ['data', 'db:bare'],
    ['data', 'db:more'],
  ])('that keeps the volume "%s" needs none: %s', async (source, image) => {
    using rig = await Rig.running({ db: db(source) });
    expect((await rig.release({ db: db(source, image) })).State).toBe('succeeded');
  });

  it('stops nothing if its former volume is on another node than the mounted one', async () => {
    using rig = new Rig();
    await rig.deploy({ db: { ...db('', 'db:moved'), ...on('n1') } });
    await rig.deploy({ db: db('', 'db:bare') });
    await rig.deploy({ db: { ...db('data', 'db:bare'), ...on('n2') } }, { volumes });
    rig.lead();
    rig.started.length = 0;
    const { Failure } = await rig.release({ db: db('data', 'db:moved') });
    expect(Failure.Cause).toMatch(/shoal volume move shop_db.1_srv-\w+ n2/);
    expect([rig.started, rig.running()]).toEqual([[], ['db db:bare']]);
  });

  it.each(['n1', 'n2'])('gives a new volume the home of its former one: %s', async (node) => {
    using rig = new Rig();
    await rig.deploy({ db: { ...db('', 'db:moved'), ...on(node) } });
    await rig.deploy({ db: db('', 'db:bare') });
    await rig.down();
    rig.lead();
    expect((await rig.release({ db: db('data', 'db:moved') })).State).toBe('succeeded');
    expect(rig.view.rows(Table.volumes).map(({ home }) => home.nodeId)).toEqual([node, node]);
  });
});

describe('a service that does not run is refused if its data is on two nodes:', () => {
  const both = (...sources) => ({
    image: 'db:bare',
    volumes: sources.map((source) => ({ type: 'volume', source, target: `/${source}` })),
  });
  const all = { volumes: { ...volumes, fresh: { name: 'shop_fresh' } } };

  it.each([
    ['two named volumes', both('other'), { db: both('data', 'other') }, 'shop_other'],
    [
      "a named volume and its image's",
      db('', 'db:moved'),
      { db: db('data', 'db:moved') },
      'shop_db.1_srv',
    ],
    [
      'volumes that a new one connects',
      both('other'),
      { db: both('other', 'fresh'), web: both('data', 'fresh') },
      'shop_other',
    ],
  ])('%s', async (_, first, next, moved) => {
    using rig = new Rig();
    await rig.deploy({ db: { ...first, ...on('n1') }, web: { ...both('data'), ...on('n2') } }, all);
    await rig.down();
    const { Errors } = await rig.plan(next, all);
    expect(Errors).toMatchObject([{ Message: expect.stringContaining(`volume move ${moved}`) }]);
    // A constraint moves the volumes by itself.
    const pinned = Object.entries(next).map(([name, one]) => [name, { ...one, ...on('n2') }]);
    expect((await rig.plan(Object.fromEntries(pinned), all)).Errors).toEqual([]);
  });
});

describe('an automatic rollback', () => {
  it("names the new image's volume although the old image could not be inspected", async () => {
    using rig = await Rig.running({ db: db('data') });
    const declared = rig.images.declaredPaths.bind(rig.images);
    rig.images.declaredPaths = (needs) =>
      new Map([...declared(needs)].filter(([image]) => !image.startsWith('db:1')));
    const { Failure } = await rig.release({ db: db('other', 'db:crash') }, ['mount/db//data']);
    expect(Failure.Cause).toContain('volume export shop_db.1_srv');
  });

  it('names the volumes that it hides, once each', async () => {
    using rig = await Rig.running({ db: db('data') });
    const { State, Failure } = await rig.release({ db: db('other', 'db:crash') }, [
      'mount/db//data',
    ]);
    expect([State, rig.running()]).toEqual(['rolled-back', ['db db:1']]);
    expect(Failure.Cause.match(/(?<=volume export )[\w.]+/g)).toEqual([
      'shop_other',
      'shop_db.1_srv',
    ]);
  });

  it('starts no second server on a volume that another stack has taken', async () => {
    const server = (source, tag) => ({ db: db(source, `mysql:${tag}`, '/var/lib/mysql') });
    using rig = await Rig.running(server('data', 1));
    const options = { Answers: ['mount/db//var/lib/mysql'] };
    const started = await rig.start(server('other', 'hang'), { volumes, options });
    await expect.poll(() => (rig.run(1000), rig.started)).toHaveLength(1);
    await rig.deploy(server('data', 2), { volumes, name: 'taker' });
    const { Plan } = await rig.api.stacks.rollBack(rig.caller, 'shop', {});
    expect(Plan.Questions).toEqual([]);
    expect(Plan.Warnings.at(-1).Message).toMatch(/^the rollback hides what db wrote .* shop_other/);
    expect((await rig.verdict(started)).RollbackFailure.Cause).toContain('taker_db');
    expect(rig.running()).toEqual(['taker_db mysql:2']);
  });
});

it('a service that takes its former name again asks about the newer data', async () => {
  using rig = await Rig.running({ db: db('data') });
  await rig.release({ pg: db('other') }, ['leave/pg/shop_data']);
  rig.fill();
  const { Questions } = await rig.plan({ db: db('data') }, { volumes, options: { Prune: true } });
  expect(Questions).toMatchObject([{ ID: 'rename/db/shop_other' }]);
});

it('after down, only the former name asks about the newer data', async () => {
  using rig = await Rig.running({ db: db() });
  await rig.release(
    { pg: db() },
    (await rig.plan({ pg: db() }, { options: { Prune: true } })).Questions.map(({ ID }) => ID),
  );
  rig.fill();
  await rig.down();
  expect((await rig.plan({ pg: db() })).Questions).toEqual([]);
  expect((await rig.plan({ db: db() })).Questions).toMatchObject([
    { ID: expect.stringMatching(/^rename\/db\/shop_pg/), Consent: 'explicit' },
  ]);
});
