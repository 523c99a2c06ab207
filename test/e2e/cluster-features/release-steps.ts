import { glob, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { beforeAll, expect, test } from 'vitest';

import { busyboxImage } from '../../integration/lib/busybox-image.ts';
import { requestOf } from '../../lib/manager/releases-rig.ts';
import { outputOf } from '../lib/clients.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';
import { Stack } from './stack.ts';

const idle = 'trap exit TERM; busybox sleep 1000 & wait';

/** Takes over a stack of `docker stack deploy` through the API of a follower, and removes it. */
export function releaseSteps(cluster: Cluster): void {
  let image: string;
  const { api, docker, project, release, inDb, keptFiles } = helpersOf(cluster);

  beforeAll(async () => {
    await new Stack(cluster.bed, cluster.bed.host(2)).pushImage();
    image = imageOf(cluster);
  });

  test('takes over a stack with its data, and mounts an empty secret', async () => {
    const db = {
      image,
      entrypoint: ['sh', '-c', `echo first >/data/row; ${idle}`],
      volumes: ['data:/data'],
    };
    const file = join(cluster.bed.host(1).node.directory, 'bar.yml');
    await writeFile(
      file,
      JSON.stringify({ version: '3.8', services: { db }, volumes: { data: {} } }).replaceAll(
        '$',
        '$$$$',
      ),
    );
    await docker('stack', 'deploy', '-c', file, 'bar');
    await eventually('the row is written', () => inDb('cat /data/row').catch(() => undefined));
    expect(await release(project('true'))).toMatchObject({ Number: 1, State: 'succeeded' });
    expect(await inDb('cat /data/row; busybox wc -c </run/secrets/empty')).toBe('first\n0');
    expect(await api('POST', '/releases', project('true'))).toMatchObject({
      Plan: { Unchanged: true },
    });
    expect(await docker('stack', 'ls', '--format', '{{.Name}} {{.Services}}')).toBe('bar 1');
  });
  test('refuses an image that its registry lacks, unless a node has it', async () => {
    const absent = `${image.replace(/:[^:/]*$/, '')}:absent`;
    const request = project('true', { image: absent });
    expect((await api('POST', '/plan', request)).Errors).toEqual([
      { Service: 'db', Message: expect.stringContaining('cannot be pulled'), MissingImage: absent },
    ]);
    outputOf(await cluster.bed.host(2).dockerOfEngine('tag', image, absent));
    const { Errors, Warnings } = await api('POST', '/plan', request);
    outputOf(await cluster.bed.host(2).dockerOfEngine('rmi', absent));
    expect([Errors, JSON.stringify(Warnings)]).toEqual([
      [],
      expect.stringContaining('shoal push --from n2'),
    ]);
  });
  test('rolls a crash back, and names the task with its log', async () => {
    const { State, Failure } = await release(project('echo bad schema; exit 7'));
    expect([State, Failure.Cause]).toEqual([
      'rolled-back',
      expect.stringContaining('exited with code 7'),
    ]);
    expect(await docker('service', 'logs', '--raw', Failure.TaskIDs[0])).toBe('bad schema');
    expect(await inDb('cat /data/row')).toBe('first');
  });
  keptLogStep(cluster);
  test('is removed with its volume and its logs', async () => {
    expect(await api('DELETE', '?volumes=1')).toEqual({
      Services: ['db'],
      RemovedVolumes: ['bar_data'],
      KeptVolumes: [],
      Warnings: [],
    });
    for (const host of cluster.bed.hosts)
      expect(await host.mustDocker('volume', 'ls', '-q')).not.toContain('bar_data');
    expect(await docker('secret', 'ls', '-q')).toBe('');
    await expect.poll(keptFiles).toBe('');
    await expect
      .poll(async () => (await cluster.bed.host(1).api('GET', '/shoal/stacks/bar')).status)
      .toBe(404);
  });
}

function keptLogStep(cluster: Cluster): void {
  const { api, project, release, containersOf, keptFiles } = helpersOf(cluster);
  test('keeps the log of a service that its rollback has removed', async () => {
    const script =
      'busybox seq 60000; busybox printf %40000s long; echo; echo no Table >&2; exit 7';
    const request = project(
      'true',
      {},
      { cron: { image: imageOf(cluster), entrypoint: ['sh', '-c', script] } },
    );
    const { Number, State } = await release(request);
    expect(State).toBe('rolled-back');
    await expect.poll(() => containersOf('bar_cron'), { timeout: 30_000 }).toBe('');
    expect(await keptFiles()).toContain('.zst');
    const shoal = (line) =>
      cluster.bed.host(1).shoal(...`stack logs bar ${line}`.trim().split(' '));
    const found = await shoal(`--release ${Number} --grep table`);
    expect(found.stderr).toMatch(/^(bar_cron\.1\.\w+@n\d +\| no Table\n?)+$/);
    const { stdout } = await shoal('cron --since 1h --raw');
    const rows = Array.from({ length: 60_000 }, (_, index) => index + 1);
    expect(stdout.startsWith(`${rows.join('\n')}\n${'long'.padStart(40_000)}\n`)).toBe(true);
    expect((await api('GET', '/logs/search?grep=TABLE')).Lines[0]).toMatchObject({
      Service: 'cron',
      Slot: 1,
      Stream: 'stderr',
    });
    expect((await shoal('')).stderr).toBe('');
  });
}

function imageOf({ bed }: Cluster): string {
  return `${bed.image.split('/')[0]}/${busyboxImage}`;
}

function helpersOf(cluster: Cluster) {
  const api = async (method, path, body?) => {
    const { status, text } = await cluster.bed
      .host(2)
      .api(method, `/shoal/stacks/bar${path}`, body);
    expect({ status, text }).toMatchObject({ status: 200 });
    return JSON.parse(text);
  };
  const docker = (...args) => cluster.bed.host(1).mustDocker(...args);
  const project = (script, more = {}, others = {}) => {
    const db = {
      image: imageOf(cluster),
      entrypoint: ['sh', '-c', `${script}; ${idle}`],
      volumes: [{ type: 'volume', source: 'data', target: '/data' }],
      secrets: [{ source: 'empty' }],
      healthcheck: { test: ['CMD', 'busybox', 'test', '-s', '/data/row'], interval: '200ms' },
      ...more,
    };
    const secrets = { empty: { name: 'bar_empty', content: '' } };
    return requestOf(
      { db, ...others },
      { name: 'bar', secrets, volumes: { data: { name: 'bar_data' } } },
    );
  };
  const release = async (request) => {
    const { Release } = await api('POST', '/releases', { ...request, TimeoutSeconds: 60 });
    const verdict = async () => {
      const status = await api('GET', `/releases/${Release}`);
      return status.EndedAt && status;
    };
    return await eventually('the release ends', verdict, 100_000);
  };
  const inDb = async (script) => {
    const task = await docker(
      'stack',
      'ps',
      '-q',
      '--no-trunc',
      '-f',
      'desired-state=running',
      'bar',
    );
    const container = await docker(
      'inspect',
      '-f',
      '{{.Status.ContainerStatus.ContainerID}}',
      task,
    );
    return await docker('exec', container, 'sh', '-c', script);
  };
  const onHosts = async (ask) => (await Promise.all(cluster.bed.hosts.map(ask))).join('');
  const containersOf = (name) =>
    onHosts(async (host) => outputOf(await host.dockerOfEngine('ps', '-aq', '-f', `name=${name}`)));
  /** The names of the nodes' files that hold a kept log of the stack. */
  const keptFiles = () =>
    onHosts(async ({ node }) => {
      const paths = await Array.fromAsync(glob(`${node.dataRoot}/worker/logs/*`));
      const texts = await Promise.all(
        paths.map((path) => readFile(path, 'latin1').catch(() => '')),
      );
      return paths.filter((_, index) => texts[index].includes('bar_')).join();
    });

  return { api, docker, project, release, inDb, containersOf, keptFiles };
}
