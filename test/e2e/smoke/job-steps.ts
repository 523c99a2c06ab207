import { expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { eventually } from '../lib/shoal-node.ts';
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
    await createCronJob(cluster, '0 0 29 2 *');
    expect((await host.shoal('job', 'ls')).stdout).toMatch(/0 0 29 2 \* \(Asia\/Tokyo\) .* never/);
    expect(await host.shoal('job', 'run', 'greet')).toMatchObject({
      code: 0,
      stdout: 'greet: run 0 started\n',
    });
    const { stdout: task } = await host.shoal('job', 'history', '--format', '{{.Task}}', 'greet');
    expect(await host.mustDocker('service', 'logs', '--raw', task.trim())).toContain('hello');
    await host.mustDocker('service', 'rm', 'greet');
  });

  test('a schedule fires once though the leader dies at its time', { tags: ['long'] }, async () => {
    const leader = await cluster.swarm.agreedLeader();
    const host = cluster.swarm.managers.find((other) => other !== leader) ?? leader;
    const due = new Date(Math.ceil((Date.now() + 10_000) / 60_000) * 60_000);
    await createCronJob(cluster, `${String(due.getUTCMinutes())} * * * *`);
    await eventually('it is time', async () => Date.now() >= due.getTime() || undefined, 80_000);
    await leader.kill();
    const history = ['job', 'history', '--format', '{{.Run}} {{.Trigger}} {{.State}}', 'greet'];
    await eventually('the run is complete', async () =>
      (await host.shoal(...history)).stdout.includes('complete') ? true : undefined,
    );
    await leader.startDaemon();
    await cluster.swarm.settled();
    expect((await leader.shoal(...history)).stdout).toBe('0 schedule complete\n');
    expect((await host.mustDocker('service', 'logs', '--raw', 'greet')).trim()).toBe('hello');
    await host.mustDocker('service', 'rm', 'greet');
  });
}

async function createCronJob({ bed }: Cluster, schedule: string): Promise<void> {
  await loadBusyboxImage(bed.host(4).engine.socketPath);
  const flags = '-d --name greet --mode replicated-job --constraint node.role==worker'.split(' ');
  const labels = ['-l', `shoal.cron.schedule=${schedule}`, '-l', 'shoal.cron.timezone=Asia/Tokyo'];
  const program = ['--entrypoint', 'sh', busyboxImage, '-c', 'echo hello'];
  await bed.host(1).mustDocker(...create, ...flags, ...labels, ...program);
}
