import { expect, test } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { writeApp } from './projects.ts';

/** Actions that would put a second writer on a database. */
export function writerSteps(cluster: Cluster): void {
  test('a second replica of a database is refused, also with --yes', async () => {
    const said = await cluster.refusal(
      'DB_REPLICAS=2 NOTES_REPLICAS=2 shoal deploy --yes',
      'books',
    );
    expect(said).toMatch(/2 replicas .* PostgreSQL data .* x-shoal.volumes/);
    expect(said).toMatch(/2 replicas .* SQLite data .* x-shoal.volumes/);
  });

  test('service scale starts no second server', async () => {
    expect(await cluster.refusal('shoal service scale books_db=2')).toMatch(/exclusive|PostgreSQL/);
    expect(await cluster.containers('books_db')).toHaveLength(1);
  });

  test("the user's own PostgreSQL image gets no second replica", async () => {
    const volumes = ['data:/var/lib/postgresql/data'];
    await writeApp(cluster, 'own', { volumes, deploy: { replicas: 2 } }, { data: {} });
    expect(await cluster.refusal('shoal deploy --yes', 'own')).toContain(
      '2 replicas would all write to the PostgreSQL data',
    );
  });

  test('service scale does not fork a volume with data', { tags: ['long'] }, async () => {
    const flags = '--name forked --mount src=forked,dst=/files --update-monitor 100ms';
    await cluster.must(`shoal service create ${flags} ${cluster.registry}/sqlite`);
    await cluster.exec('forked', 'echo kept >/files/letter');
    const said = await cluster.refusal('shoal service scale forked=2');
    await cluster.must(/"(shoal [^"]*=shared[^"]*)"/.exec(said)?.[1] ?? said);
    const seen = (await cluster.containers('forked')).map(async ({ host, id }) =>
      outputOf(await host.dockerOfEngine('exec', id, 'cat', '/files/letter')),
    );
    expect(await Promise.all(seen)).toEqual(['kept', 'kept']);
    await cluster.must('shoal service rm forked');
  });

  test('docker compose run is refused, and down leaves the stack alone', async () => {
    const before = await cluster.containers('books_db');
    expect(await cluster.refusal('docker-compose run -T web true', 'books')).toMatch(
      /stack.*shoal /,
    );
    await cluster.run('docker-compose down', 'books');
    expect((await cluster.container('books_db')).id).toBe(before[0]?.id);
  });

  test("another container on the database's volume is a problem", async () => {
    const { host } = await cluster.container('books_db');
    const run = `run -d --name visitor -v books_pgdata:/data ${cluster.registry}/sqlite`;
    outputOf(await host.dockerOfEngine(...run.split(' ')));
    await cluster.expectProblem('volume-unprotected', 'visitor');
    outputOf(await host.dockerOfEngine('rm', '-f', 'visitor'));
    await expect.poll(() => cluster.problems(), patience).toEqual([]);
  });
}

const upload = (cluster: Cluster) => cluster.exec('books_web', 'echo photo >/uploads/photo.txt');

export function sharedUploadSteps(cluster: Cluster): void {
  test('every replica sees an upload into a directory that git tracks', async () => {
    await upload(cluster);
    const seen = (await cluster.containers('books_web')).map(async ({ host, id }) =>
      outputOf(await host.dockerOfEngine('exec', id, 'cat', '/uploads/photo.txt')),
    );
    expect(await Promise.all(seen)).toEqual(['photo', 'photo', 'photo']);
  });
}

export function separateUploadSteps(cluster: Cluster): void {
  test('an upload into one of the separate copies that 0.3.0 made is a problem', async () => {
    await upload(cluster);
    await cluster.expectProblem('volume-unprotected', 'books_web write to separate copies');
    await cluster.exec('books_web', 'rm /uploads/photo.txt');
  });
}
