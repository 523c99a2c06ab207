import { writeFile } from 'node:fs/promises';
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
  const { api, docker, project, release, inDb } = helpersOf(cluster);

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
  test('is removed with its volume', async () => {
    expect(await api('DELETE', '?volumes=1')).toEqual({
      Services: ['db'],
      RemovedVolumes: ['bar_data'],
      KeptVolumes: [],
      Warnings: [],
    });
    for (const host of cluster.bed.hosts)
      expect(await host.mustDocker('volume', 'ls', '-q')).not.toContain('bar_data');
    expect(await docker('secret', 'ls', '-q')).toBe('');
    await expect
      .poll(async () => (await cluster.bed.host(1).api('GET', '/shoal/stacks/bar')).status)
      .toBe(404);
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
  const project = (script, more = {}) => {
    const db = {
      image: imageOf(cluster),
      entrypoint: ['sh', '-c', `${script}; ${idle}`],
      volumes: [{ type: 'volume', source: 'data', target: '/data' }],
      secrets: [{ source: 'empty' }],
      healthcheck: { test: ['CMD', 'busybox', 'test', '-s', '/data/row'], interval: '200ms' },
      ...more,
    };
    const secrets = { empty: { name: 'bar_empty', content: '' } };
    return requestOf({ db }, { name: 'bar', secrets, volumes: { data: { name: 'bar_data' } } });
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

  return { api, docker, project, release, inDb };
}
