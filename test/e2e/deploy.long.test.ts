/**
 * One Compose project of real programs runs under `docker compose up`, and then, unchanged, under `shoal deploy` on three hosts. Every request
 * writes a row, and no acknowledged row may be missing after any step. The steps run in order.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';

import { loadPostgresImage } from '../integration/lib/postgres-image.ts';
import {
  loadGunicornImage,
  loadNginxImage,
  loadRedisImage,
} from '../integration/lib/server-images.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { shoalProgram } from './lib/shoal-node.ts';
import { Traffic } from './lib/traffic.ts';

const port = 8080;
const patience = { timeout: 90_000, interval: 250 };
const started = new AsyncDisposableStack();
const orders = new Set<string>();
let bed: Testbed;
let swarm: Swarm;
let project: string;

beforeAll(async () => {
  project = await fs.mkdtemp(join(tmpdir(), 'shoal shop '));
  started.defer(() => fs.rm(project, { recursive: true, force: true }));
  bed = started.use(await Testbed.start({ hosts: 3 }));
  swarm = await Swarm.form(shoalSwarm, bed.hosts);
  const [registry] = bed.image.split('/web:');
  const loaders = {
    nginx: loadNginxImage,
    gunicorn: loadGunicornImage,
    postgres: loadPostgresImage,
    redis: loadRedisImage,
  };
  for (const [name, load] of Object.entries(loaders)) {
    await load(bed.host(1).engine.socketPath, `${registry}/${name}:1`);
    outputOf(await bed.host(1).dockerOfEngine('push', `${registry}/${name}:1`));
  }
  await fs.cp(join(import.meta.dirname, '../testdata/compose/shop'), project, { recursive: true });
  await fs.writeFile(join(project, '.env'), `\uFEFFREGISTRY=${registry}\r\n`);
  await fs.writeFile(join(project, '.gitignore'), 'data\n');
  execFileSync('git', ['init', '-q', project]);
  // The official image of PostgreSQL changes this owner itself.
  await fs.mkdir(join(project, 'data'));
  await fs.chown(join(project, 'data'), 999, 999);
}, 300_000);

afterAll(() => started.disposeAsync(), 120_000);

afterEach(async () => {
  const stored = new Set((await get('/orders'))?.split(' '));
  expect([...orders].filter((id) => !stored.has(id))).toEqual([]);
});

const get = (path: string) => bed.curl(bed.host(1), port, path);
const engineOf = () => ({ DOCKER_HOST: `unix://${bed.host(1).engine.socketPath}` });
const compose = async (...args: string[]) =>
  outputOf(
    await runCommand(['docker-compose', '--project-directory', project, ...args], {
      ...engineOf(),
      DOCKER_BUILDKIT: '0',
    }),
  );
const deployCommand = () => [shoalProgram, 'deploy', '--project-directory', project];
const clientOf = (host = bed.host(1)) => ({
  ...engineOf(),
  SHOAL_HOST: `unix://${host.node.socketPath}`,
});
const deploy = (...flags: string[]) => runCommand([...deployCommand(), ...flags], clientOf());
const shoal = async (line: string) => outputOf(await bed.host(1).shoal(...line.split(' ')));

async function edit(file: string, from: string, to: string) {
  const text = await fs.readFile(join(project, file), 'utf8');
  expect(text).toContain(from);
  await fs.writeFile(join(project, file), text.replace(from, to));
}

/** Runs `step` while a client writes rows, and returns the services that got new tasks and the requests that failed. */
async function underLoad<Result>(step: () => Promise<Result>) {
  const tasks = async () => (await shoal('stack ps shop --format {{.Name}}:{{.ID}}')).split('\n');
  const before = new Set(await tasks());
  await using traffic = new Traffic({ inside: bed.outside }, port, 10, bed.host(2).address);
  await expect.poll(() => traffic.count, patience).toBeGreaterThan(3);
  const result = await step();
  const { failures, byReplica } = await traffic.stop();
  for (const id of Object.keys(byReplica)) orders.add(id);
  const rolled = (await tasks())
    .filter((task) => !before.has(task))
    .map((task) => /shop_(\w+)/.exec(task)?.[1]);
  return { result, failures, rolled: [...new Set(rolled)] };
}

test('the project runs under docker compose up', async () => {
  await compose('up', '--wait');
  await expect.poll(() => get('/cache'), patience).toBe('+PONG');
  for (let count = 0; count < 20; count += 1) orders.add((await get('/')) ?? 'failed');
});

test('it deploys unchanged, with the data of that run', async () => {
  await compose('down');
  expect(await deploy()).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('./data will be uploaded'),
  });
  expect(outputOf(await deploy('--yes'))).toMatch(/release 1 of shop succeeded/);
  expect(await Promise.all(['/conf', '/code', '/secret', '/cache'].map(get))).toEqual([
    'conf-1',
    'code-1',
    'hello',
    '+PONG',
  ]);
  expect(await bed.host(2).mustDocker('stack', 'ls', '--format', '{{.Name}} {{.Services}}')).toBe(
    'shop 5',
  );
});

test("the database's port is open on every loopback address and nowhere else", async () => {
  const opens = async (inside: readonly string[], address: string) =>
    (await runCommand([...inside, 'pg_isready', '-t', '3', '-h', address], {})).code === 0;
  for (const host of bed.hosts) {
    expect(await opens(host.engine.inside, '127.0.0.1')).toBe(true);
    expect(await opens(bed.outside, host.address)).toBe(false);
  }
});

test('an unchanged project restarts nothing', async () => {
  const { result, rolled } = await underLoad(() => deploy());
  expect([outputOf(result).split('\n').at(-1), rolled]).toEqual(['shop is up to date', []]);
});

test.for([
  ['app/app.py', 'code-1', 'code-2', '/code', 'app'],
  ['nginx.conf', 'conf-1', 'conf-2', '/conf', 'web'],
  ['greeting.txt', 'hello', 'welcome', '/secret', 'app'],
])(
  'editing %s rolls only its service, and fails no request',
  async ([file, from, to, path, service]) => {
    await edit(file, from, to);
    const { result, failures, rolled } = await underLoad(() => deploy());
    expect(outputOf(result) + result.stderr).not.toContain('welcome');
    expect({ failures, rolled, answer: await get(path) }).toEqual({
      failures: [],
      rolled: [service],
      answer: to,
    });
  },
);

test('a failing migration exits with 3 and its log, and the old release keeps serving', async () => {
  await edit('migrations/migrate.py', 'create table', 'create tabel');
  await edit('app/app.py', 'code-2', 'code-3');
  const { result, failures, rolled } = await underLoad(() => deploy());
  expect(result).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('syntax error at or near "tabel"'),
  });
  expect({ failures, rolled, code: await get('/code') }).toEqual({
    failures: [],
    rolled: ['migrate'],
    code: 'code-2',
  });
  expect((await bed.host(1).shoal('status', '--check')).code).toBe(1);
});

test('a release completes when the client and the leader are killed', async () => {
  await edit(
    'migrations/migrate.py',
    'query("create tabel',
    'query("select pg_sleep(3); create table',
  );
  const leader = await swarm.agreedLeader();
  const other = bed.hosts.find((host) => host !== leader);
  const history = async () =>
    (await other?.shoal('stack', 'history', 'shop', '--format', '{{.State}}'))?.stdout.split(
      '\n',
    )[0];
  await underLoad(async () => {
    const [program, ...args] = deployCommand();
    const client = spawn(program, args, {
      env: { ...process.env, ...clientOf(leader) },
      stdio: 'ignore',
    });
    const ended = once(client, 'exit');
    await expect.poll(history, patience).toBe('running');
    client.kill('SIGKILL');
    await Promise.all([ended, leader.kill()]);
    await swarm.agreedLeader(bed.hosts.filter((host) => host !== leader));
    await leader.startDaemon();
    await expect.poll(history, patience).toBe('succeeded');
  });
  expect(await get('/code')).toBe('code-3');
  await expect
    .poll(async () => await bed.host(1).shoal('status', '--check'), patience)
    .toMatchObject({ code: 0 });
});

test('a rollback restores the image, the file and the secret, and runs no job', async () => {
  const { rolled } = await underLoad(() => shoal('stack rollback shop 1'));
  expect(new Set(rolled)).toEqual(new Set(['app', 'web']));
  expect(await Promise.all(['/conf', '/code', '/secret'].map(get))).toEqual([
    'conf-1',
    'code-1',
    'hello',
  ]);
});

test('a removed stack keeps its data, and the local copy is not uploaded again', async () => {
  expect(await shoal('stack rm shop')).toMatch(/kept volume shop_data/);
  expect(outputOf(await deploy())).toContain('succeeded');
});
