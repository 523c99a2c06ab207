// A README's `docker compose` commands, with only the command's name changed.
import { expect, onTestFinished, test } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { web, writeProject } from './site.ts';
import { visit } from './visitor.ts';
import { verbResultStep } from './verb-results.ts';

export function verbSteps(cluster: Cluster): void {
  const must = (line: string) => cluster.must(line, 'readme');
  const lines = async (line: string) => (await must(line)).trim().split('\n').filter(Boolean);
  const options = { tags: ['long'], timeout: 360_000 };

  verbResultStep(cluster);

  test('the verbs of Compose run, stop and remove a project', options, async () => {
    onTestFinished(async () => {
      await cluster.run('shoal stack rm --volumes --yes readme');
    }, patience.timeout);
    const db = {
      build: { dockerfile_inline: `FROM ${cluster.registry}/site\nENV BUILT=1` },
      command: 'sleep 1000',
      stop_grace_period: '1s',
      volumes: ['named:/named', './data:/data'],
    };
    const services = { db, web: web(cluster, 'readme', { depends_on: ['db'] }) };
    await writeProject(cluster, 'readme', { services, volumes: { named: {} } });

    await must('shoal compose build; shoal compose up -d db');
    expect(await lines('shoal compose ps --services')).toEqual(['db']);
    await must('shoal compose up -d');
    expect(await must('shoal compose ls')).toMatch(/readme +running\(2\)/);

    await must('echo rows > dump; shoal compose exec -T db sh -c "tee /named/a > /data/a" < dump');
    expect((await cluster.run('shoal compose exec db sh -c "exit 7"', 'readme')).code).toBe(7);
    expect(await must('shoal exec readme_db true < dump 2>&1')).toContain('pass -i');

    await must(`mkdir -p in/sub; echo x > in/sub/x
      shoal compose cp dump db:/data; shoal compose cp dump db:/data/renamed
      shoal compose cp dump db:/data/renamed; shoal compose cp in db:/data/tree
      shoal compose cp in/. db:/data
      shoal compose cp db:/data out; shoal compose cp db:/data/a out/b
      shoal compose cp db:/data/tree/. out/sub; shoal compose cp db:/data/a in`);
    expect(await lines('find in out -type f | LC_ALL=C sort')).toEqual([
      'in/a',
      'in/sub/x',
      'out/a',
      'out/b',
      'out/dump',
      'out/renamed',
      'out/sub/sub/x',
      'out/sub/x',
      'out/tree/sub/x',
    ]);

    const before = await cluster.container('readme_db');
    await must('shoal compose stop; shoal compose cp dump db:/kept');
    expect(await cluster.containers('readme_db')).toEqual([]);
    expect(await visit(cluster, 'readme')).toMatchObject({ status: 503 });
    expect(await lines('shoal compose ps -a --format "{{.Service}} {{.Status}}"')).toEqual([
      'db stopped',
      'web stopped',
    ]);
    await must('shoal status --check');
    await must('shoal compose start web');
    expect(await visit(cluster, 'readme')).toMatchObject({ status: 200 });

    await must('shoal compose restart -t 0 db');
    const restarted = await cluster.container('readme_db');
    expect(restarted.id).toBe(before.id);
    expect(await lines('shoal compose exec db cat /kept')).toEqual(['rows']);
    await must('shoal compose stop; shoal compose pull; shoal compose up -d');
    expect((await cluster.container('readme_db')).id).toBe(restarted.id);
    await must('shoal compose up -d --force-recreate db');
    expect((await cluster.container('readme_db')).id).not.toBe(restarted.id);
    expect(await must('shoal compose logs web 2>&1')).toContain('Listening at');

    expect(await cluster.refusal('shoal compose down -v', 'readme')).toContain('--yes');
    expect(await must('shoal compose down -v --yes 2>&1')).toContain('keeps the data of ./data');
    await must('shoal compose up -d db');
    expect(await lines('shoal compose exec db sh -c "cat /data/a; ls /named"')).toEqual(['rows']);
  });
}
