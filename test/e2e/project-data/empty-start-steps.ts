import { expect, test, vi } from 'vitest';

import { setBackupRepository } from '../lib/backup-repository.ts';
import { outputOf, runCommand } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { writeApp } from './projects.ts';

/** Deploys the stack `diary` on n2, and waits until it sleeps. It adds a row at each start, and serves their count. */
export async function deploySleeper(cluster: Cluster): Promise<void> {
  const sql =
    'create table if not exists starts (id); insert into starts values (1); select count(*) from starts';
  const service = {
    command: [
      'sh',
      '-ec',
      `sqlite3 /data/diary.db '${sql}' >/tmp/index.html; exec httpd -f -h /tmp`,
    ],
    init: true,
    volumes: ['rows:/data'],
    deploy: { placement: { constraints: ['node.hostname==n2'] } },
    'x-shoal': { route: { host: 'diary.test', port: 80 }, scale: { min: 0, max: 1, idle: '2s' } },
  };
  await writeApp(cluster, 'diary', service, { rows: {} });
  await cluster.must('shoal deploy --yes', 'diary');
  await untilAsleep(cluster);
}

async function untilAsleep(cluster: Cluster): Promise<void> {
  const list = async () =>
    outputOf(await cluster.bed.host(2).dockerOfEngine('ps', '-aqf', 'name=diary'));
  await vi.waitUntil(async () => (await list()) === '', patience);
}

export function vanishedDataSteps(cluster: Cluster): void {
  // Before Docker 23, a prune has no `--all`, and removes named volumes without it.
  const prune = async (client: 'docker' | 'dockerOfEngine' = 'dockerOfEngine') => {
    const run = (flags: string) => cluster.bed.host(2)[client]('volume', 'prune', flags);
    const result = await run('-af');
    return outputOf(result.code === 0 ? result : await run('-f'));
  };
  const starts = async (): Promise<string> => {
    const curl = ['curl', '-sfm', '3', '-H', 'Host: diary.test', cluster.bed.host(1).address];
    return (await runCommand([...cluster.bed.outside, ...curl], {})).stdout;
  };

  test("a prune on Shoal's socket spares the volume of a sleeping service", async () => {
    const host = cluster.bed.host(2);
    outputOf(await host.docker('volume', 'create', 'unused'));
    const said = await prune('docker');
    expect(said).toContain('unused');
    expect(said).not.toContain('diary_rows');
    expect(outputOf(await host.docker('volume', 'ls', '-q'))).toContain('diary_rows');
  });

  test('a sleeping service does not wake after a prune of its volume, until it is recovered', async () => {
    await setBackupRepository(cluster.bed.host(1));
    await cluster.must('shoal volume backup diary_rows');
    expect(await prune()).toContain('diary_rows');
    expect(await starts()).toBe('');
    await cluster.expectProblem('volume-vanished', 'diary_rows');
    expect(await cluster.containers('diary_app')).toHaveLength(0);
    await cluster.must('shoal volume recover diary_rows --to n2 --from backup --yes');
    await expect.poll(async () => Number(await starts()), patience).toBeGreaterThan(0);
    expect(Number(await starts())).toBeGreaterThan(1);
  });

  test('a deploy asks if the data vanished while no service used it', async () => {
    await cluster.must('shoal stack rm diary');
    await untilAsleep(cluster);
    expect(await prune()).toContain('diary_rows');
    expect(await cluster.refusal('shoal deploy', 'diary')).toContain('diary_rows has vanished');
    expect(await cluster.refusal('shoal deploy --yes', 'diary')).toContain(
      'run: shoal deploy --yes --restore\n',
    );
  });
}

/** Sets the repository if no earlier step has. */
export function snapshotSteps(cluster: Cluster): void {
  test('a deploy onto a snapshot needs --restore or --no-restore', { tags: ['long'] }, async () => {
    if ((await cluster.run('shoal volume repository show')).code !== 0)
      await setBackupRepository(cluster.bed.host(1));
    const deploy = { placement: { constraints: ['node.hostname==n1'] } };
    await writeApp(cluster, 'album', { volumes: ['data:/data'], deploy }, { data: {} });
    const must = (line: string) => cluster.must(line, 'album');
    /** Runs the command that the refusal prints for the flag, and returns the volume's files. */
    const filesWith = async (flag: string): Promise<string> => {
      const said = await cluster.refusal('shoal deploy --yes', 'album');
      expect(await cluster.containers('album_app')).toEqual([]);
      await must(new RegExp(`shoal deploy --yes ${flag}.*`).exec(said)[0]);
      return await cluster.exec('album_app', 'ls /data');
    };
    await must('shoal deploy --yes');
    await cluster.exec('album_app', 'echo 1 >/data/photo');
    await must('shoal volume backup album_data; shoal compose down');
    await cluster.bed.host(1).dockerOfEngine('volume', 'rm', 'album_data');
    expect(await filesWith('--restore')).toBe('photo');
    // The cluster then knows as little of the volume as a new one does.
    await must('shoal compose down --volumes --yes');
    expect(await filesWith('--no-restore')).toBe('');
    await must('shoal compose down --volumes --yes');
  });
}

export function hostPathSteps(cluster: Cluster): void {
  const on = (number: number, line: string) =>
    cluster.bed.host(number).engine.exec('sh', ['-ec', line]);

  test('a service runs where its host path has data, and not while two nodes differ', async () => {
    await writeApp(cluster, 'archive', { volumes: ['/srv/archive:/data', '/srv/inbox:/inbox'] });
    await on(1, 'mkdir /srv/archive; echo other >/srv/archive/older');
    await on(3, 'mkdir /srv/archive; echo kept >/srv/archive/letter');
    expect(await cluster.refusal('shoal deploy --yes', 'archive')).toMatch(
      /\/srv\/archive.*n1.*n3/,
    );
    await on(1, 'rm /srv/archive/older');
    expect(await cluster.must('shoal deploy --yes', 'archive')).toMatch(
      /\/srv\/inbox.*n3|n3.*\/srv\/inbox/,
    );
    expect(await cluster.exec('archive_app', 'cat /data/letter')).toBe('kept');
    await cluster.must('shoal stack rm archive');
  });
}
