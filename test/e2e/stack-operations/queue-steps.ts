// Real Redis servers hold 100 jobs only in memory when their volumes are copied.
import { mkdir, writeFile } from 'node:fs/promises';
import { beforeAll, expect, test } from 'vitest';

import { loadDebianImage } from '../../integration/lib/debian-image.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const image = '${REGISTRY}/redis';
const guarded = (password: string) => ['sh', '-c', `exec redis-server --requirepass ${password}`];
const project = {
  services: {
    stock: { image },
    secret: {
      image,
      command: guarded('"$$(cat /run/secrets/key)"'),
      secrets: ['key'],
      volumes: ['secret:/data'],
    },
    closed: { image, command: guarded('hu$$(echo sh)'), volumes: ['closed:/data'] },
    cache: {
      image,
      command: ['redis-server', '--save', ''],
      environment: { VERSION: '${VERSION:-1}' },
    },
  },
  secrets: { key: { file: 'key' } },
  volumes: { secret: {}, closed: {} },
};
const redis = (socketPath: string, reference: string) =>
  loadDebianImage(socketPath, reference, {
    programs: ['/usr/bin/redis-server', '/usr/bin/redis-cli'],
    files: {},
    changes: ['ENV PATH=/usr/bin:/bin', 'VOLUME /data', 'WORKDIR /data', 'CMD ["redis-server"]'],
  });

export function queueSteps(cluster: Cluster): void {
  const ask = (command: string, stack = 'jobs') =>
    Promise.all(
      Object.keys(project.services).map((name) =>
        cluster.exec(`${stack}_${name}`, `redis-cli -a hush ${command} 2>/dev/null`),
      ),
    );
  const enqueue = () => ask('rpush queue $(seq 100)');
  const run = async (line: string) => {
    const output = await cluster.must(`${line} 2>&1`, 'jobs');
    console.log(`$ ${line}\n${output}`);
    expect(output).not.toContain('hush');
    return output;
  };
  /** Runs a command, and returns the volumes of which it warns. */
  const lacking = async (line: string) => (await run(line)).match(/\S+(?= may LACK)/g) ?? [];

  beforeAll(async () => {
    await cluster.pushImages({ redis });
    await mkdir(cluster.path('jobs'));
    await writeFile(cluster.path('jobs/compose.yaml'), JSON.stringify(project));
    await cluster.must('echo hush >key; shoal deploy --yes', 'jobs');
  }, 300_000);

  test('a rollback brings back the queued jobs, or says beforehand that it will not', async () => {
    await enqueue();
    // Both the plan and the release warn.
    expect(await lacking('VERSION=2 shoal deploy --checkpoint --yes')).toEqual([
      'jobs_closed',
      'jobs_closed',
    ]);
    await ask('flushall');
    expect(await lacking('shoal stack rollback jobs --data --accept data/2')).toEqual([
      'jobs_closed',
    ]);
    expect(await ask('llen queue')).toEqual(['100', '100', '0', '0']);
  });

  test('--data-from copies them', async () => {
    await enqueue();
    expect(await lacking('shoal deploy copy --data-from jobs --yes')).toEqual(['jobs_closed']);
    expect(await ask('llen queue', 'copy')).toEqual(['200', '200', '0', '0']);
  });

  test('an export and a backup hold the latest write', async () => {
    await ask('set last exported');
    expect(await lacking('shoal volume export jobs_closed closed.tar')).toEqual(['jobs_closed']);
    expect(await cluster.must('shoal volume export jobs_secret - | grep -ac exported')).toBe('1');
    await ask('set last stored');
    await cluster.must(
      'mkdir ../queues; shoal volume repository set "$(realpath ../queues)"',
      'jobs',
    );
    const closed = await run('shoal volume backup jobs_closed');
    expect(closed).toContain('stopped and started again: Redis or Valkey saves only when it stops');
    expect(closed).not.toContain('may LACK');
    expect(await lacking('shoal volume backup jobs_secret')).toEqual([]);
    await ask('flushall');
    for (const name of ['secret', 'closed'])
      await cluster.must(`shoal volume restore --yes jobs_${name}`);
    await expect
      .poll(() => ask('get last'), { timeout: 60_000 })
      .toEqual(['', 'stored', 'stored', '']);
    for (const stack of ['copy', 'jobs'])
      await cluster.must(`shoal stack rm ${stack} --volumes --yes`);
  });
}
