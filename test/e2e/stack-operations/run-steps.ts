// Production and staging build one tag, and a one-off then damages production's data.
import { mkdir, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { accepting } from '../lib/accepting.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const compose = `name: live
services:
  app:
    build: app
    image: myapp
    command: sleep 10000
    environment: [EDIT]
    stop_grace_period: 0s
    volumes: [data:/data]
    deploy: { update_config: { monitor: 1s } }
  tool: { image: "myapp:latest", profiles: [tools] }
volumes: { data: }
`;

const migration = `services:
  migrate: { image: myapp, command: "true", restart: "no" }
  tool: { depends_on: { migrate: { condition: service_completed_successfully } } }
`;

export function runSteps(cluster: Cluster): void {
  const must = (line: string) => cluster.must(line, 'live');
  const codeOf = (service: string) => must(`shoal compose run --rm ${service} cat /code`);
  const state = async () =>
    (await cluster.exec('live_app', 'echo $(cat /code /data/*) $EDIT')).trim();

  beforeAll(async () => {
    await loadBusyboxImage(cluster.bed.host(1).engine.socketPath);
    await cluster.must(`docker tag ${busyboxImage} $REGISTRY/shell; docker push $REGISTRY/shell`);
    await mkdir(cluster.path('live/app'), { recursive: true });
    await writeFile(cluster.path('live/compose.yaml'), compose);
    await writeFile(
      cluster.path('live/app/Dockerfile'),
      `FROM ${cluster.registry}/shell\nCOPY code /\n`,
    );
    await must('echo one >app/code; shoal deploy --yes');
    await cluster.exec('live_app', 'echo orders >/data/orders');
  });
  afterAll(() => must('for name in live stage; do shoal stack rm $name --volumes --yes; done'));

  test("staging's build never runs in production", async () => {
    await must('echo branch >app/code; shoal deploy stage --yes');
    expect([await codeOf('app'), await codeOf('tool')]).toEqual(['one', 'one']);
    expect(await must('shoal compose up -d --no-build')).toContain('live is up to date');
    await must('echo two >app/code; shoal compose build');
    await must('echo branch >app/code; shoal deploy stage --yes');
    await must('shoal compose up -d --no-build --yes');
    expect(await state()).toBe('two orders');
  });

  test('the command that run --checkpoint prints brings back the data and its code', async () => {
    const { id } = await cluster.container('live_app');
    const line =
      'EDIT=pending shoal compose run --rm --checkpoint app sh -c "echo lost | tee /data/orders; exit 7"';
    const { code, stdout, stderr } = await cluster.run(line, 'live');
    console.log(stderr, await must('shoal stack history live'));
    expect([code, stdout, await state()]).toEqual([7, 'lost', 'two lost']);
    expect((await cluster.container('live_app')).id).toBe(id);
    await must('shoal stack rollback live --yes');
    expect(await state()).toBe('one lost');
    await must(accepting(/to return to it, run "(.*)"/.exec(stderr)[1]));
    expect(await state()).toBe('two orders');
  });

  test('it does so after compose down too', async () => {
    await must('shoal compose down');
    const printed = await must(
      'shoal compose run --rm --checkpoint app sh -c ">/data/orders" 2>&1',
    );
    await must(accepting(/to return to it, run "(.*)"/.exec(printed)[1]));
    expect(await state()).toBe('two orders');
  });

  test('a one-off does not run the image that a rollback has replaced', async () => {
    await must('echo bad >app/code; shoal deploy --yes; shoal stack rollback live --yes');
    expect(await must('shoal compose run --rm app cat /code 2>&1')).toMatch(
      /a rollback has replaced.*bad/s,
    );
    await writeFile(cluster.path('live/migration.yaml'), migration);
    const dependent = 'shoal compose -f compose.yaml -f migration.yaml run --rm tool true';
    expect(await cluster.refusal(`echo n | script -qec '${dependent}' /dev/null`, 'live')).toMatch(
      /give migrate the image that a rollback has replaced.*Continue\?/s,
    );
    expect(await must('shoal service ls')).not.toContain('live_migrate');
    await must('echo two >app/code');
    expect([await state(), await codeOf('app')]).toEqual(['two orders', 'two']);
  });
}
