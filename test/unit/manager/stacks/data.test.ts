// Releases that change who uses a volume or a host path.
import { describe, expect, it } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import {
  Table,
  TaskState,
  newCopyRecord,
  newVolumeCopy,
  newVolumeInventory,
} from '../../../../proto/gen/objects.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const volumes = { data: { name: 'shop_data' }, other: { name: 'shop_other' } };
const pruning = { volumes, options: { Prune: true } };
const mounting = (source, target = '/data') => ({
  volumes: [{ type: source.startsWith('/') ? 'bind' : 'volume', source, target }],
});
const on = (node) => ({ deploy: { placement: { constraints: [`node.id==${node}`] } } });
const texts = (notes) => notes.map(({ Service, Message }) => `${Service}: ${Message}`);
const nodesOf = (rig, name) =>
  rig.view
    .tasksOfService(rig.named(name).id)
    .filter(({ desiredState }) => desiredState <= TaskState.running)
    .map(({ nodeId }) => nodeId);
/** A service as `docker stack deploy` leaves it: without homes. */
const homeless = { labels: { 'shoal.volumes': 'per-node', 'shoal.volumes.paths': '' } };

describe.each([false, true])('a renamed service (a new leader at every step: %s)', (loses) => {
  const shared = {
    volume: mounting('data'),
    'host path': mounting('/srv/pg'),
    port: { ports: [{ target: 80, published: '8080' }] },
    'host port': { ports: [{ target: 80, published: '8080', mode: 'host' }], ...on('n1') },
    route: {
      expose: ['80'],
      'x-shoal': { route: 'shop.example.com' },
      deploy: { update_config: { order: 'stop-first' } },
    },
  };

  it.each(Object.keys(shared))('takes over the %s, and gives it back', async (what) => {
    const rig = Object.assign(new ReleasesRig(), { losesLeaders: loses });
    await rig.deploy({ old: shared[what] }, pruning);
    const renamed = (image) => ({ new: { ...shared[what], image } });
    const seen = new Set();
    const watch = async (started) => {
      rig.onReport = () => seen.add(rig.running().length);
      return await rig.finish(await started);
    };
    const failed = await watch(
      rig.start({ ...renamed('new:1'), x: { image: 'x:crash' } }, pruning),
    );
    expect([failed.State, rig.running()]).toEqual(['rolled-back', ['old old:1']]);
    const { State, Plan } = await watch(rig.start(renamed('new:1'), pruning));
    expect([State, rig.running()]).toEqual(['succeeded', ['new new:1']]);
    expect(Plan.Services[1]).toMatchObject({
      Action: 'remove',
      Changes: ['before new starts'],
      Downtime: 'brief',
    });
    await rig.rollBack();
    expect(rig.running()).toEqual(['old old:1']);
    if ('volumes' in shared[what]) expect(Math.max(...seen)).toBe(1);
  });
});

function loseData(rig) {
  const { nodeId, lineage, generation } = rig.view.row(Table.volumes, 'shop_data').home;
  const record = newCopyRecord({ lineage, generation });
  for (const copies of [[newVolumeCopy({ name: 'shop_data', record })], []]) {
    rig.nodeDescription(nodeId, { volumes: newVolumeInventory({ copies }) });
    rig.run();
  }
}

describe('a plan', () => {
  it('refuses a service whose data has vanished', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: mounting('data') }, pruning);
    loseData(rig);
    const { Errors, Questions } = await rig.plan({ db: mounting('data') }, pruning);
    expect([texts(Errors), Questions]).toEqual([[expect.stringContaining('has vanished')], []]);
  });

  it('asks before a service starts on a volume that vanished while it was unused', async () => {
    const rig = new ReleasesRig();
    const services = { db: mounting('data') };
    await rig.deploy(services, pruning);
    await rig.deploy({ web: {} }, pruning);
    loseData(rig);
    await expect(rig.start(services, pruning)).rejects.toThrow('db will start EMPTY');
    await rig.deploy(services, {
      volumes,
      options: { Prune: true, Answers: ['vanished/shop_data'] },
    });
    expect(rig.running()).toEqual(['db db:1']);
  });

  it('lets only a caller who may run a service replace it, because a failure restores it', async () => {
    const rig = new ReleasesRig();
    const ports = [{ target: 80, published: '8080' }];
    await rig.deploy({ old: { ports } });
    rig.caller.authorizeSpec = async ({ name }) => {
      if (name === 'shop_old') throw new ShoalError('permissionDenied', 'it needs the admin role');
    };
    await expect(rig.start({ new: { ports } }, pruning)).rejects.toThrow('old: it needs the admin');
  });

  it('does not start a second writer beside a service that the project no longer has', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: mounting('data') }, { volumes });
    expect(texts((await rig.plan({ postgres: mounting('data') }, { volumes })).Errors)).toEqual([
      'postgres: db is not in the project and still writes to shop_data: pass --prune, or set x-shoal.volumes to shared if both may write',
    ]);
  });

  it('asks before a service finds other data at a path, also in a rollback', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: mounting('data') }, { volumes });
    const { Questions } = await rig.plan({ db: mounting('other') }, { volumes });
    expect(Questions.map(({ Text }) => Text)).toEqual([
      'db gets shop_other at /data, in place of shop_data, whose data is kept but not copied.',
    ]);
    const options = { Answers: Questions.map(({ ID }) => ID) };
    await rig.deploy({ db: mounting('other') }, { volumes, options });
    await expect(rig.rollBack()).rejects.toThrow('db gets shop_data at /data');
  });

  it('asks before a database starts without its mount', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: mounting('data', '/var/lib/mysql') }, pruning);
    const { Questions } = await rig.plan({ db: {} }, pruning);
    expect(Questions[0].Text).toContain('db will start without its MySQL data in /var/lib/mysql');
  });

  it('names the data that no service mounts any more', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: mounting('data'), old: mounting('/srv/old') }, pruning);
    expect(texts((await rig.plan({ db: {} }, pruning)).Warnings)).toEqual([
      'db: no service of the project mounts shop_data any more; its data stays',
      'old: no service of the project mounts /srv/old any more; its data stays',
    ]);
  });

  it.each(['data', '/srv/pg'])(
    'does not pick one of the copies of %s that are in use',
    async (source) => {
      const rig = new ReleasesRig();
      const db = { ...mounting(source), scale: 2 };
      await rig.deploy({ db: { ...db, ...homeless } }, { volumes });
      const { Errors } = await rig.plan({ db }, { volumes });
      expect(texts(Errors).join()).toMatch(/^db: .* has separate data on n1 and n2: .*per-node/);
    },
  );
});

describe.each(['n1', 'n2'])('a host path on %s', (node) => {
  it('stays there when a release first gives it a home', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: { ...mounting('/srv/pg'), ...homeless, ...on(node) }, busy: on(node) });
    await rig.deploy({ db: mounting('/srv/pg'), backup: mounting('/srv/pg'), busy: on(node) });
    expect([nodesOf(rig, 'db'), nodesOf(rig, 'backup')]).toEqual([[node], [node]]);
  });

  it('ties the service that mounts a directory around it', async () => {
    const rig = new ReleasesRig();
    const db = mounting('/srv/app/pg');
    await rig.deploy({ db: { ...db, ...on(node) }, busy: on(node) });
    await rig.deploy({ db, backup: mounting('/srv/app'), busy: on(node) });
    expect([nodesOf(rig, 'db'), nodesOf(rig, 'backup')]).toEqual([[node], [node]]);
  });

  it('is found again inside a directory that had the home', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: { ...mounting('/srv/app'), ...on(node) } });
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    await rig.deploy({ busy: on(node) });
    await rig.deploy({ db: mounting('/srv/app/pg'), busy: on(node) });
    expect(nodesOf(rig, 'db')).toEqual([node]);
  });
});

describe("a stack's volumes", () => {
  it('exclude one that has become external, although a left-over service still labels it', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ db: mounting('data'), old: mounting('data') }, { volumes });
    const external = { data: { name: 'shop_data', external: true } };
    await rig.deploy({ db: mounting('data') }, { volumes: external });
    expect((await rig.api.stacks.get(context, 'shop')).Volumes).toEqual([]);
  });

  it('are not shared with another stack or deleted under it without a word', async () => {
    const rig = new ReleasesRig();
    const more = { volumes: { data: { name: 'shop_eu_data' } } };
    await rig.deploy({ db: mounting('data') }, { ...more, name: 'shop_eu' });
    await rig.api.stacks.remove(rig.caller, 'shop_eu', false);
    const { Plan } = await rig.deploy({ db: mounting('data') }, more);
    expect(texts(Plan.Warnings)).toEqual([
      'db: the volume shop_eu_data also belongs to the stack shop_eu',
    ]);
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    rig.run();
    expect((await rig.api.stacks.remove(rig.caller, 'shop', true)).Warnings).toEqual([
      'the volume shop_eu_data stays: it also belongs to the stack shop_eu; "shoal volume rm" deletes it',
    ]);
    expect(rig.view.row(Table.volumes, 'shop_eu_data')).toBeDefined();
  });
});
