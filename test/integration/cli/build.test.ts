/** Shows how `shoal deploy` finds the client's engine and calls the `docker` program. The engine is a fake, and no build succeeds. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer, request } from 'node:http';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { openRelay } from '../../../cli/platform/api-relay.ts';
import { openTransport } from '../../../cli/platform/transport.ts';
import { dockerHost } from '../../../cli/platform/docker-host.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

const version = { json: { Os: 'linux', Arch: 'amd64' } };
let daemon: FakeDaemon, engine: FakeDaemon;

function write(name: string, text: string) {
  mkdirSync(dirname(join(daemon.folder, name)), { recursive: true });
  writeFileSync(join(daemon.folder, name), text, { mode: 0o755 });
}

beforeEach(async () => {
  [daemon, engine] = await Promise.all([FakeDaemon.start(), FakeDaemon.start()]);
  for (const one of [daemon, engine])
    one.answer('GET /version', version).answer('POST /build', { text: '{"error":"no luck"}\n' });
  daemon.answer('GET /shoal/stacks/shop', { status: 404, json: { message: 'no stack' } });
  daemon.answer('GET /shoal/images', { json: [] });
  daemon.answer('GET /shoal/whoami', { json: { Role: 'admin' } });
  write('app/Dockerfile', 'FROM base\n');
  write(
    'bin/docker',
    '#!/bin/sh\necho "$*" >"$0.args"; echo "$KEY,$SHOAL_BUILD_SECRET_0" >"$0.env"; echo "bad $KEY"; exit 1',
  );
});

afterEach(async () => {
  await Promise.all([daemon, engine].map((one) => one[Symbol.asyncDispose]()));
});

const variables = () => ({
  DOCKER_HOST: engine.host,
  DOCKER_CONFIG: daemon.folder,
  PATH: `${daemon.folder}/bin:/usr/bin:/bin`,
});

async function deploy(keys: string, context = 'app') {
  write(
    'compose.yaml',
    `services: { web: { build: { context: "${context}", ${keys} } } }\nsecrets: { s: { environment: GREETING }, f: { file: token } }`,
  );
  const args = ['deploy', 'shop', '--verbose', '--project-directory', daemon.folder];
  const { code, err } = await runShoal(daemon.host, args, '', variables());
  expect([code, daemon.seen('POST /shoal/stacks/shop/plan')]).toEqual([1, []]);
  return err.replaceAll(`${daemon.folder}/`, '');
}

const recorded = (name: string) => readFileSync(join(daemon.folder, `bin/docker.${name}`), 'utf8');

test('the values of arguments and secrets reach docker only through its environment', async () => {
  expect(await deploy('args: { KEY: hunter2 }, secrets: [s], no_cache: true')).toBe(
    'cannot skip the build of web: it sets no_cache\nbuilding web\ncompose.yaml:1: services.web.build: the build failed:\n  bad ***\nnothing was changed\n',
  );
  expect(recorded('args')).toContain(
    '--build-arg=KEY --no-cache=true --secret="id=s","env=SHOAL_BUILD_SECRET_0" --',
  );
  expect(recorded('env')).toBe('hunter2,hello\n');
});

test("the output hides a secret's file and the login in a context's URL", async () => {
  write('token', 'first-line\r\nsecond-line\n');
  write('bin/docker', '#!/bin/sh\nfor last; do :; done; echo "second-line $last"; exit 1');
  expect(await deploy('secrets: [f]', 'https://me:p%40ss@git.invalid/a.git')).toContain(
    '\n  *** https://***@git.invalid/a.git\n',
  );
});

test('the output shows short arguments, and hides long ones', async () => {
  write('bin/docker', '#!/bin/sh\necho "$DIR/config.$ENV.json $URL: exit code: $USE_KEY"; exit 1');
  const args = 'args: { DIR: /app, ENV: production, USE_KEY: 1, URL: "pg://me:hunter2@db" }';
  expect(await deploy(args)).toContain('/app/config.production.json ***: exit code: 1');
});

test("a token's own engine builds for the nodes' platform", async () => {
  const json = { Platform: 'linux/arm64', Others: ['linux/amd64'] };
  daemon.answer('POST /shoal/stacks/shop/builds/platform', { json });
  daemon.answer('GET /images/shoal-build/json', { status: 403, json: { message: 'no' } });
  write('bin/docker', '#!/bin/sh\necho "$* exec format error"; exit 1');
  expect(await deploy('')).toMatch(/no linux\/amd64 node runs it.*--platform=linux\/arm64.*QEMU/s);
});

test('an operator uploads its build and records the key, by which the next build is skipped', async () => {
  const stack = 'POST /shoal/stacks/shop';
  const ID = `sha256:${'1'.repeat(64)}`;
  write('app/Dockerfile', 'FROM scratch\n');
  write('compose.yaml', 'name: shop\nservices: { web: { build: app } }');
  write(
    'bin/docker',
    '#!/bin/sh\necho "$BUILDX_BUILDER $*" >"$0.args"; echo "Name: far\nDriver: remote"',
  );
  engine.answer('GET /images/shop-web/json', { json: { Id: 'own' } });
  engine.answer('GET /images/get', { text: 'the archive' });
  daemon.answer('GET /shoal/whoami', { json: { Role: 'operator' } });
  daemon.answer(`${stack}/images`, { text: `${JSON.stringify({ Tag: 'shop-web:latest', ID })}\n` });
  const build = async (found) => {
    daemon.answer(`${stack}/builds/find`, { json: found });
    const args = ['compose', '--project-directory', daemon.folder, 'build'];
    return (await runShoal(daemon.host, args, '', variables())).err;
  };
  expect(await build({})).toBe(
    "building web with the builder far\npushing shop-web\n  sent 11B from this machine's engine\n",
  );
  expect(recorded('args')).toMatch(/^far buildx build --load .*--platform=linux\/amd64/);
  expect(await build({ ID })).toMatch(/^skipping the build of web: .*\n$/);
  const sent = (route) => daemon.seen(`${stack}/${route}`).map(({ text }) => text);
  expect(sent('images')).toEqual(['the archive']);
  const [Key] = JSON.parse(sent('builds/find')[1]).Keys;
  expect(JSON.parse(sent('builds/record')[0])).toEqual({ Tag: 'shop-web', ID, Key });
  write('app/Dockerfile', `FROM base@${ID}\n`);
  write('bin/docker', '#!/bin/sh\necho "#5 [2/2] ONBUILD COPY . /app"');
  expect(await build({})).toContain('cannot skip later builds of web');
  expect(JSON.parse(sent('builds/record').at(-1))).toEqual({ Tag: 'shop-web', ID });
});

test("a build starts on the base's last digest, and the registry's response decides", async () => {
  const stack = 'POST /shoal/stacks/shop';
  write('compose.yaml', 'name: shop\nservices: { web: { build: app } }');
  daemon.answer(`${stack}/plan`, { status: 500, json: { message: 'planned' } });
  const deployOn = async (digest: string, heldKey = '') => {
    engine.answer('GET /distribution/base:latest/json', { json: { Descriptor: { digest } } });
    const keys: string[] = [];
    daemon.answer(`${stack}/builds/find`, ({ body: { Keys } }) => {
      keys.push(Keys[0]);
      return { json: { ID: Keys[0] === heldKey ? 'held' : undefined } };
    });
    const args = ['deploy', '--verbose', '--project-directory', daemon.folder];
    return { keys, err: (await runShoal(daemon.host, args, '', variables())).err };
  };
  const first = await deployOn('one');
  expect(await deployOn('one')).toEqual(first);
  const [one] = first.keys;
  // The guess finds an image on the outdated base.
  const moved = await deployOn('two', one);
  const [, two] = moved.keys;
  expect(moved).toEqual({ keys: [one, expect.not.stringMatching(one)], err: first.err });
  // The guess finds none, and its build does not count.
  expect(await deployOn('one', one)).toEqual({
    keys: [two, one],
    err: expect.stringMatching(/starting again\nskipping the build of web.*\n.*planned/),
  });
});

test('a changed variable does not wait for the lookup of the base, but an unchanged project does', async () => {
  const stack = 'POST /shoal/stacks/shop';
  write('compose.yaml', 'name: shop\nservices: { web: { build: app } }');
  daemon.answer('GET /shoal/images', {
    json: [{ Tag: 'shop-web:latest', ID: 'held', Current: true, Nodes: [{ Down: false }] }],
  });
  daemon.answer(`${stack}/builds/find`, { json: { ID: 'held' } });
  const deployOn = async (digest: string, Unchanged: boolean) => {
    const steps: string[] = [];
    const released = Promise.withResolvers<void>();
    engine.answer('GET /distribution/base:latest/json', async () => {
      await Promise.race([released.promise, sleep(1000)]);
      steps.push('lookup');
      return { json: { Descriptor: { digest } } };
    });
    const lists = { Services: [], Creates: [], Questions: [], Errors: [], Warnings: [] };
    daemon.answer(`${stack}/plan`, { json: { Stack: 'shop', Basis: '1', Unchanged, ...lists } });
    daemon.answer(`${stack}/releases`, () => {
      steps.push('release');
      released.resolve();
      return { status: 400, json: { message: 'released' } };
    });
    const args = ['deploy', '--project-directory', daemon.folder];
    return { steps, err: (await runShoal(daemon.host, args, '', variables())).err };
  };
  await deployOn('one', true);
  expect(await deployOn('one', true)).toEqual({
    steps: ['lookup', 'release'],
    err: expect.not.stringContaining('next deploy'),
  });
  expect(await deployOn('two', false)).toEqual({
    steps: ['release', 'lookup'],
    err: expect.stringContaining('which the next deploy builds on'),
  });
});

test('--build and --no-build exclude each other', async () => {
  const { code, err } = await runShoal(daemon.host, ['deploy', '--build', '--no-build']);
  expect([code, err]).toEqual([2, expect.stringContaining('give only one')]);
});

test('logins come from credential helpers and from the file', async () => {
  const credHelpers = { 'https://index.docker.io/v1/': 'a', 'out.test': 'a', 'bad.test': 'gone' };
  const auths = { 'https://file.test': { auth: btoa('ann:a:b') } };
  write('config.json', JSON.stringify({ auths, credHelpers }));
  write(
    'bin/docker-credential-a',
    `#!/bin/sh\nread s; [ $s = out.test ] && echo credentials not found in native keychain && exit 1
    echo '{"Username":"<token>","Secret":"'$s'"}'`,
  );
  const host = dockerHost({ DOCKER_CONFIG: daemon.folder, PATH: `${daemon.folder}/bin` });
  const login = async (registry) => {
    const auth = await host.login(registry, new AbortController().signal);
    return auth && JSON.parse(Buffer.from(auth, 'base64url').toString());
  };
  expect(await login('file.test')).toMatchObject({ username: 'ann', password: 'a:b' });
  expect(await login('docker.io')).toMatchObject({ identitytoken: 'https://index.docker.io/v1/' });
  expect([await login('out.test'), await login('other.test')]).toEqual([undefined, undefined]);
  await expect(login('bad.test')).rejects.toThrow('from docker-credential-gone');
});

test('an argument that would redirect docker goes through the API', async () => {
  expect(await deploy('args: { HOME: /app }')).toContain('no luck');
  const [{ query, text }] = engine.seen('POST /build');
  expect(query).toMatchObject({
    t: 'shop-web',
    buildargs: '{"HOME":"/app"}',
    dockerfile: 'Dockerfile',
  });
  expect(text).toContain('FROM base');
  expect(await deploy('args: { HOME: /app }, secrets: [s]')).toContain(
    'to use secrets, rename the argument HOME',
  );
});

test("the manager's engine builds if the client's has another platform", async () => {
  engine.answer('GET /version', { json: { Os: 'linux', Arch: 'arm64' } });
  expect(await deploy('args: { HOME: /app }')).toContain("building web on the manager's engine");
  expect([daemon, engine].map((one) => one.seen('POST /build').length)).toEqual([1, 0]);
});

test.for(['without', 'with'])(
  "the docker context's TCP engine is reached %s the program",
  async (how) => {
    await using server = createServer((socket) => {
      socket.pipe(connect(engine.socketPath)).pipe(socket);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const meta = {
      Name: 'far',
      Metadata: {},
      Endpoints: { docker: { Host: `tcp://127.0.0.1:${server.address().port}` } },
    };
    write('config.json', '{"currentContext":"far"}');
    write(
      `contexts/meta/${createHash('sha256').update('far').digest('hex')}/meta.json`,
      JSON.stringify(meta),
    );
    const { signal } = new AbortController();
    const host = dockerHost({
      DOCKER_CONFIG: daemon.folder,
      PATH: how === 'with' ? '/usr/bin' : '',
    });
    using api = await host.openEngine(signal);
    expect(await api.call({ method: 'GET', path: '/version' }, signal)).toEqual(version.json);
    const chunks = await Array.fromAsync(
      await api.stream({ method: 'POST', path: '/build' }, signal),
    );
    expect(Buffer.concat(chunks).toString()).toContain('no luck');
  },
);

test("the relay passes a BuildKit session's repeated headers and its bytes", async () => {
  await using server = createHttpServer().on('upgrade', ({ headersDistinct }, socket) => {
    const head = 'HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n';
    socket.write(head);
    socket.once('data', (data) =>
      socket.end(`${String(data)} ${headersDistinct['x-method'].join('+')}`),
    );
  });
  const path = join(daemon.folder, 'up.sock');
  await once(server.listen(path), 'listening');
  await using relay = await openRelay(openTransport({ host: `unix://${path}` }));
  const headers = { Connection: 'Upgrade', Upgrade: 'h2c', 'X-Method': ['a', 'b'] };
  const [, socket] = await once(
    request({ socketPath: relay.path, method: 'POST', headers }).end(),
    'upgrade',
  );
  socket.write('hello');
  expect(Buffer.concat(await Array.fromAsync(socket)).toString()).toBe('hello a+b');
});

test.for([
  ['once', { text: '\n' }, ['first', 'repeat']],
  ['never if the daemon frees nothing', { status: 500, json: { message: 'no engine' } }, ['first']],
])('a build on a full node is repeated %s', async ([, response, phases]) => {
  for (const one of [daemon, engine]) one.answer('GET /info', { json: { ID: 'same' } });
  daemon.answer('POST /shoal/builds/room', response);
  write('bin/docker', '#!/bin/sh\necho "no space left on device"; exit 1');
  expect((await deploy('')).match(/^building web/gm)).toHaveLength(phases.length);
  expect(daemon.seen('POST /shoal/builds/room').map(({ body }) => body.Phase)).toEqual(phases);
});
