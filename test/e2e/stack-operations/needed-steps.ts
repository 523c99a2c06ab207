// A migration runs only after its checkpoint, and a rollback says what it has achieved.
import { mkdir, writeFile } from 'node:fs/promises';
import { beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

const compose = `x-common: &common
  image: \${REGISTRY}/cafe
  volumes: [data:/data]
  stop_grace_period: 0s
services:
  migrate:
    <<: *common
    command: [sh, -c, "\${MIGRATE:-echo first >/data/orders; echo 200 >/data/status}"]
  web:
    <<: *common
    restart: always
    command: [busybox, nc, -ll, -p, "80", -e, sh, -c, 'read _; printf "HTTP/1.0 $$(cat /data/status) X\\r\\nContent-Length: 0\\r\\n\\r\\n"; sleep 0.2']
    healthcheck: { test: [CMD, "true"], interval: 1s }
    labels: { traefik.enable: "\${TRAEFIK}", shoal.http.host: cafe.test, shoal.http.port: "80" }
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy: { update_config: { monitor: 1s } }
  # Like a migration that reaches its database over the network, it mounts nothing.
  remote:
    image: \${REGISTRY}/cafe
    command: [echo, "\${ROUND}"]
    deploy: { mode: replicated-job }
volumes: { data: }
`;

export function neededSteps(cluster: Cluster): void {
  const must = (line: string) => cluster.must(`exec 2>&1; ${line}`, 'cafe');
  const orders = async () => (await cluster.exec('cafe_web', 'cat /data/orders')).trim();

  beforeAll(async () => {
    const cafe = async (socketPath: string, reference: string) => {
      await loadBusyboxImage(socketPath);
      await cluster.bed.host(1).dockerOfEngine('tag', busyboxImage, reference);
    };
    await cluster.pushImages({ cafe });
    await mkdir(cluster.path('cafe'));
    await writeFile(cluster.path('cafe/compose.yaml'), compose);
    await writeFile(cluster.path('cafe/.env'), 'TRAEFIK=false\nROUND=1\n');
    await must('TRAEFIK=true shoal deploy --yes');
    return () => must('shoal stack rm cafe --volumes --yes');
  }, 300_000);

  test('Traefik beside a health check refuses a migration, until a flag chooses', async () => {
    const line = 'MIGRATE="echo second >/data/orders" shoal deploy --yes';
    expect(await cluster.refusal(line, 'cafe')).toMatch(/unhealthy.*--checkpoint.*--no-checkpoint/);
    expect(await orders()).toBe('first');
    expect(await must(`${line} --checkpoint --verbose`)).toMatch(/checkpoint of \S+ taken/);
    expect(await orders()).toBe('second');
  });

  test('a migration waits for a node that is down, and can be undone', async () => {
    const line = 'MIGRATE="echo kept >/data/orders" shoal deploy --yes';
    await must(`${line} --no-checkpoint`);
    if ((await cluster.container('cafe_web')).host === cluster.bed.host(1))
      await must(`shoal volume move cafe_data ${cluster.bed.host(3).name}`);
    const { host } = await cluster.container('cafe_web');
    await host.kill();
    // This remedy shows that the node is given up, and no longer only suspect.
    await expect
      .poll(async () => JSON.stringify(await cluster.problems()), patience)
      .toContain('gone for good');
    await using deploy = cluster.start(`ROUND=2 ${line} --verbose 2>&1`, 'cafe');
    await deploy.untilSaid(`waiting for node ${host.name}`).finally(() => host.startDaemon());
    expect([await deploy.exit(), deploy.stdout]).toEqual([
      0,
      expect.stringContaining('checkpoint of cafe_data taken'),
    ]);
    await cluster.exec('cafe_web', 'echo damaged >/data/orders');
    const [, number] = /release (\d+) of cafe succeeded/.exec(deploy.stdout);
    await must(`shoal stack rollback cafe --data --before ${number} --yes --accept data/${number}`);
    expect(await orders()).toBe('kept');
  });

  test('a rollback to a site that fails exits with 1', async () => {
    await must('MIGRATE=: shoal deploy --yes --no-checkpoint');
    await cluster.exec('cafe_web', 'echo 500 >/data/status');
    await must('MIGRATE=: TRAEFIK=False shoal deploy --yes --no-checkpoint');
    expect(await cluster.refusal('shoal stack rollback cafe --yes')).toContain(
      'after the rollback, web answers GET / with status 500',
    );
  });
}
