// A publisher moves the tags of an application and of its PostgreSQL. The application's image holds its migration.
import { mkdir, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { loadDebianImage } from '../../integration/lib/debian-image.ts';
import {
  loadPostgresImage,
  postgresData,
  postgresVersion,
} from '../../integration/lib/postgres-image.ts';
import { outputOf } from '../lib/clients.ts';
import { startWebhook } from '../lib/notify-steps.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

/** Long enough for several passes of the scheduler, and two polls of the notifier. */
const quietMs = 11_000;
const app = {
  image: '${REGISTRY}/market:stable',
  environment: { PGHOST: 'db', PGUSER: 'postgres' },
};
/** The image only claims its major version. By this name it converts its files itself, so no release upgrades them. */
const database = 'postgres:autoupgrade';
const services = {
  db: {
    image: `\${REGISTRY}/${database}`,
    restart: 'always',
    volumes: [`data:${postgresData}`],
    healthcheck: { test: 'pg_isready', interval: '1s', start_period: '90s' },
  },
  migrate: { ...app, command: '/migrate', depends_on: { db: { condition: 'service_healthy' } } },
  web: {
    ...app,
    restart: 'always',
    depends_on: { migrate: { condition: 'service_completed_successfully' } },
  },
};

class Market {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Logs and returns all that the command prints. */
  async run(line: string, code = 0): Promise<string> {
    const result = await this.#cluster.run(`exec 2>&1; ${line}`, 'market');
    console.log(`$ ${line}\n${result.stdout}`);
    expect(result).toMatchObject({ code });
    return result.stdout;
  }

  async deploy(updates: string): Promise<string> {
    const project = { 'x-shoal': { updates }, services, volumes: { data: {} } };
    await writeFile(this.#cluster.path('market/compose.yaml'), JSON.stringify(project));
    return await this.run('shoal deploy --yes');
  }

  /** Each run of the migration records its version. */
  async publishApp(version: number, migration = '', start = ''): Promise<void> {
    const bin = `/usr/lib/postgresql/${await postgresVersion()}/bin`;
    const files = {
      '/migrate': `#!/bin/sh -e\npsql -qc 'create table if not exists migrations (version int); insert into migrations values (${version})'\n${migration}`,
      '/serve': `#!/bin/sh -e\n${start}\ntrap 'exit 0' TERM; sleep 99999 & wait`,
    };
    const changes = [`ENV PATH=${bin}:/bin VERSION=${version}`, 'CMD ["/serve"]'];
    await this.#publish('market:stable', (socket, name) =>
      loadDebianImage(socket, name, { programs: [`${bin}/psql`], files, changes }),
    );
  }

  publishDatabase(major: number): Promise<void> {
    return this.#publish(database, (socket, name) =>
      loadPostgresImage(socket, name, [`ENV PG_MAJOR=${major}`]),
    );
  }

  sql(statement: string): Promise<string> {
    return this.#cluster.exec('market_db', `psql -XAtqc "${statement}"`);
  }

  /** The version that runs, the migrations that have run, and a summary of the rows. */
  async state() {
    return {
      version: await this.#cluster.exec('market_web', 'echo $VERSION'),
      migrations: await this.sql(
        "select string_agg(version::text, ' ' order by version) from migrations",
      ),
      rows: await this.sql('select count(*), sum(id) from inserted'),
    };
  }

  /** The states of the releases, newest first. */
  async history(via = this.#cluster.bed.host(1)): Promise<readonly string[]> {
    return outputOf(await via.shoal('stack', 'history', 'market', '--format', '{{.State}}')).split(
      '\n',
    );
  }

  /** Adds a webhook for this test. @returns a reader of one list of all its messages */
  async subscribe() {
    const { origin, messages } = await startWebhook(this.#cluster.bed);
    await this.#cluster.must(`shoal notify add ops ${origin}`);
    onTestFinished(async () => {
      console.log(JSON.stringify(messages(), undefined, 2));
      await this.#cluster.must('shoal notify rm ops');
    });
    return (list: 'Releases' | 'Images') => messages().flatMap((one) => one[list] ?? []);
  }

  /** No host keeps the image, as if it came from another publisher. */
  async #publish(name: string, load): Promise<void> {
    const { bed, registry } = this.#cluster;
    await this.#cluster.pushImages({ [name]: load });
    outputOf(await bed.host(1).dockerOfEngine('rmi', `${registry}/${name}`));
  }
}

const atOnce = 'apply 00:00-24:00 after 0s';
const rows = '1000|500500';

export function updateSteps(cluster: Cluster): void {
  const market = new Market(cluster);

  beforeAll(async () => {
    await mkdir(cluster.path('market'));
    await Promise.all([market.publishDatabase(15), market.publishApp(1)]);
    await market.deploy('off');
    await market.sql('insert into inserted select generate_series(1, 1000)');
  });
  afterAll(() => cluster.must('shoal stack rm market --volumes --yes'));

  scheduleSteps(cluster, market);
  manualSteps(cluster, market);
}

function scheduleSteps(cluster: Cluster, market: Market): void {
  test('a schedule finds a good image and applies it once, although the leader is killed', async () => {
    await market.publishApp(2, "until psql -c 'table proceed'; do sleep 1; done");
    const received = await market.subscribe();
    await market.deploy(atOnce);
    await expect.poll(() => market.sql('select max(version) from migrations'), patience).toBe('2');
    const leader = await cluster.swarm.agreedLeader();
    const other = cluster.bed.hosts.find((host) => host !== leader);
    await leader.kill();
    await expect
      .poll(async () => ((await cluster.swarm.leader(other)) ?? leader).name, patience)
      .not.toBe(leader.name);
    const [state, ...earlier] = await market.history(other);
    expect(state).toBe('running');
    await market.sql('create table proceed ()');
    await leader.startDaemon();
    await cluster.swarm.settled();

    const verdicts = () => received('Releases').filter(({ Text }) => Text.startsWith('scheduled'));
    await expect.poll(verdicts, patience).not.toEqual([]);
    await market.run('shoal outdated market --check');
    await sleep(quietMs);
    expect(verdicts()).toMatchObject([
      { Succeeded: true, Undo: expect.stringContaining('--data') },
    ]);
    expect(await market.history()).toEqual(['succeeded', ...earlier]);
    expect(await market.state()).toEqual({ version: '2', migrations: '1 2', rows });
  });

  test('a bad image is rolled back and not repeated, and the command in its message brings back every row', async () => {
    await market.publishApp(
      3,
      "psql -c 'delete from inserted where id > 10'",
      'echo no orders; exit 1',
    );
    const received = await market.subscribe();
    const intact = await market.state();
    const earlier = await market.history();
    await market.run('shoal outdated market --check', 1);
    await expect.poll(() => received('Releases'), patience).toMatchObject([{ Succeeded: false }]);
    expect(await market.state()).toEqual({ version: '2', migrations: '1 2 3', rows: '10|55' });
    await market.run('shoal status --check', 1);

    const [, command] = /"(shoal [^"]+)"/.exec(received('Releases')[0].Undo);
    await market.run(`${command} --accept data/${command.split(' ').at(-1)}`);
    expect(await market.run('shoal outdated market')).toContain('this image has failed');
    await sleep(quietMs);
    expect(await market.run('shoal stack history market')).toContain('schedule');
    expect(await market.history()).toEqual(['succeeded', 'rolled-back', ...earlier]);
    expect(await market.state()).toEqual(intact);
  });

  test('a schedule only announces another major version of PostgreSQL', async () => {
    await market.publishDatabase(16);
    const received = await market.subscribe();
    const earlier = await market.history();
    await market.run('shoal outdated market');
    const Text = expect.stringContaining('from PostgreSQL 15 to PostgreSQL 16');
    await expect.poll(() => received('Images'), patience).toMatchObject([{ Text }]);
    expect(await market.history()).toEqual(earlier);
  });
}

function manualSteps(cluster: Cluster, market: Market): void {
  test('stack update releases an announced image, and a plain deploy keeps it', async () => {
    await market.deploy('notify');
    await market.publishApp(4);
    const received = await market.subscribe();
    await market.run('shoal outdated market');
    const Tag = `${cluster.registry}/market:stable`;
    await expect.poll(() => received('Images'), patience).toMatchObject([{ Tag }]);
    await market.run('shoal stack update market web');
    expect(await market.deploy('notify')).toContain('market is up to date');
    // The first deploy after a data rollback repeats the migration.
    expect(await market.state()).toEqual({ version: '4', migrations: '1 2 2 4', rows });
  });

  test('stack update asks before it changes the major version', async () => {
    const major = () => cluster.exec('market_db', 'echo $PG_MAJOR');
    expect(await market.run('shoal stack update market --yes', 1)).toContain(
      'db changes from PostgreSQL 15 to PostgreSQL 16',
    );
    expect(await major()).toBe('15');
    await market.run('shoal stack update market --accept major/db');
    expect(await major()).toBe('16');
    await market.run('shoal outdated market --check');
  });

  test('a deleted tag is named, and changes nothing', async () => {
    const images = JSON.parse(await cluster.must('shoal outdated market --json'));
    const { Latest } = images.find(({ Service }) => Service === 'web');
    const earlier = await market.history();
    await cluster.must(
      cluster.outside(
        `curl -sSf --noproxy '*' -X DELETE http://$REGISTRY/v2/market/manifests/${Latest}`,
      ),
    );
    expect(await market.run('shoal outdated market --check', 1)).toMatch(
      /web .* unknown .* no longer has the tag/,
    );
    expect(await market.run('shoal stack update market', 1)).toContain('no longer has the tag');
    expect(await market.history()).toEqual(earlier);
  });
}
