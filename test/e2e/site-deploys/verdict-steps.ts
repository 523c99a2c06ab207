import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { deploy, deploySite, web } from './site.ts';
import { visit, Visitor } from './visitor.ts';

const canary = (value: string) => ({ 'shoal.update.canary': value });

export function verdictSteps(cluster: Cluster): void {
  /** Releases a version that answers with `STATUS` while a client sends one request every two seconds. */
  async function releaseBroken(name: string, STATUS: string, labels = {}) {
    const keys = { labels, stop_grace_period: '1s' };
    expect(await deploySite(cluster, name, keys)).toMatchObject({ code: 0 });
    await using visitor = new Visitor(cluster, name, { via: 2, limitSeconds: 2 });
    await sleep(2500);
    const { code, stdout } = await deploySite(cluster, name, { ...keys, environment: { STATUS } });
    await visitor.stop();
    console.log(`${name}: ${visitor.failures.length} of ${visitor.visits.length} failed`, stdout);
    expect(code).not.toBe(0);
    expect(await visit(cluster, name)).toMatchObject({ status: 200 });
    expect(await cluster.must(`shoal timeline ${name}_web`)).not.toContain('promoted');
    await cluster.must(`shoal stack rm ${name}`);
    const counts = stdout.matchAll(/(\d+) (?:failed|unanswered|of those served)(?=[,; ]|$)/gm);
    const counted = [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
    // One request may be on its way when the count ends.
    expect(Math.abs(counted - visitor.failures.length)).toBeLessThanOrEqual(1);
    return stdout;
  }

  test.concurrent('a version that answers only 404 is rolled back', async () => {
    expect(await releaseBroken('empty', '404')).toMatch(/rolled back.*with a 4xx status/);
  });

  test.concurrent('a canary has tasks for its share, breaks no page, and outlasts a scanner', async () => {
    const keys = { labels: canary('50%:manual'), deploy: { replicas: 5 } };
    expect(await deploySite(cluster, 'pages', keys)).toMatchObject({ code: 0 });
    await using _reader = new Visitor(cluster, 'pages');
    const release = deploySite(cluster, 'pages', { ...keys, environment: { VERSION: '2' } });
    const message = "docker service inspect -f '{{json .UpdateStatus}}' pages_web";
    for (let tries = 0; !(await cluster.must(message)).includes('gets 50%'); tries += 1) {
      expect(tries).toBeLessThan(120);
      await sleep(500);
    }
    await using _scanner = new Visitor(cluster, 'pages', { path: '/assets/x', everyMs: 200 });
    const pages = [];
    for (let count = 0; count < 40; count += 1) {
      const { body } = await visit(cluster, 'pages');
      const asset = await visit(cluster, 'pages', { via: 2, path: `/assets/${body[0]}.js` });
      expect(asset.status).toBe(200);
      pages.push(body, asset.body);
    }
    expect(new Set(pages.filter((body) => body.startsWith('2'))).size).toBe(3);
    const curl = ['-b', cluster.path('pages/jar'), '-c', cluster.path('pages/jar')];
    const versions = new Set();
    for (let count = 0; count < 12; count += 1)
      versions.add((await visit(cluster, 'pages', { via: 1 + (count % 3), curl })).body[0]);
    expect(versions.size).toBe(1);
    await cluster.must('shoal service promote --detach pages_web');
    const { code, stdout } = await release;
    expect({ code, stdout }).toMatchObject({ code: 0 });
    await cluster.must('shoal stack rm pages');
  });

  for (const [name, status, labels, cause] of [
    ['hung', 'hang', {}, /rolled back.*requests unanswered/],
    ['hungcanary', 'hang', canary('10%:5s'), /rolled back.*requests unanswered/],
    ['emptycanary', '404', canary('10%:5s'), /rolled back.*with a 4xx status/],
  ] as const)
    test.concurrent(`the release of ${name} is rolled back`, { tags: ['long'] }, async () => {
      expect(await releaseBroken(name, status, labels)).toMatch(cause);
    });
}

export function backendStep(cluster: Cluster): void {
  const options = { tags: ['long'], timeout: 240_000 };
  test.concurrent('a backend that moves to another port is rolled back', options, async () => {
    const release = (port: number) => {
      const db = { image: `${cluster.registry}/site`, command: `gunicorn -b :${port} app:app` };
      const front = web(cluster, 'back', { environment: { DATABASE: 'db' } });
      return deploy(cluster, 'back', { services: { db, web: front } }, '--verbose');
    };
    expect(await release(8000)).toMatchObject({ code: 0 });
    await using _visitor = new Visitor(cluster, 'back');
    const { code, stdout } = await release(9000);
    expect(stdout).toMatch(
      /waiting until the stack's routes.*the route of web has failed .* changed db/s,
    );
    expect(code).toBe(3);
    expect(await visit(cluster, 'back')).toMatchObject({ status: 200 });
    await cluster.must('shoal stack rm back');
  });
}
