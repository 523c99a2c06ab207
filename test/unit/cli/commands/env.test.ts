// The commands of the CLI against the HTTP API of a cluster in one process.
import { hash, randomBytes } from 'node:crypto';
import { beforeEach, describe, expect, test } from 'vitest';

import { runComposeConfig } from '../../../../cli/commands/compose/project.ts';
import { CliError, DaemonError } from '../../../../cli/commands/context.ts';
import * as env from '../../../../cli/commands/env/env.ts';
import { runDeploy } from '../../../../cli/commands/stacks/deploy.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { randomValues } from '../../../../manager/stacks/variables/generate.ts';
import { newVolumeCopy, newVolumeInventory } from '../../../../proto/gen/objects.ts';
import { hardValues } from '../../../lib/cli/hard-values.ts';
import { StacksRig } from '../../../lib/stacks-rig.ts';

const { signal } = new AbortController();
let rig: StacksRig;
/** The project's only service. */
let web;

beforeEach(() => {
  rig = new StacksRig();
  web = { environment: { URL: 'db://app:${PW}@db' } };
});

/** Returns all that a command prints. With `isOld`, a deploy stores no record of its variables, as 0.4.0 did not. */
async function shoal(
  verb,
  { files = {}, shell = {}, input = '', token, isOld, words = [], ...flags } = {},
) {
  let text = '';
  const print = (more) => void (text += more);
  const call = async ({ method, path, query, body }) => {
    const json = JSON.stringify(body, (key, value) =>
      isOld && key === 'Variables' ? undefined : value,
    );
    const answer = await rig.http.ask(method, `${path}?${new URLSearchParams(query)}`, {
      ...token,
      body: json && JSON.parse(json),
    });
    if (answer.status >= 400) throw new DaemonError(answer.status, answer.json.message);
    return answer.json;
  };
  const context = {
    api: { call, stream: async () => [] },
    words: [],
    out: print,
    err: print,
    clock: { wallMs: () => 0, nowMs: () => rig.cluster.nowMs, sleep: async () => rig.settle(1000) },
    openScreen: () => undefined,
    sinks: { out: {}, err: {} },
    terminal: { isInteractive: () => false },
    readFile: async () => Buffer.from(input),
  };
  const project = JSON.stringify({
    services: { web: { image: 'shell:1', ...web } },
    volumes: web.volumes && { data: {} },
  });
  const all = new Map(Object.entries({ 'compose.yaml': project, ...files }));
  const read = (path) => {
    const content = all.get(path.replace('/shop/', ''));
    if (content === undefined) throw new ShoalError('invalidArgument', 'no such file');
    if (path === '-') all.delete(path);
    return Buffer.from(content);
  };
  const host = {
    directory: '/shop',
    variable: (name) => shell[name],
    isFile: (path) => all.has(path.slice(6)),
    read,
  };
  const disk = {
    origin: () => undefined,
    realPath: (path) => path,
    umask: () => 0o022,
    sha256: (bytes) => hash('sha256', bytes),
  };
  try {
    await verb(context, { options: flags, flags, words, host, disk, docker: {} }, signal);
    return text;
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return `${text}${error.message}\nexit ${error.exitCode}`;
  }
}

const deploy = (more?) => shoal(runDeploy, { yes: true, restore: false, ...more });
const set = (line, more?) => shoal(env.runEnvSet, { words: line.split(' '), ...more });
const generate = (line, more?) => shoal(env.runEnvGenerate, { words: line.split(' '), ...more });
const states = async (more?) =>
  (await shoal(env.runEnvLs, { format: '{{.Name}} {{.State}}', ...more })).trim().split('\n');
const stored = async (more?) => JSON.parse(await shoal(env.runEnvExport, { json: true, ...more }));
const dotenv = (text) => ({ files: { '.env': text } });
const running = async (stack = 'shop') =>
  (await rig.must('GET', `/services/${stack}_web`)).Spec.TaskTemplate.ContainerSpec.Env;
const tokenOf = (stack, role = 'operator') => ({ role, scope: { stacks: [stack], grants: [] } });
const config = (context, { flags, host }) => runComposeConfig(context, flags, host, signal);

describe('stored variables', () => {
  test('get prints one value as it is, and fails for a name that is not stored', async () => {
    await set('PW=a"$b EMPTY=');
    const get = (name) => shoal(env.runEnvGet, { words: [name] });
    expect([await get('PW'), await get('EMPTY')]).toEqual(['a"$b\n', '\n']);
    expect(await get('constructor')).toMatch(/^constructor is not stored.*\.env file\nexit 1$/);
  });

  test('stand in for .env, and wait for the next deploy', async () => {
    web.env_file = '.env';
    await deploy(dotenv('PW=hunter2\nB=1'));
    expect(await stored()).toEqual({});
    await shoal(env.runEnvImport, dotenv('PW=hunter2\nB=1'));
    expect(await states()).toEqual(['B deployed', 'PW deployed']);
    expect(await deploy({ token: tokenOf('shop') })).toContain('up to date');
    await set('PW=hunter3 C=1');
    await shoal(env.runEnvUnset, { words: ['B'] });
    expect(await states()).toEqual(['B removed', 'C waiting', 'PW waiting']);
    expect(await deploy()).toMatch(/unset\/B\nexit 1$/);
    expect(await deploy({ accept: ['unset/B'] })).not.toMatch(/hunter|exit/);
    expect(await running()).toEqual(['C=1', 'PW=hunter3', 'URL=db://app:hunter3@db']);
    expect(await states()).toEqual(['C deployed', 'PW deployed']);
    const timeline = JSON.stringify(await rig.must('GET', '/shoal/timeline'));
    expect(timeline).toContain('stored variables of shop were changed: C, PW');
    expect(timeline + (await rig.ask('GET', '/events?since=0')).text).not.toContain('hunter');
    await rig.ask('DELETE', '/shoal/stacks/shop');
    expect(await states()).toEqual(['C waiting', 'PW waiting']);
  });

  test.each([
    [dotenv('PW=local'), 'kept', 'stored variables override .env'],
    [{ shell: { PW: 'typed' } }, 'typed', 'the shell overrides stored variables'],
    [
      { files: { a: 'PW=${PW}2' }, envFile: ['a'] },
      'kept2',
      '--env-file overrides stored variables',
    ],
    [
      { ...dotenv('PW=local'), envFile: ['.env'] },
      'local',
      '--env-file overrides stored variables',
    ],
  ])('against %j give %s', async (sources, value, note) => {
    await set('PW=kept SPARE=1');
    expect(await shoal(config, sources)).toContain(`app:${value}@`);
    expect(await deploy(sources)).toContain(`! ${note}: PW\n`);
    expect(await running()).toEqual([`URL=db://app:${value}@db`]);
    expect(await states()).toEqual([
      value === 'kept' ? 'PW deployed' : 'PW waiting',
      'SPARE unused',
    ]);
  });

  test('choose files, and rename no stack', async () => {
    const file = 'services: { web: { image: "a:${TAG:?}" } }';
    await set('TAG=7 COMPOSE_FILE=live.yaml');
    expect(await shoal(config, { files: { 'live.yaml': file } })).toContain('a:7');
    expect(await shoal(config, { files: { 'live.yaml': `name: other\n${file}` } })).toContain(
      'another name',
    );
  });

  test.each([false, true])(
    'are named by a rollback; the target is from 0.4.0: %s',
    async (isOld) => {
      await deploy({ ...dotenv('PW=leaked'), isOld });
      await set('PW=rotated');
      await deploy();
      const { Plan } = await rig.cluster.rollBack();
      expect(JSON.stringify(Plan.Warnings)).toContain('earlier values of stored variables: PW');
      expect(await states()).toEqual(['PW waiting']);
    },
  );

  test('are named by an automatic rollback', async () => {
    await deploy(dotenv('PW=leaked'));
    await set('PW=rotated FOO=unused');
    rig.http.engine.json('/distribution/shell:hang/json', {
      Descriptor: { digest: `sha256:${'1'.repeat(64)}` },
      Platforms: [],
    });
    web.image = 'shell:hang';
    expect(await deploy({ timeout: '5s' })).toMatch(/earlier values of PW\..*exit 3$/s);
  });

  test('fill an import, which blanks none of them', async () => {
    await set('PW=hunter2');
    await shoal(env.runEnvImport, dotenv('URL=db://${PW}@db'));
    expect(await shoal(env.runEnvImport, dotenv('PW=${VAULT}'))).toContain('would lose');
    expect(await stored()).toEqual({ PW: 'hunter2', URL: 'db://hunter2@db' });
  });

  test('reach a preview by the longest pattern, and no other stack', async () => {
    web = { env_file: '.env' };
    await set('A=production');
    await set('B=any', { projectName: '*' });
    await set('C=pattern D=pattern', { projectName: 'pr-*' });
    await set('D=own', { projectName: 'pr-1' });
    await deploy({ projectName: 'pr-1', expires: '1d' });
    await deploy();
    expect([await running(), await running('pr-1')]).toEqual([
      ['A=production'],
      ['C=pattern', 'D=own'],
    ]);
    expect(await states({ projectName: 'pr-*' })).toEqual(['C deployed', 'D waiting']);
    await rig.must('POST', '/shoal/stacks/pr-1/keep');
    expect(await deploy({ projectName: 'pr-1' })).toContain('up to date');
  });

  test('need the right to deploy all that a name covers', async () => {
    const projectName = 'pr-*';
    expect(await set('A=1', { projectName, token: tokenOf('pr-*') })).toContain('Stored A');
    for (const token of [tokenOf('pr-1*'), tokenOf('pr-'), tokenOf('pr-*', 'read-only')]) {
      expect(await set('A=2', { projectName, token })).toMatch(/exit 1$/);
      expect(await shoal(env.runEnvExport, { projectName, token })).toMatch(/exit 1$/);
    }
  });

  test('survive export and import, also with a byte order mark and CRLF', async () => {
    await rig.must('POST', '/shoal/stacks/shop/variables', { Set: hardValues });
    const text = `\uFEFF${(await shoal(env.runEnvExport)).replaceAll('\n', '\r\n')}`;
    await shoal(env.runEnvImport, { ...dotenv(text), projectName: 'copy' });
    await set('KEY', { input: ' a\nb\n', projectName: 'copy' });
    expect(await stored({ projectName: 'copy' })).toEqual({ ...hardValues, KEY: ' a\nb' });
  });

  test.each([
    ['the input is empty', () => set('A')],
    ['write NAME=VALUE', () => set('A hunter2')],
    ["a variable's name", () => set('hunter2!=')],
    ['is empty', () => set('A=1', { projectName: '' })],
    [
      'is not shop',
      () => shoal(env.runEnvImport, { words: ['a'], files: { a: 'COMPOSE_PROJECT_NAME=staging' } }),
    ],
    ['such as pr-*', () => set('A=1', { projectName: 'p*r' })],
    ['A is larger than 64 KiB', () => set(`A=${'hunter2'.repeat(10_000)}`)],
    ['128 KiB in all', () => set('A= B= C='.replaceAll('=', `=${'é'.repeat(30_000)}`))],
    [
      '.env:2: B: the value has no closing quote',
      () => shoal(env.runEnvImport, dotenv('A=1\nB="hunter2')),
    ],
  ])('refuse bad input: %s', async (message, run) => {
    const said = await run();
    expect(said).toContain(message);
    expect(said).not.toContain('hunter2');
    expect(await stored()).toEqual({});
  });
});

test.each(['URL=db://$PW@db', 'PW='])(
  'a missing .env stops a deploy whose env_file has %s',
  async (line) => {
    web = { env_file: ['app.env', ...(line === 'PW=' ? [{ path: '.env', required: false }] : [])] };
    const files = { 'app.env': `${line}\nKEY=a$hunter3` };
    const first = { files: { ...files, '.env': 'PW=hunter2' } };
    expect(await deploy(first)).toMatch(/would be empty: the name after a \$ in an env file\./);
    await deploy({ ...first, accept: ['empty-variables'] });
    const said = await deploy({ files });
    expect(said).toMatch(/unset\/PW.*exit 1$/s);
    expect(said).not.toContain('hunter');
  },
);

describe.each([false, true])('an unset variable; deployed by 0.4.0: %s', (isOld) => {
  test.each([
    { environment: ['URL=db://${PW}@db'] },
    { environment: ['PW'] },
    { environment: { KEY: '${PW:-dev}' } },
    { command: 'serve ${PW:+--password=$PW}' },
    { command: 'serve --password=$PW' },
    { labels: { key: '${OTHER:-$PW}' } },
    { env_file: [{ path: '.env', required: false }] },
    { env_file: 'app.env' },
  ])('stops the deploy of %j', async (service) => {
    web = service;
    const files = { 'app.env': 'URL=db://${PW}@db' };
    await deploy({ files: { ...files, '.env': 'PW=hunter2' }, isOld });
    const { revision } = rig.view;
    expect(await deploy({ files })).toMatch(/PW is not set, so web would lose.*exit 1$/s);
    expect(rig.view.revision).toBe(revision);
    expect(await deploy({ files, accept: ['unset/PW', 'unset/OTHER'] })).toContain('succeeded');
  });

  test('stops a deploy for which only a part of .env is stored', async () => {
    web = { env_file: '.env' };
    await deploy({ ...dotenv('PW=hunter2'), isOld });
    await set('NEW=1');
    expect(await deploy()).toMatch(/unset\/PW.*exit 1$/s);
  });

  test('passes if it is empty on purpose, equals its default, or never had a value', async () => {
    web = { environment: { A: '$PW', B: '${B:-1}', C: 'x$C$D' } };
    await deploy({ ...dotenv('PW=hunter2\nB=1'), isOld, accept: ['empty-variables'] });
    const said = await deploy(dotenv('PW='));
    expect(said.match(/WARNING.*/g)).toEqual([
      'WARNING: 2 variables are not set, so they are empty: C, D',
    ]);
    web.environment.C = 'y$C';
    await deploy();
    expect(await running()).toEqual(['A=', 'B=1', 'C=y']);
  });
});

test('a default does not replace a value that has become empty, or has another name', async () => {
  web = { environment: { KEY: '${PW:-dev}', LOG: 'info' } };
  await deploy(dotenv('PW=hunter2'));
  expect(await deploy({ shell: { PW: '' } })).toMatch(/unset\/PW.*exit 1$/s);
  web.environment.LOG = '${LOG:-debug}';
  expect(await deploy(dotenv('PW=hunter2'))).toContain('succeeded');
  web.environment.KEY = '${DB_PW:-dev}';
  expect(await deploy(dotenv('PW=hunter2'))).toMatch(/unset\/DB_PW.*exit 1$/s);
  expect(await running()).toEqual(['KEY=hunter2', 'LOG=debug']);
});

describe('variables that have never been set', () => {
  beforeEach(() => {
    web = { command: 'serve --requirepass ${PW}', environment: ['U=$WHO', 'A=${A:-}', 'BARE'] };
  });

  test('are one question, which later deploys ask only for new names', async () => {
    expect(await deploy()).toMatch(/would be empty: PW, WHO\..*--accept empty-variables\nexit 1$/s);
    expect(await deploy({ accept: ['empty-variables'] })).toContain('succeeded');
    web.command += ' --verbose';
    expect(await deploy()).toContain('succeeded');
    web.environment.push('K=$KEY');
    expect(await deploy()).toMatch(/would be empty: KEY\..*exit 1$/s);
  });

  test('need only --yes in a preview, unless it copies the data of a stack that has a value', async () => {
    const preview = { projectName: 'pr-1', expires: '1d' };
    expect(await deploy({ ...preview, yes: false })).toMatch(/preview-variables.*exit 1$/s);
    expect(await deploy(preview)).toContain('succeeded');
    web.environment.push('K=$KEY');
    expect(await deploy({ projectName: 'pr-1' })).toContain('succeeded');
    web.volumes = ['data:/data'];
    await deploy({ ...dotenv('PW=hunter2'), accept: ['empty-variables'] });
    const copy = { projectName: 'pr-2', expires: '1d', dataFrom: 'shop', plan: true };
    expect(await deploy(copy)).toMatch(/would be empty: PW\. .*\[--accept empty-variables]/);
  });
});

test('a copy of one service leaves out the others, and the ports of its source', async () => {
  const services = {
    web: { image: 'shell:1', ports: ['80:80'] },
    db: { image: 'shell:1', ports: ['5432:5432'], volumes: ['data:/data'] },
  };
  const files = { 'compose.yaml': JSON.stringify({ services, volumes: { data: {} } }) };
  await deploy({ files });
  const copy = { files, projectName: 'look', service: ['db'], plan: true };
  expect(await deploy(copy)).toContain('--service needs --data-from');
  await expect(deploy({ ...copy, dataFrom: 'shop', at: '14:03' })).rejects.toThrow('has no zone');
  const plan = await deploy({ ...copy, dataFrom: 'shop' });
  expect(plan).toContain('shop_data is copied to look_data');
  expect(plan).not.toMatch(/web|5432/);
});

test('after a failed first deploy, only a value of its data is asked for', async () => {
  const Descriptor = { digest: `sha256:${'1'.repeat(64)}` };
  rig.http.engine.json('/distribution/shell:crash/json', { Descriptor, Platforms: [] });
  const volumes = ['data:/data'];
  web = { image: 'shell:crash', volumes, environment: ['URL=${PW:-dev}@${HOST:-db}/a'] };
  expect(await deploy(dotenv('PW=hunter2'))).toContain('release 1 of shop failed');
  rig.settle(60_000);
  web = { volumes, environment: ['URL=${PW:-dev}@${HOST:-db}/b'] };
  expect(await deploy()).toMatch(/run: shoal --accept unset\/PW\nexit 1$/);
  expect(await deploy(dotenv('PW=hunter2'))).toContain('succeeded');
});

test('a line that leaves .env is unset, unlike one that leaves another file', async () => {
  web = { env_file: ['app.env', '.env'] };
  await deploy({ files: { 'app.env': 'A=1\nB=1', '.env': 'K=1\nPW=hunter2' } });
  const next = (text) => deploy({ files: { 'app.env': 'A=1', '.env': text } });
  expect(await next('K=2')).toMatch(/--accept unset\/PW\nexit 1$/);
  expect(await next('K=2\nPW=')).toContain('succeeded');
  expect(await next('K=2')).toContain('succeeded');
});

test.each([
  { environment: ['URL=db://$PW@db'] },
  { environment: ['KEY=${PW:-dev}'] },
  { env_file: '.env' },
])('kept data remembers the variables of %j', async (service) => {
  web = { ...service, volumes: ['data:/data'] };
  const down = async () => {
    await rig.must('DELETE', '/shoal/stacks/shop');
    rig.settle(1000);
  };
  expect(await deploy(dotenv('K=1\nPW=hunter2'))).toContain('succeeded');
  const copies = [newVolumeCopy({ name: 'shop_data' })];
  rig.cluster.nodeDescription([...rig.view.tasks()][0].nodeId, {
    volumes: newVolumeInventory({ copies }),
  });
  await down();
  expect(await generate('PW')).toContain('shop was deployed with a value of PW');
  const files = { 'compose.yaml': 'services: { web: { image: "${PW:?}" } }' };
  expect(await deploy({ files })).toMatch(/PW needs a value\nexit 1$/);
  expect(await deploy(dotenv('K=1'))).toMatch(/--accept unset\/PW\nexit 1$/);
  expect(await deploy({ ...dotenv('K=1'), accept: ['unset/PW'] })).toContain('succeeded');
  await down();
  expect(await deploy({ ...dotenv('K=1'), accept: ['empty-variables'] })).toContain('succeeded');
});

describe('env generate', () => {
  test('is named by a first deploy, and prints no value', async () => {
    web = { environment: { A: '${PW:?}' } };
    expect(await deploy()).toMatch(/needs a value\n.*"shoal env generate -p shop PW".*\nexit 1$/);
    expect(await generate('PW KEY', { token: tokenOf('shop') })).toBe(
      'Generated KEY, PW for shop. The next deploy applies the change.\n',
    );
    await deploy();
    expect(await running()).toEqual([expect.stringMatching(/^A=[\da-f]{32}$/)]);
    web.environment.B = '${NEW:?}';
    expect(await deploy()).not.toContain('generate');
    expect(await generate('NEW', { ...dotenv('URL=${NEW:?}'), projectName: 'shop' })).toContain(
      'Generated',
    );
  });

  test.each([
    ['hex', /^[\da-f]{1023}$/, 16],
    ['alphanumeric', /^[\da-z]{1023}$/i, 62],
    ['base64url', /^[\w-]{1023}$/, 64],
  ])('uses all characters of %s', (Encoding, pattern, count) => {
    const { A, B, C } = randomValues(
      { bytes: randomBytes },
      { Names: ['A', 'B', 'C'], Length: 1023, Encoding },
    );
    expect(A).toMatch(pattern);
    expect(A).not.toBe(B);
    expect(new Set(A + B + C).size).toBe(count);
  });

  test('refuses data whose variables an older client has not recorded', async () => {
    web.volumes = ['data:/data'];
    await deploy({ ...dotenv('PW=hunter2'), isOld: true });
    const volumes = newVolumeInventory({ copies: [newVolumeCopy({ name: 'shop_data' })] });
    rig.cluster.nodeDescription([...rig.view.tasks()][0].nodeId, { volumes });
    await rig.must('DELETE', '/shoal/stacks/shop');
    rig.settle(1000);
    expect(await generate('PW')).toContain('did not record');
  });

  test('lets one of two concurrent commands win, also as the first variable', async () => {
    for (const name of ['A', 'B']) {
      const lengths = ['32', '64'];
      // The first change set waits until the other command has ended.
      const release = rig.cluster.proposer.holdOnce();
      const said = await Promise.all(
        lengths.map((length) => generate(name, { length }).finally(release)),
      );
      const winners = lengths.filter((_, at) => said[at].startsWith('Generated'));
      expect(winners).toEqual([String((await stored())[name].length)]);
      expect(said.join()).toContain('already has a stored value');
    }
  });

  test.each(
    [
      ['already has a stored value of PW', {}, () => set('PW=hunter2')],
      ['already sets PW', dotenv('PW=hunter2')],
      ['already sets PW', { ...dotenv('PW=hunter2'), projectName: 'shop' }],
      ['already sets PW', { shell: { PW: 'hunter2' } }],
      ['no closing quote', { ...dotenv('PW="hunter2'), projectName: 'shop' }],
      ['deployed with a value of PW', {}, () => deploy(dotenv('PW=hunter2'))],
      ['deployed with a value of PW', {}, () => deploy({ ...dotenv('PW=hunter2'), detach: true })],
      ['did not record', {}, () => deploy({ ...dotenv('PW=hunter2'), isOld: true })],
      ['lose the values of *', { projectName: 'pr-*' }, () => set('A=1', { projectName: '*' })],
      ['stored value of PW', { projectName: 'pr-*' }, () => set('PW=1', { projectName: '*' })],
      [
        'pr-1 was deployed',
        { projectName: 'pr-*' },
        () => deploy({ ...dotenv('PW=1'), projectName: 'pr-1', expires: '1d' }),
      ],
      ['from 16 to 1024', { length: '0' }],
      ['from 16 to 1024', { length: '1025' }],
      ['did you mean --length 64', { words: ['PW', '64'] }],
      ['whole number', { length: '2x' }],
      ['the encoding must be', { encoding: 'base64' }],
      ["a variable's name", { words: ['PW=hunter2'] }],
      ['exit 1', { token: tokenOf('blog'), projectName: 'shop' }],
    ].map(([message, flags, prepare]) => ({ message, flags, prepare })),
  )('stores nothing: $message', async ({ message, flags, prepare }) => {
    await prepare?.();
    const { revision } = rig.view;
    const said = await generate('NEW PW', flags);
    expect(said).toContain(message);
    expect(said).not.toContain('hunter2');
    expect(rig.view.revision).toBe(revision);
  });
});
