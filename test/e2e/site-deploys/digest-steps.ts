import { rm, writeFile } from 'node:fs/promises';
import { expect, test, vi } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { startFronts } from './registry-fronts.ts';
import { deploy } from './site.ts';

async function publish(cluster: Cluster, source: string, name: string): Promise<void> {
  await cluster.bed.host(1).mustDocker('pull', source);
  await cluster.bed.host(1).mustDocker('tag', source, `${cluster.registry}/${name}`);
  await cluster.bed.host(1).mustDocker('push', `${cluster.registry}/${name}`);
}

export function digestSteps(cluster: Cluster): void {
  test.concurrent('a registry that needs 1.5 s pins five images', async () => {
    using _fronts = await startFronts(cluster, 5430, { delayMs: 1500 });
    const names = ['a', 'b', 'c', 'd', 'e'];
    for (const name of names) await publish(cluster, cluster.bed.image, `slow:${name}`);
    const services = Object.fromEntries(
      names.map((name) => [name, { image: `127.0.0.1:5430/slow:${name}`, scale: 0 }]),
    );
    expect(await deploy(cluster, 'slow', { services }, '--pull')).toMatchObject({ code: 0 });
    const specs = await cluster.must(`docker service inspect slow_${names.join(' slow_')}`);
    expect(specs.match(/slow:.@sha256:/g)).toHaveLength(names.length);
    await cluster.must('shoal stack rm slow');
  }, 180_000);

  test.concurrent('a pull waits for a registry that needs 6 s', async () => {
    using _fronts = await startFronts(cluster, 5433, { delayMs: 6000 });
    await publish(cluster, cluster.bed.image, 'slower:1');
    const services = { web: { image: '127.0.0.1:5433/slower:1', scale: 0 } };
    expect(await deploy(cluster, 'slower', { services }, '--pull')).toMatchObject({ code: 0 });
    expect(await cluster.must('docker service inspect slower_web')).toContain('slower:1@sha256:');
    await cluster.must('shoal stack rm slower');
  }, 180_000);

  test.concurrent('an image that a failed lookup left unpinned stays when its tag moves', async () => {
    const file = cluster.path('no-lookups');
    const image = '127.0.0.1:5431/late:1';
    using _fronts = await startFronts(cluster, 5431, { file });
    const pullAll = () =>
      Promise.all(cluster.bed.hosts.map((host) => host.mustDocker('pull', image)));
    const release = (A: string, scale = 1) =>
      deploy(cluster, 'late', { services: { db: { image, scale, environment: { A } } } });
    const shows = (line: string, text: string) =>
      vi.waitFor(async () => expect((await cluster.run(line)).stdout).toContain(text), patience);
    await publish(cluster, cluster.bed.image, 'late:1');
    await writeFile(file, '');
    // No node has a copy yet that could stand in for the lookup.
    expect(await release('1', 0)).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/late:1 cannot be looked up.*newer image/),
    });
    await rm(file);
    await pullAll();
    const digest = /sha256:\w+/.exec(await cluster.must(`docker pull ${image}`))?.[0];
    await writeFile(file, '');
    expect(await release('1')).toMatchObject({ code: 0 });
    const { id } = await cluster.container('late_db');
    await shows('shoal status', 'late:1 is not pinned');

    await publish(cluster, `${cluster.registry}/site`, 'late:1');
    await rm(file);
    await pullAll();
    await shows('shoal timeline', `pinned service late_db to ${image}@${digest}`);
    expect(await release('1')).toMatchObject({ code: 0 });
    expect(await cluster.containers('late_db')).toMatchObject([{ id }]);
    expect(await release('2')).toMatchObject({ code: 0 });
    const next = await cluster.container('late_db');
    expect((await next.host.dockerOfEngine('inspect', next.id)).stdout).toContain(
      `${image}@${digest}`,
    );
    await cluster.must('shoal stack rm late');
  }, 180_000);

  splitStep(cluster);
}

function splitStep(cluster: Cluster): void {
  const long = { tags: ['long'], timeout: 180_000 };
  test.concurrent('after a failed lookup, all replicas run one image', long, async () => {
    const file = cluster.path('no-split');
    const image = '127.0.0.1:5434/split:1';
    using _fronts = await startFronts(cluster, 5434, { file });
    const release = () => deploy(cluster, 'split', { services: { web: { image, scale: 3 } } });
    await publish(cluster, `${cluster.registry}/site`, 'split:1');
    await cluster.bed.host(2).mustDocker('pull', image);
    await publish(cluster, cluster.bed.image, 'split:1');
    const digest = /sha256:\w+/.exec(await cluster.must(`docker pull ${image}`))?.[0];
    await cluster.bed.host(3).mustDocker('pull', image);
    await writeFile(file, '');
    expect(await release()).toMatchObject({
      code: 1,
      stdout: expect.stringMatching(/different images with that tag.*shoal push --from/),
    });

    await rm(file);
    await cluster.bed.host(2).mustDocker('pull', image);
    await writeFile(file, '');
    expect(await release()).toMatchObject({ code: 0 });
    const images = await cluster.must(
      "docker service ps --no-trunc --format '{{.Image}}' split_web",
    );
    expect(images.split('\n')).toEqual(Array.from({ length: 3 }, () => `${image}@${digest}`));
    await cluster.must('shoal stack rm split');
  });
}
