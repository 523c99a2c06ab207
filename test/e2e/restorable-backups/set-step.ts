import { expect, test } from 'vitest';

import { postgresData } from '../../integration/lib/postgres-image.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { Ledger } from '../project-data/ledger.ts';
import { postgresLog } from './images.ts';
import { psql, Stack } from './stack.ts';
import { backUpUnderWrites } from './writes.ts';

const services = {
  db: {
    image: 'postgres',
    on: 'node.hostname==n2',
    environment: { POSTGRES_INITDB_WALDIR: postgresLog },
    volumes: [`data:${postgresData}`, `wal:${postgresLog}`],
  },
  app: {
    image: 'postgres',
    on: 'node.hostname==n1',
    user: '0',
    command: ['sleep', '99999'],
    stop_signal: 'SIGKILL',
    volumes: ['uploads:/uploads'],
  },
};

export function setStep(cluster: Cluster): void {
  test('a database, its log and its uploads are backed up at one moment', async () => {
    const stack = new Stack(cluster, 'set');
    await stack.deploy(services);
    await stack.sql('db', 'create table bulk (id int, filler text)');
    // Without a schedule, a set takes another service's volume only if that has a backup.
    await cluster.must('shoal volume backup set_uploads');
    const ledgers = [uploadLedger(cluster), bulkLedger(cluster)];

    await backUpUnderWrites(ledgers, () => cluster.must('shoal volume backup set_data'));
    const snapshots = await Promise.all(['data', 'wal', 'uploads'].map((v) => stack.snapshots(v)));
    const one = [{ Content: 'files' }];
    expect(snapshots).toMatchObject([one, one, [...one, ...one]]);

    const last = await stack.sql('db', 'select max(id) from inserted');
    await cluster.must('shoal volume restore set_data --yes');
    const rows = (await stack.sql('db', 'select id from inserted')).split('\n');
    expect(rows).not.toContain(last);
    await Promise.all(ledgers.map((ledger) => ledger.expectIntact()));

    const listing = `shoal volume files set_uploads --snapshot ${snapshots[2][1].ID} --format {{.Path}}`;
    const files = new Set((await cluster.must(listing)).split('\n'));
    expect(
      rows.filter((id) => !files.has(id)),
      'the rows without a file',
    ).toEqual([]);
  });
}

/** Each write stores a file, and then the row that names it. */
function uploadLedger(cluster: Cluster): Ledger {
  return new Ledger('the uploads', (id) => {
    const insert = psql(`insert into inserted values (${id})`, 'select id from inserted');
    return cluster.exec('set_app', `echo ${id} >/uploads/${id}; ${insert} -h db`);
  });
}

/** Each write ends a segment of the log, and its checkpoint recycles the older ones. A log from another moment therefore fits no data. */
function bulkLedger(cluster: Cluster): Ledger {
  return new Ledger('the bulk rows', (id) =>
    cluster.exec(
      'set_db',
      psql(
        `insert into bulk select ${id}, md5(random()::text) from generate_series(1, 2000)`,
        'do $$ begin perform pg_switch_wal(); end $$',
        'checkpoint',
        'select id from bulk group by id having count(*) = 2000',
      ),
    ),
  );
}
