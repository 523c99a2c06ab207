import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';

import { loadRoute, patiently, routeAnswers, type TrafficCluster } from './cluster.ts';

export function rolloutSteps(cluster: TrafficCluster): void {
  test('a release that passes its health check and answers 500 is rolled back by itself', async () => {
    const { bed } = cluster;
    const host = bed.host(2);
    const folder = await mkdtemp(join(tmpdir(), 'shoal-rollout-'));
    onTestFinished(async () => {
      await host.shoal('stack', 'rm', '--yes', 'shop');
      await rm(folder, { recursive: true });
    });
    const deploy = async (STATUS: string) => {
      const web = {
        image: bed.image,
        environment: { GRACEFUL: '1', STATUS },
        deploy: { replicas: 3, labels: { 'shoal.http.host': 'shop.test' } },
      };
      const file = join(folder, 'compose.yaml');
      await writeFile(file, JSON.stringify({ name: 'shop', services: { web } }));
      return await host.shoal('deploy', '--yes', '-f', file);
    };
    expect(await deploy('200')).toMatchObject({ code: 0 });
    await routeAnswers(cluster, 'shop');
    await using load = loadRoute(bed.host(3), 'shop', 4);

    const good = await deploy('202');
    expect(good.stdout).toMatch(/succeeded in .*: [1-9]\d+ requests served, 0 failed$/m);
    const bad = await deploy('500');
    console.log(good.stdout, bad.stderr);
    expect(bad.code).not.toBe(0);
    expect(bad.stderr).toMatch(
      /was rolled back: web failed: the new tasks failed \d+ of \d+ requests/,
    );
    expect((await load.stop()).badStatuses).toBeGreaterThan(0);

    await using after = loadRoute(bed.host(1), 'shop', 4);
    await sleep(1000);
    expect(await after.stop()).toMatchObject({ socketErrors: 0, badStatuses: 0 });
  });

  test('with a 5 % canary that answers 500, fewer than 1 % of a minute of requests fail', async () => {
    const { bed } = cluster;
    const host = bed.host(1);
    const labels = ['--label=shoal.http.host=api.test', '--label=shoal.update.canary=5%:manual'];
    const flags = ['--replicas=3', '--env=GRACEFUL=1', '--update-failure-action=rollback'];
    await host.mustDocker('service', 'create', '--name=api', ...labels, ...flags, bed.image);
    onTestFinished(async () => {
      await host.mustDocker('service', 'rm', 'api');
    });
    await routeAnswers(cluster, 'api');
    const minute = sleep(60_000);
    await using load = loadRoute(bed.host(2), 'api', 4);
    const bad = await host.shoal('service', 'update', '--env-add=STATUS=500', 'api');
    expect(bad.stderr).toMatch(/rollback completed after the new tasks failed .* requests served/);
    await minute;
    const { requests, badStatuses, socketErrors } = await load.stop();
    console.log(`${badStatuses} of ${requests} requests failed\n${bad.stderr}`);
    expect(badStatuses).toBeGreaterThan(0);
    expect((badStatuses + socketErrors) / requests).toBeLessThan(0.01);

    await using second = loadRoute(bed.host(3), 'api', 4);
    await host.mustDocker('service', 'update', '-d', '--env-add=STATUS=202', 'api');
    const timeline = async () => (await host.shoal('timeline', 'api')).stdout;
    const message = ['service', 'inspect', '--format={{.UpdateStatus.Message}}', 'api'];
    await expect
      .poll(async () => (await host.docker(...message)).stdout, patiently)
      .toContain('the canary gets 5%');
    const promoted = await bed.host(2).shoal('service', 'promote', 'api');
    expect(promoted.stderr).toMatch(/update completed: \d+ requests served, 0 failed$/m);
    expect(await second.stop()).toMatchObject({ socketErrors: 0, badStatuses: 0 });
    expect(await timeline()).toContain('the canary of service api was promoted');
    console.log(await timeline());
  });
}
