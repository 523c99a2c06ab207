import { expect, onTestFinished, test } from 'vitest';

import { postgresData } from '../../integration/lib/postgres-image.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { Stack } from './stack.ts';

const db = { image: 'postgres', on: 'node.hostname==n2', volumes: [`data:${postgresData}`] };

export function replacedDataStep(cluster: Cluster): void {
  test('a copy starts on the rows that a rollback with data has replaced', async () => {
    const stack = new Stack(cluster, 'till');
    const rows = 'select id from inserted order by id';
    await stack.deploy({ db });
    await stack.sql('db', 'insert into inserted values (1)');
    await stack.deploy({ db: { ...db, environment: { RELEASE: '2' } } }, '--checkpoint');
    await stack.sql('db', 'insert into inserted values (2)');

    const files = await cluster.must(
      'shoal volume files till_data --at before-2 --format {{.Path}}',
    );
    expect(files.split('\n')).toContain('PG_VERSION');

    const rollback = await cluster.must(
      'shoal stack rollback till --data --yes --accept data/2 2>&1',
    );
    const advice = /shoal deploy till-old --data-from till --at [^"]+/;
    expect(rollback).toMatch(advice);
    const copy = new Stack(cluster, 'till-old');
    await cluster.must(`${advice.exec(rollback)[0]} --yes -f till.yaml`);
    expect(await copy.sql('db', rows)).toBe('1\n2');
    expect(await stack.sql('db', rows)).toBe('1');

    await cluster.must('shoal volume repository set --schedule @yearly');
    onTestFinished(async () => {
      await cluster.must('shoal volume repository set --schedule none');
    });
    const shown = await cluster.must('shoal volume repository show');
    expect(shown).toContain('till_data (pauses till_db)');
    expect(shown).toContain('till-old_data: it belongs to a copy');
  });
}
