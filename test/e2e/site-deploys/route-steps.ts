// One service with the sites NAME.test on port 8000 and admin.NAME.test on port 8001, both over HTTPS.
import { expect, test, vi } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { deploy } from './site.ts';
import { visit, Visitor } from './visitor.ts';

const slow = { timeout: 280_000 };
const patience = { timeout: 30_000, interval: 500 };

async function twoSites(cluster: Cluster, name: string, { first = {}, second = {} } = {}) {
  const admin = `admin.${name}`;
  const release = async (environment = {}) => {
    const route = [
      { host: `${name}.test`, port: 8000, tls: 'internal', ...first },
      { name: 'admin', host: `${admin}.test`, port: 8001, tls: 'internal', ...second },
    ];
    const command = 'gunicorn --preload --threads 8 --bind :8000 --bind :8001 app:app';
    const web = {
      image: `${cluster.registry}/site`,
      command,
      restart: 'always',
      environment,
      'x-shoal': { route },
    };
    const result = await deploy(cluster, name, {
      services: { web },
      secrets: { staff: { file: '../staff' } },
    });
    console.log(result.stdout);
    return result;
  };
  expect(await release()).toMatchObject({ code: 0 });
  await cluster.must(`shoal route ca > ${name}.pem`);
  const https = { rootFile: cluster.path(`${name}.pem`), via: 2 };
  const expectServed = () =>
    vi.waitFor(async () => {
      for (const via of [1, 2, 3])
        for (const [site, port] of [
          [name, 8000],
          [admin, 8001],
        ] as const) {
          const page = await visit(cluster, site, {
            ...https,
            via,
            curl: ['-i', '-u', 'ann:right'],
          });
          expect(page.status).toBe(200);
          expect(page.body.toLowerCase()).toContain(`x-port: ${port}`);
        }
    }, patience);
  await expectServed();
  return { admin, release, https, expectServed };
}

export function routeSteps(cluster: Cluster): void {
  test.concurrent('a guarded second route without visitors fails its release', slow, async () => {
    await cluster.must('echo ann:right > staff');
    const { admin, release, https, expectServed } = await twoSites(cluster, 'quiet', {
      second: { auth: 'secret:staff' },
    });
    expect(await visit(cluster, admin, https)).toMatchObject({ status: 401 });
    expect(await visit(cluster, 'quiet', https)).toMatchObject({ status: 200 });
    const list = await cluster.must('shoal route ls; shoal route inspect --pretty quiet_web');
    console.log(list);
    expect(list).toMatch(/quiet_web +admin\.quiet\.test +\/ +8001.*Route: +admin.*Guard: +auth=/s);
    const { code, stdout } = await release({ FAILING: '8001' });
    expect(stdout).toMatch(/rolled back.*on the route "admin" with status 500 instead of 200/);
    expect(code).toBe(3);
    await expectServed();
    await cluster.must('shoal stack rm quiet');
  });

  test.concurrent(
    "a busy route does not hide the failures of the other's visitors",
    slow,
    async () => {
      const { admin, release, https, expectServed } = await twoSites(cluster, 'busy', {
        second: { probe: 'off' },
      });
      // Each run of curl sends 100 requests.
      await using _crowd = new Visitor(cluster, 'busy', {
        ...https,
        path: '/[1-100]',
        everyMs: 1000,
      });
      await using staff = new Visitor(cluster, admin, { ...https, everyMs: 1000 });
      await vi.waitUntil(() => staff.visits.length > 15, patience);
      const { code, stdout } = await release({ FAILING: '8001' });
      expect(stdout).toMatch(/rolled back.*on the route "admin", the new tasks failed/);
      expect(code).toBe(3);
      await expectServed();
      await cluster.must('shoal stack rm busy');
    },
  );

  test.concurrent('a response of 150 s arrives, also across an update', slow, async () => {
    const { admin, release, https } = await twoSites(cluster, 'export', {
      first: { timeout: '3s' },
      second: { timeout: '5m' },
    });
    const long = visit(cluster, admin, { ...https, path: '/sleep/150', limitSeconds: 200 });
    expect(await visit(cluster, 'export', { ...https, path: '/sleep/9' })).toMatchObject({
      status: 504,
    });
    expect(await release({ VERSION: '2' })).toMatchObject({ code: 0 });
    const { stdout } = await cluster.run('shoal status');
    console.log(stdout);
    expect(stdout).toContain('shoal.http.timeout');
    expect(await long).toMatchObject({ status: 200, body: expect.stringMatching(/^1 /) });
    await cluster.must('shoal stack rm export');
  });
}
