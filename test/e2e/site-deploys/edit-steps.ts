import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { writeProject } from './site.ts';

export function editSteps(cluster: Cluster): void {
  const idle = (keys: object): object => ({
    image: `${cluster.registry}/site`,
    entrypoint: ['busybox', 'sleep', '3600'],
    stop_signal: 'SIGKILL',
    restart: 'always',
    ...keys,
  });

  test('an edit of a file that the container has changed too', { timeout: 240_000 }, async () => {
    const volumes = ['./conf:/conf', './one.ini:/etc/one.ini'];
    await writeProject(cluster, 'edits', { services: { app: idle({ volumes }) } });
    const run = (line: string): Promise<string> => cluster.must(`exec 2>&1; ${line}`, 'edits');
    const inside = (line: string): Promise<string> => cluster.exec('edits_app', line);
    const show = (files: string): Promise<string> => inside(`busybox cat ${files}`);
    await run('mkdir conf; echo 1 | tee conf/app.ini conf/app.db one.ini; git init -q; git add .');
    await run('shoal deploy --yes');
    await inside('echo mine >/conf/app.ini; echo rows >/conf/app.db; echo own >/etc/one.ini');

    const said = await run('echo 2 | tee conf/app.ini one.ini; shoal deploy');
    const kept = said.match(/\/\S+\.kept-\w+/g) ?? [];
    expect(await show('/conf/app.ini /etc/one.ini')).toBe('2\n2');
    expect(await show([...new Set(kept)].toSorted().join(' '))).toBe('own\nmine');
    await run('shoal stack rollback edits');
    expect(await show('/conf/app.ini /etc/one.ini')).toBe('mine\nown');

    const before = await cluster.container('edits_app');
    const refused = await cluster.run('echo 2 >conf/app.db; shoal deploy --yes 2>&1', 'edits');
    expect(refused.code).not.toBe(0);
    expect((await cluster.container('edits_app')).id).toBe(before.id);
    expect(await show('/conf/app.ini /conf/app.db')).toBe('mine\nrows');
    await run(`shoal deploy --yes ${/--accept files\/[\w.-]*\w/.exec(refused.stdout)?.[0]}`);
    expect(await show('/conf/app.db /conf/.app.db.kept-*')).toBe('2\nrows');

    await inside('echo live | tee /conf/app.ini /conf/app.db');
    await run('shoal stack rollback edits --yes');
    expect(await show('/conf/app.ini /conf/app.db')).toBe('mine\nlive');
    const status = await cluster.run('shoal status 2>&1', 'edits');
    const advice = /shoal compose -p edits [^"]*/.exec(status.stdout.replaceAll(/\s+/g, ' '));
    await run(`git checkout conf one.ini; ${advice?.[0]}`);
    expect(await show('/conf/app.ini /conf/app.db')).toBe('mine\n1');
    await run('shoal stack rm --volumes --yes edits');
  });

  test('new driver_opts are refused until the volume has a new name', async () => {
    const write = (size: string, name?: string): Promise<void> =>
      writeProject(cluster, 'options', {
        services: { app: idle({ volumes: ['scratch:/scratch'] }) },
        volumes: {
          scratch: { name, driver_opts: { type: 'tmpfs', device: 'tmpfs', o: `size=${size}` } },
        },
      });
    await write('1m');
    await cluster.must('shoal deploy --yes', 'options');
    await write('2m');
    const refusal = 'set "name: options_scratch-2"';
    expect(await cluster.refusal('shoal deploy --yes', 'options')).toContain(refusal);
    await cluster.must('shoal stack rm options');
    expect(await cluster.refusal('shoal deploy --yes', 'options')).toContain(refusal);
    await write('2m', 'options_scratch-2');
    await cluster.must('shoal deploy --yes', 'options');
    expect(await cluster.exec('options_app', 'busybox grep scratch /proc/mounts')).toContain(
      '2048k',
    );
    await cluster.must('shoal stack rm options');
  });
}
