// Changes after which a database would not find its data.
import { beforeAll, describe, expect, test, vi } from 'vitest';

import { loadPostgresImage, postgresData } from '../../integration/lib/postgres-image.ts';
import { loadRedisImage } from '../../integration/lib/server-images.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { Ledger, postgresLedger } from './ledger.ts';
import { commit, writeApp } from './projects.ts';

const idIn = (text: string) => /--accept (leave\/[^\s\]]+)/.exec(text)?.[1];

export function recordSteps(cluster: Cluster): void {
  describe('the record of data', { tags: ['long'] }, () => {
    beforeAll(() =>
      cluster.pushImages({
        counter: loadRedisImage,
        'postgres:bare': loadPostgresImage,
        'postgres:moved': (socket, name) =>
          loadPostgresImage(socket, name, [
            'VOLUME /var/lib/postgresql',
            `ENV PGDATA=${postgresData}/next`,
          ]),
      }),
    );
    mountSteps(cluster);
    imageSteps(cluster);
  });
}

function mountSteps(cluster: Cluster): void {
  const server = 'redis-server --appendonly yes --appendfsync always';
  const write = (folder: string, source: string, more = {}) => {
    const app = {
      image: `${cluster.registry}/counter`,
      command: server,
      volumes: [`${source}:/data`],
      ...more,
    };
    return writeApp(cluster, folder, app, { first: {}, second: {} });
  };
  const ledgerOf = (stack: string) =>
    new Ledger('Redis', (id) =>
      cluster.exec(
        `${stack}_app`,
        `redis-cli -e rpush ids ${id} >/dev/null; redis-cli lrange ids 0 -1`,
      ),
    );

  test.for([
    ['folder', './data', './storage'],
    ['volume', 'first', 'second'],
  ])('Redis does not start empty after down and a renamed %s', async ([stack, before, after]) => {
    const ledger = ledgerOf(stack);
    await write(stack, before);
    await commit(cluster, stack, `https://git.example/acme/${stack}.git`);
    await cluster.must('mkdir data; shoal compose up -d', stack);
    await ledger.expectIntact();
    await cluster.must('shoal compose down; mv data storage', stack);
    await write(stack, after);
    const refusal = await cluster.refusal('shoal compose up -d --yes', stack);
    console.log(refusal);
    expect(refusal).toContain(`run: shoal compose up -d --yes --accept leave/app/${stack}_`);
    await write(stack, before);
    await cluster.must('mv storage data; shoal compose up -d', stack);
    await ledger.expectIntact();
    await cluster.must('shoal compose down --volumes --yes', stack);
  });

  test('an automatic rollback names the volume with the writes that it hides', async () => {
    const ledger = ledgerOf('undone');
    await write('undone', 'first');
    await cluster.must('shoal deploy', 'undone');
    await ledger.expectIntact();
    const script = `${server} & until redis-cli -e set late precious; do sleep 1; done; exit 1`;
    await write('undone', 'second', {
      command: ['sh', '-c', script],
      healthcheck: { test: ['CMD', 'false'] },
    });
    const { stderr } = await cluster.run('shoal deploy --accept mount/app//data', 'undone');
    console.log(stderr);
    expect(stderr).toMatch(/was rolled back.*"shoal volume export undone_second FILE"/s);
    await cluster.expectProblem('release-failed', 'undone_second');
    await ledger.expectIntact();
    await cluster.must(
      'shoal volume export undone_second late.tar; tar -xOf late.tar | grep -a precious',
    );
    await cluster.must('shoal stack rm --volumes --yes undone');
  });
}

function imageSteps(cluster: Cluster): void {
  const write = (stack: string, tag: string, volumes: string[] = []) => {
    const app = {
      image: `${cluster.registry}/postgres:${tag}`,
      ports: ['0.0.0.0:5440:5432'],
      volumes,
    };
    return writeApp(cluster, stack, app, { rows: {} });
  };
  /** Deploys an image that would hide the rows, and returns the id of its question. */
  const refuse = async (stack: string) => {
    const { id } = await cluster.container(`${stack}_app`);
    const { stderr } = await cluster.run('shoal deploy --yes', stack);
    console.log(stderr);
    expect(stderr).toMatch(/nothing was changed, because app .* without its PostgreSQL data/);
    expect((await cluster.containers(`${stack}_app`)).map((one) => one.id)).toEqual([id]);
    return idIn(stderr);
  };

  test.for<[string, string[]]>([
    ['unnamed', []],
    ['named', [`rows:${postgresData}`]],
  ])(
    'an image that moves its VOLUME stops no PostgreSQL whose volume is %s',
    async ([stack, volumes], { onTestFinished }) => {
      onTestFinished(() => cluster.must(`shoal stack rm --volumes --yes ${stack}`));
      const ledger = postgresLedger(cluster, 5440);
      await write(stack, 'latest', volumes);
      await cluster.must('shoal deploy', stack);
      await ledger.expectIntact();
      await write(stack, 'moved', volumes);
      const id = await refuse(stack);
      expect(await cluster.refusal('shoal deploy --yes', stack)).toContain(
        `run: shoal deploy --yes --accept ${id}`,
      );
      await ledger.expectIntact();
    },
  );

  test(
    'each rollback from an image without the VOLUME returns to the rows',
    { timeout: 400_000 },
    async () => {
      const ledger = postgresLedger(cluster, 5440);
      await write('bare', 'latest');
      await cluster.must('shoal deploy', 'bare');
      await ledger.expectIntact();
      await write('bare', 'bare');
      const id = await refuse('bare');
      for (let round = 0; round < 5; round += 1) {
        await cluster.must(`shoal deploy --accept ${id}`, 'bare');
        const count = () => cluster.exec('bare_app', 'psql -XAtc "select count(*) from inserted"');
        expect(await vi.waitFor(count, patience)).toBe('0');
        // The node may have found the new, empty database by now.
        await cluster.must(
          `shoal stack rollback bare --accept container/app/${postgresData}/PG_VERSION`,
        );
        await ledger.expectIntact();
      }
      await cluster.must('shoal stack rm --volumes --yes bare');
    },
  );
}
