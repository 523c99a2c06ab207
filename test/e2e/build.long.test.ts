/**
 * `shoal deploy` and `shoal push` from a client that has an engine of its own, or none, over the remote API. Hosts 1 and 2 are the
 * cluster, and host 3 is the client. The steps run in order.
 */
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { sourceProgram } from './lib/shoal-node.ts';

const started = new AsyncDisposableStack();
const tokens = { admin: '', operator: '' };
let bed: Testbed;
let manager: Host, worker: Host, laptop: Host;
let directory: string;

async function write(files: Record<string, string | Buffer>) {
  for (const [name, content] of Object.entries(files)) {
    await fs.mkdir(dirname(join(directory, name)), { recursive: true });
    await fs.writeFile(join(directory, name), content);
  }
}

beforeAll(async () => {
  directory = await fs.mkdtemp(join(tmpdir(), 'shoal build '));
  started.defer(() => fs.rm(directory, { recursive: true, force: true }));
  bed = started.use(await Testbed.start({ hosts: 3, withDaemons: false }));
  [manager, worker, laptop] = bed.hosts;
  await worker.startDaemon();
  await manager.startDaemon({ '--api-addr': `${manager.address}:2376` });
  await Swarm.form(shoalSwarm, [manager], [worker]);
  for (const role of Object.keys(tokens))
    tokens[role] = outputOf(await manager.shoal('token', 'create', '-q', '--role', role, role));
  await write({
    'ca.pem': outputOf(await manager.shoal('ca')),
    'compose.yaml': `services:
  app: &app
    image: app:1
    build:
      context: app
      target: last
      args: { BASE: shop-base, KEY: hunter2 }
      labels: { made.by: a "test" }
    deploy: { mode: global }
  twin: { <<: *app, image: twin:1, deploy: { replicas: 0 } }
  base:
    build:
      context: base
      dockerfile_inline: "FROM ${bed.image}\\nCOPY . /base/"
    deploy: { replicas: 0 }
`,
    'base/.dockerignore': 'nothing',
    'base/large': randomBytes(20e6),
    'base/busybox': await fs.readFile('/bin/busybox'),
    'app/Dockerfile':
      'ARG BASE\nFROM $BASE AS last\nCOPY . /app/\nFROM last\nRUN fails $TARGETARCH\n',
    'app/.dockerignore': '\uFEFF**/*.log\r\nprivate\r\n!private/é*\r\n',
    'app/code': 'one',
    'app/deep/debug.log': '',
    'app/private/key': '',
    [`app/private/é${'x'.repeat(120)}`]: '',
  });
  await fs.chmod(join(directory, 'base/busybox'), 0o755);
  await fs.symlink('code', join(directory, 'app/link'));
}, 200_000);

afterAll(() => started.disposeAsync(), 120_000);

/** The folder of Node.js has no `docker`. */
const noProgram = { PATH: dirname(process.execPath) };
const noEngine = () => ({ DOCKER_HOST: `unix://${directory}/none.sock` });

function shoal(
  args: string[],
  { PATH = process.env['PATH'], ...env }: Record<string, string> = {},
) {
  const main = join(dirname(sourceProgram), 'main.ts');
  return runCommand(
    [...laptop.engine.inside, 'env', `PATH=${PATH}`, process.execPath, main, ...args],
    {
      SHOAL_HOST: `tcp://${manager.address}:2376`,
      SHOAL_CA_FILE: join(directory, 'ca.pem'),
      SHOAL_TOKEN: tokens.admin,
      DOCKER_HOST: `unix://${laptop.engine.socketPath}`,
      DOCKER_CONFIG: directory,
      NODE_COMPILE_CACHE: join(dirname(sourceProgram), '../node_modules/.cache/shoal'),
      ...env,
    },
  );
}

const deploy = (env = {}, ...flags: string[]) =>
  shoal(['deploy', 'shop', '--project-directory', directory, ...flags], env);

async function inApp(...command: string[]) {
  const { id } = (await worker.containers()).find(
    (one) => one.isRunning && one.name.includes('app'),
  );
  return outputOf(await worker.dockerOfEngine('exec', id, '/base/busybox', ...command));
}

const tagsOn = async (host: Host) =>
  outputOf(await host.dockerOfEngine('images', '--format', '{{.Repository}}')).split('\n');
const shipped = [
  '',
  '/.dockerignore',
  '/Dockerfile',
  '/code',
  '/deep',
  '/link',
  '/private',
  `/private/é${'x'.repeat(120)}`,
];
const appFiles = async () =>
  (await inApp('find', '/app')).replaceAll('/app', '').split('\n').toSorted();

test('--plan builds nothing', async () => {
  expect(outputOf(await deploy({}, '--plan'))).toContain('app');
  expect(await tagsOn(laptop)).not.toContain('app');
});

test("builds on the client's engine, bases first, and moves no tag in the cluster", async () => {
  outputOf(await deploy());
  expect(await appFiles()).toEqual(shipped);
  const format = '{{.Id}} {{index .Config.Labels "made.by"}}';
  const [app, twin] = outputOf(
    await laptop.dockerOfEngine('inspect', '-f', format, 'app:1', 'twin:1'),
  ).split('\n');
  expect([app, app.slice(72)]).toEqual([twin, 'a "test"']);
  expect(new Set(await tagsOn(manager))).not.toContain('app');
});

test('an unchanged project pushes nothing, also for an operator', async () => {
  const { stdout, stderr } = await deploy({ SHOAL_TOKEN: tokens.operator }, '--verbose');
  expect(stdout).toContain('shop is up to date');
  expect(stderr).not.toContain('pushing');
});

test('an operator cannot build on a node', async () => {
  await write({ 'app/code': 'two' });
  const operator = { SHOAL_TOKEN: tokens.operator };
  expect((await deploy({ ...operator, ...noEngine() })).stderr).toContain(
    'building on a node needs the admin role',
  );
});

test('a small change sends a few kilobytes to the manager and to the worker', async () => {
  const before = await fs.readFile(worker.node.logPath, 'utf8');
  const result = await deploy({}, '--verbose');
  outputOf(result);
  expect(result.stderr).toMatch(/sent [\d.]+KiB from/);
  expect(await inApp('cat', '/app/link')).toBe('two');
  const fetched = (await fs.readFile(worker.node.logPath, 'utf8'))
    .slice(before.length)
    .split('\n')
    // The two names are one image, which the worker fetches once.
    .filter((line) => line.includes('fetched a pushed image') && /(app|twin):1/.test(line));
  const bytes = fetched.map((line) => Number(/bytes\D+(\d+)/.exec(line)?.[1]));
  expect(bytes).toHaveLength(1);
  expect(bytes[0]).toBeGreaterThan(0);
  expect(bytes[0]).toBeLessThan(100_000);
});

test.for([
  ['the API of its own engine', () => noProgram],
  ["the manager's engine, with docker", noEngine],
  ["the manager's engine, without docker", () => ({ ...noEngine(), ...noProgram })],
])('builds through %s', async ([code, env]) => {
  await write({ 'app/code': code });
  outputOf(await deploy(env()));
  expect(await inApp('cat', '/app/code')).toBe(code);
  expect(await appFiles()).toEqual(shipped);
  expect(outputOf(await deploy(env()))).toContain('shop is up to date');
});

test.for([{}, noProgram])('a failed build shows its output, without arguments', async (env) => {
  const run = 'RUN ["/base/busybox", "sh", "-c", "echo the key is $KEY; exit 7"]';
  await write({ 'app/Dockerfile': `FROM shop-base AS last\nARG KEY\n${run}\n` });
  const { code, stderr } = await deploy(env);
  expect(stderr).toMatch(
    /compose.yaml:\d+: services.app.build: the build failed:.*the key is \*\*\*.*nothing was changed/s,
  );
  expect([code, stderr.includes('hunter2')]).toEqual([1, false]);
  expect(await fs.readFile(manager.node.logPath, 'utf8')).not.toContain('hunter2');
});

test.for([
  ['its own', () => ({})],
  ["the manager's", noEngine],
])('a Dockerfile that needs BuildKit builds on %s engine', async ([whose, env]) => {
  const run = 'RUN --mount=type=tmpfs,target=/t ["/base/busybox", "touch", "/mounted"]';
  await write({ 'app/Dockerfile': `FROM shop-base AS last\n${run}\n# ${String(whose)}\n` });
  // Debian's client has BuildKit built in; later ones need the buildx plugin.
  const client = { ...env(), PATH: `${noProgram.PATH}:/usr/bin` };
  outputOf(await deploy(client));
  expect(await inApp('ls', '/mounted')).toBe('/mounted');
  expect(outputOf(await deploy(client))).toContain('shop is up to date');
});

test.for(['0', '1'])('ONBUILD steps prevent a skip, with DOCKER_BUILDKIT=%s', async (kit) => {
  await write({
    'onbuild/Dockerfile': 'FROM shop-base\nONBUILD COPY . /app/\n',
    'app/Dockerfile': `FROM onbuild AS last\n# ${kit}\n`,
  });
  outputOf(await laptop.dockerOfEngine('build', '-t', 'onbuild', join(directory, 'onbuild')));
  for (const head of ['one', 'two']) {
    await write({ 'app/.git/HEAD': head });
    const { stderr } = await deploy({ DOCKER_BUILDKIT: kit, PATH: `${noProgram.PATH}:/usr/bin` });
    expect(stderr).toContain('cannot skip later builds of app');
    expect(await inApp('cat', '/app/.git/HEAD')).toBe(head);
  }
});

test("suggests shoal push for tags that only the client's engine has, and pushes them", async () => {
  const tags = ['one', 'two'].map((name) => `${bed.image.split('/')[0]}/${name}:1`);
  for (const tag of tags) outputOf(await laptop.dockerOfEngine('tag', 'app:1', tag));
  await write({ 'compose.yaml': `services: { web: { image: "${tags[0]}" } }` });
  expect((await deploy({}, '--plan')).stderr).toContain(`run "shoal push ${tags[0]}"`);
  const { code, stdout, stderr } = await shoal(['push', tags[0], 'absent:1', tags[1]]);
  expect([code, ...stdout.split('\n').map((line) => line.split('@')[0])]).toEqual([1, ...tags]);
  expect(stderr).toContain('cannot push absent:1');
  outputOf(await deploy({}, '--plan'));
});

test("a failed pull of a tag that another node's engine has suggests shoal push", async () => {
  const tag = `${bed.image.split('/')[0]}/local:1`;
  outputOf(await manager.dockerOfEngine('tag', 'shop-base', tag));
  await manager.mustDocker(
    'service',
    'create',
    '-d',
    '--name=local',
    '--constraint=node.role==worker',
    tag,
  );
  await expect
    .poll(() => manager.mustDocker('service', 'ps', '--no-trunc', 'local'), {
      timeout: 30_000,
      interval: 500,
    })
    .toContain(`n1 has this image: run "shoal push --from n1 ${tag}"`);
});
