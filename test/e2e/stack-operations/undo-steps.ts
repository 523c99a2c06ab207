// A migration drops a column of a real MariaDB and an upload on another node, and then fails.
import { mkdir, writeFile } from 'node:fs/promises';
import { beforeAll, expect, test } from 'vitest';

import { loadMariaImage } from '../../integration/lib/database-images.ts';
import { accepting } from '../lib/accepting.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

const migrations = {
  good: 'mariadb -h db app -e "CREATE TABLE IF NOT EXISTS users (id int, mail text)"',
  bad: 'mariadb -h db app -e "ALTER TABLE users DROP COLUMN mail"; rm /uploads/1; exit 1',
};
const on = ({ name }) => ({ placement: { constraints: [`node.hostname==${name}`] } });

function composeFile({ bed }: Cluster, migration: keyof typeof migrations): string {
  const image = '${REGISTRY}/mariadb';
  const uploads = { image, volumes: ['uploads:/uploads'], deploy: on(bed.host(3)) };
  const services = {
    db: {
      image,
      restart: 'always',
      volumes: ['data:/var/lib/mysql'],
      healthcheck: { test: 'mariadb app -e "SELECT 1"', interval: '1s', start_period: '90s' },
      deploy: on(bed.host(2)),
    },
    migrate: {
      ...uploads,
      command: ['sh', '-c', migrations[migration]],
      depends_on: { db: { condition: 'service_healthy' } },
    },
    web: {
      ...uploads,
      restart: 'always',
      environment: { VERSION: '${VERSION:-1}' },
      command: [
        'sh',
        '-c',
        'trap "[ -e /tmp/linger ] && sleep 8; exit 0" TERM; sleep 99999 & wait',
      ],
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
    },
  };
  return JSON.stringify({ services, volumes: { data: {}, uploads: {} } });
}

function forumOn(cluster: Cluster) {
  const run = async (line: string) => {
    const result = await cluster.run(`exec 2>&1; ${line}`, 'forum');
    console.log(`$ ${line}\n${result.stdout}`);
    return result;
  };
  const write = (migration) =>
    writeFile(cluster.path('forum/compose.yaml'), composeFile(cluster, migration));
  /** The version of the application, its rows, and its uploads with their owners. */
  const stateOf = (stack = 'forum') =>
    cluster.exec(
      `${stack}_web`,
      'echo v$VERSION; mariadb -h db app -Ne "SELECT * FROM users"; cd /uploads; grep . *; stat -c "%n %u %a" . *',
    );
  return { run, write, stateOf };
}

export function undoSteps(cluster: Cluster): void {
  const { run, write, stateOf } = forumOn(cluster);
  let intact = '';
  let damaged = '';

  beforeAll(async () => {
    await cluster.pushImages({ mariadb: loadMariaImage });
    await mkdir(cluster.path('forum'));
    await write('good');
    await cluster.must('shoal deploy --yes', 'forum');
    await cluster.exec(
      'forum_web',
      `for n in $(seq 20); do mariadb -h db app -e "INSERT INTO users VALUES ($n, 'u$n@a.test')"; echo photo$n >/uploads/$n; done; chown 7 /uploads /uploads/2`,
    );
    intact = await stateOf();
    await write('bad');
  }, 300_000);

  test('the migration fails on a staging copy, and production is untouched', async () => {
    expect((await run('shoal deploy trial --data-from forum --yes')).stdout).toContain(
      'migrate failed',
    );
    const rows = await cluster.exec('trial_db', 'mariadb app -Ne "SELECT * FROM users"');
    expect(rows.trim().split('\n').map(Number)).toEqual(
      Array.from({ length: 20 }, (_, at) => at + 1),
    );
    expect(await stateOf()).toBe(intact);
    await cluster.must('shoal stack rm trial --volumes --yes');
  });

  test('it fails in production, and the verdict names the way back', async () => {
    const { code, stdout } = await run('VERSION=2 shoal deploy --checkpoint --yes');
    expect([code, stdout]).toEqual([
      3,
      expect.stringContaining('shoal stack rollback forum --data'),
    ]);
    damaged = await stateOf();
    expect(intact).toMatch(/u20@a.test[^]*^1:photo1$/m);
    expect(damaged).not.toMatch(/@|^1:photo1$/m);
  });

  test('one command brings back every row and upload, although the leader is killed half-way', async () => {
    const leader = await cluster.swarm.agreedLeader();
    const other = cluster.bed.hosts.find((host) => host !== leader);
    await cluster.exec('forum_web', 'touch /tmp/linger');
    const rollback = run(
      `SHOAL_HOST=unix://${other.node.socketPath} shoal stack rollback forum --data --yes`,
    );
    const status = async () => (await other.api('GET', '/shoal/stacks/forum/releases/3')).text;
    await expect.poll(() => status(), patience).toContain('stopping all tasks');
    await leader.kill();
    await expect
      .poll(async () => ((await cluster.swarm.leader(other)) ?? leader).name, patience)
      .not.toBe(leader.name);
    expect(await status()).not.toContain('DataBefore');
    await leader.startDaemon();
    await cluster.swarm.settled();
    expect((await rollback).code).toBe(0);
    expect(await stateOf()).toBe(intact);
  });

  test('the rollback is undone, and so is the undo', async () => {
    for (const state of [damaged, intact]) {
      expect((await run(accepting('shoal stack rollback forum --data --undo'))).code).toBe(0);
      expect(await stateOf()).toBe(state);
    }
  });

  pruneStep(cluster);
}

function pruneStep(cluster: Cluster): void {
  const { run } = forumOn(cluster);

  test('after a prune, an undo is refused before anything stops', async () => {
    await cluster.must('shoal volume prune --yes');
    const { id } = await cluster.container('forum_db');
    expect((await run(accepting('shoal stack rollback forum --data --undo'))).stdout).toMatch(
      /this undo will fail[^]*nothing was changed.*no longer on the node/,
    );
    expect((await cluster.container('forum_db')).id).toBe(id);
    await cluster.must('shoal stack rm forum --volumes --yes');
  });
}
