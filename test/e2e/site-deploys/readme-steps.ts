// One script runs a project with Traefik, PostgreSQL and a built application under Compose and under Shoal.
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';

import { loadPostgresImage } from '../../integration/lib/postgres-image.ts';
import { loadTraefikImage } from '../../integration/lib/server-images.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

const all = 'admin db shop traefik web';
const sites = (books: number, greeting: string, note: string): string =>
  `${greeting}: ${books} books, ${note}\nadmin: ${books} books, no note\nshop: ${books} books, no note`;

const results = `run --rm web psql -c create table books (title text): db
hello
exit 3
up -d: ${all}
${sites(0, 'hello', 'no note')}
COPY 2
cp note web:/tmp/note: ${all}
cp db:/tmp/books.sql .: ${all}
Ulysses
restart: ${all}
${sites(2, 'hello', 'a note')}
stop:
no site
start: ${all}
${sites(2, 'hello', 'a note')}
pull: ${all}
up -d web: ${all}
${sites(2, 'welcome', 'no note')}
down:
up -d: ${all}
${sites(2, 'welcome', 'no note')}`;

export function readmeSteps(cluster: Cluster): void {
  const options = { timeout: 300_000 };

  const follow = async (folder: string, command: string, removal: string): Promise<void> => {
    const { bed } = cluster;
    const { address, engine } = bed.host(1);
    const source = join(import.meta.dirname, '../../testdata/readme');
    await cp(source, cluster.path(folder), { recursive: true });
    const variables = `export DOCKER_HOST=unix://${engine.socketPath} COMPOSE='${command}'
      export CURL='${bed.outside.join(' ')} curl --noproxy ${address} http://${address}:8088'`;
    onTestFinished(async () => {
      await cluster.run(`${variables}; $COMPOSE ${removal}`, folder);
    }, patience.timeout);
    const { stdout, stderr } = await cluster.run(`${variables}; sh steps.sh </dev/null`, folder);
    expect(stdout, `the script printed:\n${stderr}`).toBe(results);
  };

  beforeAll(async () => {
    await cluster.pushImages({ traefik: loadTraefikImage, postgres: loadPostgresImage });
    for (const { engine } of cluster.bed.hosts)
      await engine.exec('ln', ['-sf', engine.socketPath, '/srv/docker.sock']);
  });

  test('under Compose', options, async () => {
    await follow('library-compose', 'docker-compose', 'down -v');
  });

  test('under Shoal', options, async () => {
    await follow('library', 'shoal compose', 'down -v --yes');
    await cluster.must('shoal status --check');
  });
}
