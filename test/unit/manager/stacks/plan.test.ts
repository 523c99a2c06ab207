import { describe, expect, it } from 'vitest';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { context, spec } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const started = { condition: 'service_started' };
const reserving = (megabytes) => ({
  deploy: { resources: { reservations: { memory: String(megabytes * 2 ** 20) } } },
});
const mounting = (source) => ({ volumes: [{ type: 'volume', source, target: '/data' }] });
const port = (published, target = 80) => ({ ports: [{ target, published: String(published) }] });
const lines = (notes) => notes.map(({ Service = '', Message }) => `${Service}: ${Message}`);

describe('a plan', () => {
  it('says what changes and where, without a value, and changes nothing', async () => {
    const rig = new ReleasesRig();
    const project = (value) => [
      {
        db: { ...mounting('data'), environment: { PASSWORD: value } },
        backup: mounting('data'),
        web: { secrets: [{ source: 'key' }], command: ['serve', value] },
      },
      {
        volumes: { data: { name: 'shop_data' } },
        secrets: { key: { name: 'shop_key', content: value } },
      },
    ];
    await rig.deploy(...project('hunter1'));
    const { revision } = rig.view;
    const plan = await rig.plan(...project('hunter2'));
    const Node = rig.view
      .nodes()
      .find(({ id }) =>
        rig.view.tasksOfNode(id).some((task) => task.serviceId === rig.named('db').id),
      ).id;
    expect(plan.Services).toMatchObject([
      {
        Action: 'update',
        Changes: ['environment ~PASSWORD'],
        Node,
        SharesNodeWith: ['backup'],
        Downtime: 'brief',
      },
      { Action: 'unchanged', Node, SharesNodeWith: ['db'], Downtime: 'none' },
      {
        Action: 'update',
        Changes: ['secrets ~shop_key', 'command changed'],
        Node: undefined,
        Downtime: 'none',
      },
    ]);
    expect(plan.Creates).toEqual([{ Kind: 'secret', Name: 'shop_key' }]);
    expect(JSON.stringify(plan)).not.toContain('hunter');
    expect(rig.view.revision).toBe(revision);
  });

  it('warns of labels that an existing network does not get', async () => {
    const rig = new ReleasesRig();
    const project = (tier) => [
      { web: {} },
      { networks: { default: { name: 'shop_default', labels: { tier } } } },
    ];
    const warnings = async (tier) => lines((await rig.plan(...project(tier))).Warnings).join();
    await rig.deploy(...project('front'));
    expect(await warnings('front')).not.toContain('labels');
    expect(await warnings('back')).toContain('shop_default keeps its old labels');
  });

  it('has all errors in one run, and a release with them changes nothing', async () => {
    const rig = new ReleasesRig();
    await rig.deploy(
      {
        proxy: port(8080),
        site: { labels: { 'shoal.http.host': 'a.example', 'shoal.http.port': '80' } },
      },
      { name: 'other' },
    );
    await rig.deploy({ old: port(9000) });
    await rig.api.createService(context, spec('shop_foreign'));
    const project = [
      {
        a: port(8080, 3000),
        b: port(80),
        c: port(9000),
        huge: reserving(2000),
        gone: { image: 'gone:missing' },
        hen: { depends_on: { egg: started } },
        egg: { depends_on: { hen: started } },
        foreign: {},
        lost: { secrets: [{ source: 'key' }], networks: { taken: null } },
      },
      {
        networks: {
          default: { name: 'shop_default', internal: true },
          taken: { name: 'other_default' },
        },
        secrets: { key: { name: 'key', external: true } },
      },
    ];
    const { revision } = rig.view;
    expect(lines((await rig.plan(...project)).Errors)).toMatchInlineSnapshot(`
      [
        ": the network shop_default exists with other settings (internal), and a network cannot be changed: give it a new name",
        ": the network other_default exists outside this stack: declare it as external, or give it another name",
        ": the external secret key does not exist: run "shoal secret create"",
        "gone: gone:missing not found",
        "egg: its dependencies form a cycle: hen -> egg -> hen",
        "a: port 8080 is taken by the service other_proxy. To share an HTTP port, publish none and set x-shoal.route to { host: NAME, port: 3000 }",
        "b: port 80 cannot be published: label shoal.http.host of service other_site needs it on every node; publish another port, or change the port with "shoal route config". To share an HTTP port, publish none and set x-shoal.route to { host: NAME, port: 80 }",
        "c: port 9000 is taken by the service shop_old, which is not in the project: pass --prune",
        "foreign: the service shop_foreign exists outside this stack: remove it, or choose another name",
        "huge: it fits no node: insufficient resources on 2 nodes",
      ]
    `);
    await expect(rig.start(...project)).rejects.toThrow('gone: gone:missing not found');
    expect(rig.view.revision).toBe(revision);
  });

  it('quotes no value in an error', async () => {
    const environment = { A: 'hunter2\0' };
    expect(lines((await new ReleasesRig().plan({ web: { environment } })).Errors)).toEqual([
      'web: ContainerSpec: invalid environment variable',
    ]);
  });

  it('places the services together, and counts the room that old tasks give back', async () => {
    const rig = new ReleasesRig();
    const errors = async (...project) =>
      (await rig.plan(...project)).Errors.map(({ Service }) => Service);
    const a = reserving(700);
    const b = reserving(700);
    const c = reserving(700);
    expect(await errors({ a, b, c })).toEqual(['c']);
    const volumes = { data: { name: 'shop_data' } };
    expect(
      await errors(
        { a: { ...a, ...mounting('data') }, b: { ...b, ...mounting('data') } },
        { volumes },
      ),
    ).toEqual(['b']);
    await rig.deploy({ a, b });
    expect(await errors({ a: reserving(900), b })).toEqual([]);
    expect(await errors({ a, b, c })).toEqual(['c']);
  });

  it('blames the hung engine of the node that has the data', async () => {
    const rig = new ReleasesRig();
    const rest = { volumes: { data: { name: 'shop_data' } } };
    await rig.deploy({ db: mounting('data') }, rest);
    rig.nodeDescription(rig.tasks(rig.named('db').id)[0].nodeId, { engineAvailable: false });
    const { Errors } = await rig.plan({ db: { ...mounting('data'), image: 'db:2' } }, rest);
    expect(lines(Errors).join()).toContain('because its Docker Engine does not answer');
  });

  it('lets new constraints move a volume, but not a host path', async () => {
    const rig = new ReleasesRig();
    const project = (node) => {
      const deploy = { placement: { constraints: [`node.hostname==${node}`] } };
      const files = { volumes: [{ type: 'bind', source: '/srv/files', target: '/data' }], deploy };
      return [
        { db: { ...mounting('data'), deploy }, files },
        { volumes: { data: { name: 'shop_data' } } },
      ];
    };
    await rig.deploy(...project('n1'));
    const { Errors, Warnings } = await rig.plan(...project('n2'));
    expect(lines(Errors)).toEqual([
      expect.stringMatching(/^files: its data is on n1, where it does not fit/),
    ]);
    expect(lines(Warnings)).toContain('db: its constraints exclude n1, so its data is moved');
    rig.nodeSpec('n1', { availability: NodeAvailability.drain });
    const [{ db }, rest] = project('n1');
    expect(lines((await rig.plan({ db: { ...db, image: 'db:2' } }, rest)).Errors)).toEqual([
      expect.stringMatching(/^db: its data is still on n1, .* "shoal node drain --wait n1"/),
    ]);
  });

  it('advises a move for the data of a removed stack, which a drain leaves behind', async () => {
    const rig = new ReleasesRig();
    const project = [{ db: mounting('data') }, { volumes: { data: { name: 'shop_data' } } }];
    await rig.deploy(...project);
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    rig.run(60_000);
    rig.nodeSpec('n1', { availability: NodeAvailability.drain });
    expect(lines((await rig.plan(...project)).Errors)).toEqual([
      expect.stringMatching(/on n1, which is drained: .* "shoal volume move shop_data n2"$/),
    ]);
  });

  it('asks about a missing external volume, but not about a network or a new mode', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {} });
    const services = {
      web: { ...mounting('old'), networks: { edge: null }, deploy: { mode: 'global' } },
    };
    const more = {
      networks: { edge: { name: 'edge', external: true } },
      volumes: { old: { name: 'old', external: true } },
    };
    const Answers = (await rig.plan(services, more)).Questions.map(({ ID }) => ID);
    expect(Answers).toEqual(['volume/old']);
    await expect(rig.start(services, more)).rejects.toThrow('[--accept volume/old]');
    expect((await rig.deploy(services, { ...more, options: { Answers } })).State).toBe('succeeded');
    expect(rig.running()).toEqual(['web web:1', 'web web:1']);
    expect(await rig.plan(services, more)).toMatchObject({ Unchanged: true, Questions: [] });
    await rig.api.stacks.remove(rig.caller, 'shop', false);
    expect(rig.names('networks')).toEqual(['edge', 'ingress']);
  });

  it('keeps the digest of a tag unless it is pulled, and only warns about a silent registry', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {} });
    rig.registryGeneration += 1;
    const pulled = await rig.plan({ web: { pull_policy: 'always' }, api: { image: 'api:silent' } });
    expect(pulled.Services[0].Changes).toEqual([
      expect.stringMatching(/^image web:1@sha256:\w{12} → web:1@sha256:\w{12}$/),
    ]);
    expect(pulled.Errors).toEqual([]);
    expect(lines(pulled.Warnings)).toContain(
      'api: no answer. Until the cluster has pinned its digest, a new task may run a newer image',
    );
  });

  it('refuses to pull a tag that cannot be looked up', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ api: { image: 'api:silent' } });
    const pulled = await rig.plan({ api: { image: 'api:silent', pull_policy: 'always' } });
    expect(lines(pulled.Errors)).toEqual(['api: no answer']);
  });

  it('takes an image that is yet to be pushed as given', async () => {
    const rig = new ReleasesRig();
    await rig.deploy({ web: {} });
    const options = { PendingImages: [{ Tag: 'web:1' }, { Tag: 'new:missing' }] };
    expect(await rig.plan({ web: {}, new: { image: 'new:missing' } }, { options })).toMatchObject({
      Services: [
        { Action: 'update', Changes: ['the image changes if its build does'] },
        { Action: 'create' },
      ],
      Errors: [],
    });
  });

  it('gives equal content another name once the stack is gone', async () => {
    const rig = new ReleasesRig();
    const secrets = { key: { name: 'key', content: 'same' } };
    await rig.deploy({ web: { secrets: [{ source: 'key' }] } }, { secrets });
    const [first] = rig.names('secrets');
    await rig.api.stacks.remove(rig.caller, 'shop', true);
    rig.run();
    await rig.deploy({ web: { secrets: [{ source: 'key' }] } }, { secrets });
    expect(rig.names('secrets')).toEqual([expect.stringMatching(/^key-[\da-f]{16}$/)]);
    expect(rig.names('secrets')).not.toContain(first);
  });
});

it('shows the replicas that an autoscaled service starts with', async () => {
  const labels = {
    'shoal.http.host': 'a.example',
    'shoal.http.port': '80',
    'shoal.scale.min': '2',
    'shoal.scale.max': '4',
    'shoal.scale.requests': '10',
  };
  const rig = new ReleasesRig();
  const { Plan } = await rig.deploy({ web: { labels } });
  expect([Plan.Services[0].Changes, rig.running().length]).toEqual([
    ['image web:1', 'replicas 2', 'the route a.example'],
    2,
  ]);
});

it.each(['per-node', 'shared'])(
  'warns of waking without data only if per-node: %s',
  async (policy) => {
    const route = { 'shoal.http.host': 'a.example', 'shoal.http.port': '80' };
    const api = {
      labels: { ...route, 'shoal.scale.min': '0', 'shoal.scale.max': '1' },
      volumes: [{ type: 'volume', source: 'data', target: '/data' }],
      'x-shoal': { volumes: policy },
    };
    const { Warnings } = await new ReleasesRig().plan(
      { api },
      { volumes: { data: { name: 'shop_data' } } },
    );
    expect(lines(Warnings).join().includes('wakes with an empty')).toBe(policy === 'per-node');
  },
);

it('warns that a connection by name does not wake a service', async () => {
  const route = { 'shoal.http.host': 'a.example', 'shoal.http.port': '80' };
  const labels = { ...route, 'shoal.scale.min': '0', 'shoal.scale.max': '1' };
  const services = { db: {}, api: { labels, depends_on: { db: started } }, worker: {} };
  expect(lines((await new ReleasesRig().plan(services)).Warnings)).toContainEqual(
    expect.stringMatching(/^api: only its route wakes it: .* from worker fail/),
  );
});

describe('a plan that takes protection from a route', () => {
  const routed = (more = {}) => {
    const labels = Object.entries({ host: 'a.example', port: '80', ...more });
    return {
      labels: Object.fromEntries(labels.map(([key, value]) => [`shoal.http.${key}`, value])),
    };
  };
  const allow = '10.0.0.0/8';
  const guarded = routed({ allow, 'rate-limit': '5/s', tls: 'internal' });

  it.each([
    [
      { web: guarded },
      { web: routed({ tls: 'off' }) },
      ['This release removes the allow list, the rate limit and HTTPS from a.example.'],
    ],
    [
      { web: routed({ allow }) },
      { site: routed() },
      ['This release removes the allow list from a.example.'],
    ],
    [
      { web: routed(), admin: routed({ allow, path: '/admin' }) },
      { web: routed() },
      ['This release removes the allow list from a.example/admin.'],
    ],
    [
      { web: guarded },
      { web: routed({ allow, tls: 'internal' }) },
      ['web: this removes the rate limit from a.example'],
    ],
    [{ web: routed() }, { web: guarded }, []],
    [{ web: guarded }, { web: {} }, []],
  ])('says so in words (%#)', async (before, after, expected) => {
    const rig = new ReleasesRig();
    await rig.deploy(before);
    const { Warnings, Errors, Questions } = await rig.plan(after, { options: { Prune: true } });
    const notes = lines([...Errors, ...Warnings.filter(({ Service }) => Service)]);
    expect([...notes, ...Questions.map(({ Text }) => Text)]).toEqual(expected);
  });
});

it('asks once before a global service forks a volume that it shares', async () => {
  const rig = new ReleasesRig();
  const web = { ...mounting('data'), deploy: { mode: 'global' } };
  const services = { web, worker: web };
  const more = { volumes: { data: { name: 'shop_data' } } };
  const Answers = (await rig.plan(services, more)).Questions.map(({ ID }) => ID);
  expect(Answers).toEqual(['fork/web/shop_data']);
  const first = await rig.deploy(services, { ...more, options: { Answers } });
  expect(first.State).toBe('succeeded');
  const next = { ...services, web: { ...web, image: 'web:2' } };
  expect((await rig.plan(next, more)).Questions).toEqual([]);
});
