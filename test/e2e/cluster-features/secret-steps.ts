import { runLine } from '../lib/shell-service.ts';
import { createHash } from 'node:crypto';

import { expect, test } from 'vitest';

import { limits } from '../../../common/pure/limits.ts';
import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { secretsFolder } from '../../integration/lib/dockerd.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';

const password = 'correct-horse-battery-staple';
const login = Buffer.from('{"username":"ann","password":"registry-hunter2"}').toString('base64');
const hidden = [password, Buffer.from(password).toString('base64'), login, 'registry-hunter2'];
/** A config of the maximum size. The container runs it as its program. */
const script = '#!/bin/sh\nexec sleep 600\n'.padEnd(limits.configBytes - 1, '#');

/** Runs the service `vault` on the worker, with a secret, a config and registry credentials. */
export function secretSteps(cluster: Cluster): void {
  test('reach a read-only container with owner and mode, on tmpfs, and no other node', async () => {
    const { bed, swarm } = cluster;
    const worker = bed.host(4);
    await loadBusyboxImage(worker.engine.socketPath);
    const leader = await swarm.agreedLeader();
    await createVault(swarm.managers.find((host) => host !== leader) ?? leader);
    const inside =
      'cat /run/secrets/db/key; echo; md5sum /run.sh; busybox stat -c "%u:%g %a" /run/secrets/db/key';
    const md5 = createHash('md5').update(script).digest('hex');
    expect(await runIn(worker, inside)).toBe(`${password}\n${md5}  /run.sh\n7:8 400`);
    await expect(runIn(worker, 'echo x >/run/secrets/db/key')).rejects.toThrow(/read-only/i);
    const [path = '', ...others] = await filesWith(worker, [password], secretsFolder);
    expect(others).toEqual([]);
    expect((await worker.engine.exec('stat', ['-f', '-c', '%T', path])).stdout).toBe('tmpfs\n');
    for (const host of swarm.managers) expect(await taskFiles(host)).toEqual([]);
  });

  test('stay in the container while the daemon restarts', async () => {
    const worker = cluster.bed.host(4);
    const container = await running(worker);
    await worker.kill();
    await worker.startDaemon();
    await cluster.swarm.settled();
    expect(await running(worker)).toBe(container);
    expect(await runIn(worker, 'cat /run/secrets/db/key')).toBe(password);
  });

  test('come again after a reboot; the engine creates nothing in place of a missing file', async () => {
    const worker = cluster.bed.host(4);
    const old = await running(worker);
    await worker.powerOff();
    await worker.engine.start();
    try {
      expect((await worker.dockerOfEngine('start', old)).code).not.toBe(0);
      expect((await worker.engine.exec('ls', ['-A', secretsFolder])).stdout).toBe('');
    } finally {
      await worker.startDaemon();
    }
    expect(await runIn(worker, 'cat /run/secrets/db/key')).toBe(password);
    outputOf(await worker.dockerOfEngine('cp', `${old}:/etc/hostname`, '-'));
  });

  test('leave empty files when their task has ended, so that docker cp works', async () => {
    await copyFromEnded(cluster);
  });

  test('are in no file, log or answer, and neither are the credentials', async () => {
    await expectHidden(cluster);
  });

  test('go with their tmpfs when the node leaves the swarm', async () => {
    await leaveAndJoin(cluster);
  });

  test('leave nothing when they are removed', async () => {
    const { bed, swarm } = cluster;
    for (const noun of ['service', 'secret', 'config'])
      await swarm.must(bed.host(1), noun, 'rm', 'vault');
    await eventually(
      'the worker has no files',
      async () => ((await taskFiles(bed.host(4))).length === 0 ? true : undefined),
      60_000,
    );
  });
}

async function createVault(via: Host): Promise<void> {
  const create = async (kind: string, data: string) => {
    const body = { Name: 'vault', Data: Buffer.from(data).toString('base64') };
    const answer = await via.api('POST', `/${kind}s/create`, body);
    expect(answer).toMatchObject({ status: 201 });
    return (JSON.parse(answer.text) as { ID: string }).ID;
  };
  const secret = { SecretID: await create('secret', password), SecretName: 'vault' };
  const config = { ConfigID: await create('config', script), ConfigName: 'vault' };
  const TaskTemplate = {
    ContainerSpec: {
      Image: busyboxImage,
      Command: ['/run.sh'],
      ReadOnly: true,
      StopGracePeriod: 1,
      Secrets: [{ ...secret, File: { Name: 'db/key', UID: '7', GID: '8', Mode: 0o400 } }],
      Configs: [{ ...config, File: { Name: 'run.sh', UID: '0', GID: '0', Mode: 0o555 } }],
    },
    Placement: { Constraints: ['node.role==worker'] },
    RestartPolicy: { Delay: 100_000_000 },
  };
  const headers = ['-H', `X-Registry-Auth: ${login}`, '-H', 'Content-Type: application/json'];
  const request = [
    '-d',
    JSON.stringify({ Name: 'vault', TaskTemplate }),
    'http://localhost/v1.41/services/create',
  ];
  outputOf(
    await runCommand(
      [
        'curl',
        '-sS',
        '--fail-with-body',
        '--unix-socket',
        via.node.socketPath,
        ...headers,
        ...request,
      ],
      {},
    ),
  );
}

async function copyFromEnded({ bed }: Cluster): Promise<void> {
  const manager = bed.host(1);
  const worker = bed.host(4);
  const old = await running(worker);
  const name = outputOf(await worker.dockerOfEngine('inspect', '-f', '{{.Name}}', old)).slice(1);
  outputOf(await worker.dockerOfEngine('kill', old));
  await eventually('another task runs', async () => (await running(worker)) !== old || undefined);
  expect(await filesWith(worker, [password], secretsFolder)).toHaveLength(1);
  for (const via of [worker, manager]) {
    const copy = `docker cp ${name}:/etc/hostname name; docker cp ${name}:/run/secrets/db/key key`;
    const { stdout, stderr } = await runLine(via, `${copy}; cat name key; rm -f name key`);
    expect(stdout + stderr).toBe(old.slice(0, 12));
  }
}

async function expectHidden({ bed }: Cluster): Promise<void> {
  const via = bed.host(1);
  await via.mustDocker('service', 'update', '--detach', '--label-add', 'a=b', 'vault');
  const until = Math.floor(Date.now() / 1000);
  const paths = [
    '/secrets',
    '/secrets/vault',
    '/services',
    '/services/vault',
    '/tasks',
    `/events?since=0&until=${until}`,
  ];
  const answers = JSON.stringify(await Promise.all(paths.map((path) => via.api('GET', path))));
  expect(answers).toContain('PreviousSpec');
  for (const text of hidden) expect(answers).not.toContain(text);
  // Control check: the file search does find text that is stored unencrypted.
  expect(await filesWith(bed.host(4), ['db/key'], bed.host(4).node.dataRoot)).toHaveLength(1);
  for (const host of bed.hosts) {
    const { dataRoot, logPath } = host.node;
    expect(await filesWith(host, hidden, dataRoot, logPath, host.engine.logPath)).toEqual([]);
  }
}

async function leaveAndJoin({ bed, swarm }: Cluster): Promise<void> {
  const manager = bed.host(1);
  const worker = bed.host(4);
  expect(await taskFiles(worker)).not.toEqual([]);
  await worker.mustDocker('swarm', 'leave');
  expect((await worker.engine.exec('ls', ['-A', secretsFolder])).stdout).toBe('');
  await swarm.must(manager, 'node', 'rm', '--force', worker.name);
  await swarm.join(worker, 'worker', manager);
  await swarm.settled();
  await running(worker);
}

/** The id of the task's container, once it runs. */
async function running(host: Host): Promise<string> {
  return await eventually(
    'vault runs',
    async () =>
      (await host.containers()).find(
        ({ name, isRunning }) => isRunning && name.startsWith('vault.'),
      )?.id,
    60_000,
  );
}

async function runIn(host: Host, command: string): Promise<string> {
  return outputOf(await host.dockerOfEngine('exec', await running(host), 'sh', '-ec', command));
}

async function taskFiles(host: Host): Promise<string[]> {
  return lines((await host.engine.exec('find', [secretsFolder, '-mindepth', '2'])).stdout);
}

/** The files at or below `paths` that hold any of `texts`. */
async function filesWith(
  host: Host,
  texts: readonly string[],
  ...paths: readonly string[]
): Promise<string[]> {
  const patterns = texts.flatMap((text) => ['-e', text]);
  const found = await runCommand(
    [...host.engine.inside, 'grep', '-rlF', ...patterns, ...paths],
    {},
  );
  expect(found.stderr).toBe('');
  return lines(found.stdout);
}

function lines(text: string): string[] {
  return text.split('\n').filter((line) => line !== '');
}
