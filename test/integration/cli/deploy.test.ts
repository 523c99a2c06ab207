/** Shows what the real `shoal deploy` sends, asks and prints. */
import { mkdirSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';

import { pathVolumeName } from '../../../cli/compose/translate/names.ts';
import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal, launcher } from './lib/run.ts';
import { runCommand } from '../../e2e/lib/clients.ts';

let daemon: FakeDaemon;

const web = {
  Name: 'web',
  Action: 'update',
  Job: false,
  Changes: ['environment KEY'],
  SharesNodeWith: ['db'],
  Node: 'n2',
  Downtime: 'brief',
};
const plan = {
  Stack: 'shop',
  Basis: 'b1',
  Unchanged: false,
  Services: [web],
  Creates: [],
  Questions: [],
  Errors: [],
  Warnings: [],
};
const status = (State, more = {}) => ({
  json: {
    Number: 2,
    State,
    StartedAt: '2026-01-01T00:00:00Z',
    EndedAt: '2026-01-01T00:00:04.2Z',
    Services: [{ Name: 'web', Changed: true, State: 'ready', Message: '' }],
    ...more,
  },
});
const statusRoute = 'GET /shoal/stacks/shop/releases/2';
const releaseRoute = 'POST /shoal/stacks/shop/releases';

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  daemon
    .answer('GET /shoal/cluster', { json: { ID: 'c1', Name: 'production' } })
    .answer('GET /shoal/stacks/shop', { status: 404, json: { message: 'stack shop not found' } })
    .answer('POST /shoal/stacks/shop/plan', { json: plan })
    .answer(releaseRoute, { json: { Plan: plan, Release: 2 } })
    .answer(statusRoute, status('succeeded'));
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

async function deploy(keys: string, ...flags: string[]) {
  const file = join(daemon.folder, 'compose.yaml');
  writeFileSync(
    file,
    `services:\n  web:\n    image: web:1\n    environment: { KEY: hunter2 }\n${keys}`,
  );
  const { code, out, err } = await runShoal(daemon.host, ['deploy', 'shop', '-f', file, ...flags]);
  expect(out + err).not.toContain('hunter2');
  return {
    code,
    out: out.replaceAll(`${daemon.folder}/`, ''),
    err: err.replaceAll(`${daemon.folder}/`, ''),
  };
}

test('prints the plan and the verdict, and outlasts a manager without a leader', async () => {
  daemon.answer(statusRoute, () =>
    daemon.seen(statusRoute).length === 1
      ? { status: 503, json: { message: 'no leader' } }
      : status('succeeded'),
  );
  expect(await deploy('    cpu_shares: 5\n', '--timeout', '90s')).toMatchInlineSnapshot(`
    {
      "code": 0,
      "err": "waiting for the daemon to answer again
    web: ready
    ",
      "out": "Plan for shop on the cluster production:
    ~ web  update: environment KEY; on n2; shares a node with db; down until the new task has started
    ! compose.yaml:5: services.web.cpu_shares: ignored: it has no effect on a cluster
    release 2 of shop succeeded in 4.2 s
    ",
    }
  `);
  expect(daemon.seen(releaseRoute)[0]?.body).toMatchObject({ Basis: 'b1', TimeoutSeconds: 90 });
});

function runVersions(managers: string[], workers: string[] = []) {
  const nodes = [...managers, ...workers].map((Version, at) => ({
    ID: `n${at + 1}`,
    Version,
    Description: { Hostname: `n${at + 1}` },
    ManagerStatus: at < managers.length ? {} : undefined,
  }));
  daemon.answer('GET /shoal/node-versions', { json: nodes }).answer('GET /nodes', { json: nodes });
}

test('refuses a label that a manager is too old for, before it plans or builds', async () => {
  runVersions(['0.8.0', '0.7.0'], ['0.7.0']);
  const keys = `    x-shoal:
      route: { host: a.test, open: true }
`;
  expect(await deploy(keys)).toMatchInlineSnapshot(`
    {
      "code": 1,
      "err": "compose.yaml:5: services.web.x-shoal: label shoal.http.open needs Shoal 0.8.0 or later on every manager
    n2 runs 0.7.0: upgrade with "shoal cluster upgrade"
    nothing was changed
    ",
      "out": "",
    }
  `);
  expect(daemon.seen('POST /shoal/stacks/shop/plan')).toEqual([]);
  runVersions(['0.10.0', '0.8.1', ''], ['0.7.0']);
  expect((await deploy(keys)).code).toBe(0);
});

test('an unchanged deploy says that a key has no effect', async () => {
  const Warnings = [{ Service: 'web', Message: 'label x has no effect', NoEffect: true }];
  const Plan = { ...plan, Unchanged: true, Services: [], Warnings };
  daemon
    .answer('POST /shoal/stacks/shop/plan', { json: Plan })
    .answer(releaseRoute, { json: { Plan } });
  expect((await deploy('')).out).toContain(
    '! web: label x has no effect\nshop is up to date, but some keys of web have no effect: see the warnings above\n',
  );
});

const proxy = 'http://me:hunter2@proxy.test:3128';
test.each([
  [
    { default: { httpProxy: proxy, httpsProxy: proxy } },
    'set HTTP_PROXY, HTTPS_PROXY in the environment of web, db',
  ],
  [{ default: { httpProxy: proxy } }, 'set HTTP_PROXY in the environment of web'],
  [{ 'unix:///none.sock': { allProxy: proxy } }, 'set ALL_PROXY in the environment of web, db'],
  [{ default: { httpProxy: proxy }, 'unix:///none.sock': {} }, undefined],
  [{ 'tcp://other:2376': { httpProxy: proxy } }, undefined],
  [{ default: { httpProxy: '', noProxy: 'localhost' } }, undefined],
])('the proxies %j of config.json', async (proxies, advice) => {
  const file = join(daemon.folder, 'compose.yaml');
  writeFileSync(
    file,
    'services: { web: { image: a }, db: { image: b, environment: [http_proxy=] } }',
  );
  writeFileSync(join(daemon.folder, 'config.json'), JSON.stringify({ proxies }));
  const variables = { DOCKER_CONFIG: daemon.folder, DOCKER_HOST: 'unix:///none.sock' };
  const args = ['deploy', 'shop', '-f', file, '--plan'];
  const { out, err } = await runShoal(daemon.host, args, '', variables);
  expect(/does not give containers the proxies .* if needed, (.*)/.exec(out)?.[1]).toBe(advice);
  expect(out + err).not.toContain('hunter2');
});

test('a flag overrides the key for checkpoints', async () => {
  const key = 'x-shoal: { checkpoint: required }\n';
  expect((await deploy(key, '--no-checkpoint')).code).toBe(0);
  expect((await deploy('x-shoal: { checkpoint: off }\n')).code).toBe(0);
  expect(daemon.seen(releaseRoute).map(({ body }) => body.Checkpoint)).toEqual(['off', 'off']);
});

test('folds repeated notes and warnings, but not in JSON', async () => {
  const Warnings = ['web', 'db'].map((Service) => ({ Service, Message: 'it is slow' }));
  daemon.answer('POST /shoal/stacks/shop/plan', { json: { ...plan, Warnings } });
  const keys = `    volumes: ['/srv/a:/a:z', '/srv/b:/b:Z']
    pull_policy: never
  db: { image: db, pull_policy: never, volumes: ['/srv/c:/c:z'] }
`;
  const { out } = await deploy(keys, '--plan');
  expect(out.split('\n').filter((line) => line.startsWith('!'))).toMatchInlineSnapshot(`
    [
      "! web, db: it is slow",
      "! compose.yaml:6: services.web.pull_policy: a registry is asked unless the image is built or pushed (and 1 more in db)",
      "! compose.yaml:5: services.web.volumes[0].bind.selinux: ignored: it has no effect on a cluster (and 2 more in web, db)",
    ]
  `);
  expect(JSON.parse((await deploy(keys, '--plan', '--json')).out).Notes).toHaveLength(5);
});

test('a rolled-back release exits with 3 and shows the log', async () => {
  const Failure = {
    Service: 'migrate',
    Cause: 'migrate exited with 1',
    TimedOut: false,
    TaskIDs: ['t1'],
  };
  daemon
    .answer(statusRoute, status('rolled-back', { Failure }))
    .answer('GET /tasks/t1', {
      json: { Status: { Err: 'task: non-zero exit (1)' }, Spec: { ContainerSpec: { TTY: true } } },
    })
    .answer('GET /tasks/t1/logs', { text: 'no such table\n\u001B[2J' });
  expect(await deploy('')).toMatchInlineSnapshot(`
    {
      "code": 3,
      "err": "web: ready
    migrate, task t1: its log ends with
      | no such table
      | \\u001b[2J
    release 2 of shop was rolled back: migrate exited with 1
    the rollback has not undone what this release wrote to volumes or databases
    ",
      "out": "Plan for shop on the cluster production:
    ~ web  update: environment KEY; on n2; shares a node with db; down until the new task has started
    ",
    }
  `);
});

test.for([
  ['failed', 1],
  ['rollback-failed', 4],
])('a release that ends as %s exits with %i', async ([state, code]) => {
  daemon.answer(
    statusRoute,
    status(state, { Failure: { Service: '', Cause: 'late', TaskIDs: [] } }),
  );
  const outcome = await deploy('', '--json');
  expect([outcome.code, JSON.parse(outcome.out).Outcome]).toEqual([code, state]);
});

test('refused keys are all named before the cluster is asked for a plan', async () => {
  expect(await deploy('    runtime: kata\n    volumes: [./nginx.conf:/n]\n'))
    .toMatchInlineSnapshot(`
    {
      "code": 1,
      "err": "compose.yaml:6: services.web.volumes[0]: ./nginx.conf: it does not exist, and it is named like a file: create it
    compose.yaml:5: services.web.runtime: it is not supported on a cluster
    ",
      "out": "",
    }
  `);
  expect(daemon.requests.map(({ method }) => method)).toEqual(['GET', 'GET', 'GET']);
});

test("a plan's error names the line and changes nothing", async () => {
  daemon.answer('POST /shoal/stacks/shop/plan', {
    json: { ...plan, Errors: [{ Service: 'web', Message: 'port 80 is taken' }] },
  });
  const { code, err } = await deploy('');
  expect([code, daemon.seen(releaseRoute)]).toEqual([1, []]);
  expect(err).toContain('compose.yaml:2: services.web: port 80 is taken');
});

test('local data is uploaded only after a question, and --plan only shows the question', async () => {
  mkdirSync(join(daemon.folder, 'data'));
  writeFileSync(join(daemon.folder, 'data/dump.rdb'), 'rows');
  const keys = '    volumes: [./data:/data]\n';
  const asked = await deploy(keys);
  const planned = await deploy(keys, '--plan');
  expect([asked.code, planned.code]).toEqual([1, 0]);
  expect(asked.err).toMatch(/If you are sure, run: shoal .*deploy.* --yes\n/);
  expect(planned.err).toContain('? ./data will be uploaded');
  expect(new Set(daemon.requests.map(({ path }) => path))).toEqual(
    new Set([
      '/shoal/cluster',
      '/shoal/stacks/shop/variables',
      '/shoal/stacks/shop',
      '/shoal/stacks/shop/paths',
      '/shoal/stacks/shop/plan',
    ]),
  );
});

test.for([
  [undefined, '--yes', 0],
  [undefined, '--accept=leave/web/rows', 0],
  [undefined, '--accept=other', 1],
  ['explicit', '--yes', 1],
  ['explicit', '--accept=leave/web/rows', 0],
])(
  'a question with the consent %s and the flag %s exits with %i',
  async ([Consent, flag, wanted]) => {
    const Questions = [{ ID: 'leave/web/rows', Text: 'web starts empty.', Consent }];
    daemon.answer('POST /shoal/stacks/shop/plan', { json: { ...plan, Questions } });
    const { code, err } = await deploy('', flag);
    expect([code, daemon.seen(releaseRoute).length]).toEqual([wanted, 1 - wanted]);
    expect(err).toContain('web starts empty. [--accept leave/web/rows]');
    expect(err.includes('matches no question')).toBe(wanted === 1 && flag === '--accept=other');
  },
);

test('a refusal has all questions, and the whole command that answers them', async () => {
  const Questions = [
    { ID: 'leave/web/rows', Text: 'web starts empty.', Consent: 'explicit' },
    { ID: 'later-deploy', Text: 'This undoes a deploy.' },
    { ID: 'mount/web//my data', Text: 'web gets other data.', Consent: 'explicit' },
  ];
  daemon.answer('POST /shoal/stacks/shop/plan', { json: { ...plan, Questions } });
  const { err } = await deploy('', '--prune');
  for (const { Text } of Questions) expect(err).toContain(Text);
  expect(err).toMatch(
    /run: shoal .*deploy.* --prune.* --yes --accept leave\/web\/rows --accept 'mount\/web:\/my data'\n/,
  );
});

test.for([
  ['rolled-back', 0, 'was rolled back: root stopped it'],
  ['failed', 1, 'stays in place for inspection: root stopped it'],
  ['rollback-failed', 4, 'could not be rolled back'],
])('`stack rollback` stops a release, which ends as %s', async ([state, exitCode, text]) => {
  const route = 'POST /shoal/stacks/shop/rollback';
  const Failure = { Service: '', Cause: 'root stopped it', TaskIDs: [] };
  daemon
    .answer('GET /shoal/stacks/shop', { json: { Release: { Number: 2, State: 'running' } } })
    .answer(route, { json: { Plan: { ...plan, Services: [] }, Release: 2 } })
    .answer(statusRoute, status(state, { Failure }));
  const { code, out, err } = await runShoal(daemon.host, ['stack', 'rollback', 'shop']);
  expect([code, out + err]).toEqual([exitCode, expect.stringContaining(text)]);
  expect(daemon.seen(route).map(({ body }) => body.Basis)).toEqual([undefined, 'b1']);
});

test('a failed release that changed nothing offers nothing to inspect', async () => {
  const Cause = 'nothing was changed, because the checkpoint failed: the disk is full';
  daemon.answer(statusRoute, status('failed', { Failure: { Service: '', Cause, TaskIDs: [] } }));
  const { code, err } = await deploy('');
  expect([code, err]).toEqual([1, expect.stringContaining(`release 2 of shop failed: ${Cause}`)]);
});

test('passes over a directory of the PATH that it cannot search', async () => {
  // A link to itself fails for root too, as another user's directory does for the others.
  const loop = join(daemon.folder, 'loop');
  symlinkSync(loop, loop);
  const file = join(daemon.folder, 'compose.yaml');
  writeFileSync(file, 'services: { web: { image: web } }');
  const variables = { PATH: `${loop}:/usr/bin:/bin` };
  const args = ['deploy', 'shop', '--plan', '-f', file];
  expect(await runShoal(daemon.host, args, '', variables)).toMatchObject({ code: 0, err: '' });
});

test('large data is imported on the planned node before the release, and only once', async () => {
  mkdirSync(join(daemon.folder, 'big'));
  writeFileSync(join(daemon.folder, 'big/app.db'), '');
  truncateSync(join(daemon.folder, 'big/app.db'), 2 ** 32);
  const route = 'POST /shoal/volumes/import';
  const name = pathVolumeName('shop', './big');
  const answer = (earlier: string, State: string) =>
    daemon
      .answer('POST /shoal/stacks/shop/plan', { json: { ...plan, VolumeNodes: { [name]: 'id2' } } })
      .answer(route, ({ query }) => ({
        json: {
          Node: 'n2',
          NodeID: query.defaultNode,
          OperationID: query.dryRun ? earlier : 'op',
          Warnings: [],
        },
      }))
      .answer('GET /shoal/volumes/inspect', {
        json: { Operation: { ID: 'op', Import: true, State, Error: 'n2 is down' } },
      });
  const run = () => deploy('    volumes: [./big:/data]\n', '--yes');
  answer('', 'failed');
  expect(await run()).toMatchObject({
    code: 1,
    err: expect.stringContaining(`the import of ${name} failed`),
  });
  expect(daemon.seen(releaseRoute)).toEqual([]);
  answer('op', 'done');
  expect(await run()).toMatchObject({
    code: 0,
    err: expect.stringContaining('already been uploaded'),
  });
  const uploads = daemon.seen(route).filter(({ text }) => text !== '');
  expect(uploads.map(({ query }) => query)).toMatchObject([
    { name, defaultNode: 'id2', stack: 'shop' },
  ]);
  expect(new Set(daemon.seen(route).map(({ query }) => query.source)).size).toBe(1);
});

test('ends with the hosts that lack a certificate, and still succeeds', async () => {
  const Certificates = [{ Host: 'a.test', Source: 'auto', State: 'pending', Error: 'no CA' }];
  daemon.answer('GET /shoal/routes', { json: [{ Service: 'shop_web', Certificates }] });
  const err = expect.stringMatching(/no valid certificate for a.test.*no CA\n$/);
  expect(await deploy('')).toMatchObject({ code: 0, err });
});

test('known notes are only counted, and only a terminal gets live lines and URLs', async () => {
  await deploy('    cpu_shares: 5\n');
  const { NoteDigests } = daemon.seen(releaseRoute)[0].body;
  const route = (Service) => ({ Service, URLs: [`http://${Service}.test/`], Certificates: [] });
  daemon
    .answer('GET /shoal/stacks/shop', {
      json: { PathClasses: {}, Volumes: [], Services: [], NoteDigests },
    })
    .answer('GET /shoal/routes', { json: [route('shop_web'), route('other_web')] });
  const piped = await deploy('    pull_policy: never\n    cpu_shares: 5\n');
  expect(piped.out).toMatch(/pull_policy.*\s+1 note of the last deploy.*\n.*4.2 s\n$/);
  const verbose = await deploy('    pull_policy: never\n    cpu_shares: 5\n', '--verbose');
  expect(verbose.out).toContain('cpu_shares');
  const env = {
    PATH: '/usr/bin:/bin',
    SHOAL_HOST: daemon.host,
    TERM: 'xterm',
    DOCKER_HOST: 'unix:///nonexistent',
  };
  const line = `${launcher} deploy shop -f ${daemon.folder}/compose.yaml`;
  const { stdout } = await runCommand(['script', '-qec', line, '/dev/null'], env);
  expect(stdout).toMatch(
    /pull_policy.*\s+1 note of the last deploy[^]*4.2 s\s+http:..shop_web.test.\s*$/,
  );
  expect(stdout).toContain('web: ready\u001b[K');
  expect(stdout).not.toContain('cpu_shares');
});
