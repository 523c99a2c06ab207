/** A project between two real daemons. A script stands in for `ssh`, and joins each host name to that daemon's socket. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';

import { runCommand } from '../../e2e/lib/clients.ts';
import { MemberDaemon } from '../node/lib/member-daemon.ts';
import { launcher } from './lib/run.ts';

let live: MemberDaemon;
let trial: MemberDaemon;
let home: string;

const sh = (script: string) =>
  runCommand(['sh', '-c', `cd ${home}/shop; shoal() { ${launcher} "$@"; }; ${script}`], {
    SHOAL_SSH: `${home}/ssh`,
    XDG_CONFIG_HOME: home,
    TMPDIR: home,
    DOCKER_HOST: `unix://${home}/no-engine.sock`,
  });
const write = (name: string, text: string) => writeFile(`${home}/shop/${name}`, text);
const project = (cluster?: string) =>
  write(
    'compose.yaml',
    `${cluster === undefined ? '' : `x-shoal:\n  cluster: ${cluster}\n`}services:\n  web:\n    image: nginx\n`,
  );
const rename = (daemon: MemberDaemon, Name: string) =>
  daemon.ask('POST', '/shoal/cluster/rename', { Name });
/** Each cluster stores its own `WHERE`. */
const reached = async (prefix = 'shoal', flags = '') => {
  const { stdout, stderr } = await sh(`${prefix} env export --json ${flags}`);
  return stdout === '' ? stderr : JSON.parse(stdout).WHERE;
};
const contexts = (all: Record<string, string>) =>
  writeFile(
    `${home}/shoal/contexts.json`,
    JSON.stringify({
      current: 'prod',
      contexts: Object.fromEntries(Object.entries(all).map(([name, host]) => [name, { host }])),
    }),
  );
const usual = { prod: 'ssh://live', test: 'ssh://trial', old: 'ssh://gone' };

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'shoal-clusters-'));
  [live, trial] = await Promise.all(
    ['live', 'trial'].map((name, index) => MemberDaemon.start(name, `127.0.0.${85 + index}:24885`)),
  );
  const relay =
    's=net.connect(process.argv[1]);process.stdin.pipe(s).pipe(process.stdout);s.on("close",()=>process.exit())';
  const ssh = `#!/bin/sh
[ "$1" != -G ] || exit
for word; do host=$last; last=$word; done
echo $host >>${home}/logins
case $host in live) s=${live.socketPath};; trial) s=${trial.socketPath};; *) echo 'No route to host' >&2; exit 255; esac
echo shoal-ssh-start
case $last in *'exec cat'*) exec cat; esac
exec ${process.execPath} -e '${relay}' $s\n`;
  await writeFile(`${home}/ssh`, ssh, { mode: 0o755 });
  const addresses = ['--listen-addr', live.address, '--advertise-addr', live.address];
  const { code, stderr } = await live.shoal('init', ...addresses);
  if (code !== 0) throw new Error(`init: ${stderr}`);
  await trial.init();
  for (const daemon of [live, trial])
    await daemon.shoal('env', 'set', '-p', 'shop', `WHERE=${daemon.name}`, 'CLUSTER=production');
}, 120_000);

afterAll(async () => {
  await Promise.all([live, trial].map((daemon) => daemon[Symbol.asyncDispose]()));
  await rm(home, { recursive: true });
});

beforeEach(async () => {
  for (const name of ['shop', 'shoal']) {
    await rm(`${home}/${name}`, { recursive: true, force: true });
    await mkdir(`${home}/${name}`);
  }
  await contexts(usual);
  await project();
});

test('init names the cluster, and one without a name is called by its context or address', async () => {
  expect((await sh('shoal status')).stdout).toMatch(/^Cluster {3}live\n/);
  expect((await sh('shoal --context test status')).stdout).toMatch(
    /^Cluster {3}context "test"; give it a name/,
  );
  expect((await sh('shoal --context test deploy --plan')).stdout).toMatch(
    /^Plan for shop on the cluster of context "test":\n\+ web/,
  );
  expect((await sh('shoal -H ssh://trial deploy --plan')).stdout).toContain('at ssh://trial:\n');
  await project('test');
  expect(await reached('shoal --context test')).toContain('leads to a cluster without a name');
  expect(await reached()).toMatch(/no context leads to .*test: a cluster without a name.*old: /s);
});

test("a name outlasts Docker's update of the swarm, and is in the timeline", async () => {
  expect(await sh('shoal cluster rename production')).toMatchObject({
    stdout: 'The cluster live is now named production.',
  });
  expect((await rename(trial, 'a b')).status).toBe(400);
  await rename(trial, 'staging');
  const { Spec, Version } = (await live.ask('GET', '/swarm')).json;
  expect(Spec.Name).toBe('default');
  expect((await live.ask('POST', `/swarm/update?version=${Version.Index}`, Spec)).status).toBe(200);
  expect(JSON.parse((await sh('shoal status --json')).stdout).ClusterName).toBe('production');
  expect((await sh('shoal timeline')).stdout).toContain('the cluster was named production');
  expect((await sh('shoal network prune </dev/null')).stderr).toMatch(
    /^On the cluster production: Remove/,
  );
});

test("a project's commands use its cluster, and later ones ask no other", async () => {
  await project('staging');
  const { stdout, stderr } = await sh('shoal deploy --plan');
  expect(stdout).toMatch(/^Plan for shop on the cluster staging:\n/);
  expect(stdout + stderr).not.toContain('x-shoal');
  await rm(`${home}/logins`);
  expect(await reached()).toBe('trial');
  expect(await reached('shoal', "-p 'pr-*'")).toBeUndefined();
  await write('stdin.yaml', 'x-shoal: { cluster: staging }\nservices: { web: { image: $WHERE } }');
  expect((await sh('cat stdin.yaml | shoal compose -f - config')).stdout).toContain('trial');
  for (const line of ['stack ls', 'compose ps', 'compose ls', 'outdated'])
    expect(await sh(`shoal ${line}`)).toMatchObject({ code: 0 });
  expect(await readFile(`${home}/logins`, 'utf8')).toMatch(/^(?:trial\n)+$/);
  expect((await sh('shoal compose exec web true')).stderr).toMatch(
    /"shoal compose up -d" deploys it\nTo reach this cluster, .* "shoal --context test"\.$/,
  );
  await project('production');
  expect((await sh('shoal compose exec web true')).stderr).toMatch(/deploys it$/);
  expect((await sh('shoal compose -f compose.yaml exec web true')).stderr).toContain('To reach');
}, 60_000);

test.each([
  ['shoal --context prod', 'deploy'],
  ['shoal -H ssh://live', 'compose down'],
  ['SHOAL_CONTEXT=prod shoal', 'compose run web true'],
  ['SHOAL_HOST=ssh://live shoal', 'env set A=1'],
])('%s %s is refused for a project of another cluster', async (shoal, verb) => {
  await project('staging');
  expect(await sh(`${shoal} ${verb}`)).toMatchObject({
    code: 1,
    stdout: '',
    stderr: expect.stringMatching(
      /^compose.yaml:2: .* for the cluster staging, but .* leads to the cluster production\nnothing was changed$/,
    ),
  });
});

test("a verb of stack changes nothing while the folder's cluster is only a guess", async () => {
  await project('staging');
  await write('live.yaml', 'x-shoal: { cluster: production }');
  const stderrOf = async (script: string) => (await sh(script)).stderr;
  expect(await stderrOf('shoal stack ls')).toMatch(/^Using the context "test" for the project/);
  expect(await stderrOf('shoal compose -f compose.yaml -f live.yaml ls')).toBe('');
  expect(await stderrOf('shoal stack rm -y shop')).toContain('Say which one you mean');
  expect(await stderrOf('SHOAL_CONTEXT=prod shoal stack rm -y shop')).toContain('leads to the');
  for (const verb of ['rollback', 'wait'])
    expect(await stderrOf(`shoal --context prod stack ${verb} other`)).toMatch(
      /not found|no such stack/,
    );
  expect(await sh('mkdir gone; cd gone; rmdir ../gone; shoal stack ls')).toMatchObject({ code: 0 });
}, 60_000);

test('only a local variable names the cluster', async () => {
  await project('${CLUSTER}');
  expect(await reached('shoal --context prod')).toContain('it needs a value for CLUSTER');
  expect((await sh('shoal stack ls')).stderr).toContain('it needs a value for CLUSTER');
  expect(await sh('shoal --context prod stack ls')).toMatchObject({ code: 0 });
  await write('.env', 'CLUSTER=production\nURL=${WHERE:?}\n');
  await write('.env.staging', '\uFEFFCLUSTER=staging \r\nNEW=1\r\n');
  expect(await reached('shoal', '-p shop')).toBe('live');
  expect(await reached('CLUSTER=staging shoal', '-p shop')).toBe('trial');
  expect(await reached('shoal', '--env-file .env.staging')).toBe('trial');
  expect(await reached('CLUSTER=production shoal', '--env-file .env.staging')).toContain(
    'the shell and .env.staging give CLUSTER different values',
  );
  expect(await sh('CLUSTER=staging SHOAL_CONTEXT=prod shoal stack ls')).toMatchObject({ code: 1 });
  await write('.env', 'CLUSTER=production\n');
  await sh('shoal env import .env.staging');
  expect((await trial.shoal('env', 'export', '-p', 'shop')).stdout).toContain('NEW=');
  expect((await sh('shoal env import .env --env-file .env.staging')).stderr).toContain('"test"');
  await write('more.env', 'MORE=1\n');
  expect((await sh('COMPOSE_ENV_FILES=.env.staging shoal env import more.env')).stderr).toContain(
    '"test"',
  );
  await sh('mkdir staging; cp .env.staging staging/.env');
  expect(await reached('CLUSTER=production shoal', '--env-file staging/.env')).toContain(
    'different values',
  );
  await project('${CLUSTER:-production}');
  expect((await sh('shoal compose -p shop --env-file .env.stagin down')).stderr).toMatch(
    /^.env.stagin: cannot read/,
  );
}, 60_000);

test.each([
  ['', 'it is empty'],
  ['[a, b]', 'up to 64 letters'],
  ['"staging', 'compose.yaml:'],
])('the name %j is refused', async (name, cause) => {
  await project(name);
  expect(await sh('shoal compose -p shop down')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(cause),
  });
});

test.each(['x-shoal.cluster: staging', 'x-shaol: { cluster: staging }', 'x-shoal: { clustr: a }'])(
  '%s is refused',
  async (line) => {
    await write('compose.yaml', `${line}\nservices: { web: { image: nginx } }`);
    expect(await reached()).toMatch(/^compose.yaml:1: x-sh.*: to name the project's cluster/);
  },
);

test('the plan names other keys beside x-shoal that look like it', async () => {
  await write(
    'compose.yaml',
    'x-shoal.checkpoint: off\nx-shop: { cluster: a }\nservices: { web: { image: nginx } }',
  );
  expect((await sh('shoal deploy --plan')).stdout.match(/did you mean x-shoal/g)).toHaveLength(1);
});

test('a file that a stored variable chooses cannot name another cluster', async () => {
  await write('other.yaml', 'x-shoal: { cluster: staging }\nservices: { web: { image: nginx } }');
  await sh('shoal env set -p chosen COMPOSE_FILE=other.yaml');
  expect((await sh('shoal deploy --plan chosen')).stderr).toContain('for the cluster staging');
});

test('a name follows a rename, and two clusters cannot share it', async () => {
  await project('staging');
  await contexts({ ...usual, second: `unix://${trial.socketPath}` });
  expect(await reached()).toBe('trial');
  await contexts(usual);
  await Promise.all([rename(live, 'staging'), rename(trial, 'other')]);
  expect(await reached()).toBe('live');
  expect((await sh('shoal --context test cluster rename staging')).stderr).toContain(
    'context "prod" has that name too',
  );
  expect(await reached()).toContain('"prod", "test" lead to different clusters named staging');
  expect(await reached('shoal --context test')).toBe('trial');
  await rename(live, 'production');
}, 60_000);

test('an env file that names another cluster is refused', async () => {
  await contexts({ ...usual, second: `unix://${live.socketPath}` });
  const deploy = async (line: string, shoal = 'shoal') => {
    await write('.env.staging', `${line}\n`);
    return await sh(`${shoal} deploy --plan --env-file .env.staging`);
  };
  const refusal = { code: 1, stdout: '', stderr: expect.stringMatching(/^.env.staging sets /) };
  expect(await deploy('SHOAL_CONTEXT=test')).toMatchObject(refusal);
  expect(await sh('shoal env import .env.staging')).toMatchObject(refusal);
  expect(await deploy('SHOAL_CONTEXT=test', 'SHOAL_CONTEXT=prod shoal')).toMatchObject(refusal);
  expect((await deploy('SHOAL_CONTEXT=staging')).stderr).toContain('"shoal --context test"');
  expect(await deploy('SHOAL_CONTEXT=old')).toMatchObject(refusal);
  expect(await deploy('SHOAL_HOST=ssh://trial')).toMatchObject(refusal);
  const planned = {
    stdout: expect.stringMatching(/^Plan for/),
    stderr: expect.not.stringContaining('SHOAL_'),
  };
  expect(await deploy('SHOAL_CONTEXT=second')).toMatchObject(planned);
  expect(await deploy('SHOAL_CONTEXT=test', 'shoal -H ssh://trial')).toMatchObject(planned);
  expect(await deploy('SHOAL_CONTEXT=nowhere')).toMatchObject({
    ...planned,
    stderr: expect.stringContaining(
      'none of your contexts: this command goes to the cluster production',
    ),
  });
  expect((await deploy('SHOAL_HOST=ssh://stranger')).stderr).toContain('none of your contexts');
  expect(await readFile(`${home}/logins`, 'utf8')).not.toContain('stranger');
  await write('.env', 'SHOAL_CONTEXT=test\n');
  expect(await reached()).toContain('.env sets SHOAL_CONTEXT=test');
  expect(await sh('shoal stack rm -y shop')).toMatchObject({
    stderr: expect.stringMatching(/^.env sets/),
  });
  expect(await reached('SHOAL_CONTEXT=prod shoal')).toBe('live');
  await write('live.env', 'MORE=1\n');
  expect(await sh('shoal --context prod env import live.env')).toMatchObject({ code: 0 });
}, 60_000);
