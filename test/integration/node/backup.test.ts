// Real daemons on the loopback and the real `shoal` command: a backup of an autolocked cluster, restored at another address while the old
// manager still runs. The steps share the cluster and run in order.
import { execFileSync } from 'node:child_process';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { runShoal } from '../cli/lib/run.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

let old: MemberDaemon;
let worker: MemberDaemon;
let fresh: MemberDaemon;
let file: string;
let keyFile: string;
let recipient: string;
let before: unknown;

beforeAll(async () => {
  [old, worker, fresh] = await Promise.all(
    ['old', 'worker', 'fresh'].map((name, at) =>
      MemberDaemon.start(name, `127.0.0.${51 + at}:24910`),
    ),
  );
  for (const { engine } of [old, worker, fresh]) engine.addImage({ reference: 'web:1' });
  file = join(old.directory, 'backup.age');
  keyFile = join(old.directory, 'key.txt');
  execFileSync('age-keygen', ['-o', keyFile], { stdio: 'ignore' });
  recipient = execFileSync('age-keygen', ['-y', keyFile]).toString().trim();
  await shoal(old, `init --autolock --listen-addr ${old.address} --advertise-addr ${old.address}`);
  await worker.join([old.address], (await old.tokens()).Worker);
  await old.ask('POST', '/secrets/create', { Name: 'db', Data: btoa('the password') });
  await old.ask('POST', '/configs/create', { Name: 'site', Data: btoa('listen 80') });
  await old.ask('POST', '/networks/create', { Name: 'back', Driver: 'overlay' });
  for (const name of ['kept', 'removed']) await run(name, 'node.hostname==worker');
  await run('control', 'node.role==manager');
});

afterAll(async () => {
  // Leave the swarm, so that the proxy process exits.
  for (const daemon of [old, worker, fresh]) {
    await daemon.ask('POST', '/swarm/leave?force=1').catch(() => undefined);
    await daemon[Symbol.asyncDispose]();
  }
});

function shoal(daemon: MemberDaemon, line: string) {
  return runShoal(`unix://${daemon.directory}/api.sock`, line.split(' '));
}

function restore(daemon: MemberDaemon, path = file) {
  const place = `--listen-addr ${daemon.address} --advertise-addr ${daemon.address}`;
  return shoal(daemon, `restore -i ${keyFile} ${place} ${path}`);
}

/** Container ids by service name. */
function running({ engine }: MemberDaemon): Record<string, string> {
  const containers = engine.containers().filter(({ status }) => status === 'running');
  return Object.fromEntries(containers.map(({ name, id }) => [name.split('.')[0], id]));
}

async function run(Name: string, constraint: string): Promise<void> {
  const Placement = { Constraints: [constraint] };
  const TaskTemplate = {
    ContainerSpec: { Image: 'web:1' },
    Placement,
    RestartPolicy: { Delay: 1 },
  };
  await old.ask('POST', '/services/create', { Name, TaskTemplate });
  await old.until(`${Name} runs`, async () => {
    const { json } = await old.ask('GET', `/tasks?filters={"service":["${Name}"]}`);
    return json[0]?.Status.State === 'running';
  });
}

/**
 * Lists the cluster's objects without `UpdatedAt`, which changes on a service when one of its tasks
 * is replaced.
 */
async function objects(daemon: MemberDaemon) {
  const paths = ['/services', '/secrets', '/configs', '/networks/back'];
  const responses = await Promise.all(paths.map((path) => daemon.ask('GET', path)));
  return JSON.parse(JSON.stringify(responses), (key, value) =>
    key === 'UpdatedAt' ? undefined : value,
  );
}

test('a manager writes a backup that stock age opens, and a worker refuses', async () => {
  before = await objects(old);
  expect(await shoal(old, `backup -r ${recipient} ${file}`)).toMatchObject({ code: 0, err: '' });
  const plain = execFileSync('age', ['-d', '-i', keyFile, file]).toString('latin1');
  expect(plain).toMatch(
    /^shoal-backup 1\n\{"takenAt":"[^"]+","cluster":"\w{25}","revision":\d+\}\n/,
  );
  expect(plain).toContain('the password');
  const refused = await shoal(worker, `backup -r ${recipient} ${file}`);
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('not a swarm manager') });
});

test('a node in a swarm, a damaged backup and a newer one are refused, and nothing changes', async () => {
  expect((await restore(worker)).err).toContain('This node is already part of a swarm');
  expect((await worker.swarm()).LocalNodeState).toBe('active');
  const files = await readdir(fresh.dataRoot, { recursive: true });
  const plain = execFileSync('age', ['-d', '-i', keyFile, file]);
  const cases = [
    [plain.subarray(0, -20), 'the backup is truncated or damaged'],
    [Buffer.from(plain).fill('2', 13, 14), 'newer version of Shoal (format 2): upgrade this node'],
  ];
  for (const [input, message] of cases) {
    await writeFile(`${file}.bad`, execFileSync('age', ['-r', recipient], { input }));
    const refused = await restore(fresh, `${file}.bad`);
    expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(message) });
  }
  expect((await fresh.swarm()).LocalNodeState).toBe('inactive');
  expect(await readdir(fresh.dataRoot, { recursive: true })).toEqual(files);
});

test('a restore brings back every object, and fences the old manager', async () => {
  await old.ask('DELETE', '/services/removed');
  await run('later', 'node.hostname==worker');
  await worker.until('the removed service is gone', async () => !running(worker).removed);
  const { UnlockKey } = (await old.ask('GET', '/swarm/unlockkey')).json;

  const { code, out } = await restore(fresh);
  expect(code).toBe(0);
  expect(out).toContain('before their tasks move: worker\n');
  expect(out).toContain(`--managers ${fresh.address}\n`);
  expect(out).toContain(UnlockKey);
  const identity = await readFile(join(fresh.dataRoot, 'node', 'identity.json'), 'utf8');
  expect(identity).not.toContain('PRIVATE KEY');
  expect(await objects(fresh)).toEqual(before);
  await fresh.until("the old manager's task has moved", async () => 'control' in running(fresh));
  const nodes = [...(await fresh.nodes())].map(([name, { Spec, Status }]) =>
    [name, Spec.Role, Status.State].join(' '),
  );
  expect(nodes.toSorted()).toEqual([
    'fresh manager ready',
    'old worker down',
    'worker worker disconnected',
  ]);
  await old.until('it is fenced', async () =>
    (await old.swarm()).Error.includes('recovered without this manager'),
  );
});

test('a worker keeps the containers that the backup knows, and returns to its state', async () => {
  const { kept } = running(worker);
  await worker.end('SIGKILL');
  await worker.start({ '--managers': fresh.address });
  await expect
    .poll(() => running(worker), { timeout: 30_000 })
    .toEqual({ kept, removed: expect.any(String) });
  expect((await fresh.nodes()).get('worker').Status.State).toBe('ready');
});

test(
  'the restored log survives a restart, and a new manager gets it',
  { tags: ['long'] },
  async () => {
    const { UnlockKey } = (await fresh.ask('GET', '/swarm/unlockkey')).json;
    await fresh.end('SIGKILL');
    await fresh.start();
    await fresh.ask('POST', '/swarm/unlock', { UnlockKey });
    await fresh.until('it serves', async () => (await fresh.swarm()).ControlAvailable);
    await old.ask('POST', '/swarm/leave?force=1');
    const joined = await old.join([fresh.address], (await fresh.tokens()).Manager);
    expect(joined).toMatchObject({ status: 200 });
    expect(await objects(old)).toEqual(before);
  },
);
