// The VPN pattern: one service has the ports and the route, and another listens on them.
import { expect, onTestFinished, test, vi } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { deploy, web } from './site.ts';
import { visit } from './visitor.ts';

function project(cluster: Cluster, version: string): object {
  const image = `${cluster.registry}/site`;
  const idle = { image, command: 'sleep 1000', stop_grace_period: '1s' };
  const hook = (WORD: string) => ({
    command: ['sh', '-c', 'echo $$WORD $$PWD $$(busybox id -u) >> /files/hooks'],
    environment: { WORD },
    working_dir: '/app',
    user: '7',
  });
  const services = {
    files: {
      ...idle,
      image: undefined,
      build: { dockerfile_inline: `FROM ${image}\nRUN mkdir -m 777 /files\nVOLUME /files` },
      volumes: ['named:/named'],
      ipc: 'shareable',
    },
    vpn: web(cluster, 'side', {
      ...idle,
      environment: { VERSION: version },
      ports: ['18431:8000'],
      healthcheck: { test: 'true', interval: '1s' },
    }),
    app: {
      image,
      command: 'gunicorn --bind :8000 app:app',
      network_mode: 'service:vpn',
      depends_on: { vpn: { condition: 'service_healthy' } },
      volumes_from: ['files'],
      post_start: [hook('started')],
      pre_stop: [hook('stopping')],
    },
    probe: {
      ...idle,
      network_mode: 'none',
      ipc: 'service:files',
      pid: 'service:files',
      volumes_from: ['files:ro'],
    },
  };
  return { services, volumes: { named: {} } };
}

export function sidecarSteps(cluster: Cluster): void {
  const must = (line: string) => cluster.must(line, 'side');
  const namespace = (service: string, kind: string) =>
    cluster.exec(`side_${service}`, `busybox readlink /proc/self/ns/${kind}`);
  const serves = async () => {
    expect(await namespace('app', 'net')).toBe(await namespace('vpn', 'net'));
    expect(await visit(cluster, 'side')).toMatchObject({ status: 200 });
  };

  test(
    'sidecars follow their targets, and hooks run',
    { tags: ['long'], timeout: 360_000 },
    async () => {
      onTestFinished(async () => {
        await cluster.run('shoal stack rm --volumes --yes side; shoal stack rm hook');
      }, patience.timeout);
      const post_start = [{ command: 'cat /missing' }];
      const failing = deploy(cluster, 'hook', {
        services: { web: web(cluster, 'hook', { post_start }) },
      });
      const first = await deploy(cluster, 'side', project(cluster, '1'), '--timeout 90s');
      const failed = await failing;
      expect.soft(failed.stdout).toMatch(/the post_start command exited with code 1: .*missing/);
      expect(first.code, `${first.stdout}`).toBe(0);
      await serves();
      for (const kind of ['ipc', 'pid'])
        expect.soft(await namespace('probe', kind)).toBe(await namespace('files', kind));
      expect.soft(await cluster.exec('side_probe', 'cat /proc/net/dev')).not.toContain('eth0');
      expect
        .soft(await cluster.exec('side_probe', 'cat /proc/mounts'))
        .toMatch(/(\/(files|named) \S+ ro.*){2}/s);
      const lookUp = `python3 -c 'import socket; socket.gethostbyname("files"); socket.create_connection(("127.0.0.1", 8000))'`;
      await must(`shoal compose exec -T app ${lookUp} </dev/null; shoal compose restart app`);
      expect
        .soft((await cluster.exec('side_probe', 'cat /files/hooks')).trim())
        .toBe('started /app 7\nstopping /app 7\nstarted /app 7');
      expect
        .soft(await cluster.run(`shoal compose run --rm -T app ${lookUp} </dev/null`, 'side'))
        .toMatchObject({ code: 0 });

      await expectComposeToKeepOff(cluster);

      const { host, id } = await cluster.container('side_vpn');
      await host.dockerOfEngine('kill', id);
      await vi.waitFor(serves, patience);
      await must('shoal service update --force --detach side_vpn');
      await vi.waitFor(async () => {
        expect((await cluster.container('side_vpn')).id).not.toBe(id);
        await serves();
      }, patience);
      const second = await deploy(cluster, 'side', project(cluster, '2'), '--timeout 90s');
      expect.soft(second.code, second.stdout).toBe(0);
      await must('shoal compose stop; shoal compose start');
      await serves();

      const other = cluster.bed.hosts.find((one) => one !== host);
      await must(`shoal volume move side_named ${other.name}`);
      await vi.waitFor(serves, patience);
      expect((await cluster.container('side_app')).host).toBe(other);
      expect(await cluster.exec('side_probe', 'cat /files/hooks')).toContain('stopping');
    },
  );
}

export function preStopStep(cluster: Cluster): void {
  test(
    'down removes nothing after a failed pre_stop, until it is repeated',
    { tags: ['long'] },
    async () => {
      const db = { image: `${cluster.registry}/site`, pre_stop: [{ command: 'false' }] };
      await deploy(cluster, 'dump', { services: { db } });
      const refusal = await cluster.refusal('shoal compose down', 'dump');
      expect(refusal).toContain('db: a pre_stop command failed with exit code 1');
      expect(refusal).toContain('"shoal compose start" starts them');
      expect(await cluster.must('shoal compose ps -a --services', 'dump')).toBe('db');
      await cluster.must('shoal compose down', 'dump');
    },
  );
}

/** Compose gets a project of the stack's name, in which each task would be an orphan or an outdated container. */
async function expectComposeToKeepOff(cluster: Cluster): Promise<void> {
  const { host } = await cluster.container('side_vpn');
  const labelled = async () =>
    (
      await host.dockerOfEngine('ps', '-q', '--filter', 'label=com.docker.compose.project=side')
    ).stdout
      .trim()
      .split('\n');
  const before = await labelled();
  expect(before).toHaveLength(4);
  const vpn = { image: `${cluster.registry}/site`, command: 'true', network_mode: 'none' };
  for (const socket of [host.engine.socketPath, host.node.socketPath]) {
    const compose = (words: string) =>
      cluster.run(
        `echo '${JSON.stringify({ services: { vpn } })}' | DOCKER_HOST=unix://${socket} docker-compose -p side -f - ${words}`,
      );
    expect.soft(await compose('ps -aq')).toMatchObject({ code: 0, stdout: '' });
    expect
      .soft((await compose('up -d --remove-orphans')).code)
      .toBe(socket === host.node.socketPath ? 1 : 0);
    expect.soft((await compose('down --remove-orphans')).code).toBe(0);
    expect.soft(await labelled()).toEqual(before);
  }
}
