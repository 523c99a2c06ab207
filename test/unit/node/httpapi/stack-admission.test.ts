// What a stack token may put into a request, beside the stack `shop_eu`.
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from 'vitest';

import { nodeStatusOp } from '../../../../manager/agents/dispatcher/status-reports.ts';
import { pushChange } from '../../../../manager/images/pushed/pushed-image.ts';
import { layerRights, pushedFor } from '../../../../manager/images/pushed/push-rights.ts';
import {
  releaseStatusFor,
  stackFor,
  timelineFor,
} from '../../../../manager/access/stack-tokens/scoped-releases.ts';
import {
  problemsFor,
  volumeProblemsFor,
} from '../../../../manager/access/stack-tokens/scoped-reports.ts';
import { createTokenChange } from '../../../../manager/access/tokens/api-token.ts';
import { checkScope } from '../../../../manager/access/tokens/token-scope.ts';
import { TreeControl } from '../../../../manager/stacks/files/tree-control.ts';
import { uploadChange } from '../../../../manager/stacks/files/tree-changes.ts';
import { authorizeSpec } from '../../../../manager/access/roles/operator-services.ts';
import {
  newHostListener,
  newHostNetwork,
  newImageVersion,
  newTaskStatus,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import {
  newApiTokenSpec,
  newNetworkSpec,
  newPlatform,
  newSecretSpec,
} from '../../../../proto/gen/specs.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

const hash = 'a'.repeat(64);
const idOf = (digit) => `sha256:${String(digit).repeat(64)}`;
const labels = (given) => ({ deploy: { labels: given } });
const host = (name, more = {}) => labels({ 'shoal.http.host': name, ...more });
const mounting = { volumes: [{ type: 'volume', source: 'v', target: '/data' }] };
const volume = (name, external?) => ({ volumes: { v: { name, external } } });
const joining = (aliases = []) => ({ networks: { default: null, n: { aliases } } });
const network = (name, more: object = { external: true }, stack = 'shop') => ({
  networks: { default: { name: `${stack}_default` }, n: { name, ...more } },
});
const port = (published, mode?) => ({ ports: [{ target: 80, published, mode }] });
const bind = (source, read_only) => ({
  volumes: [{ type: 'bind', source, target: source, read_only }],
});
const bridged = { network_mode: 'bridge' };
const lan = network('shop_n', { ipam: { config: [{ subnet: '172.20.0.0/16' }] } });
const fixed = (ipv4_address) => ({ networks: { n: { ipv4_address } } });
const onAddress = (host_ip) => ({ ports: [{ target: 80, published: '25', host_ip }] });
const traefik = (rule) => ({ labels: { 'traefik.http.routers.a.rule': rule } });

class Rig extends ReleasesRig {
  /** Makes the next requests an admin's, or those of a token of `stack`. */
  as(stack?, ...grants) {
    const caller = {
      role: stack ? 'operator' : 'admin',
      scope: stack && { stacks: [stack], grants },
    };
    const call = { caller, context: { ...context, ...caller } };
    this.caller.context = call.context;
    this.caller.authorizeSpec = (spec) => authorizeSpec(this.api, call, spec);
    return this;
  }

  async errors(services, more?) {
    const { Errors } = await this.plan(services, more);
    return Errors.map(({ Service = '', Message }) => `${Service}: ${Message}`).join('\n');
  }

  push(stack, tag, digit) {
    const owner = pushedFor(this.view, this.caller.context, { stack, tag });
    const platform = newPlatform({ os: 'linux', architecture: 'amd64' });
    const version = newImageVersion({ imageId: idOf(digit), platform, holders: ['n1'], ...owner });
    this.fixture.change(pushChange(this.view, { id: `image${digit}`, tag, version }));
  }

  upload() {
    const tree = { hash, nodeId: 'n1', hasSetId: false, isFile: false, wantedAtMs: 1 };
    this.fixture.change(uploadChange(this.view, tree, this.caller.context.scope?.stacks));
  }

  addToken(stack, ...grants) {
    const spec = newApiTokenSpec({
      name: stack,
      digest: stack,
      role: 'operator',
      stacks: [stack],
      grants,
    });
    this.fixture.change(createTokenChange(this.view, stack, spec));
  }

  /** Stores the ports on which n2 listens. */
  report(...ports) {
    this.describe({ listeners: { ports: ports.map(newHostListener) } });
  }

  describe(changed) {
    const { status } = this.view.node('n2');
    const description = { ...status.description, ...changed };
    const op = nodeStatusOp(this.view, 'n2', { ...status, description });
    if (op !== undefined) this.fixture.change({ ops: [op] });
  }

  async risks(kind) {
    const all = await this.api.risks.list(context);
    return all.filter(({ Kind }) => Kind === kind).map(({ Cause }) => Cause);
  }

  image(name) {
    return this.named(name).current.spec.task.container.image;
  }
}

async function besideOthers() {
  const rig = new Rig();
  await rig.api.createNetwork(context, newNetworkSpec({ name: 'proxy', driver: 'overlay' }));
  await rig.api.files.secret.create(context, {
    spec: newSecretSpec({ name: 'users' }),
    data: Buffer.from('ann:secret'),
  });
  await rig.api.logins.put(context, { registry: 'reg.test', username: 'u', password: 'p' });
  rig.push('shop_eu', 'theirs:1', 9);
  rig.upload();
  const site = {
    ...joining(),
    ...host('eu.test,*.wild.test'),
    ...port('8080', 'host'),
    container_name: 'box',
  };
  await rig.deploy(
    { db: mounting, site },
    { name: 'shop_eu', ...volume('shop_eu_db'), ...network('proxy', undefined, 'shop_eu') },
  );
  return rig;
}

describe('a plan', () => {
  let rig;
  beforeAll(async () => {
    rig = await besideOthers();
  });

  test.each([
    ['volumes', 'volume:shop_eu_db', mounting, volume('shop_eu_db', true)],
    ['volumes', 'volume:shop_eu_later', mounting, volume('shop_eu_later')],
    ['volumes', 'volume:plain', mounting, volume('plain')],
    ['volumes', 'volume:shop_*', mounting, volume('shop_{{.Task.Slot}}')],
    ['volumes', 'volume:shop_us_db.1_x-01234567', mounting, volume('shop_us_db.1_x-01234567')],
    ['networks', 'network:proxy', joining(), network('proxy')],
    ['networks', 'network:plain', joining(), network('plain', {})],
    [
      'secrets',
      'secret:users',
      { secrets: [{ source: 's' }] },
      { secrets: { s: { name: 'users', external: true } } },
    ],
    ['shoal.http.auth', 'secret:users', host('a.test', { 'shoal.http.auth': 'secret:users' })],
    ['shoal.http.host', 'host:eu.test', host('EU.test', { 'shoal.http.path': '/pay' })],
    ['shoal.http.host', 'host:*.eu.test', host('*.eu.test')],
    ['shoal.http.host', 'host:*', host('*')],
    [
      'shoal.http.b.host',
      'host:eu.test',
      host('a.test', { 'shoal.http.b.host': 'eu.test', 'shoal.http.b.path': '/pay' }),
    ],
    [
      'shoal.http.b.auth',
      'secret:users',
      host('a.test', { 'shoal.http.b.host': 'b.test', 'shoal.http.b.auth': 'secret:users' }),
    ],
    [
      'shoal.http.redirect-from',
      'host:a.wild.test',
      host('a.test', { 'shoal.http.redirect-from': 'a.wild.test' }),
    ],
    ['labels', 'proxy:traefik', labels({ 'traefik.http.routers.a.rule': 'Host(`eu.test`)' })],
    ['labels', 'proxy:caddy', { labels: { caddy: 'eu.test' } }],
    ['environment', 'proxy:nginx-proxy', { environment: { VIRTUAL_HOST: 'eu.test' } }],
    ['environment', 'proxy:nginx-proxy', { environment: { '{{"VIRTUAL"}}_HOST': 'eu.test' } }],
    ['ports', 'port:22', port('22')],
    ['ports', 'port:9323', port('9323')],
    ['ports', 'port:4790', { ports: [{ target: 80, published: '4790', protocol: 'udp' }] }],
    ['network_mode', 'network:bridge', bridged],
    ['network_mode', 'network:bridge', { ...bridged, ...port('8090', 'host') }],
    ['image', 'image:theirs', { image: 'theirs:1' }],
    ['image', 'image:other', { image: `other@${idOf(9)}` }],
    ['image', 'image:reg.test/private', { image: 'reg.test/private' }],
  ])('with %s needs the grant %s', async (key, grant, web, ...[more]) => {
    const before = [rig.view.revision, rig.lookups.length];
    expect((await rig.as('shop').errors({ web }, more)).replaceAll("'", '').split('\n')).toEqual([
      expect.stringContaining(`web: ${key}: `),
      expect.stringContaining(
        `shoal token create --role operator --stack shop --grant ${grant} NAME`,
      ),
    ]);
    await expect(rig.start({ web }, more)).rejects.toMatchObject({ code: 'permissionDenied' });
    expect([rig.view.revision, rig.lookups.length]).toEqual(before);
    expect((await rig.as('shop', grant).plan({ web }, more)).Denied).toBeUndefined();
  });

  test.each([
    ['eu_db: name:', { eu_db: {} }],
    ['--name:', { web: {} }, { options: { OneOff: { Name: 'other_db' } } }],
    ['depends_on:', { web: labels({ 'shoal.depends-on': 'eu_db' }) }],
    ['volumes_from:', { web: labels({ 'shoal.share.volumes': 'service:shop_eu_db' }) }],
    ['container_name:', { web: { container_name: 'box' } }],
    ['port 8080 is taken', { web: port('8080', 'host') }],
    ['by its id', { web: { image: idOf(9) } }],
    ['by its id', { web: { image: '999' } }],
    ['by its id', { web: { image: `docker.io/library/shoal-pushed:${'9'.repeat(64)}` } }],
    ['has not been uploaded', { web: labels({ 'shoal.files': `ro:${hash}:/x` }) }],
    ['the name db could hide', { db: joining() }, network('proxy')],
    ['the name blog_db could hide', { web: joining(['blog_db']) }, network('proxy')],
    ['the name bank.test could hide', { web: joining(['bank.test']) }, network('proxy')],
    [
      'grant subnet:203.0.113.0/24',
      { web: joining() },
      network('shop_n', { ipam: { config: [{ subnet: '203.0.113.0/24' }] } }),
    ],
    ['declare it as external', { web: mounting }, volume('shop_eu_db')],
  ])('is refused with "%s"', async (text, services, ...[more]) => {
    expect(
      await rig.as('shop', 'network:proxy', 'volume:shop_eu_db').errors(services, more),
    ).toContain(text);
  });

  test('names every refused key at once', async () => {
    const web = {
      ...joining(),
      ...bind('/etc/localtime', false),
      privileged: true,
      cap_add: ['CHOWN', 'SYS_ADMIN'],
    };
    const errors = await rig
      .as('shop')
      .errors({ web, db: { sysctls: { a: '1' } } }, network('proxy'));
    expect(errors.match(/^\w+: \w+/gm).toSorted()).toEqual([
      'db: sysctls',
      'web: cap_add',
      'web: networks',
      'web: privileged',
      'web: volumes',
    ]);
  });

  test('refuses in the words of the guide', async () => {
    const web = { ...joining(), cap_add: ['NET_ADMIN'] };
    const errors = await rig.as('shop').errors({ web }, network('proxy'));
    const guide = new URL('../../../../docs/guides/ci.md', import.meta.url);
    const lines = errors.split('\n').map((line) => line.replace(/^: /, ''));
    expect(lines).toHaveLength(3);
    expect(lines.filter((line) => !readFileSync(guide, 'utf8').includes(line))).toEqual([]);
  });

  test('does not name the other user of something granted', async () => {
    const errors = await rig.as('shop', 'host:eu.test').errors({ web: host('eu.test') });
    expect(errors).toContain('service (hidden) already has the route');
  });

  test.each(['private:1', `private@${idOf(7)}`])(
    "does not run an engine's copy of %s that the registry withholds",
    async (image) => {
      const own = new Rig().as('shop');
      own.api.channelTo = () => ({ unary: async () => ({ digests: [] }) });
      expect(await own.errors({ web: { image } })).toBe('');
      own.caller.lookUpImage = async () => ({ kind: 'missing', message: 'denied' });
      expect(await own.errors({ web: { image } })).toContain('grant image:private');
    },
  );

  test('asks the nodes for a volume that none has reported', async () => {
    rig.hostPaths = { n2: { shop_old: 'data' } };
    expect(await rig.as('shop').errors({ web: mounting }, volume('shop_old'))).toContain(
      'grant volume:shop_old',
    );
  });
});

test.each([
  ['shop', undefined],
  [undefined, 'shop'],
])('%s and %s take turns on an ordinary project', async (first, second) => {
  const rig = await besideOthers();
  const services = {
    web: {
      ...host('shop.test', { 'shoal.files': `ro:${hash}:/site` }),
      ...bind('/etc/localtime', true),
      ...port('8081'),
    },
    db: {
      ...mounting,
      secrets: [{ source: 's' }],
      shm_size: '1g',
      cap_drop: ['ALL'],
      cap_add: ['chown', 'CAP_SETUID'],
    },
  };
  const more = { ...volume('shop_data'), secrets: { s: { name: 'shop_s', content: 'x' } } };
  rig.as(first).push('shop', 'web:1', 1);
  rig.upload();
  expect((await rig.deploy(services, more)).State).toBe('succeeded');
  expect((await rig.as(second).plan(services, more)).Unchanged).toBe(true);
  rig.push('shop', 'web:1', 2);
  await rig.deploy(services, more);
  expect(rig.image('web')).toBe(`web:1@${idOf(2)}`);
  await rig.as(first).rollBack();
  expect(rig.image('web')).toBe(`web:1@${idOf(1)}`);
});

test.each([
  ['shop', 'shop_eu'],
  ['shop_eu', 'shop'],
])("a volume that %s has left does not become %s's", async (first, second) => {
  const rig = new Rig();
  const project = (name) => [{ app: mounting }, { name, ...volume('shop_eu_db') }];
  await rig.as(first).deploy(...project(first));
  await rig.api.stacks.remove(rig.caller, first, false);
  rig.run(2000);
  expect(await rig.as(second).errors(...project(second))).toContain("is not this stack's");
  expect(await rig.as().errors(...project(second))).toBe('');
  const token = newApiTokenSpec({ name: 'ci', role: 'operator', stacks: [first] });
  rig.fixture.change(createTokenChange(rig.view, 't', token));
  expect(await rig.as().errors(...project(second))).toContain(`belongs to the stack ${first}:`);
  expect(await rig.as(first).errors(...project(first))).toBe('');
});

test("a token keeps an admin's proxy labels, and cannot change them", async () => {
  const rig = new Rig();
  await rig.deploy({ web: traefik('Host(`a`)') });
  expect(await rig.as('shop').errors({ web: traefik('Host(`a`)') })).toBe('');
  expect(await rig.errors({ web: traefik('Host(`b`)') })).toContain('grant proxy:traefik');
});

test("a token's image may configure only granted proxies, until an admin replaces it", async () => {
  const rig = new Rig();
  const barredAfter = async (web) => {
    await rig.deploy({ web });
    return rig.named('web').current.spec.barredProxies;
  };
  rig.as('shop', 'proxy:caddy');
  expect(await barredAfter({ image: 'a:1' })).toEqual(['traefik', 'nginx-proxy']);
  rig.as();
  expect(await barredAfter({ image: 'a:1', user: '1' })).toEqual(['traefik', 'nginx-proxy']);
  expect(await barredAfter({ image: 'a:2' })).toEqual([]);
  rig.as('shop');
  expect(await barredAfter({ image: 'a:2', user: '1' })).toEqual([]);
});

test("a name that another stack's default route serves needs a grant", async () => {
  const rig = new Rig();
  await rig.deploy({ web: host('*') }, { name: 'blog' });
  const services = { web: host('a.b.test') };
  expect(await rig.as('shop').errors(services)).toContain('grant host:a.b.test');
  for (const grant of ['host:a.b.test', 'host:*.b.test'])
    expect(await rig.as('shop', grant).errors(services)).toBe('');
});

test("a task's error names no service of another stack", async () => {
  const rig = await besideOthers();
  await rig.as('shop', 'network:proxy').deploy({ web: joining() }, network('proxy'));
  const [{ id }] = rig.view.tasksOfService(rig.named('web').id);
  const value = newTaskStatus({
    state: TaskState.failed,
    error: 'shop_web waits for the host of shop_eu_site',
  });
  rig.fixture.change({ ops: [putValue(id, { kind: 'taskStatus', value })] });
  expect((await rig.api.getTask(rig.caller.context, id)).status.error).toBe(
    'shop_web waits for the host of (hidden)',
  );
  expect((await rig.api.getTask(context, id)).status.error).toBe(value.error);
  const problem = { Subject: { Type: 'stack', ID: 'shop' }, Cause: value.error, Remedy: '' };
  expect(problemsFor(rig.view, rig.caller.context, [problem])[0].Cause).toContain('(hidden)');
  const release = { Failure: { Cause: value.error }, Services: [{ Message: value.error }] };
  const ofVolume = { Volume: '', Services: ['shop_web'], Message: value.error, Remedy: '' };
  const shown = JSON.stringify([
    releaseStatusFor(rig.view, rig.caller.context, release),
    stackFor(rig.view, rig.caller.context, {
      Services: [],
      Releases: [{ Failure: release.Failure }],
    }),
    volumeProblemsFor(rig.view, rig.caller.context, [ofVolume]),
    timelineFor(rig.view, rig.caller.context, { Entries: [{ Message: value.error }] }),
  ]);
  expect(shown.match(/host of [^"]*/g)).toEqual(Array(5).fill('host of (hidden)'));
});

test('a seed fills only a volume of the stack that sent it', async () => {
  const rig = await besideOthers();
  const treeKeeper = { submit: async (_, change) => rig.fixture.change(change(rig.view)) };
  const trees = new TreeControl({ proposer: rig.proposer, treeKeeper });
  const seed = (name, stack) => trees.seed(rig.as('shop').caller.context, name, hash, stack);
  await expect(seed('shop_us_db')).rejects.toThrow('has not been uploaded');
  rig.upload();
  await expect(seed('shop_eu_db')).rejects.toThrow('does not belong');
  await expect(seed('shop_us_db', 'shop_us')).rejects.toThrow('limited to the stacks');
  await seed('shop_us_db', 'shop');
  expect((await rig.api.stacks.get(rig.caller.context, 'shop')).Volumes).toContain('shop_us_db');
  expect(await rig.errors({ db: mounting }, volume('shop_us_db'))).toBe('');
  expect(
    await rig.as().errors({ db: mounting }, { name: 'shop_us', ...volume('shop_us_db') }),
  ).toContain('belongs to the stack shop:');
});

test("a token's push changes its tag for no other stack and no privileged service, and goes with its stack", async () => {
  const rig = new Rig();
  rig.push('', 'web:1', 1);
  for (const digit of [2, 3, 4, 5]) rig.as('shop').push('shop', 'web:1', digit);
  await rig.deploy({ web: {} });
  await rig.as().deploy({ web: {} }, { name: 'shop_eu' });
  expect([rig.image('web'), rig.image('eu_web')]).toEqual([`web:1@${idOf(5)}`, `web:1@${idOf(1)}`]);
  expect(await rig.errors({ web: { privileged: true } })).toContain(
    'a stack token has pushed web:1',
  );
  rig.push('shop', 'web:1', 6);
  await rig.deploy({ web: { privileged: true } });
  expect(() => rig.as('shop').push('shop', 'web:1', 7)).toThrow('needs the admin role');
  await rig.api.stacks.remove(rig.as().caller, 'shop', false);
  expect((await rig.api.images.list(context)).map(({ ID }) => ID)).toEqual([idOf(6), idOf(1)]);
});

test('a token gets what an admin has given a service neither by an update, a rollback nor a sidecar', async () => {
  const rig = await besideOthers();
  const update = async (change, options = {}) => {
    const { id, current } = rig.named('web');
    await rig.api.updateService(
      rig.caller.context,
      id,
      current.version,
      { ...current.spec, ...change },
      options,
    );
  };
  await rig.deploy({ web: joining() }, network('proxy'));
  const side = labels({ 'shoal.share.pid': 'service:shop_web' });
  expect(await rig.as('shop').errors({ side })).toContain(
    'side: pid: in shop_web, the network proxy',
  );
  await expect(update({})).rejects.toThrow('grant network:proxy');
  await rig.deploy({ web: {} });
  await expect(rig.rollBack()).rejects.toThrow('grant network:proxy');
  await expect(update({}, { rollback: true })).rejects.toThrow('grant network:proxy');
  await expect(update({ labels: new Map() })).rejects.toThrow('out of the stack shop');
  await update({});
});

describe('what the host shares', () => {
  test('a chosen subnet needs a grant for a range around it', async () => {
    const rig = new Rig();
    const errors = (grant) => rig.as('shop', grant).errors({ web: fixed('172.20.5.5') }, lan);
    for (const grant of ['network:shop_n', 'subnet:172.20.0.0/24', 'subnet:172.21.0.0/16'])
      expect(await errors(grant)).toContain('needs the grant subnet:172.20.0.0/16');
    expect(await errors('subnet:172.16.0.0/12')).toBe('');
    expect(() => checkScope('operator', { stacks: ['shop'], grants: ['subnet:172.*'] })).toThrow(
      'give an IPv4 range',
    );
  });

  test("a granted subnet that hides a node's route gets the admin's error", async () => {
    const rig = new Rig();
    const route = newHostNetwork({ subnet: '172.20.0.0/24', description: 'route 172.20.0.0/24' });
    rig.describe({ hostNetworks: [route] });
    const errors = () =>
      rig.errors({ web: fixed('172.20.5.5'), db: { networks: { n: null } } }, lan);
    const ofAdmin = await errors();
    expect(ofAdmin).toContain('route 172.20.0.0/24');
    rig.as('shop', 'subnet:172.20.0.0/16');
    expect(await errors()).toBe(ofAdmin);
  });

  test('one refusal names the subnet and each port, once', async () => {
    const rig = new Rig().as('shop');
    rig.report({ port: 2377 }, { port: 8123 });
    const ports = [...port('2377').ports, ...port('8123').ports];
    const errors = await rig.errors({ web: { ...joining(), ports } }, lan);
    expect(errors.match(/(?<=the grant )\S+/g).toSorted()).toEqual([
      'port:2377',
      'port:8123',
      'subnet:172.20.0.0/16',
    ]);
    expect(errors).toMatch(/choose another port.*the grant port:2377/);
  });

  test.each([
    { network_mode: 'none' },
    { ...bridged, ...port('4790') },
    { ...bridged, ...host('a.test') },
  ])('%j is not on the default bridge', async (web) => {
    expect(await new Rig().as('shop').errors({ web })).toBe('');
  });

  test('an existing use deploys as a risk, and neither grows nor returns', async () => {
    const rig = new Rig();
    const services = {
      web: fixed('172.20.5.5'),
      old: bridged,
      mail: onAddress('127.0.0.1'),
      stats: port('9323'),
    };
    await rig.deploy(services, lan);
    expect(await rig.risks('token-shares-host')).toEqual([]);
    rig.addToken('shop', 'port:9323');
    expect(await rig.risks('token-shares-host')).toEqual([
      expect.stringMatching(/shop_old, .* default bridge/),
      expect.stringMatching(/shop_web, .* 172.20.0.0\/16/),
    ]);
    expect((await rig.as('shop').plan(services, lan)).Unchanged).toBe(true);
    expect(await rig.errors({ old: { ...bridged, image: 'old:2' } })).toBe('');
    expect(await rig.errors({ old: bridged }, { options: { OneOff: {} } })).toBe('');
    expect(await rig.errors({ web: fixed('172.20.5.6') }, lan)).toContain('subnet:172.20.5.6/32');
    expect(await rig.errors({ second: bridged })).toContain('grant network:bridge');
    expect(await rig.errors({ mail: onAddress('0.0.0.0') })).toContain('grant port:25');
    expect(await rig.errors({ stats: port('9323', 'host') })).toContain('grant port:9323');
    await rig.deploy({ web: {} });
    expect(await rig.errors({ web: joining() }, lan)).toContain('grant subnet:172.20.0.0/16');
  });

  test('a service on the host network keeps its port until it is removed, and a program while it listens', async () => {
    const rig = new Rig();
    await rig.deploy({ home: { network_mode: 'host' } }, { name: 'shop_eu' });
    const refused = async () =>
      (await rig.as('shop').errors({ a: port('8123'), b: port('5432', 'host') })).match(
        /\d+(?=\/tcp)/g,
      );
    rig.report({ port: 8123, serviceId: rig.named('eu_home').id }, { port: 5432 });
    expect(await refused()).toEqual(['8123', '5432']);
    rig.report();
    expect(await refused()).toEqual(['8123']);
    // A restarted task has opened only its first port.
    rig.report({ port: 5353, serviceId: rig.named('eu_home').id });
    expect(await refused()).toEqual(['8123']);
    await rig.api.stacks.remove(rig.as().caller, 'shop_eu', false);
    expect(await refused()).toBeNull();
  });

  test("a dynamic port avoids a host's, and a published one that a host uses later is a risk", async () => {
    const rig = new Rig().as('shop');
    rig.addToken('shop');
    rig.report({ port: 30_000 });
    await rig.deploy({ any: port(''), web: port('8123') });
    expect(rig.named('any').endpoint.ports[0].publishedPort).toBe(30_001);
    rig.report({ port: 8123 });
    expect(await rig.errors({ web: port('8123') })).toBe('');
    expect(await rig.risks('token-shares-host')).toEqual([expect.stringContaining('8123/tcp')]);
  });

  test('a name that the stacks of two tokens have on one network is a risk', async () => {
    const rig = await besideOthers();
    await rig.deploy({ site: joining() }, network('proxy'));
    rig.addToken('shop');
    expect(await rig.risks('token-shares-host')).toEqual([]);
    rig.addToken('shop_eu', 'host:site');
    expect(await rig.risks('token-shares-host')).toEqual([
      expect.stringContaining('shop_site, which has the name site on proxy'),
    ]);
  });

  test("an allow that names the subnet of containers is a risk beside another stack's token", async () => {
    const rig = new Rig();
    await rig.deploy({
      wide: host('a.test', { 'shoal.http.allow': '10.0.0.0/8' }),
      exact: host('b.test', { 'shoal.http.allow': '10.219.0.0/19' }),
    });
    rig.addToken('shop');
    expect(await rig.risks('allow-admits-containers')).toEqual([]);
    rig.addToken('blog');
    expect(await rig.risks('allow-admits-containers')).toEqual([
      expect.stringContaining('shop_exact'),
    ]);
  });

  test('so is one that trusts a node or takes containers for a load balancer, unless the route has a password', async () => {
    const rig = await besideOthers();
    const allowing = (range, more = {}) => ({
      web: host('a.test', { 'shoal.http.allow': range, ...more }),
    });
    const causes = () => rig.risks('allow-admits-containers');
    rig.addToken('blog');
    rig.describe({ dataPathAddress: '192.168.7.2' });
    await rig.deploy(allowing('192.168.7.0/24'));
    expect(await causes()).toEqual([expect.stringMatching(/address of \S*2, .* load balancer/)]);
    await rig.deploy(allowing('192.168.8.0/24'));
    expect(await causes()).toEqual([]);
    await rig.api.routes.updateSettings(context, { trustedProxies: ['10.219.0.0/19'] });
    expect(await causes()).toEqual([expect.stringContaining('can run containers')]);
    await rig.deploy(
      allowing('192.168.8.0/24', { 'shoal.http.auth': 'secret:users', 'shoal.http.tls': 'off' }),
    );
    expect(await causes()).toEqual([]);
  });
});

test("a token's upload may reuse the images of its stack, and none that it may only run", () => {
  const rig = new Rig().as();
  for (const [digit, stack] of ['', 'shop_eu', 'shop'].entries()) rig.push(stack, 'web:1', digit);
  rig.as('shop', 'image:web').push('shop', 'api:1', 3);
  const rights = (stack) => layerRights(rig.view, rig.caller.context, { stack, tag: 'web:1' });
  expect(rights('shop').Own.toSorted()).toEqual([idOf(2), idOf(3)]);
  for (const stack of ['', 'shop_eu']) expect(() => rights(stack)).toThrow('its own stacks');
});

test("an operator's push is confined to its stack, and never reaches a privileged service", async () => {
  const rig = new Rig().as();
  await rig.deploy({ agent: { image: 'agent:1', ...bind('/etc', false) } });
  rig.push('shop', 'web:1', 1);
  const operator = { ...context, role: 'operator' };
  const web = { stack: 'shop', tag: 'web:1' };
  expect(pushedFor(rig.view, operator, web)).toEqual({ stack: 'shop', isConfined: true });
  expect(layerRights(rig.view, operator, web)).toEqual({ Stack: 'shop', Own: [idOf(1)] });
  expect(() => pushedFor(rig.view, operator, { ...web, stack: '' })).toThrow('its own stacks');
  expect(() => pushedFor(rig.view, operator, { ...web, tag: 'agent:1' })).toThrow('admin role');
});

test("forward auth with another stack's service needs a grant", async () => {
  const rig = new Rig();
  await rig.deploy({ login: host('sso.test') }, { name: 'shop_eu' });
  const asking = (name) => ({
    web: host('a.test', { 'shoal.http.forward-auth': `${name}:80` }),
    own: {},
  });
  for (const name of ['shop_eu_login', 'missing'])
    expect(await rig.as('shop').errors(asking(name))).toContain(`needs the grant service:${name}`);
  expect(await rig.as('shop').errors(asking('own'))).toBe('');
  expect(await rig.as('shop', 'service:shop_eu_login').errors(asking('shop_eu_login'))).toBe('');
});
