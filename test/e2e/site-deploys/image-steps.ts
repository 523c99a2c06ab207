import { existsSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { outputOf } from '../lib/clients.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { writeProject } from './site.ts';

const waiting = { timeout: 45_000, interval: 300 };
const archivesOf = (host: Host): string => `${host.node.dataRoot}/worker/images`;

type Project = ReturnType<typeof projectOn>;

/** The service has no replica, as while it sleeps, so no container protects its images. */
function projectOn(cluster: Cluster) {
  const shoal = async (...args: string[]) => outputOf(await cluster.bed.host(1).shoal(...args));
  const onAll = (...args: string[]) =>
    Promise.all(cluster.bed.hosts.map(async (one) => outputOf(await one.dockerOfEngine(...args))));
  const keepers = (id: string): readonly Host[] =>
    cluster.bed.hosts.filter((host) => existsSync(`${archivesOf(host)}/index/${id.slice(7)}`));
  const ids: string[] = [];
  const counts = () => ids.map((id) => keepers(id).length);
  const build = async (version: string): Promise<string> => {
    const base = cluster.bed.image;
    const dockerfile_inline = `FROM ${base} AS stage\nCOPY version /made\nFROM ${base}\nCOPY --from=stage /made /version`;
    const app = { build: { context: '.', dockerfile_inline }, deploy: { replicas: 0 } };
    await writeProject(cluster, 'pruned', { services: { app } });
    await writeFile(cluster.path('pruned/version'), version);
    return await cluster.must('DOCKER_HOST=unix:///none shoal deploy --yes', 'pruned');
  };
  const pruneAll = async () => {
    await expect.poll(() => cluster.containers('pruned_app'), waiting).toEqual([]);
    await onAll('system', 'prune', '-af', '--volumes');
    expect(await onAll('images', '-q', 'shoal-pushed')).toEqual(['', '', '']);
  };
  return { shoal, keepers, ids, counts, build, pruneAll };
}

export function imageSteps(cluster: Cluster): void {
  const project = projectOn(cluster);
  pruneSteps(cluster, project);
  lossSteps(cluster, project);
}

function pruneSteps(cluster: Cluster, project: Project): void {
  const { shoal, ids, counts, build, pruneAll } = project;

  test("a build on a node removes the stages of the one before, and none of the user's", async () => {
    const engine = async (...args: string[]) =>
      outputOf(await cluster.bed.host(1).dockerOfEngine(...args));
    const container = await engine('create', cluster.bed.image);
    await engine('commit', container);
    await engine('rm', container);
    const dangling = await engine('images', '-qf', 'dangling=true');
    for (const version of ['1', '2']) {
      await build(version);
      const images = await cluster.bed.host(1).api('GET', '/shoal/images');
      ids.push(JSON.parse(images.text).find((one) => one.Current && /pruned/.test(one.Tag)).ID);
      expect(counts(), 'archives at the end of a deploy').not.toContain(0);
    }
    expect(await engine('images', '-qf', 'dangling=true')).toBe(dangling);
    expect((await engine('images', '-q', 'shoal-build')).split('\n')).toHaveLength(2);
    expect(await build('2')).toContain('up to date');
  });

  test('the images of a service and its rollback survive a prune on all nodes', async () => {
    await expect.poll(counts, waiting).toEqual([2, 2]);
    await pruneAll();
    await shoal('service', 'scale', 'pruned_app=3');
    await shoal('service', 'scale', 'pruned_app=0');
    await shoal('stack', 'rollback', '--yes', 'pruned');
    await shoal('service', 'scale', 'pruned_app=3');
    expect(await shoal('service', 'inspect', '--format', '{{json .Spec}}', 'pruned_app')).toContain(
      ids[0],
    );
    await shoal('service', 'scale', 'pruned_app=0');
  });
}

function lossSteps(cluster: Cluster, project: Project): void {
  const { shoal, keepers, ids, counts, build, pruneAll } = project;

  test('the archives of a lost node are made again', { tags: ['long'] }, async () => {
    await pruneAll();
    const lost = keepers(ids[0]).at(-1);
    await lost.kill();
    try {
      await expect.poll(() => keepers(ids[0]).length, waiting).toBe(3);
    } finally {
      await lost.startDaemon();
    }
  });

  test('an image that no node has is a problem', { tags: ['long'] }, async () => {
    const status = async () => (await cluster.bed.host(1).shoal('status', '--json')).stdout;
    await expect.poll(status, waiting).not.toContain('node-down');
    await pruneAll();
    for (const host of cluster.bed.hosts)
      await rm(archivesOf(host), { recursive: true, force: true });
    await expect.poll(status, waiting).toMatch(/"image-missing".*no node has image.*shoal deploy/s);
    await build('3');
    const kinds = async () => (await cluster.problems()).map(({ Kind }) => Kind);
    expect(await kinds()).toEqual(['rollback-image-missing']);
    await shoal('service', 'update', 'pruned_app');
    expect(await kinds()).toEqual([]);
  });

  test('removing the tag removes its archives', async () => {
    await shoal('stack', 'rm', 'pruned');
    await expect
      .poll(
        async () => (await cluster.bed.host(1).shoal('image', 'rm', 'pruned-app')).code,
        waiting,
      )
      .toBe(0);
    expect(counts()).toEqual([0, 0]);
  });
}
