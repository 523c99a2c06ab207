import { globSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { snapshotSteps } from './empty-start-steps.ts';
import { writeApp } from './projects.ts';

/** Needs the repository of `setBackupRepository`. */
export function backupSteps(cluster: Cluster): void {
  const sum = () => cluster.exec('blog_app', 'md5sum /uploads/photo');

  async function deploy(backup: object): Promise<void> {
    const service = {
      image: `${cluster.registry}/postgres`,
      volumes: ['data:/var/lib/postgresql/data', 'uploads:/uploads'],
      'x-shoal': { backup: { command: 'pg_dumpall', load: 'psql', ...backup } },
    };
    await writeApp(cluster, 'blog', service, { data: {}, uploads: {} });
    await cluster.must('shoal deploy --yes', 'blog');
  }

  const asRoot = (line: string) => cluster.must(`shoal exec -u 0 blog_app sh -c '${line}'`);

  function largestPack(): string {
    return globSync(cluster.path('backups/volume-blog_uploads/data/*/*')).toSorted(
      (left, right) => statSync(right).size - statSync(left).size,
    )[0];
  }

  test('the credentials of a repository lose their quotes and comments', async () => {
    // The backups below fail unless restic finds this directory.
    writeFileSync(cluster.path('restic.env'), `TMPDIR="${cluster.path('.')}"  # packs\r\n`);
    expect(
      await cluster.must('shoal volume repository set --env-file restic.env 2>&1'),
    ).not.toContain('--env-file');
  });

  test('a dump replaces the files of its database, and not the uploads', async () => {
    await deploy({});
    await expect
      .poll(() => cluster.exec('blog_app', 'pg_isready'), patience)
      .toContain('accepting');
    await asRoot('head -c 200000 /dev/urandom >/uploads/photo');
    await cluster.must('shoal volume backup blog_uploads');
    const contents = await Promise.all(
      ['blog_data', 'blog_uploads'].map(async (name) =>
        JSON.parse(await cluster.must(`shoal volume snapshots --json ${name}`)),
      ),
    );
    expect(contents).toMatchObject([[{ Content: 'command' }], [{ Content: 'files' }]]);
  });

  test('a manual backup over a corrupt pack can be restored', async () => {
    const before = await sum();
    const pack = largestPack();
    writeFileSync(pack, readFileSync(pack).fill(0, 1000, 2000));
    await cluster.must('shoal volume backup blog_uploads');
    await asRoot('rm /uploads/photo');
    await cluster.must('shoal volume restore blog_uploads --alone --yes');
    await expect.poll(sum, patience).toBe(before);
  });

  test(
    'a dump that replaces no volume is stored with the files, also over a lost pack',
    { tags: ['long'] },
    async () => {
      await deploy({ replaces: 'none' });
      rmSync(largestPack());
      expect(await cluster.must('shoal volume backup blog_uploads')).toContain('A second snapshot');
      expect(await cluster.must('shoal volume dump blog_uploads')).toContain('CREATE TABLE');
      expect(await cluster.must('shoal volume verify blog_uploads')).toContain('the same content');
    },
  );

  migrationStep(cluster);
  snapshotSteps(cluster);

  test('the repaired backups are no problem', async () => {
    expect((await cluster.problems()).filter(({ Kind }) => Kind.startsWith('backup'))).toEqual([]);
    await cluster.must('shoal stack rm blog');
  });
}

function migrationStep(cluster: Cluster): void {
  test('a restore from before a migration names the job', { tags: ['long'] }, async () => {
    const image = `${cluster.registry}/postgres`;
    const migrate = async (table: string): Promise<void> => {
      const sql = `until psql -h db -c 'create table ${table} ()'; do sleep 1; done`;
      const services = {
        db: { image, volumes: ['data:/var/lib/postgresql/data'] },
        migrate: { image, entrypoint: ['sh', '-c', sql], depends_on: ['db'] },
        app: {
          image: `${cluster.registry}/sqlite`,
          depends_on: { migrate: { condition: 'service_completed_successfully' } },
        },
      };
      const project = { name: 'crm', services, volumes: { data: {} } };
      writeFileSync(cluster.path('crm.yaml'), JSON.stringify(project));
      await cluster.must('shoal deploy --yes -f crm.yaml');
    };
    const kinds = async () => (await cluster.problems()).map(({ Kind }) => Kind);
    await migrate('people');
    await cluster.must('shoal volume backup crm_data');
    await migrate('orders');
    const remedy = 'shoal job run crm_migrate';
    expect(await cluster.must('shoal volume restore crm_data --yes 2>&1')).toContain(remedy);
    await expect.poll(kinds, patience).toContain('job-undone');
    await cluster.must(remedy);
    await expect
      .poll(() => cluster.exec('crm_db', 'pg_dumpall'), patience)
      .toMatch(/public.orders[^]*public.people/);
    await expect.poll(kinds, patience).not.toContain('job-undone');
    await cluster.must('shoal stack rm --volumes --yes crm');
  });
}
