import { expect, test } from 'vitest';

import type { Cluster } from './cluster.ts';

const patiently = { timeout: 30_000, interval: 250 };

/** Follows `shoal status` through a release whose migration fails and is repeated. */
export function problemSteps(cluster: Cluster): void {
  test('names a failed migration and the update that it holds, and shows the image that runs', async () => {
    const { bed } = cluster;
    const host = bed.host(2);
    const service = (line: string, ...more: string[]) =>
      host.mustDocker('service', ...line.split(' '), '--no-resolve-image', '--quiet', ...more);
    // Other steps may leave problems of their own.
    const problems = async () =>
      JSON.parse((await host.api('GET', '/shoal/problems')).text)
        .filter(({ Subject }) => ['app', 'migrate'].includes(Subject.Name))
        .map(({ Kind, Subject }) => `${Kind} ${Subject.Name}`);
    const next = `${bed.image.replace(/:[^:/]*$/, '')}:next`;
    await host.mustDocker('pull', bed.image);
    await host.mustDocker('tag', bed.image, next);
    await host.mustDocker('push', next);

    const once = '--mode replicated-job --restart-condition none -e EXIT_AFTER_MS=0';
    await service(`create --name migrate ${once}`, bed.image);
    const waits = '--label shoal.depends-on=migrate:completed --update-monitor 100ms';
    await service(`create -d --name app --replicas 2 ${waits}`, bed.image);
    const status = async () => (await host.shoal('status')).stdout;
    await expect.poll(status, patiently).toMatch(/^app +replicated +2\/2/m);
    expect(await problems()).toEqual([]);

    await service('update -d --env-add EXIT_CODE=3 migrate');
    await service(`update -d --image ${next} app`);
    await expect.poll(problems, patiently).toEqual(['job-failed migrate', 'update-held app']);
    const { code, stdout } = await host.shoal('status', '--check');
    expect(code).toBe(1);
    expect(stdout).toContain(`${bed.image} (wanted: ${next})`);
    expect(stdout).toMatch(/the last run of job migrate failed: .*non-zero exit \(3\)/);
    expect(stdout).toContain('the update of service app is waiting for migrate to complete');

    await service('update -d --env-rm EXIT_CODE migrate');
    await expect.poll(status, patiently).toMatch(/^app +replicated +2\/2 +\S+:next *$/m);
    expect(await problems()).toEqual([]);
    await host.mustDocker('service', 'rm', 'app', 'migrate');
  });
}
