import { describe, expect, test } from 'vitest';
import { objectName } from '../../../../cli/compose/translate/names.ts';
import { translateProject } from '../../../../cli/compose/translate/translate.ts';
import { VolumeLabel } from '../../../../common/pure/labels/labels.ts';
import { SpecTemplates } from '../../../../common/pure/template/spec-templates.ts';
import { checkServiceSpec } from '../../../../manager/controlapi/validate/service-spec.ts';
import { readServiceSpec } from '../../../../node/httpapi/shapes/service-spec-reader.ts';
import { JsonFields } from '../../../../common/pure/text/json-fields.ts';

const facts = {
  readFile: (path) => (path === '/p/key' ? Buffer.from('s3cret') : { error: `${path} is missing` }),
  variable: (name) => (name === 'TOKEN' ? 'abc' : undefined),
  projectMount: (_, { source }) =>
    source.startsWith('/p/') ? { labels: { own: source }, hasHome: false } : undefined,
};

/** Translates a project with the service `app`. Its spec is read as the API reads it. */
function translate(app, rest = {}, given = facts) {
  const { request, findings, builds } = translateProject(
    { name: 'shop', ...rest, services: { app: { image: 'app:1', ...app }, ...rest.services } },
    given,
  );
  const spec = readServiceSpec(
    new JsonFields(JSON.parse(JSON.stringify(request.Services[0].Spec))),
  );
  return {
    request,
    builds,
    spec,
    container: spec.task.container,
    label: (name) => spec.labels.get(`shoal.${name}`),
    order: request.Services[0].Spec.UpdateConfig?.Order,
    findings: findings.map(({ kind, path }) => `${kind} ${path.join('.')}`),
    messages: findings.map(({ message }) => message),
  };
}

const volumes = { data: { name: 'shop_data' } };
const data = { type: 'volume', source: 'data', target: '/data' };
const bind = (source, more = {}) => ({ type: 'bind', source, target: source, ...more });

test('a plain service is valid, starts first, and has the labels of a stack', () => {
  const { spec, container, order, findings } = translate({ labels: { a: 'b' } });
  checkServiceSpec(spec);
  expect([spec.name, order, findings]).toEqual(['shop_app', 'start-first', []]);
  expect(Object.fromEntries(container.labels)).toEqual({
    a: 'b',
    'com.docker.stack.namespace': 'shop',
  });
});

describe('data', () => {
  test.for([
    ['a named volume', { volumes: [data] }, 'exclusive', 'stop-first'],
    ['several replicas', { volumes: [data], scale: 3 }, 'shared', 'stop-first'],
    ['a read-only volume', { volumes: [{ ...data, read_only: true }] }, 'shared', 'start-first'],
    ['a global service', { volumes: [data], deploy: { mode: 'global' } }, undefined, 'stop-first'],
    ['a host path', { volumes: [bind('/srv/pg')] }, 'exclusive', 'stop-first'],
    ['a system path', { volumes: [bind('/etc/localtime')] }, undefined, 'start-first'],
    ['a file of the project', { volumes: [bind('/p/a.conf')] }, undefined, 'start-first'],
  ])('%s', ([, app, policy, expected]) => {
    const { label, order } = translate(app, { volumes });
    expect([label('volumes'), order]).toEqual([policy, expected]);
  });

  test('only data paths get a home', () => {
    const paths = [
      '/srv/pg/',
      '/var/run/docker.sock',
      '/proc',
      '/var/log',
      '/dev/dri',
      '/running',
      '/srv/pg/wal',
    ];
    const { label, findings } = translate({ volumes: paths.map((path) => bind(path)) });
    expect(label('volumes.paths')).toBe('/srv/pg,/var/log,/dev/dri,/running');
    expect(findings).toEqual(['changed services.app.volumes.1']);
  });

  test('only an anonymous volume or a path of the image can be disposable', () => {
    const declaring = (path, mount) =>
      translate({ volumes: [mount], 'x-shoal': { mounts: { [path]: 'disposable' } } }, { volumes });
    const { container, order, label } = declaring('/data/', { type: 'volume', target: '/data' });
    expect([container.mounts[0].source, order, label('volumes.disposable')]).toEqual([
      '',
      'start-first',
      '/data',
    ]);
    expect(declaring('/data', data).findings).toEqual(['refused services.app.volumes.0']);
    expect(declaring('./data', data).messages[0]).toContain('only an absolute path');
  });

  test('an anonymous volume gets a stable name, because Compose keeps its data', () => {
    const { container } = translate({ volumes: [{ type: 'volume', target: '/var/lib/mysql' }] });
    expect(container.mounts[0].source).toMatchInlineSnapshot(`"shop_app_mysql-37974990"`);
  });
});

describe('ports', () => {
  test('a host address is kept', () => {
    const { label, spec } = translate({
      ports: [
        { target: 80, published: '80' },
        { target: 5432, published: '15432', host_ip: '127.0.0.1' },
        { target: 5432, published: '15432', host_ip: '::1' },
        { target: 53, protocol: 'udp', host_ip: '10.0.0.5' },
      ],
    });
    expect(label('ports.address')).toBe(
      '127.0.0.1:15432:5432/tcp,[::1]:15432:5432/tcp,10.0.0.5::53/udp',
    );
    expect(spec.endpoint.ports.map((port) => port.publishedPort)).toEqual([80, 15432, 0]);
  });

  test("a label cannot take a port's address away", () => {
    const ports = [{ target: 1, published: '1', host_ip: '127.0.0.1' }];
    const labels = { 'shoal.ports.address': '' };
    expect(translate({ ports, labels }).findings).toEqual(['refused services.app.ports']);
  });

  test('a port on one address and on all is refused', () => {
    const ports = ['127.0.0.1', '0.0.0.0'].map((ip) => ({
      target: 1,
      published: '1',
      host_ip: ip,
    }));
    expect(translate({ ports }).findings).toEqual(['refused services.app.ports.1']);
  });
});

test('a network becomes an overlay, on which the service has all its names', () => {
  const { request, spec, label, findings } = translate(
    {
      container_name: 'main',
      hostname: 'box',
      networks: { back: { aliases: ['api'], ipv4_address: '10.5.0.9' } },
    },
    {
      services: { other: { image: 'o', links: ['app:legacy'] } },
      networks: {
        back: {
          name: 'shop_meet.example',
          internal: true,
          ipam: { config: [{ subnet: '10.5.0.0/24' }, { subnet: 'fd00::/64' }] },
        },
        unused: { name: 'shop_unused' },
      },
    },
  );
  const name = objectName('shop_meet.example');
  expect(name).toMatchInlineSnapshot(`"shop_meet-example-74339f09"`);
  expect(request.Networks).toMatchObject([
    { Name: name, Spec: { Internal: true, IPAM: { Config: [{ Subnet: '10.5.0.0/24' }] } } },
  ]);
  expect(spec.task.networks).toMatchObject([
    { target: name, aliases: ['app', 'main', 'box', 'legacy', 'api'] },
  ]);
  expect(label('vip')).toBe(`${name}=10.5.0.9`);
  expect(findings).toContain('ignored networks.back.ipam.config.1');
});

test.each([
  [{ minify: true }, 'unknown key'],
  [{ route: { host: 'a', minify: true } }, 'unknown key'],
  [{ route: { host: 'a', cors: true } }, 'unknown key'],
  [{ traces: { keep: '7d' } }, 'unknown key'],
  [{ gpus: 'all' }, 'unknown key: did you mean container.gpus?'],
  [{ routes: { host: 'a' } }, 'unknown key: did you mean route.host?'],
  [{ route: { response_header: { A: 'b' } } }, 'unknown key: did you mean route.response_headers?'],
  [{ route: { redirect: { '/a': '/b' } } }, 'unknown key: did you mean route.redirects?'],
  [
    { route: { forward_auth: { address: 'a' } } },
    expect.stringMatching(/takes a string.*SERVICE:PORT/),
  ],
  [{ backup_keep: 3 }, 'unknown key: did you mean backup.keep?'],
])('only a near match gets a hint: %j', (extension, message) => {
  expect(translate({ 'x-shoal': extension }).messages).toEqual([message]);
});

test('long names stay distinct', () => {
  const [one, two] = ['a', 'b'].map((end) => objectName('n'.repeat(70) + end));
  expect([one.length, one === two]).toEqual([63, false]);
});

test('a variable stays text, and one without a value is left out', () => {
  const value = 'a {{.Node.ID}} {{{ }} {{"{{"}}';
  const { container, messages } = translate({ environment: { A: value, B: null } });
  const templates = new SpecTemplates(
    { taskId: 't', slot: 1, serviceId: 's', serviceName: 's', serviceLabels: new Map() },
    { nodeId: 'n', hostname: 'h', platform: { os: 'linux', architecture: 'amd64' } },
  );
  expect(container.env.map((one) => templates.expand(one, 'env'))).toEqual([`A=${value}`]);
  expect(messages).toEqual(['the template stays text without x-shoal.templates']);
});

test.for([
  [undefined, 'on-failure', undefined],
  ['unless-stopped', 'any', undefined],
  ['on-failure:3', 'on-failure', 3],
  ['no', 'none', undefined],
])('restart: %s', ([restart, Condition, MaxAttempts]) => {
  const policy = translate({ restart }).request.Services[0].Spec.TaskTemplate.RestartPolicy;
  expect([policy.Condition, policy.MaxAttempts]).toEqual([Condition, MaxAttempts]);
});

test('a service that another awaits is a job, which fails at once', () => {
  const awaited = {
    app: { condition: 'service_completed_successfully' },
    off: { required: false },
  };
  const { request, spec } = translate(
    {},
    { services: { web: { image: 'w', depends_on: awaited } } },
  );
  checkServiceSpec(spec);
  expect(spec.mode.mode.kind).toBe('replicatedJob');
  expect(request.Services[0].Spec.TaskTemplate.RestartPolicy).toEqual({ Condition: 'none' });
  expect(request.Services[1].DependsOn).toEqual([
    { Service: 'app', Condition: 'completed', Required: true, Restart: false },
  ]);
});

test('secrets come from files and variables, and only those in use are read', () => {
  const secrets = {
    key: { name: 'shop_key', file: '/p/key' },
    token: { name: 'shop_token', environment: 'TOKEN' },
    theirs: { name: 'theirs', external: true },
    gone: { name: 'shop_gone', file: '/p/gone' },
    unused: { name: 'shop_unused', file: '/p/unused' },
  };
  const uses = ['key', 'token', 'theirs', 'gone'].map((source) => ({ source, mode: '0400' }));
  const { request, container, findings } = translate({ secrets: uses }, { secrets });
  expect(request.Secrets.map(({ Data }) => Data && atob(Data))).toEqual([
    's3cret',
    'abc',
    undefined,
    '',
  ]);
  expect(container.secrets[0].mode).toBe(0o400);
  expect(findings).toEqual(['refused secrets.gone.file']);
});

test('options of docker run become labels and privileges', () => {
  const { label, container, spec } = translate({
    privileged: true,
    shm_size: '268435456',
    devices: [{ source: '/dev/ttyUSB0', target: '/dev/z', permissions: 'rw' }],
    security_opt: ['no-new-privileges:true', 'seccomp=unconfined', 'label:type:a_t'],
    mem_limit: '1000000000',
    memswap_limit: '1500000000',
    cpus: 0.5,
  });
  expect(['privileged', 'shm-size', 'devices'].map((name) => label(`container.${name}`))).toEqual([
    'true',
    '268435456',
    '/dev/ttyUSB0:/dev/z:rw',
  ]);
  expect(label('placement.sticky')).toBe('true');
  expect(container.privileges).toMatchObject({
    noNewPrivileges: true,
    seccompMode: 'unconfined',
    selinuxType: 'a_t',
  });
  expect(spec.task).toMatchObject({ limits: { nanoCpus: 5e8, memoryBytes: 1e9 }, swapBytes: 5e8 });
});

test('x-shoal is the typed form of the labels', () => {
  const { label, findings, messages } = translate({
    expose: ['3000'],
    'x-shoal': {
      route: { host: ['a.test', 'b.test'], strip_path: true },
      backup: { shedule: '@daily' },
    },
  });
  expect(['host', 'strip-path', 'port'].map((name) => label(`http.${name}`))).toEqual([
    'a.test,b.test',
    'true',
    '3000',
  ]);
  expect(findings).toEqual(['refused services.app.x-shoal.backup.shedule']);
  expect(messages).toEqual(['unknown key: did you mean backup.schedule?']);
});

test('a list of routes gives each its own labels', () => {
  const route = [{ host: 'a' }, { host: ['b', 'c'] }, { name: 'ui', host: 'd', port: 81 }];
  const labels = { 'shoal.http.ui.timeout': '5m' };
  const { label } = translate({ expose: ['3000'], labels, 'x-shoal': { route } });
  const keys = ['host', '2.host', '2.port', 'ui.port', 'ui.timeout'];
  expect(keys.map((key) => label(`http.${key}`))).toEqual(['a', 'b,c', '3000', '81', '5m']);
  expect(translate({ 'x-shoal': { route: ['a', 'b'] } }).label('http.host')).toBe('a,b');
});

test.each([
  [{ name: 'ui', host: 'b' }, 'two routes have the name ui'],
  [{ name: 'a.b', host: 'b' }, 'lower-case letters'],
  [{ port: 81 }, 'a mapping with a host'],
  ['b.test', 'a mapping with a host'],
  [{ host: 'b', auht: 'secret:x' }, 'did you mean route.auth?'],
])('the second route %j is refused', (second, message) => {
  const { messages } = translate({ 'x-shoal': { route: [{ name: 'ui', host: 'a' }, second] } });
  expect(messages).toEqual([expect.stringContaining(message)]);
});

test('no key is dropped silently', () => {
  const { findings } = translate({
    runtime: 'io.containerd.wasmedge.v1',
    ipc: 'private',
    cpu_shares: 512,
    pull_policy: 'never',
    network_mode: 'vpn',
    security_opt: ['apparmor=mine'],
    tmpfs: ['/run:size=1m,mpol=local'],
  });
  expect(findings.sort()).toEqual([
    'changed services.app.pull_policy',
    'ignored services.app.cpu_shares',
    'ignored services.app.tmpfs.0',
    'refused services.app.network_mode',
    'refused services.app.runtime',
    'refused services.app.security_opt.0',
  ]);
});

test('a build without an image name gets the tag that Compose gives it', () => {
  const { builds, container } = translate({ image: undefined, build: { context: '/p' } });
  expect([builds[0].tag, container.image]).toEqual(['shop-app', 'shop-app']);
});

test('a writable copy ties no replica to a node', () => {
  const mount = { Type: 'volume', Source: 'shop_conf', Target: '/conf' };
  const labels = { 'shoal.files': `rw:${'1'.repeat(64)}:/conf` };
  const given = {
    ...facts,
    projectMount: () => ({ mount, labels, hasHome: false, hasData: false }),
  };
  const volumes = [{ type: 'bind', source: '/p/conf', target: '/conf' }];
  const { spec } = translate({ volumes, deploy: { replicas: 3 } }, {}, given);
  expect(spec.labels.get(VolumeLabel.policy)).toBe('per-node');
});

test('nested keys without an effect are named', () => {
  const backup = { 'x-shoal': { backup: { schedule: '@daily' } } };
  const app = {
    volumes: [data],
    network_mode: 'bridge',
    gpus: [{ capabilities: ['gpu', 'video'], options: { a: 'b' } }],
    deploy: { ...backup, mode: 'replicated-job', update_config: { parallelism: 2 } },
  };
  const driver_opts = { o: 'bind', device: '/srv/data' };
  const rest = {
    volumes: { data: { name: 'shop_data', driver_opts, ...backup } },
    services: { other: { volumes: [data] } },
  };
  expect(translate(app, rest).findings.toSorted()).toEqual([
    'changed services.app.network_mode',
    'ignored services.app.deploy.update_config',
    'ignored services.app.gpus.0.capabilities',
    'ignored services.app.gpus.0.options',
    'refused services.app.deploy.x-shoal',
    'refused volumes.data.x-shoal',
  ]);
});

test('data below a path of the system has a home', () => {
  const paths = ['/var/lib/docker/volumes/old/_data', '/run/media/me/disk'];
  const { label } = translate({
    volumes: [...paths, '/var/lib/docker/volumes'].map((path) => bind(path)),
  });
  expect(label('volumes.paths')).toBe(paths.join(','));
});
