/** Shows what the verbs of the real `shoal compose` send and refuse. */
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

let daemon: FakeDaemon;
let file: string;

const lists = { Services: [], Creates: [], Questions: [], Errors: [], Warnings: [] };
const plan = { Stack: 'shop', Basis: 'b1', Unchanged: true, ...lists };
const Services = ['db', 'tool'].map((Name) => ({ Name, ID: Name, ServiceName: `shop_${Name}` }));
const stack = { Name: 'shop', Services, PathClasses: {}, Volumes: [], Releases: [] };
const planRoute = 'POST /shoal/stacks/shop/plan';

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  daemon.answer('GET /shoal/stacks/shop', { json: stack }).answer(planRoute, { json: plan });
  file = join(daemon.folder, 'compose.yaml');
  mkdirSync(join(daemon.folder, 'files'));
  writeFileSync(join(daemon.folder, 'files/a'), 'a');
  writeFileSync(
    file,
    `name: shop
services:
  db: { image: db }
  web: { image: web, depends_on: [db] }
  store: { image: store, volumes: [./files:/files], x-shoal: { mounts: { ./files: data } } }
  tool: { image: tool, profiles: [tools] }
`,
  );
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const compose = (line: string) =>
  runShoal(daemon.host, ['compose', '-f', file, ...line.split(' ')]);

test.each([
  ['web', ['db', 'web']],
  ['--no-deps web', ['web']],
  ['tool', ['tool']],
])('up %s releases %j, and leaves the data of others to a later upload', async (words, names) => {
  expect(await compose(`up --dry-run ${words}`)).toMatchObject({ code: 0 });
  const [{ body }] = daemon.seen(planRoute);
  expect(body.Services.map(({ Name }) => Name)).toEqual(names);
  expect([body.PathClasses, body.PendingTrees, body.Prune]).toEqual([{}, [], false]);
});

test.each([
  ['kill web', 2, 'Shoal has no "compose kill": use "shoal compose stop -t 0"'],
  ['rm -f', 2, 'Shoal has no "compose rm"'],
  ['stop -t soon', 2, 'must be a number of seconds'],
  ['up -t 30', 2, 'does not support --timeout: set stop_grace_period'],
  ['up --no-start', 2, 'does not support --no-start'],
  ['--ansi never ps', 2, 'does not support --ansi'],
  ['down -v db', 2, 'needs the whole project'],
  ['down nope', 1, 'no such service: nope'],
  ['up --remove-orphans db', 2, 'needs the whole project'],
  ['up --remove-orphans', 1, 'would remove tool'],
  ['up -d nope', 1, 'no such service: nope'],
  ['exec nope true', 1, 'no such service: nope'],
  ['run nope true', 1, 'no such service: nope'],
  ['run --rm -p 80:80 web', 2, 'does not support --publish: a one-off gets no traffic'],
  ['run -v .:/backup web', 2, 'would not reach this machine'],
  ['run -v a:: web', 2, '--volume a::'],
  ['run -it web', 2, 'standard input is not a terminal'],
])('refuses %s', async (line, code, text) => {
  expect(await compose(line)).toMatchObject({ code, err: expect.stringContaining(text) });
});

test.each([false, true])(
  'run applies its flags, and starts no dependency that works (open status stream: %s)',
  async (endless) => {
    const pieces = [Buffer.from('{"State":"ended","Message":"no image"}\n')];
    const create = 'POST /shoal/stacks/shop/one-offs';
    daemon
      .answer('GET /shoal/conditions', { json: [{ ID: 'db', State: 'ready', Working: 1 }] })
      .answer(create, { json: { ID: 'o1', Name: 'once' } })
      .answer('POST /shoal/one-offs/o1/follow', { pieces, endless });
    const flags = '--rm -T --interactive=false -e A=b=c -u 7 -w /w --entrypoint sh';
    const result = await compose(`run ${flags} web -p -f x`);
    expect(result).toEqual({ code: 1, out: '', err: 'once has failed: no image\n' });
    const [{ body }] = daemon.seen(create);
    expect(body.OneOff).toEqual({ Remove: true });
    expect(body.Services.map(({ Spec }) => Spec.TaskTemplate.ContainerSpec)).toMatchObject([
      {
        Command: ['sh'],
        Args: ['-p', '-f', 'x'],
        Env: ['A=b=c'],
        User: '7',
        Dir: '/w',
        OpenStdin: false,
      },
    ]);
  },
);

function answerPaths(States = {}) {
  const json = {
    States,
    Subpaths: false,
    Trees: [],
    FilledVolumes: [],
    Others: [],
  };
  daemon
    .answer('GET /shoal/stacks/shop/paths', { json })
    .answer('GET /shoal/seeds', { json: { Pending: '' } });
}

test("a teammate's run -u gives the project's files no other owner", async () => {
  answerPaths({ './files': '{"checkout":"4321:4321"}' });
  await compose(`run -u ${statSync(daemon.folder).uid} store true`);
  const { body } = daemon.seen(planRoute).at(-1);
  expect(JSON.parse(body.PathStates['./files']).checkout).toBe('4321:4321');
});

test('run -v splits no data off its volume, and says when it shows the data of the cluster', async () => {
  answerPaths();
  mkdirSync(join(daemon.folder, 'files/dump'));
  writeFileSync(join(daemon.folder, 'files/dump/a'), 'a');
  const line = `run -v ${daemon.folder}/files/dump:/dump:ro store true`;
  expect.soft((await compose(line)).err).toContain('would put ./files/dump in a volume');
  expect.soft(daemon.seen(planRoute).map(({ body }) => body.PathClasses)).toEqual([]);
  daemon.answer('GET /shoal/stacks/shop', {
    json: { ...stack, PathClasses: { './files': 'data' } },
  });
  expect((await compose(line)).err).toContain("/dump shows the cluster's data of ./files");
});

test('run says that its command does not see the local edits in data', async () => {
  answerPaths();
  daemon.answer('GET /shoal/stacks/shop', {
    json: { ...stack, PathClasses: { './files': 'data' } },
  });
  expect((await compose('run store true')).err).toContain('local edits in ./files are not applied');
});

test('ps does not call a task on a node that is down running', async () => {
  const task = { ID: 't', ServiceID: 'db', Slot: 1, NodeID: 'n', Status: { State: 'running' } };
  daemon
    .answer('GET /services', { json: [{ ID: 'db' }] })
    .answer('GET /tasks', { json: [task] })
    .answer('GET /nodes', { json: [{ ID: 'n', Status: { State: 'down' } }] });
  expect(await compose('ps --format {{.State}} db')).toMatchObject({ out: 'unknown\n' });
});

test('pull fails for a tag that its registry lacks', async () => {
  const Errors = [{ Service: 'db', Message: 'db not found', MissingImage: 'db' }];
  daemon
    .answer('GET /shoal/stacks/shop', { json: { ...stack, Contents: {} } })
    .answer(planRoute, { json: { ...plan, Errors } });
  expect(await compose('pull db')).toEqual({ code: 1, out: '', err: 'db: db not found\n' });
});

test('deploy refuses a new stack that is named like a service, unless the project has that name', async () => {
  daemon
    .answer('GET /shoal/stacks/db', { status: 404, json: { message: 'stack db not found' } })
    .answer('POST /shoal/stacks/db/plan', { json: plan });
  const deploy = (...args) => runShoal(daemon.host, ['deploy', ...args, '-f', file, '--plan']);
  expect(await deploy('db', '--yes')).toMatchObject({
    code: 1,
    err: expect.stringMatching(/"shoal compose up -d db".*"shoal deploy -p db"/),
  });
  expect(await deploy('-p', 'db')).toMatchObject({ code: 0 });
  writeFileSync(file, 'name: db\nservices: { db: { image: db } }');
  expect(await deploy('db')).toMatchObject({ code: 0, err: '' });
});
