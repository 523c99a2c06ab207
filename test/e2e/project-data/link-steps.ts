import { mkdir, writeFile } from 'node:fs/promises';
import { describe, expect, test } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { holding } from './evidence-steps.ts';
import { writeApp } from './projects.ts';

/** One container replaces the host path of another with a symbolic link. */
export function linkSteps(cluster: Cluster): void {
  const onHost = async (line: string) =>
    (await cluster.bed.host(1).engine.exec('sh', ['-ec', line])).stdout.trim();

  describe('links in host paths', { tags: ['long'] }, () => {
    test("a log stays out of the database that a container's link leads to", async () => {
      await onHost(`mkdir /srv/a /srv/b; echo notes >/srv/a/notes
        for one in a b; do sqlite3 /srv/$one/app.db "pragma journal_mode=wal; create table t (id); insert into t values ('$one')"; done`);
      const image = `${cluster.registry}/sqlite`;
      const services = {
        app: { image, command: holding('/data/app.db'), volumes: ['/srv/a/app.db:/data/app.db'] },
        files: { image, volumes: ['/srv/a:/a'] },
      };
      await mkdir(cluster.path('linked'));
      await writeFile(cluster.path('linked/compose.yaml'), JSON.stringify({ services }));
      await cluster.must('shoal deploy --yes', 'linked');
      await cluster.exec(
        'linked_app',
        "until [ -e /ready ]; do sleep 1; done; sqlite3 /data/app.db 'insert into t values (1)'",
      );
      await cluster.exec('linked_files', 'ln -sf ../b/app.db /a/app.db');
      await cluster.must('shoal compose down', 'linked');
      expect(await onHost("sqlite3 /srv/b/app.db 'select * from t'")).toBe('b');
      const named = async () =>
        /\/\S+\/shoal-sqlite\/\S+/.exec((await cluster.run('shoal status')).stdout)?.[0];
      await expect.poll(named, patience).toBeDefined();
      const copy = await named();
      expect(await onHost(`sqlite3 ${copy} 'select * from t'; rm ${copy}`)).toBe('a\n1');
    });

    test("backups and restores follow the administrator's link, and not a container's", async () => {
      const host = cluster.bed.host(1);
      const path = '/srv/site/uploads';
      await onHost(`mkdir -p /srv/disk/uploads /srv/private; ln -s disk /srv/site
        echo photo >${path}/file; echo key >/srv/private/file`);
      await writeApp(cluster, 'site', { volumes: [`${path}:/uploads`] });
      await cluster.must('shoal deploy --yes', 'site');
      await cluster.must(
        `mkdir -p backups; shoal volume repository set ${cluster.path('backups')}`,
      );
      await cluster.must(`shoal volume backup ${path}`);

      const docker = async (...args: string[]) => outputOf(await host.dockerOfEngine(...args));
      await docker('run', '-d', '--name=files', '-v', '/srv/site:/a', `${cluster.registry}/sqlite`);
      await docker('exec', 'files', 'sh', '-ec', 'cd /a; mv uploads old; ln -s ../private uploads');
      expect(await cluster.refusal(`shoal volume backup ${path}`)).toContain(
        'the symbolic link /srv/disk/uploads',
      );
      await cluster.expectProblem('node-warning', 'the symbolic link /srv/disk/uploads');

      await onHost('rm /srv/private/file');
      await cluster.must('shoal compose stop', 'site');
      // Until the node's next report, the restore may be refused for the file that was just removed.
      await expect
        .poll(() => cluster.refusal(`shoal volume restore --yes ${path}`), patience)
        .toContain('the symbolic link /srv/disk/uploads');
      await onHost(`rm ${path}`);
      await cluster.must(`shoal volume restore --yes ${path}`);
      expect(await onHost(`cat ${path}/file; ls -A /srv/private`)).toBe('photo');
      await docker('rm', '-f', 'files');
      await cluster.must('shoal stack rm site');
    });
  });
}
