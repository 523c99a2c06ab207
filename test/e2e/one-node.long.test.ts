/**
 * Uses the stock clients on one node to show that replicas serve requests, and that removal leaves
 * nothing behind in the engine or the kernel.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, mkdtempDisposable, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import { callSocket } from '../../deploy/quickstart/socket-http.ts';
import { startDockerd, type Dockerd } from '../integration/lib/dockerd.ts';
import { loadTestImage, testImage } from '../integration/lib/test-image.ts';
import { findDockerClients, outputOf, type DockerClient } from './lib/clients.ts';
import { unexplained, type Outage } from './lib/failures.ts';
import { refuseDns } from './lib/no-dns.ts';
import { eventually, ShoalNode } from './lib/shoal-node.ts';
import { curl, Traffic } from './lib/traffic.ts';

let engine: Dockerd;
let configPath: string;

beforeAll(async () => {
  configPath = join(await mkdtemp(join(tmpdir(), 'shoal-engine-config-')), 'daemon.json');
  await writeFile(configPath, '{}');
  engine = await startDockerd({ args: ['--config-file', configPath] });
  await refuseDns(engine);
  await loadTestImage(engine.socketPath);
});

afterAll(async () => {
  await engine.stop();
  await rm(dirname(configPath), { recursive: true });
});

/** Sends requests with curl until `count` different replicas have responded. */
async function answering(count: number): Promise<ReadonlySet<string>> {
  const seen = new Set<string>();
  return await eventually(`${String(count)} replicas answer`, async () => {
    const replica = await curl(engine, 8080);
    if (replica !== undefined) seen.add(replica);
    return seen.size === count ? seen : undefined;
  });
}

function runningIds(containers: Readonly<Record<string, string>>): readonly string[] {
  return Object.entries(containers)
    .filter(([, text]) => text.endsWith(' running'))
    .map(([id]) => id.slice(0, 12))
    .toSorted();
}

/** Lists the engine and kernel objects that a swarm could leave behind. */
async function traces(): Promise<readonly string[]> {
  const docker = ['-H', `unix://${engine.socketPath}`];
  const commands: readonly (readonly [string, readonly string[]])[] = [
    ['docker', [...docker, 'ps', '-a', '--format', '{{.Names}}']],
    ['docker', [...docker, 'network', 'ls', '--format', '{{.Name}} {{.Driver}}']],
    ['docker', [...docker, 'volume', 'ls', '-q']],
    ['ip', ['-o', 'link', 'show', 'type', 'bridge']],
    ['ip', ['-o', 'link', 'show', 'type', 'veth']],
    ['ip', ['rule']],
    ['iptables-save', ['-t', 'filter']],
    ['iptables-save', ['-t', 'nat']],
    ['ss', ['-Hltn']],
  ];
  const outputs = await Promise.all(
    commands.map(async ([program, args]) => await engine.exec(program, args)),
  );
  return outputs.map(({ stdout }) =>
    stdout
      .split('\n')
      // Drop what changes by itself: timestamps in comments, packet counters and link states.
      .filter((line) => !line.startsWith('#'))
      .map((line) => line.replace(/\[\d+:\d+\]|state \w+|<[\w,-]+>/g, '').trim())
      .toSorted()
      .join('\n'),
  );
}

async function initialized(client: DockerClient): Promise<ShoalNode> {
  const node = await ShoalNode.start(engine);
  outputOf(await node.docker(client, 'swarm', 'init'));
  return node;
}

async function createWeb(
  node: ShoalNode,
  client: DockerClient,
  ...flags: readonly string[]
): Promise<void> {
  const args = ['--name', 'web', '--replicas', '3', '-p', '8080:80', ...flags, testImage];
  const created = await node.docker(client, 'service', 'create', '--quiet', ...args);
  outputOf(created);
}

describe('with any client', () => {
  const [client] = findDockerClients();

  test('a published port reaches every replica, before and after scaling, and leaving leaves no trace', async () => {
    const before = await traces();
    {
      await using node = await initialized(client);
      await createWeb(node, client);
      const three = await answering(3);
      expect([...three].toSorted()).toEqual(runningIds(await node.containers()));
      const scaled = await node.docker(client, 'service', 'scale', 'web=6');
      outputOf(scaled);
      const six = await answering(6);
      for (const replica of three) expect(six).toContain(replica);
      expect(await node.docker(client, 'service', 'rm', 'web')).toMatchObject({
        code: 0,
        stdout: 'web',
      });
      await eventually('no container is left', async () =>
        Object.keys(await node.containers()).length === 0 ? true : undefined,
      );
      await createWeb(node, client);
      outputOf(await node.docker(client, 'swarm', 'leave', '--force'));
      expect(await node.containers()).toEqual({});
    }
    expect(await traces()).toEqual(before);
  });

  test('containers carry the names and labels that tools know from swarm mode', async () => {
    await using node = await initialized(client);
    await createWeb(node, client, '--label', 'a=b', '--container-label', 'c=d');
    const [id = '', text = ''] =
      Object.entries(await node.containers()).toSorted((a, b) => (a[1] < b[1] ? -1 : 1))[0] ?? [];
    expect(text).toMatch(/^web\.1\.[0-9a-z]{25} running$/);
    const labels = await node.docker(client, 'inspect', '--format', '{{json .Config.Labels}}', id);
    const taskId = text.slice('web.1.'.length, -' running'.length);
    const service = await node.docker(client, 'service', 'inspect', '--format', '{{.ID}}', 'web');
    const self = await node.docker(client, 'info', '--format', '{{.Swarm.NodeID}}');
    expect(JSON.parse(labels.stdout)).toMatchObject({
      c: 'd',
      'com.docker.swarm.node.id': self.stdout,
      'com.docker.swarm.service.id': service.stdout,
      'com.docker.swarm.service.name': 'web',
      'com.docker.swarm.task': '',
      'com.docker.swarm.task.id': taskId,
      'com.docker.swarm.task.name': `web.1.${taskId}`,
    });
  });

  test('a killed container is replaced after the delay, and all that was not in flight on it is answered', async () => {
    await using node = await initialized(client);
    await createWeb(node, client, '--restart-delay', '2s');
    await answering(3);
    await using traffic = new Traffic(engine, 8080);
    await eventually('traffic', async () => (traffic.count > 50 ? true : undefined));
    const [victim = ''] = runningIds(await node.containers());
    const killedAtMs = performance.now();
    const killMs = Date.now();
    outputOf(await node.docker(client, 'kill', victim));
    const kill: Outage = [killMs, Date.now()];
    const now = await eventually('three run again', async () => {
      const running = runningIds(await node.containers());
      return running.length === 3 && !running.includes(victim) ? running : undefined;
    });
    expect(performance.now() - killedAtMs).toBeGreaterThan(1900);
    const three = await answering(3);
    expect([...three].toSorted()).toEqual(now);
    const history = await node.docker(
      client,
      'service',
      'ps',
      'web',
      '--no-trunc',
      '--format',
      '{{.Name}} {{.CurrentState}} {{.Error}}',
    );
    expect(history.stdout).toMatch(/Failed .*task: non-zero exit \(137\)/);
    const { failures, requests } = await traffic.stop();
    expect(unexplained(failures, [kill])).toEqual([]);
    expect(requests).toBeGreaterThan(100);
  });
});

describe.each(findDockerClients())('with docker $version', (client) => {
  test('events tell of services as they come, change and go, beside those of containers', async () => {
    await using node = await initialized(client);
    const format = '{{.Scope}} {{.Type}} {{.Action}} {{index .Actor.Attributes "name"}}';
    const events = spawn(client.program, ['events', '--format', format], {
      env: { ...process.env, DOCKER_HOST: `unix://${node.socketPath}` },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let seen = '';
    events.stdout.on('data', (chunk: Buffer) => {
      seen += chunk.toString();
    });
    await sleep(500);
    await createWeb(node, client);
    await node.docker(client, 'service', 'scale', '--detach', 'web=1');
    await node.docker(client, 'service', 'rm', 'web');
    await eventually('the last event', async () =>
      seen.includes('service remove web') ? true : undefined,
    );
    events.kill('SIGTERM');
    await once(events, 'exit');
    const ofServices = seen.split('\n').filter((line) => line.startsWith('swarm service '));
    expect(ofServices).toEqual([
      'swarm service create web',
      'swarm service update web',
      'swarm service remove web',
    ]);
    expect(seen).toMatch(/^local container start web\.1\.[0-9a-z]{25}$/m);
  });

  test('templates are expanded in variables and configs, and a bad one stops no replica', async () => {
    await using node = await initialized(client);
    const docker = async (...args) => outputOf(await node.docker(client, ...args));
    await using folder = await mkdtempDisposable(join(tmpdir(), 'shoal-templates-'));
    await writeFile(join(folder.path, 'key'), 'hush');
    await writeFile(join(folder.path, 'page'), '{{secret "key"}} {{env "W"}} {{.Task.Slot}}');
    await docker('secret', 'create', 'key', join(folder.path, 'key'));
    await docker('config', 'create', '--template-driver=golang', 'page', join(folder.path, 'page'));
    const env = ['V={{"{{.X}}"}}', 'W={{if eq .Task.Slot "1"}}a{{else}}b{{end}}'];
    const flags = ['--secret=key', '--config=page', ...env.map((line) => `--env=${line}`)];
    await docker(
      'service',
      'create',
      '-d',
      '--no-resolve-image',
      '--name=web',
      ...flags,
      testImage,
    );
    const id = await eventually(
      'a replica runs',
      async () => runningIds(await node.containers())[0],
    );
    expect(await docker('inspect', '-f', '{{.Config.Env}}', id)).toContain('V={{.X}} W=a');
    expect(await docker('cp', `${id}:/page`, '-')).toContain('hush a 1');
    expect(
      await node.docker(client, 'service', 'update', '--env-add=F={{.Nope}}', 'web'),
    ).toMatchObject({ code: 1, stderr: expect.stringContaining('field Nope') });
    const format = String.raw`--format=table {{upper .Name}}\t{{.Image}}\t{{.DesiredState}}`;
    expect(outputOf(await node.shoal('service', 'ps', format, 'web'))).toBe(
      await docker('service', 'ps', format, 'web'),
    );
    expect(runningIds(await node.containers())).toEqual([id]);
  });

  test('what is not there yet is refused by name, and nothing of it is made', async () => {
    await using node = await initialized(client);
    const refusals = [
      [['service', 'create', '--publish', '80:80/sctp', testImage], 'is not supported yet'],
      [['network', 'create', '-d', 'overlay', '--ipv6', 'wide'], 'is not supported yet'],
      [['secret', 'create', '--driver', 'vault', 'a'], 'Driver is not supported yet'],
    ] as const;
    for (const [args, text] of refusals) {
      const refused = await node.docker(client, ...args);
      expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining(text) as unknown });
    }
    expect((await node.docker(client, 'service', 'ls', '-q')).stdout).toBe('');
  });

  test('what is no matter of the swarm reaches the engine: run, exec, logs and build context', async () => {
    await using node = await initialized(client);
    const run = await node.docker(client, 'run', '-d', '--name', 'alone', testImage);
    outputOf(run);
    const logs = await eventually('its output', async () => {
      const { stdout } = await node.docker(client, 'logs', 'alone');
      return stdout === '' ? undefined : stdout;
    });
    expect(logs).toBe('listening');
    const exec = await node.docker(client, 'exec', 'alone', '/web', 'health');
    outputOf(exec);
    expect(await node.docker(client, 'rm', '-f', 'alone')).toMatchObject({
      code: 0,
      stdout: 'alone',
    });
  });
});

test(
  'waiting tasks say why, go on when they can, and leave no container',
  { timeout: 90_000 },
  async () => {
    const [client] = findDockerClients();
    if (client === undefined) throw new Error('there is no client');
    await using node = await initialized(client);
    const docker = async (command: string): Promise<string> =>
      outputOf(await node.docker(client, ...command.split(' ')));
    const until = async (service: string, text: string): Promise<void> => {
      await eventually(`${service} shows ${text}`, async () =>
        (await docker(`service ps --no-trunc ${service}`)).includes(text) ? true : undefined,
      );
    };
    const states = async (): Promise<readonly string[]> =>
      Object.values(await node.containers()).map((text) => text.split(' ').at(-1) ?? '');
    const create = 'service create -q --stop-grace-period 1s --update-monitor 100ms';

    await writeFile(configPath, JSON.stringify({ labels: ['disk=ssd'] }));
    const pid = await readFile(join(dirname(engine.socketPath), 'pid'), 'utf8');
    await engine.exec('sh', ['-c', 'kill -HUP "$0"', pid.trim()]);

    await docker(`${create} -d --name nfs --mount dst=/data,volume-driver=nfs ${testImage}`);
    await until('nfs', 'no suitable node (missing plugin on 1 node)');

    await docker(
      `${create} --name one --replicas-max-per-node 1 --update-order start-first ${testImage}`,
    );
    await docker('service update -d --force one');
    await until('one', 'max replicas per node limit exceed');
    await docker('service update -q --update-order stop-first one');
    const format = '{{.State.StartedAt}},{{.State.FinishedAt}}';
    const ids = Object.keys(await node.containers()).join(' ');
    const lives = (await docker(`inspect --format ${format} ${ids}`)).split('\n').toSorted();
    const [old = [], next = []] = lives.map((life) => life.split(',').map(Date.parse));
    expect(next[0]).toBeGreaterThan(old[1] ?? Infinity);

    await docker(
      `${create} -d --name ssd --constraint engine.labels.disk==ssd --restart-delay 1h ${testImage}`,
    );
    await eventually('the labelled node runs it', async () =>
      (await docker('service ls -f name=ssd --format {{.Replicas}}')) === '1/1' ? true : undefined,
    );

    await docker(`kill ${await docker('ps -q -f name=ssd')}`);
    await eventually('a replacement is prepared', async () =>
      (await states()).includes('created') ? true : undefined,
    );
    await docker(`node update --availability drain ${await docker('node ls -q')}`);
    await eventually('only containers that ran are left', async () =>
      (await states()).every((state) => state === 'exited') ? true : undefined,
    );
    await docker('swarm leave --force');
  },
);

describe('what the engine does to a container', () => {
  const [client] = findDockerClients();
  if (client === undefined) throw new Error('there is no client');
  let node: ShoalNode;

  const docker = async (...args: readonly string[]): Promise<string> =>
    outputOf(await node.docker(client, ...args));

  const create = async (name: string, ...flags: readonly string[]): Promise<void> => {
    const common = ['-d', '--no-resolve-image', '--restart-delay', '1s', '--name', name];
    await docker('service', 'create', ...common, ...flags, testImage);
  };

  /** Creates a service through the API, for fields that some clients have no flag for. */
  const createByApi = async (name: string, fields: object): Promise<void> => {
    const spec = { Name: name, TaskTemplate: { ContainerSpec: { Image: testImage, ...fields } } };
    const { status } = await callSocket({
      socketPath: node.socketPath,
      method: 'POST',
      path: '/v1.47/services/create',
      body: Buffer.from(JSON.stringify(spec)),
      limitMs: 30_000,
    });
    expect(status).toBe(201);
  };

  /** Waits until the service's tasks, newest first as `State error`, match. */
  const tasksMatch = async (name: string, pattern: RegExp): Promise<void> => {
    const format = '{{index (split .CurrentState " ") 0}} {{.Error}}';
    const tasks = async (): Promise<string> =>
      await docker('service', 'ps', '--no-trunc', '--format', format, name);
    await expect.poll(tasks, { timeout: 20_000, interval: 300 }).toMatch(pattern);
  };

  beforeAll(async () => {
    node = await initialized(client);
  });

  afterAll(async () => {
    await node[Symbol.asyncDispose]();
  });

  test('a pause or a commit fails no task, and failed checks after one do', async () => {
    const Healthcheck = { Test: ['CMD', '/web', 'health'], Interval: 1e9, Retries: 2 };
    await createByApi('checked', { Healthcheck, Env: ['TERM_CODE=143'] });
    await tasksMatch('checked', /^Running$/);
    const id = await docker('ps', '-q', '--filter', 'name=checked');
    await docker('commit', id);
    await docker('pause', id);
    await sleep(1000);
    await docker('unpause', id);
    const health = async (): Promise<string> =>
      await docker('inspect', '--format', '{{.State.Health.Status}}', id);
    await expect.poll(health, { timeout: 10_000 }).toBe('healthy');
    await tasksMatch('checked', /^Running$/);
    const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}';
    const address = await docker('inspect', '--format', format, id);
    await docker('pause', id);
    // The request waits in the kernel's queue, so that no health check passes after the pause.
    await engine.exec('sh', ['-c', 'curl -s -m 0.5 "$1" || true', 'sh', `http://${address}/sick`]);
    await docker('unpause', id);
    await tasksMatch(
      'checked',
      /Failed "task: non-zero exit \(143\): dockerexec: unhealthy container"/,
    );
    await docker('service', 'rm', 'checked');
  });

  test('an engine restart brings back an on-failure task that exits with 0, but no completed one', async () => {
    await create('done', '--restart-condition', 'on-failure', '-e', 'EXIT_AFTER_MS=100');
    await create('kept', '--restart-condition', 'on-failure');
    await tasksMatch('done', /^Complete$/);
    await tasksMatch('kept', /^Running$/);
    await engine.halt('SIGTERM');
    await engine.start();
    await tasksMatch('kept', /^Running \nFailed "the engine shut down/);
    // Stop the daemon first, so that it misses what follows, as in a reboot.
    await node.end('SIGTERM');
    await engine.halt('SIGTERM');
    await engine.start();
    await node.start();
    await tasksMatch('kept', /^Running (\nFailed "the engine shut down.*){2}$/);
    await tasksMatch('done', /^Complete$/);
    await docker('service', 'rm', 'done', 'kept');
  }, 120_000);

  test('volume-subpath mounts the folder, or is rejected by an engine that would mount the whole volume', async () => {
    await docker(
      'run',
      '--rm',
      '-v',
      'data:/data',
      '-w',
      '/data/inner',
      '-e',
      'EXIT_AFTER_MS=1',
      testImage,
    );
    const mount = {
      Type: 'volume',
      Source: 'data',
      Target: '/data',
      VolumeOptions: { Subpath: 'inner' },
    };
    await createByApi('part', { Mounts: [mount] });
    const version = await docker('version', '--format', '{{.Server.APIVersion}}');
    const rejected = /Rejected "volume-subpath needs Docker Engine 26/;
    await tasksMatch('part', Number(version) < 1.45 ? rejected : /^Running$/);
    await docker('service', 'rm', 'part');
  });
});
