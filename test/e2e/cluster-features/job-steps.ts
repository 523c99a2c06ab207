import { expect, test } from 'vitest';

import { createCronJob } from '../lib/cron-job.ts';
import type { Cluster } from './cluster.ts';

const create = 'service create --no-resolve-image --quiet'.split(' ');

/** Runs a global job on all hosts, and a cron job on the worker. */
export function jobSteps(cluster: Cluster): void {
  test('a global job completes once on each node', async () => {
    const host = cluster.bed.host(2);
    const flags = '--name once --mode global-job -e EXIT_AFTER_MS=0'.split(' ');
    await host.mustDocker(...create, ...flags, cluster.bed.image);
    const listed = await host.mustDocker('service', 'ls', '-f', 'name=once');
    expect(listed).toMatch(/once +global job +0\/0 \(4\/4 completed\)/);
    await host.mustDocker('service', 'rm', 'once');
  });

  test('a cron job runs on request, not when it is deployed, and its log stays', async () => {
    const host = cluster.bed.host(2);
    await createCronJob(cluster.bed, '0 0 29 2 *');
    expect((await host.shoal('job', 'ls')).stdout).toMatch(/0 0 29 2 \* \(Asia\/Tokyo\) .* never/);
    expect(await host.shoal('job', 'run', 'greet')).toMatchObject({
      code: 0,
      stdout: 'greet: a run has started',
    });
    const { stdout: task } = await host.shoal('job', 'history', '--format', '{{.Task}}', 'greet');
    expect(await host.mustDocker('service', 'logs', '--raw', task.trim())).toContain('hello');
    await host.mustDocker('service', 'rm', 'greet');
  });
}
