import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { deploy, web } from './site.ts';
import { Visitor } from './visitor.ts';

type Keys = NonNullable<Parameters<typeof web>[2]>;

const bound = (address: string): Keys => ({ command: `gunicorn --bind ${address} app:app` });
const long = { tags: ['long'], timeout: 180_000 };

export function readySteps(cluster: Cluster): void {
  updateSteps(cluster);
  firstVersionSteps(cluster);
}

function updateSteps(cluster: Cluster): void {
  /** Deploys `first` and then `second`, while a client uses the site. A site on another port than 80 has no route. */
  async function release(name: string, first: Keys, second: Keys, port = 80) {
    const deployed = (keys: Keys) => {
      const unrouted = port === 80 ? {} : { deploy: {} };
      return deploy(cluster, name, {
        services: { web: { ...web(cluster, name, keys), ...unrouted } },
      });
    };
    expect(await deployed(first)).toMatchObject({ code: 0 });
    await using visitor = new Visitor(cluster, name, { everyMs: 250, port });
    const result = await deployed(second);
    const { failures, visits } = await visitor.stop();
    await cluster.must(`shoal stack rm ${name}`);
    return { ...result, failures, version: visits.at(-1)?.body.split(' ')[0] };
  }
  const slow = (DELAY: string): Keys => ({ environment: { VERSION: '2', DELAY } });

  test.concurrent('a version that needs 4 s to listen fails no request', async () => {
    const result = await release('slow', {}, slow('4'));
    expect(result).toMatchObject({ code: 0, failures: [], version: '2' });
    expect(result.stdout).toContain('no downtime');
  });

  test.concurrent('a release waits for the published port that the old task listened on', async () => {
    const unrouted = { ports: ['8490:8000', '8491:9999'] };
    const result = await release('port', unrouted, { ...unrouted, ...slow('4') }, 8490);
    expect(result).toMatchObject({ code: 0, failures: [], version: '2' });
    expect(result.stdout).toContain('no downtime');
  });

  test.concurrent.for([
    ['exec', ['CMD', 'curl', '-f', 'http://localhost:8000']],
    ['shell', ['CMD-SHELL', 'curl -f http://localhost:8000 || exit 1']],
  ] as const)(
    'a missing program of a health check in %s form fails at once',
    async ([name, check]) => {
      const result = await release(name, {}, { healthcheck: { test: check, interval: '5m' } });
      expect(result).toMatchObject({ code: 3, failures: [] });
      expect(result.stdout).toMatch(
        /health check runs (?:curl|\/bin\/sh), which the container does not have/,
      );
    },
  );

  test.concurrent('a version that needs 40 s to listen fails no request', long, async () => {
    expect(await release('slower', {}, slow('40'))).toMatchObject({
      code: 0,
      failures: [],
      version: '2',
    });
  });

  test.concurrent('a version that listens, loads and crashes replaces nothing', long, async () => {
    const ports = ['8492:8000'];
    const broken = { ...slow('10'), ports, command: 'gunicorn --bind :8000 app:absent' };
    const result = await release('loads', { ports }, broken, 8492);
    expect(result).toMatchObject({ code: 3, failures: [], version: '1' });
  });

  test.concurrent.for([
    ['other', ':9000', 'port 8000 accepts no connections; the task listens on port 9000'],
    ['local', '127.0.0.1:8000', 'port 8000 listens only on 127.0.0.1'],
  ] as const)('the %s address %s fails the release', long, async ([name, address, text]) => {
    const result = await release(name, {}, bound(address));
    expect(result).toMatchObject({ code: 3, failures: [], version: '1' });
    expect(result.stdout).toContain(text);
  });
}

/** Steps that need no second version. */
function firstVersionSteps(cluster: Cluster): void {
  test.concurrent('a first release on 127.0.0.1 behind a published port fails', long, async () => {
    const site = {
      ...web(cluster, 'shy', bound('127.0.0.1:8000')),
      ports: ['8493:8000'],
      deploy: {},
    };
    const { code, stdout } = await deploy(cluster, 'shy', { services: { site } });
    await cluster.must('shoal stack rm shy');
    expect(stdout).toContain('port 8000 listens only on 127.0.0.1');
    expect(code).not.toBe(0);
  });

  test.concurrent('"service create" and status name a wrong port', long, async () => {
    const route = '--label shoal.http.host=plain.test --label shoal.http.port=80';
    const text = 'port 80 accepts no connections; the task listens on port 8000';
    const created = await cluster.run(
      `shoal service create --name plain ${route} ${cluster.registry}/site 2>&1`,
    );
    expect(created).toMatchObject({ code: 1, stdout: expect.stringContaining(text) });
    expect((await cluster.run('shoal status')).stdout).toContain(text);
    await cluster.must('shoal service rm plain');
  });
}
