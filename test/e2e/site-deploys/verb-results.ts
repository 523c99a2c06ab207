// The same commands, good and bad, under Compose and under Shoal, beside a real PostgreSQL.
import { expect, onTestFinished, test } from 'vitest';

import { loadPostgresImage } from '../../integration/lib/postgres-image.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { writeProject } from './site.ts';

const data = '/var/lib/postgresql/data';

const lines = [
  'C stop app && C ps -q app && C logs app && C down',
  'C start',
  'C exec app true',
  'C run --rm app psql -c "create table books (title text)" | tail -n 1',
  'echo two > version; C run --rm app cat /version',
  'C build >&2 && C run --rm app cat /version',
  'echo three > version; C run --rm --build app cat /version | tail -n 1',
  'C run --rm -v ./version:/in:ro app cat /in',
  'C run --rm -v pg:/pg:ro app ls /pg/PG_VERSION',
  'C run --rm db psql -h db -Atc "select count(*) from books"',
  'C run --rm app nothing',
  'C up -d >&2; C exec -d app touch /detached; C exec app touch /kept',
  'C exec app nothing >&2',
  'echo four > version; C build >&2; C restart -t 0 app; C exec app cat /version /kept /detached',
  // Compose prints an empty list as an empty line.
  'C stop -t 1; C ps --services | xargs; C cp app:/version out; C cp out app:/in; cat out',
  `C run --rm db touch ${data}/repaired`,
  `C start; C exec app cat /in /kept; C exec db ls ${data}/repaired`,
  'C up task >log 2>&1; grep -o finished log | sort -u',
  'C stop nope',
  'C down -t 0 app >&2; C ps --services',
  'C down >&2; C run --rm app psql -Atc "select count(*) from books"',
];

export function verbResultStep(cluster: Cluster): void {
  const results = async (folder: string, command: string, removal: string) => {
    const image = `${cluster.registry}/postgres`;
    const db = {
      image,
      volumes: [`pg:${data}`],
      healthcheck: { test: 'pg_isready -h 127.0.0.1', interval: '1s', retries: 60 },
    };
    const app = {
      build: '.',
      command: 'sleep 1000',
      restart: 'no',
      stop_grace_period: '10m',
      environment: { PGHOST: 'db', PGUSER: 'postgres' },
      user: '0',
      depends_on: { db: { condition: 'service_healthy' } },
    };
    const task = { image, command: 'echo finished', profiles: ['tools'] };
    await writeProject(cluster, folder, { services: { db, app, task }, volumes: { pg: {} } });
    const engine = `DOCKER_HOST=unix://${cluster.bed.host(1).engine.socketPath}`;
    const run = (line: string) =>
      cluster.run(`C() { ${engine} timeout 60 ${command} "$@"; }; ${line}`, folder);
    onTestFinished(async () => {
      await run(removal);
    }, patience.timeout);
    await run(`echo one > version; printf 'FROM ${image}\\nCOPY version /\\n' > Dockerfile`);
    const all = [];
    for (const line of lines) all.push(await run(line));
    return all;
  };

  test(
    "the verbs have Compose's output and exit codes",
    { tags: ['long'], timeout: 360_000 },
    async () => {
      await cluster.pushImages({ postgres: loadPostgresImage });
      const [theirs, ours] = await Promise.all([
        results('verbs-compose', 'docker-compose', 'C --profile tools down -t 0 -v'),
        results('verbs', 'shoal compose', 'C down -t 0 -v --yes'),
      ]);
      for (const [index, { code, stdout, stderr }] of theirs.entries())
        expect
          .soft(ours[index], `${lines[index]}\n${ours[index].stderr}\n${stderr}`)
          .toMatchObject({ code, stdout });
      const failed = lines.filter((_, index) => ours[index].code !== 0);
      expect(failed).toEqual([
        'C start',
        'C exec app true',
        'C run --rm app nothing',
        'C exec app nothing >&2',
        'C stop nope',
      ]);
    },
  );
}
