import { mkdir, writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';

export function mountSteps(cluster: Cluster): void {
  test('owners, added files and writes arrive as under Compose', { timeout: 200_000 }, async () => {
    const service = (...volumes: string[]): object => ({
      image: `${cluster.registry}/site`,
      entrypoint: ['busybox', 'sleep', '3600'],
      stop_signal: 'SIGKILL',
      volumes,
    });
    const services = {
      app: service('./src:/app', './data:/data', './late:/late'),
      web: service('./src/static:/static:ro', './data/uploads:/uploads', './certs:/certs:ro'),
      backup: service('./data:/data:ro'),
    };
    await mkdir(cluster.path('mounts'));
    await writeFile(cluster.path('mounts/compose.yaml'), JSON.stringify({ services }));
    const run = (line: string): Promise<string> => cluster.must(line, 'mounts');
    const inside = (name: string, line: string): Promise<string> =>
      cluster.exec(`mounts_${name}`, line);
    const deploy = 'shoal deploy --yes --timeout 1m 2>&1';
    await run('mkdir -p data late src/static; echo a >src/static/a; chown 2000:2000 data');
    await run(deploy);
    expect
      .soft(await inside('app', 'echo b >/app/static/b; busybox ls -ldn /data'))
      .toMatch(/2000 +2000/);
    expect.soft(await inside('web', 'echo c >/uploads/c; busybox cat /static/*')).toContain('a\nb');
    expect.soft(await inside('backup', 'busybox cat /data/uploads/c')).toContain('c');

    await run(`mkdir certs; echo key >certs/key; chmod 777 late; ${deploy}`);
    expect.soft(await inside('web', 'busybox cat /certs/key /static/b')).toContain('key\nb');
    expect.soft(await inside('app', 'busybox ls -ldn /late')).toContain('drwxrwxrwx');

    const plan = await run(`echo d >data/d; ${deploy}`);
    expect.soft(plan).toContain('up to date');
    expect.soft(plan).toContain('shoal compose cp ./data/FILE app:/data');
    const chown = /run: (shoal compose .*)/.exec(await run('chown 3000 data; shoal deploy --plan'));
    await run(`${chown?.[1] ?? deploy} </dev/null`);
    expect.soft(await inside('app', 'busybox ls -ldn /data')).toMatch(/3000 +2000/);
    await run('shoal stack rm mounts');
  });
}
