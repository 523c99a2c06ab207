import { expect, test, vi } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { deploy, web } from './site.ts';
import { Visitor } from './visitor.ts';

const python = (...lines: string[]): string[] => ['python3', '-c', lines.join('\n')];
const connect = (host: string): string =>
  `import socket; socket.create_connection(('${host}', 8000), 3)`;
const check = (line: string): object => ({ test: ['CMD', ...python(line)], interval: '2s' });

export function firstStartSteps(cluster: Cluster): void {
  oneShotSteps(cluster);
  slowDatabaseStep(cluster);
}

function oneShotSteps(cluster: Cluster): void {
  const service = (keys: object): object => ({ image: `${cluster.registry}/site`, ...keys });

  test.concurrent('a one-shot reaches the database that it must make healthy', async () => {
    const db = service({
      command: python(
        'import socket, time',
        "server = socket.create_server(('', 8000))",
        'server.accept()',
        "open('/dev/shm/initiated', 'w')",
        'time.sleep(3600)',
      ),
      healthcheck: check("open('/dev/shm/initiated')"),
      stop_signal: 'SIGKILL',
    });
    const init = service({ command: python(connect('db')), depends_on: ['db'] });
    const { code, stdout } = await deploy(
      cluster,
      'rs',
      { services: { db, init } },
      '--timeout 1m',
    );
    expect({ code, stdout }).toMatchObject({ code: 0 });
    await cluster.must('shoal stack rm rs');
  });

  test.concurrent(
    'a one-shot that keeps exiting with 1 does not fail a later release',
    { tags: ['long'], timeout: 150_000 },
    async () => {
      const seed = service({ command: python('import time', 'time.sleep(12)', 'exit(1)') });
      const release = (labels: Record<string, string>, VERSION: string): Promise<string> =>
        deploy(cluster, 'seed', {
          services: { seed, web: web(cluster, 'seed', { labels, environment: { VERSION } }) },
        }).then(({ code, stdout }) => `${stdout}exit ${code}`);
      expect(await release({ 'shoal.http.rate-limit': '100/s' }, '1')).toMatch(/exit 0$/);
      await vi.waitFor(
        async () =>
          expect(await cluster.must('shoal service ps seed_seed')).toMatch(/[2-9] restarts/),
        { timeout: 90_000, interval: 2000 },
      );
      const output = await release({}, '2');
      expect(output).toContain('! web: this removes the rate limit from seed.test');
      expect(output).toMatch(/exit 0$/);
      await cluster.must('shoal stack rm seed');
    },
  );
}

function slowDatabaseStep(cluster: Cluster): void {
  test.concurrent(
    'an application may exit until its database listens',
    { tags: ['long'], timeout: 200_000 },
    async () => {
      const image = `${cluster.registry}/site`;
      const db = {
        image,
        command: 'gunicorn --preload --bind :8000 app:app',
        environment: { DELAY: '35' },
      };
      const app = web(cluster, 'slow', {
        command: python(
          connect('db'),
          "import os; os.execvp('gunicorn', ['gunicorn', '--bind', ':8000', 'app:app'])",
        ),
        depends_on: ['db'],
        healthcheck: check(connect('127.0.0.1')),
      });
      const worker = { image, depends_on: { app: { condition: 'service_healthy' } } };
      const services = { db, app, worker };
      const { code, stdout } = await deploy(cluster, 'slow', { services }, '--verbose');
      expect({ code, stdout }).toMatchObject({ code: 0 });
      expect(stdout).toContain('it is tried again while db may still be starting');
      expect(await cluster.containers('slow_worker')).toHaveLength(1);
      expect((await new Visitor(cluster, 'slow').stop()).visits).toMatchObject([{ status: 200 }]);
      await cluster.must('shoal stack rm slow');
    },
  );
}
