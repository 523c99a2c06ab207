import { expect, test, vi } from 'vitest';

import { postgresData } from '../../integration/lib/postgres-image.ts';
import { startWebhook } from '../lib/notify-steps.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { mariaLedger, postgresLedger, redisLedger, sqliteLedger } from '../project-data/ledger.ts';
import { redisService } from './images.ts';
import { Stack } from './stack.ts';
import { backUpUnderWrites } from './writes.ts';

const on = 'node.labels.databases==yes';

/** Like an application, it keeps a connection open, so the latest writes are only in the write-ahead log. */
const sqliteServer = `
  (echo 'pragma journal_mode=wal; create table if not exists inserted (id);'; sleep 99999) | sqlite3 /data/app.db &
  exec /idle`;

/** Each service has a volume of its own name. */
const services = {
  postgres: {
    image: 'postgres',
    on,
    ports: ['0.0.0.0:5432:5432'],
    volumes: [`postgres:${postgresData}`],
  },
  mariadb: {
    image: 'mariadb',
    on,
    ports: ['0.0.0.0:3306:3306'],
    volumes: ['mariadb:/var/lib/mysql'],
  },
  redis: { ...redisService('redis'), on, ports: ['0.0.0.0:6379:6379'] },
  sqlite: { image: 'sqlite', on, command: ['sh', '-c', sqliteServer], volumes: ['sqlite:/data'] },
};
const names = Object.keys(services);

/** Cuts the power of n3 for good. */
export function lostNodeStep(cluster: Cluster): void {
  test(
    'four databases come back on another node with every write from before the backup',
    { timeout: 600_000 },
    async () => {
      const stack = new Stack(cluster, 'shop', { stays: true });
      const { origin, messages } = await startWebhook(cluster.bed);
      await cluster.must(`shoal notify add ops ${origin}/hook`);
      await cluster.must('shoal node update --label-add databases=yes n3');
      await stack.deploy(services);
      await cluster.must('shoal node update --label-add databases=yes n2');
      const ledgers = [
        postgresLedger(cluster, 5432),
        mariaLedger(cluster),
        redisLedger(cluster),
        sqliteLedger(cluster, 'shop_sqlite', '/data/app.db'),
      ];

      await backUpUnderWrites(ledgers, async () => {
        for (const name of names) {
          // One backup may cover several volumes.
          if ((await stack.snapshots(name)).length === 0)
            await cluster.must(`shoal volume backup shop_${name}`);
        }
      });
      await cluster.exec('shop_sqlite', 'test -s /data/app.db-wal');

      await cluster.bed.host(3).powerOff();
      // At first, the remedy is to wait, because the node may only have paused.
      await vi.waitFor(
        async () => {
          const { Problems } = JSON.parse(await cluster.must('shoal status --json'));
          expect(Problems[0].Remedy).toContain('shoal volume recover shop_');
        },
        { timeout: 150_000, interval: 3000 },
      );

      for (const name of names)
        await cluster.must(`shoal volume recover shop_${name} --to n2 --from backup --yes`);
      await Promise.all(ledgers.map((ledger) => ledger.expectIntact()));
      for (const name of names)
        expect((await cluster.container(`shop_${name}`)).host.name).toBe('n2');

      const announced = () => messages().flatMap(({ Losses = [] }) => Losses.map((l) => l.Volume));
      const volumes = new Set(names.map((name) => `shop_${name}`));
      await vi.waitFor(() => expect(new Set(announced())).toEqual(volumes), patience);
    },
  );
}
