// Restarts a real daemon under each kind of waiting command. The rows share one cluster, and run in order.
// Moves and restores of volumes need real engines: see test/e2e/volumes.
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { FakeVolumes } from '../../lib/fakes/engine/volumes.ts';
import { freePort } from '../../lib/sockets.ts';
import { restartUnder, waitNotice } from '../cli/lib/restart-under.ts';
import { launcher, runShoal } from '../cli/lib/run.ts';
import { MemberDaemon } from './lib/member-daemon.ts';

const [port, apiPort] = await Promise.all([freePort(), freePort()]);
const api = { '--api-addr': `127.0.0.91:${apiPort}` };
/** How long a container takes to start, end or stop. A command must begin to wait within this time, also on a busy machine. */
const stepMs = 2500;
let manager: MemberDaemon;
let worker: MemberDaemon;
let blank: MemberDaemon;
let variables: Record<string, Record<string, string>>;

const expand = (line: string) =>
  line.replaceAll('BLANK', blank.address).replaceAll('DIR', manager.directory);

async function shoal(line: string, daemon = manager): Promise<string> {
  const outcome = await runShoal(`unix://${daemon.socketPath}`, expand(line).split(' '));
  expect(outcome).toEqual({ ...outcome, code: 0 });
  return outcome.out;
}

const write = (name: string, text: string) =>
  writeFile(expand(`DIR/${name}`), text, { mode: 0o700 });

const deployBooks = () => shoal('deploy books -f DIR/db.yaml --yes');

/** Resolves once the removal holds the stack's lock and waits for the task to stop. */
function stopsTask() {
  const requests = worker.recordEngineRequests();
  return worker.until('a task stops', async () =>
    requests.some(({ url }) => /\/(stop|kill)/.test(url)),
  );
}

beforeAll(async () => {
  [manager, worker, blank] = await Promise.all(
    ['manager', 'worker', 'blank'].map((name, at) =>
      MemberDaemon.start(name, `127.0.0.${91 + at}:${port}`, launcher, at === 0 ? api : {}),
    ),
  );
  for (const { engine, directory } of [manager, worker, blank]) {
    engine.volumes = new FakeVolumes(`${directory}/volumes`);
    const program = { health: { afterMs: stepMs, status: 'healthy' } };
    engine.addImage({ reference: 'web:1', hasHealthcheck: true, program });
    engine.addImage({ reference: 'db:1', program: { stopMs: stepMs } });
    engine.addImage({ reference: 'job:1', program: { exitAfterMs: stepMs } });
    engine.addImage({
      reference: 'bad:1',
      hasHealthcheck: true,
      program: { exitAfterMs: stepMs, exitCode: 1 },
    });
  }
  await manager.init();
  await worker.join([manager.address], (await manager.tokens()).Worker);
  await mkdir(expand('DIR/backups'));
  await write('password', 'master');
  await write('ca.pem', await shoal('ca'));
  await write('compose.yaml', 'services: { app: { image: "web:1", network_mode: host } }');
  await write(
    'db.yaml',
    '{ services: { db: { image: "db:1", network_mode: host, volumes: ["data:/data"], deploy: { placement: { constraints: [node.role==worker] } } } }, volumes: { data: {} } }',
  );
  // This `ssh` runs the remote command on this machine.
  await write(
    'ssh',
    `#!/bin/sh\n[ "$1" != -G ] || exit\nfor last; do :; done\nPATH=${dirname(launcher)}:$PATH exec sh -c "$last"\n`,
  );
  const SHOAL_TOKEN = (await shoal('token create ci --role admin')).trim();
  variables = {
    tls: {
      SHOAL_HOST: `tcp://${api['--api-addr']}`,
      SHOAL_TOKEN,
      SHOAL_CA_FILE: expand('DIR/ca.pem'),
    },
    ssh: { SHOAL_HOST: `ssh://manager${manager.socketPath}`, SHOAL_SSH: expand('DIR/ssh') },
  };
  await shoal('service create -d --name once --mode replicated-job job:1');
}, 60_000);

afterAll(async () => {
  // Leave the swarm, so that the proxy process exits.
  for (const daemon of [worker, manager, blank]) {
    await daemon.ask('POST', '/swarm/leave?force=1').catch(() => undefined);
    await daemon[Symbol.asyncDispose]();
  }
}, 60_000);

test.each([
  {
    line: 'service create --name web --update-monitor 500ms web:1',
    waits: /overall/,
    says: 'web converged',
    signal: 'SIGTERM',
  },
  { line: 'service scale web=2', over: 'tls', waits: /overall/, says: '2 out of 2' },
  {
    line: 'service update --image bad:1 --update-failure-action rollback web',
    over: 'ssh',
    waits: /overall/,
    says: 'was rolled back',
    code: 3,
  },
  { line: 'job run once', waits: /started/, says: 'job complete' },
  { line: 'node drain --wait worker', waits: /web/, says: 'worker is drained\n' },
  {
    before: () => shoal('node update --availability active worker'),
    line: 'rebalance',
    waits: /web/,
    says: '1 of 1 task moved',
  },
  {
    line: 'deploy shop -f DIR/compose.yaml --yes --verbose',
    waits: /^app: /m,
    says: 'release 1 of shop succeeded',
  },
  ...['SIGKILL', 'SIGTERM'].map((signal) => ({
    before: deployBooks,
    line: 'stack rm --volumes --yes books',
    waits: stopsTask,
    says: 'removed service db\nremoved volume books_data\n',
    signal,
    after: async () => expect(await readdir(`${worker.directory}/volumes`)).toEqual([]),
  })),
  { line: 'ca --rotate', waits: /nodes/, says: 'BEGIN CERTIFICATE' },
  {
    before: () => shoal('volume repository set DIR/backups --password-file DIR/password'),
    line: 'backup --now',
    waits: /backing up/,
    says: 'Stored snapshot',
  },
  { line: 'volume verify --cluster', waits: /Checking/, says: 'is intact' },
  { line: 'volume repair --cluster', waits: /Checking/, says: 'no known damage' },
  {
    before: () => Promise.all([worker, manager].map((one) => shoal('leave --force', one))),
    line: 'restore --from DIR/backups --password-file DIR/password --yes --nodes 1 --listen-addr BLANK --advertise-addr BLANK',
    isBlank: true,
    waits: /state: restored/,
    says: 'All services run',
  },
])(
  '$line',
  { timeout: 80_000 },
  async ({ before, after, line, over, waits, says, code = 0, signal = 'SIGKILL', isBlank }) => {
    await before?.();
    const daemon = isBlank ? blank : manager;
    const outcome = await restartUnder({
      host: `unix://${daemon.socketPath}`,
      line: expand(line),
      waits,
      variables: variables[over],
      stop: () => daemon.end(signal),
      start: () => daemon.start(isBlank ? {} : api),
    });
    expect(outcome.out + outcome.err).toContain(says);
    expect(outcome.err.split(waitNotice)).toHaveLength(2);
    expect(outcome.code).toBe(code);
    await after?.();
  },
);
