import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { commit, writeApp } from './projects.ts';

export function importSteps(cluster: Cluster): void {
  test('PostgreSQL runs on the import of its export', async () => {
    await cluster.must(`shoal service scale books_db=0
      shoal volume export books_pgdata pgdata.tar
      shoal volume import --overwrite books_pgdata - <pgdata.tar
      shoal service scale --detach books_db=1`);
  });

  test('an import without the flag, or of half an archive, changes nothing', async () => {
    const { id } = await cluster.container('books_db');
    expect(await cluster.refusal('shoal volume import books_pgdata pgdata.tar')).toContain(
      'already has data',
    );
    const half = 'head -c 10M pgdata.tar | shoal volume import --overwrite books_pgdata -';
    expect(await cluster.refusal(half)).toMatch(/archive/);
    expect((await cluster.container('books_db')).id).toBe(id);
  });
}

export function largeUploadStep(cluster: Cluster): void {
  test('a deploy uploads a ./data that is too large for a file tree', async () => {
    await writeApp(cluster, 'atlas', { volumes: ['./data:/data'] });
    await commit(cluster, 'atlas', 'https://git.example/acme/atlas.git');
    const fill = 'create table tiles as select randomblob(1e6) from generate_series(1, 300)';
    const sum = await cluster.must(
      `mkdir data; sqlite3 data/db '${fill}'; md5sum <data/db`,
      'atlas',
    );
    await cluster.must('shoal deploy --yes', 'atlas');
    expect(await cluster.exec('atlas_app', 'md5sum </data/db')).toBe(sum);
    await cluster.must('shoal stack rm --volumes --yes atlas');
    expect(await cluster.must('shoal volume ls')).not.toContain('atlas');
  });
}
