import { expect, test, vi } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { deploy, web, writeProject } from './site.ts';
import { visit, Visitor } from './visitor.ts';

const slow = { timeout: 240_000 };
const crashing = { command: 'gunicorn --preload missing:app' };

/** Deploys the service `web`, and visits it over HTTPS with a new handshake each time. */
async function visitedSite(cluster: Cluster, name: string, common = {}) {
  const labels = { 'shoal.http.tls': 'internal' };
  const project = (service: string, keys = {}) => ({
    services: { [service]: web(cluster, name, { labels, ...common, ...keys }) },
    volumes: { data: {} },
  });
  expect(await deploy(cluster, name, project('web'))).toMatchObject({ code: 0 });
  await cluster.must(`shoal route ca > ${name}.pem`);
  const options = { rootFile: cluster.path(`${name}.pem`), via: 2, everyMs: 200 };
  const expectVersion = (version: string) =>
    vi.waitFor(
      async () => expect((await visit(cluster, name, options)).body.split(' ')[0]).toBe(version),
      patience,
    );
  await expectVersion('1');
  const rename = (keys: object, flags = '') =>
    deploy(cluster, name, project('site', keys), `--prune ${flags}`);
  return { project, rename, expectVersion, options };
}

export function renameSteps(cluster: Cluster): void {
  test.concurrent('a rename and its rollback fail no request', slow, async () => {
    const { project, rename, expectVersion, options } = await visitedSite(cluster, 'renamed');
    await using visitor = new Visitor(cluster, 'renamed', options);
    const keys = { environment: { VERSION: '2', DELAY: '3' } };
    const download = visit(cluster, 'renamed', { ...options, path: '/sleep/35', limitSeconds: 90 });
    await writeProject(cluster, 'renamed', project('site', keys));
    expect(await cluster.must('shoal compose up -d --remove-orphans 2>&1', 'renamed')).toContain(
      'without downtime',
    );
    await expectVersion('2');
    expect((await rename(keys)).stdout).toContain('is up to date');
    await cluster.must('shoal stack rollback --yes renamed');
    await expectVersion('1');
    expect((await download).status).toBe(200);
    expect((await visitor.stop()).failures).toEqual([]);
    await cluster.must('shoal stack rm renamed');
  });

  test.concurrent('a broken successor gets no request', slow, async () => {
    const { rename, options } = await visitedSite(cluster, 'broken');
    await using visitor = new Visitor(cluster, 'broken', options);
    for (const [keys, seconds, cause] of [
      [crashing, 15, /exited with code/],
      [{ environment: { DELAY: '3600' } }, 10, /site is not ready/],
      [{ environment: { STATUS: '500' } }, 25, /status 500 instead of 200/],
    ] as const) {
      const { code, stdout } = await rename(keys, `--timeout ${seconds}s`);
      expect(stdout).toMatch(cause);
      expect(code).not.toBe(0);
    }
    expect((await visitor.stop()).failures).toEqual([]);
    await cluster.must('shoal stack rm broken');
  });

  test.concurrent('a host between two services keeps its certificate', slow, async () => {
    const { project, expectVersion, options } = await visitedSite(cluster, 'moved');
    await using visitor = new Visitor(cluster, 'moved', options);
    const { front } = project('front', {
      environment: { VERSION: '2' },
      depends_on: ['web'],
    }).services;
    const services = { front, web: { ...web(cluster, 'moved'), deploy: {} } };
    expect((await deploy(cluster, 'moved', { services })).stdout).toContain('down until');
    await expectVersion('2');
    const { visits } = await visitor.stop();
    expect(new Set(visits.map(({ status }) => status))).toEqual(new Set([200, 503]));
    await cluster.must('shoal stack rm moved');
  });

  test.concurrent('a site with data stops first, and keeps its certificate', slow, async () => {
    const { rename, expectVersion, options } = await visitedSite(cluster, 'kept', {
      volumes: ['data:/data'],
    });
    await using visitor = new Visitor(cluster, 'kept', options);
    expect((await rename(crashing, '--timeout 15s')).code).not.toBe(0);
    await expectVersion('1');
    expect((await rename({ environment: { VERSION: '2' } })).stdout).toContain('down until');
    await expectVersion('2');
    const { visits } = await visitor.stop();
    expect(new Set(visits.map(({ status }) => status))).toEqual(new Set([200, 503]));
    await cluster.must('shoal stack rm --volumes --yes kept');
  });
}
