// Good versions that are slow or unlucky, and commands whose client is killed. The steps mostly wait, so they run side by side.
import { spawn } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import { hangEngine } from '../../integration/testbed/slow-host.ts';
import type { SlowCluster } from './cluster.ts';

const soon = { timeout: 120_000, interval: 1000 };
const stopFirst = { update_config: { order: 'stop-first' } };
const serve = 'echo up > /index.html; busybox httpd -p 80';
const routed = (name: string) => ({
  labels: { 'shoal.http.host': `${name}.test`, 'shoal.http.port': '80' },
});

function toolsOf(cluster: SlowCluster) {
  const registry = () => cluster.bed.image.split('/')[0];
  const engine = async (host: number, line: string) =>
    outputOf(await cluster.bed.host(host).dockerOfEngine(...line.split(' ')));

  /** A service on n2 that runs `script`, and then needs `stopSeconds` to stop. */
  const service = (script: string, { stopSeconds = 0, deploy = {}, ...more } = {}) => ({
    image: `${registry()}/shell`,
    entrypoint: [
      'sh',
      '-c',
      `trap 'sleep ${stopSeconds}; exit 0' TERM; ${script}; sleep 9999 & wait`,
    ],
    deploy: { placement: { constraints: ['node.hostname==n2'] }, ...deploy },
    ...more,
  });

  function project(name: string) {
    const { node } = cluster.bed.host(2);
    const file = join(node.directory, `${name}.yaml`);
    const variables = { SHOAL_HOST: `unix://${node.socketPath}`, COMPOSE_FILE: file };
    const shoal = async (line: string) => {
      const startMs = Date.now();
      const { code, stdout, stderr } = await runCommand(
        [node.program, ...line.split(' ')],
        variables,
        1_000_000,
      );
      const result = { code, text: stdout + stderr, seconds: (Date.now() - startMs) / 1000 };
      console.log(`${name}$ shoal ${line} (${result.seconds} s)\n${result.text}`);
      return result;
    };
    return {
      shoal,
      containers: () => engine(2, `ps -q -f name=${name}_`),
      deploy: async (services: object, flags = '') => {
        await writeFile(file, JSON.stringify({ name, services, volumes: { data: {} } }));
        return await shoal(`deploy --yes${flags}`);
      },
      /** Kills the client once `until` has resolved. */
      vanish: async (line: string, until: () => Promise<unknown>) => {
        const child = spawn(node.program, line.split(' '), {
          env: { ...process.env, ...variables },
          stdio: 'ignore',
        });
        await until().finally(() => child.kill('SIGKILL'));
      },
      [Symbol.asyncDispose]: async () => {
        await shoal(`stack rm --volumes --yes ${name}`);
      },
    };
  }

  return { registry, engine, service, project };
}

export function patienceSteps(cluster: SlowCluster): void {
  const { registry, engine } = toolsOf(cluster);
  describe('patience', { concurrent: true, timeout: 1_200_000 }, () => {
    beforeAll(async () => {
      await loadBusyboxImage(cluster.bed.host(1).engine.socketPath);
      await engine(1, `tag ${busyboxImage} ${registry()}/shell`);
      await engine(
        1,
        `run --name big --entrypoint dd ${busyboxImage} if=/dev/urandom of=/big bs=1000 count=1300`,
      );
      await engine(1, `commit big ${registry()}/big`);
      await engine(1, 'rm big');
      for (const name of ['shell', 'big']) await engine(1, `push ${registry()}/${name}`);
    });

    deadlineSteps(cluster);
    intentSteps(cluster);
    startSteps(cluster);
  });
}

function deadlineSteps(cluster: SlowCluster): void {
  const { registry, service, project } = toolsOf(cluster);

  test('outlasts the deadline for a grace period', async ({ expect }) => {
    await using stack = project('queue');
    const more = { stop_grace_period: '2h', deploy: stopFirst };
    await stack.deploy({ worker: service(':', { ...more, stopSeconds: 660 }) });
    const next = { worker: service(':', more) };
    expect((await stack.deploy(next, ' --plan --timeout 5m')).text).toContain('7200 s to stop');
    const { code, text, seconds } = await stack.deploy(next);
    expect([code, seconds > 660]).toEqual([0, true]);
    expect(text).toContain('waiting for its old task to stop');
  });

  test('outlasts the deadline for a pull that advances', async ({ expect }) => {
    await using stack = project('pull');
    const [program, ...inside] = cluster.bed.host(2).engine.inside;
    using _link = spawn(program, [
      ...inside,
      process.execPath,
      join(import.meta.dirname, 'slow-link.ts'),
      registry(),
    ]);
    await stack.deploy({ app: service(':') });
    const { code, seconds } = await stack.deploy({
      app: service(':', { image: '127.0.0.1:5999/big' }),
    });
    expect([code, seconds > 630]).toEqual([0, true]);
  });
}

function intentSteps(cluster: SlowCluster): void {
  const { engine, service, project } = toolsOf(cluster);

  test('finishes the commands of a killed client', async ({ expect }) => {
    await using stack = project('verbs');
    const slow = { stopSeconds: 8, stop_grace_period: '1m' };
    const services = {
      db: service('echo started', { ...slow, volumes: ['data:/data'] }),
      web: service('echo started', { ...slow, depends_on: ['db'] }),
    };
    const listed = (filter: string) =>
      cluster.bed.host(1).mustDocker('service', 'ls', '-q', '-f', filter);
    const firstStop = () => expect.poll(() => listed('label=shoal.stopped'), soon).not.toBe('');
    const removal = () => expect.poll(() => listed('name=verbs_'), soon).toBe('');
    await stack.deploy(services);
    const ids = (await stack.containers()).split('\n');
    await stack.vanish('compose restart', firstStop);
    for (const id of ids)
      await expect.poll(() => engine(2, `logs ${id}`), soon).toBe('started\nstarted');
    await stack.vanish('compose stop', firstStop);
    await expect.poll(() => stack.containers(), soon).toBe('');
    for (const verb of ['start', 'restart -t 0', 'up -d --force-recreate'])
      expect((await stack.shoal(`compose ${verb}`)).code).toBe(0);
    await expect.poll(() => stack.containers(), soon).not.toMatch(new RegExp(ids.join('|')));
    await stack.vanish('compose down -v --yes', firstStop);
    await removal();
    expect((await stack.shoal('status')).text).toContain('the volumes were kept');
    expect((await stack.deploy(services)).code).toBe(0);
    await stack.vanish('stack rm --volumes --yes verbs', removal);
    await expect.poll(() => engine(2, 'volume ls -q'), soon).not.toContain('verbs_data');
  });

  test('leaves a singleton alone, and forgets a reverted failure', async ({ expect }) => {
    await using stack = project('bot');
    const bot = (version: number, deploy = {}) => ({
      // The lock is a port of the host.
      bot: service(`: ${version}; sleep 2; busybox httpd -p 127.0.0.1:8181 || exit 9`, {
        deploy: { update_config: { order: 'start-first' }, ...deploy },
        network_mode: 'host',
        restart: 'always',
      }),
    });
    await stack.deploy(bot(1));
    const before = await stack.containers();
    expect(await stack.deploy(bot(2))).toMatchObject({
      code: 3,
      text: expect.stringContaining('order: stop-first'),
    });
    await expect.poll(() => stack.containers(), soon).toBe(before);
    expect((await stack.shoal('status')).text).toContain('release 2 of stack bot');
    expect((await stack.deploy(bot(1))).text).toContain('up to date');
    expect((await stack.shoal('status')).text).not.toContain('release 2 of stack bot');
    expect((await stack.deploy(bot(2, stopFirst))).code).toBe(0);
  });
}

function startSteps(cluster: SlowCluster): void {
  const { engine, service, project } = toolsOf(cluster);

  test('releases around a hung engine', async ({ expect }) => {
    await using stack = project('hung');
    const placement = { constraints: ['node.hostname!=n2'] };
    const services = (version: number) => ({
      web: service(`: ${version}; ${serve}`, {
        deploy: { ...routed('hung'), placement, replicas: 3 },
      }),
      agent: service(`echo v${version}`, { deploy: { placement, mode: 'global' } }),
    });
    await stack.deploy(services(1));
    {
      await using _hung = await hangEngine(cluster.bed.host(4));
      expect((await stack.deploy(services(2))).code).toBe(0);
    }
    await expect.poll(() => engine(4, 'ps --no-trunc'), soon).toContain('echo v2');
  });

  test('waits for a migration behind another port', async ({ expect }) => {
    await using stack = project('git');
    const more = { volumes: ['data:/data'], deploy: routed('git') };
    await stack.deploy({ git: service(serve, more) });
    const git = service(`busybox httpd -p 2222; sleep 80; ${serve}`, more);
    expect(await stack.deploy({ git }, ' --verbose')).toMatchObject({
      code: 0,
      text: expect.stringContaining('listens on port 2222'),
    });
  });

  test('deploys replicas whose port only a sidecar opens', async ({ expect }) => {
    await using stack = project('side');
    const services = (replicas: number) => ({
      app: service(':', { deploy: { ...routed('side'), replicas } }),
      proxy: service(serve, { network_mode: 'service:app' }),
    });
    expect((await stack.deploy(services(2))).code).toBe(0);
    expect((await stack.deploy(services(1))).code).toBe(0);
  });
}
