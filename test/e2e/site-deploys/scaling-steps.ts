import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { runCommand } from '../lib/clients.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { eventually } from '../lib/shoal-node.ts';
import { deploy, deploySite, web } from './site.ts';
import { visit, Visitor } from './visitor.ts';

const short = { concurrent: true };
const long = { ...short, tags: ['long'] };

export function scalingSteps(cluster: Cluster): void {
  requestSteps(cluster);
  loadSteps(cluster);
}

function requestSteps(cluster: Cluster): void {
  test('200 held requests from three nodes pass a listen backlog of 5', short, async () => {
    const command = 'gunicorn --backlog 5 --bind :8000 app:app';
    await start(cluster, 'narrow', { command, labels: scale({ min: 0, max: 1, idle: '2s' }) });
    await runs(cluster, 'narrow', 0);
    const parallel = '-s -m 70 -o /dev/null -Z --parallel-immediate --parallel-max 99'.split(' ');
    const flags = ['--noproxy', '*', '-d', 'x', '-w', '%{http_code},', '-H', 'Host: narrow.test'];
    const curl = [...cluster.bed.outside, 'curl', ...parallel, ...flags];
    const answers = [67, 67, 66].map(async (count, index) => {
      const url = `http://${cluster.bed.host(index + 1).address}/sleep/0.02?[1-${count}]`;
      return (await runCommand([...curl, url], {}, 80_000)).stdout;
    });
    expect((await Promise.all(answers)).join('')).toBe('200,'.repeat(200));
    await cluster.must('shoal stack rm narrow');
  });

  test('a step down waits for six POSTs of 70 s', long, async () => {
    const labels = scale({ max: 2, requests: 100, 'down-after': '30s' });
    await start(cluster, 'steps', { labels, deploy: { replicas: 2 } });
    const post = { path: '/sleep/70', limitSeconds: 90, curl: ['-d', 'x'] };
    const posts = [1, 2, 3, 1, 2, 3].map((via) => visit(cluster, 'steps', { ...post, via }));
    await sleep(45_000);
    expect(await cluster.must('shoal timeline steps_web')).toContain('from 2 to 1');
    const visits = await Promise.all(posts);
    expect(visits.map(({ status }) => status)).toEqual([200, 200, 200, 200, 200, 200]);
    expect(new Set(visits.map(({ body }) => body)).size).toBe(2);
    await runs(cluster, 'steps', 1, 20_000);
    await cluster.must('shoal stack rm steps');
  });

  test('connections by name keep a service awake', long, async () => {
    const site = web(cluster, 'called', { labels: scale({ min: 0, max: 1, idle: '10s' }) });
    const caller = { ...site, deploy: {}, environment: { CALL: 'web:8000' } };
    const { code, stdout } = await deploy(cluster, 'called', { services: { web: site, caller } });
    expect({ code, stdout }).toMatchObject({ code: 0 });
    expect(stdout).toContain('only its route wakes it');
    await sleep(30_000);
    expect(await cluster.must('shoal timeline called_web')).not.toContain('went to sleep');
    await cluster.must('shoal service rm called_caller');
    await runs(cluster, 'called', 0, 45_000);
    await cluster.must('shoal stack rm called');
  });
}

function loadSteps(cluster: Cluster): void {
  test(
    'a wake of 10 s at 10 requests a second is not load, and 30 slow clients are',
    long,
    async () => {
      const labels = scale({ min: 0, max: 3, requests: 5, idle: '5s' });
      await start(cluster, 'wake', { labels, environment: { DELAY: '10' } });
      await runs(cluster, 'wake', 0);
      await using visitor = new Visitor(cluster, 'wake', { everyMs: 100, limitSeconds: 60 });
      await eventually('the wake is over', async () => visitor.visits[220], 60_000);
      expect((await visitor.stop()).failures).toEqual([]);
      const slow = { path: '/sleep/4', limitSeconds: 30 };
      expect(await cluster.must('shoal timeline wake_web')).not.toContain('was scaled from');
      const crowd = Promise.all(Array.from({ length: 30 }, () => visit(cluster, 'wake', slow)));
      await runs(cluster, 'wake', 3, 20_000);
      await crowd;
      await cluster.must('shoal stack rm wake');
    },
  );

  test('40 s of start-up CPU are not load', long, async () => {
    const command = 'gunicorn --timeout 90 --bind :8000 app:app';
    const labels = scale({ max: 6, cpu: '10%' });
    await start(cluster, 'warm', { command, labels, environment: { BURN: '40' } });
    expect(await visit(cluster, 'warm', { limitSeconds: 60 })).toMatchObject({ status: 200 });
    await sleep(12_000);
    expect(await cluster.must('shoal timeline warm_web')).not.toContain('was scaled from');
    await cluster.must('shoal stack rm warm');
  });
}

function scale(settings: object): Record<string, string> {
  const entries = Object.entries(settings);
  return Object.fromEntries(entries.map(([key, one]) => [`shoal.scale.${key}`, String(one)]));
}

async function start(...site: Parameters<typeof deploySite>): Promise<void> {
  const { code, stdout } = await deploySite(...site);
  expect({ code, stdout }).toMatchObject({ code: 0 });
}

/** `expect.poll` cannot tell concurrent tests apart. */
async function runs(
  cluster: Cluster,
  name: string,
  count: number,
  limitMs = 60_000,
): Promise<void> {
  const isReached = async () => {
    await sleep(500);
    return (await cluster.containers(`${name}_web`)).length === count || undefined;
  };
  await eventually(`${name} runs ${count} containers`, isReached, limitMs);
}
