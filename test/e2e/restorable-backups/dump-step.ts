import { expect, test } from 'vitest';

import { postgresData } from '../../integration/lib/postgres-image.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { Stack } from './stack.ts';

export function dumpStep(cluster: Cluster): void {
  test('a dump whose pipe fails is no backup, and a restore loads a good dump', async () => {
    const stack = new Stack(cluster, 'dump');
    const deploy = (role: string) => {
      const backup = {
        command: `pg_dumpall -U ${role} | gzip`,
        load: `gunzip | psql -U ${role}`,
      };
      const volumes = [`data:${postgresData}`];
      return stack.deploy({
        db: { image: 'postgres', on: 'node.hostname==n2', volumes, 'x-shoal': { backup } },
      });
    };
    const dumps = async () =>
      (await stack.snapshots('data')).filter(({ Content }) => Content === 'command');
    const orders = () => stack.sql('db', 'select count(*), max(id) from orders');

    await deploy('app');
    await stack.sql(
      'db',
      // The image creates this table in every new database, which the official one does not.
      'drop table inserted',
      'create table orders (id int primary key)',
      'insert into orders select generate_series(1, 500)',
    );
    expect.soft(await cluster.run('shoal volume backup dump_data')).toMatchObject({ code: 1 });
    expect.soft(await dumps()).toEqual([]);

    await deploy('postgres');
    expect(await orders()).toBe('500|500');
    await cluster.must('shoal volume backup dump_data');
    expect.soft(await dumps()).toHaveLength(1);

    await stack.sql('db', 'delete from orders where id > 100', 'insert into orders values (999)');
    await cluster.must('shoal volume restore dump_data --yes');
    expect(await orders()).toBe('500|500');

    await cluster.must('shoal volume restore dump_data --undo --yes');
    expect(await orders()).toBe('101|999');
  });
}
