// Publishers move the tags of Redis and PostgreSQL to versions from which there is no way back.
import { mkdir, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { condaPackage } from '../../integration/lib/conda.ts';
import { loadDebianImage } from '../../integration/lib/debian-image.ts';
import {
  loadPostgresImage,
  postgresData,
  postgresVersion,
} from '../../integration/lib/postgres-image.ts';
import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';

const onTerminal = `python3 -c "import pty, sys; sys.exit(pty.spawn(sys.argv[1:]) >> 8)"`;

/** A stack in a folder of its name. */
class Project {
  readonly #cluster: Cluster;
  readonly #name: string;

  constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster;
    this.#name = name;
    afterAll(() => cluster.must(`shoal stack rm ${name} --volumes --yes`));
  }

  async write(services: object, updates = 'off'): Promise<void> {
    const project = { 'x-shoal': { updates }, services, volumes: { data: {} } };
    await mkdir(this.#cluster.path(this.#name), { recursive: true });
    await writeFile(this.#cluster.path(`${this.#name}/compose.yaml`), JSON.stringify(project));
  }

  /** Logs and returns all that the command prints. */
  async run(line: string, code = 0): Promise<string> {
    const result = await this.#cluster.run(`exec 2>&1; ${line}`, this.#name);
    console.log(`$ ${line}\n${result.stdout}`);
    expect(result).toMatchObject({ code });
    return result.stdout;
  }

  /** No host keeps the image, as if it came from another publisher. */
  async publish(name: string, load): Promise<void> {
    const { bed, registry } = this.#cluster;
    await this.#cluster.pushImages({ [name]: load });
    outputOf(await bed.host(1).dockerOfEngine('rmi', `${registry}/${name}`));
  }
}

function boardOf(cluster: Cluster) {
  const project = new Project(cluster, 'board');
  const publishRedis = async (version: string, script = 'exec redis-server') => {
    const bin = `${await condaPackage('redis-server', version)}/bin`;
    await project.publish('redis:8', (socket, name) =>
      loadDebianImage(socket, name, {
        programs: [`${bin}/redis-server`, `${bin}/redis-cli`],
        files: { '/start': `#!/bin/sh\n${script}` },
        changes: [
          `ENV PATH=${bin}:/bin REDIS_VERSION=${version}.0`,
          'WORKDIR /data',
          'CMD ["/start"]',
        ],
      }),
    );
  };
  const publishWeb = (script: string) =>
    project.publish('board:stable', (socket, name) =>
      loadDebianImage(socket, name, {
        programs: ['/usr/bin/env'],
        files: { '/serve': `#!/bin/sh\n${script}\ntrap 'exit 0' TERM; sleep 99999 & wait` },
        changes: ['CMD ["/serve"]'],
      }),
    );
  const redis = (command: string) => cluster.exec('board_redis', `redis-cli ${command}`);
  const state = async () => [
    /redis_version:(\d+\.\d+)/.exec(await redis('info server'))?.[1],
    await redis('llen queue'),
  ];

  const write = (source: object = { image: '${REGISTRY}/redis:8' }) =>
    project.write({
      redis: {
        ...source,
        restart: 'always',
        volumes: ['data:/data'],
        healthcheck: { test: 'redis-cli ping', interval: '1s' },
      },
      web: {
        image: '${REGISTRY}/board:stable',
        restart: 'always',
        depends_on: { redis: { condition: 'service_healthy' } },
      },
    });

  return { project, publishRedis, publishWeb, redis, state, write };
}

export function redisVersionSteps(cluster: Cluster): void {
  const { project, publishRedis, publishWeb, redis, state, write } = boardOf(cluster);

  beforeAll(async () => {
    await Promise.all([publishRedis('8.6'), publishWeb('')]);
    await write();
    await project.run('shoal deploy --yes');
    await redis('rpush queue $(seq 100)');
  }, 600_000);

  test('the plan knows the version of a built image before it is pushed', async () => {
    await write({
      build: { dockerfile_inline: 'FROM ${REGISTRY}/redis:8\nENV REDIS_VERSION=8.8.0' },
    });
    const output = await project.run('shoal deploy --yes --verbose', 1).finally(write);
    expect(output).toContain('redis changes from Redis 8.6 to Redis 8.8');
    expect(output).not.toContain('pushing');
  });

  test('Redis 8.6 returns with every write if 8.8 converts its file and fails before it listens', async () => {
    await publishRedis(
      '8.8',
      'redis-server --port 0 --unixsocket s & sleep 1; redis-cli -s s shutdown save; exit 1',
    );
    const writer = 'while redis-cli incr writes >next; do mv next acknowledged; sleep 0.05; done';
    await cluster.exec('board_redis', `(${writer}) >/dev/null 2>&1 &`);
    const output = await project.run('shoal deploy --pull --accept major/redis', 3);
    expect(output).toMatch(/was rolled back: .*board_redis is back on its old version/s);
    expect(await state()).toEqual(['8.6', '100']);
    const acknowledged = Number(await cluster.exec('board_redis', 'cat acknowledged'));
    expect(acknowledged).toBeGreaterThan(0);
    expect(Number(await redis('get writes'))).toBeGreaterThanOrEqual(acknowledged);
  });

  test('Redis 8.8 stays when the bad web image of its release is rolled back', async () => {
    await Promise.all([publishRedis('8.8'), publishWeb('exit 1')]);
    const output = await project.run('shoal deploy --pull --accept major/redis', 3);
    expect(output).toContain('redis changes from Redis 8.6 to Redis 8.8');
    expect(output).toMatch(/was rolled back: web failed.*redis stays on Redis 8\.8/s);
    expect(await state()).toEqual(['8.8', '100']);
    expect(await project.run('shoal deploy')).toContain('board is up to date');
    await redis('rpush queue later');
  });

  test('a downgrade asks, and a script that goes on ends with the version that reads the data', async () => {
    const declined = await project.run(`echo n | ${onTerminal} shoal stack rollback board 1`, 1);
    expect(declined).toContain('"shoal stack rollback board --data --before 3"');
    await project.run('shoal stack rollback board 1 --yes', 1);
    expect(await project.run('shoal stack rollback board 1 --accept major/redis', 3)).toContain(
      'RDB format version',
    );
    expect(await state()).toEqual(['8.8', '101']);
  });

  test('rollback --data returns Redis 8.6 with its data', async () => {
    expect(
      await project.run('shoal stack rollback board --data --before 3 --accept data/3'),
    ).not.toMatch(/major\/|service update/);
    expect(await state()).toEqual(['8.6', '100']);
  });
}

const db = {
  image: '${REGISTRY}/postgres:stable',
  restart: 'always',
  volumes: [`data:${postgresData}`],
  healthcheck: { test: 'pg_isready', interval: '1s', start_period: '90s' },
};

/** The real server, without its tools. */
async function publishMajor(project: Project, next: number): Promise<void> {
  const root = await condaPackage('postgresql', String(next));
  await project.publish('postgres:stable', (socket, name) =>
    loadDebianImage(socket, name, {
      programs: [`${root}/bin/postgres`, `${root}/bin/pg_isready`],
      trees: [`${root}/share/timezonesets`, `${root}/share/zoneinfo`],
      files: { '/etc/passwd': 'postgres:x:999:999::/tmp:/bin/sh\n' },
      changes: [
        `ENV PATH=${root}/bin:/bin PGDATA=${postgresData} PG_MAJOR=${next}`,
        'USER postgres',
        'CMD ["postgres"]',
      ],
    }),
  );
}

const major = await postgresVersion();

function ledgerOf(cluster: Cluster) {
  const project = new Project(cluster, 'ledger');
  const publish = (debian: number, build = 1) =>
    project.publish('postgres:stable', (socket, name) =>
      loadPostgresImage(socket, name, [
        `ENV PG_MAJOR=${major} PG_VERSION=${major}.${build}-1.pgdg${debian}+1`,
      ]),
    );
  const sql = (statement: string) =>
    cluster.exec('ledger_db', `psql -XAtq -v ON_ERROR_STOP=1 -c "${statement}" postgres`);
  const expectVersion = async (version: string) =>
    expect([
      await cluster.exec('ledger_db', 'echo $PG_VERSION'),
      await sql('select count(*) from inserted'),
    ]).toEqual([`${major}.${version}`, '1000']);

  return { project, publish, sql, expectVersion };
}

export function postgresVersionSteps(cluster: Cluster): void {
  const { project, publish, sql, expectVersion } = ledgerOf(cluster);

  beforeAll(async () => {
    await publish(12);
    await project.write({ db });
    await project.run('shoal compose up -d');
    await sql('insert into inserted select generate_series(1, 1000)');
    await publishMajor(project, major + 1);
  }, 600_000);

  test('down and up keep the image, although its tag has moved', async () => {
    expect(await project.run('shoal compose down; shoal compose up -d')).not.toContain('major/');
    await expectVersion('1-1.pgdg12+1');
  });

  test('no command moves the data to Alpine without --accept', async () => {
    await project.publish('postgres:alpine', (socket, name) =>
      loadPostgresImage(socket, name, [`ENV PG_MAJOR=${major} DOCKER_PG_LLVM_DEPS=llvm19-dev`]),
    );
    const image = `${cluster.registry}/postgres:alpine`;
    await project.write({ db: { ...db, image } });
    for (const line of [
      'shoal deploy --yes',
      `shoal service update --image ${image} ledger_db`,
      `docker service update --image ${image} ledger_db`,
    ])
      expect(await project.run(line, 1)).toMatch(/on Alpine.*shoal .*--accept major\/db/s);
    await project.write({ db });
    await expectVersion('1-1.pgdg12+1');
  });

  test('a pull of a next major version without its tools is refused', async () => {
    const refusal = new RegExp(`cannot upgrade to PostgreSQL ${major + 1}.*initdb`);
    expect(await project.run('shoal deploy --pull --yes', 1)).toMatch(refusal);
    expect(await project.run('shoal deploy --pull --accept major/db', 1)).toMatch(refusal);
    await expectVersion('1-1.pgdg12+1');
    expect(await project.run('shoal compose pull; shoal compose up -d', 1)).toMatch(refusal);
    // Without a running server, the plan cannot try the image.
    expect(await project.run('shoal compose down; shoal compose up -d', 1)).toContain('major/db');
  });

  test('a pull between down and up renews the image', async () => {
    await publish(12, 2);
    await project.run('shoal compose up -d');
    await publish(12, 3);
    await project.run('shoal compose down; shoal compose pull; shoal compose up -d');
    await expectVersion('3-1.pgdg12+1');
  });

  test('another Debian suite is only announced, and an update rebuilds the indexes', async () => {
    await publish(13, 3);
    await project.write({ db }, 'apply 00:00-24:00 after 0s');
    await project.run('shoal deploy');
    await expect
      .poll(() => cluster.must('shoal outdated ledger'), patience)
      .toContain(`on Debian 12 to PostgreSQL ${major} on Debian 13`);
    const question = await project.run('shoal stack update ledger --yes', 1);
    await project.run(`echo n | ${onTerminal} shoal deploy --pull`, 1);
    await expectVersion('3-1.pgdg12+1');
    await project.run('shoal stack update ledger --accept major/db');
    expect(question).toContain('so its indexes are rebuilt');
    await expectVersion('3-1.pgdg13+1');
  });
}
