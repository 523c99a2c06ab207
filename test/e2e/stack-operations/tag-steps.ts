// A blog with an exact tag, beside a real Redis that has no volume.
import { mkdir, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { loadDebianImage } from '../../integration/lib/debian-image.ts';
import { startWebhook } from '../lib/notify-steps.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

const services = {
  web: { image: '${REGISTRY}/ghost:5.82.1', restart: 'always' },
  cache: { image: '${REGISTRY}/redis:alpine', restart: 'always' },
};
const ghost = (build: number) => (socket: string, name: string) =>
  loadDebianImage(socket, name, {
    programs: ['/usr/bin/env'],
    files: { '/serve': "#!/bin/sh\ntrap 'exit 0' TERM; sleep 99999 & wait" },
    changes: [`ENV PATH=/bin BUILD=${build}`, 'CMD ["/serve"]'],
  });
const redis = (build: number) => (socket: string, name: string) =>
  loadDebianImage(socket, name, {
    programs: ['/usr/bin/redis-server', '/usr/bin/redis-cli'],
    changes: [
      `ENV PATH=/usr/bin:/bin REDIS_VERSION=7.0.15 BUILD=${build}`,
      'WORKDIR /data',
      'CMD ["redis-server"]',
    ],
  });

export function tagSteps(cluster: Cluster): void {
  const run = async (line: string) => {
    const output = await cluster.must(`${line} 2>&1`, 'blog');
    console.log(`$ ${line}\n${output}`);
    return output;
  };
  const deploy = async (updates: string) => {
    const project = JSON.stringify({ 'x-shoal': { updates }, services });
    await writeFile(cluster.path('blog/compose.yaml'), project);
    await run('shoal deploy --yes');
  };
  const publish = (build: number) =>
    cluster.pushImages({ 'ghost:5.82.1': ghost(build), 'redis:alpine': redis(build) });
  const subscribe = async () => {
    const { origin, messages } = await startWebhook(cluster.bed);
    await cluster.must(`shoal notify add ops ${origin}`);
    onTestFinished(async () => {
      await cluster.must('shoal notify rm ops');
    });
    return (list: string) => messages().flatMap((one) => one[list] ?? []);
  };

  beforeAll(async () => {
    await mkdir(cluster.path('blog'));
    await publish(1);
    await deploy('off');
    await cluster.exec('blog_cache', 'redis-cli set session ann; redis-cli save');
  });
  afterAll(() => cluster.must('shoal stack rm blog --volumes --yes'));

  test('a cache that has written a dump holds back only its own update', async () => {
    await expect
      .poll(() => cluster.must('shoal risk ls'), patience)
      .toContain('database-no-volume');
    await run('shoal risk accept database-no-volume:blog_cache');
    const received = await subscribe();
    const cache = await cluster.container('blog_cache');
    await publish(2);
    await deploy('apply 00:00-24:00 after 0s');
    const verdict = { Succeeded: true, Text: expect.stringContaining('images of web') };
    await expect.poll(() => received('Releases'), patience).toMatchObject([verdict]);
    const Text = expect.stringContaining('blog_cache keeps Redis data in /data/dump.rdb');
    await expect.poll(() => received('Images'), patience).toMatchObject([{ Text }]);
    await run('shoal outdated blog');
    expect(await cluster.exec('blog_web', 'echo $BUILD')).toBe('2');
    expect((await cluster.container('blog_cache')).id).toBe(cache.id);
    expect(await cluster.exec('blog_cache', 'redis-cli get session')).toBe('ann');
  });

  test('outdated shows newer tags without failing its check, and the schedule mentions them', async () => {
    await run('shoal stack update blog cache --yes');
    const tags = ['5.130.2', '6.0.3', '7.0.0-rc.1', '2027.01.04'];
    await cluster.pushImages(Object.fromEntries(tags.map((tag) => [`ghost:${tag}`, ghost(3)])));
    const received = await subscribe();
    expect(await run('shoal outdated blog --check')).toMatch(
      /0 outdated, 0 unknown, 2 up to date[^]*SAME MAJOR +LATER MAJOR.*\nblog +web +\S+ghost:5.82.1 +5.130.2 +6.0.3\s/,
    );
    expect(JSON.parse(await cluster.must('shoal outdated blog --json'))[1]).toMatchObject({
      State: 'up-to-date',
      NewerTags: { State: 'found', SameMajor: '5.130.2', LaterMajor: '6.0.3' },
    });
    const notices = tags.slice(0, 2).map((tag) => ({ Newer: `${cluster.registry}/ghost:${tag}` }));
    await expect.poll(() => received('Tags'), patience).toMatchObject(notices);
    expect(await cluster.exec('blog_web', 'echo $BUILD')).toBe('2');
  });
}
