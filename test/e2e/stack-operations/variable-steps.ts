import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';

const password = 'hunter2 $x "é"\nline';
const files = {
  '.gitignore': '.env\n',
  '.env': `\uFEFFDB_PASSWORD='${password}'\nSMTP_HOST=mail\n`.replaceAll('\n', '\r\n'),
  'compose.yaml': `name: visits
x-common: &common
  image: \${REGISTRY}/busybox:1
  entrypoint: [busybox]
  command: [sleep, '9999']
  restart: always
  stop_grace_period: 0s
  deploy: { update_config: { monitor: 1s } }
services:
  web: { <<: *common, env_file: [{ path: .env, required: false }] }
  db: { <<: *common, environment: { PASSWORD: '\${DB_PASSWORD}' } }
`,
};

/** A laptop has the project with its `.env`, and a pipeline has a clone and a stack token. */
export function variableSteps(cluster: Cluster): void {
  const address = () => `${cluster.bed.host(3).address}:2376`;
  const inCi = (line) =>
    `SHOAL_HOST=tcp://${address()} SHOAL_TOKEN=$(cat ../visits.token) SHOAL_CA_FILE=../ca.pem ${cluster.outside(line)} 2>&1`;
  const containers = async () =>
    (await Promise.all(['visits_web', 'visits_db'].map((name) => cluster.containers(name))))
      .flat()
      .map(({ id }) => id);
  let first: string[] = [];

  beforeAll(() => prepare(cluster, address()));
  afterAll(() => cluster.run('shoal stack rm --yes visits'));

  test('after a deploy, a clone without .env changes nothing', async () => {
    await cluster.must('shoal deploy', 'laptop');
    first = await containers();
    expect(first).toHaveLength(2);
    for (const line of ['shoal deploy', 'shoal deploy --yes', 'shoal compose up -d --yes'])
      expect(await cluster.refusal(inCi(line), 'clone')).toMatch(
        /unset\/DB_PASSWORD.*unset\/SMTP_HOST.*nothing was changed/s,
      );
    expect(await containers()).toEqual(first);
  }, 120_000);

  test('with stored variables, the clone deploys and restarts nothing', async () => {
    await cluster.must('shoal env import', 'laptop');
    for (const line of ['shoal deploy', 'shoal compose up -d'])
      expect(await cluster.must(inCi(line), 'clone')).toContain('up to date');
    expect(await containers()).toEqual(first);
    expect(await cluster.must(inCi('shoal compose config'), 'clone')).toContain('SMTP_HOST: mail');
    expect(await cluster.must(inCi('shoal compose run --rm db env </dev/null'), 'clone')).toContain(
      `PASSWORD=${password}\n`,
    );
  }, 120_000);

  test('a new value waits for a deploy, and outlasts a rollback, down and a restart', async () => {
    const rotate = 'echo hunter3 | shoal env set DB_PASSWORD; shoal env ls';
    expect(await cluster.must(inCi(rotate), 'clone')).toMatch(/DB_PASSWORD +visits +waiting/);
    expect(await cluster.must('shoal deploy', 'laptop')).toContain('override .env: DB_PASSWORD');
    expect(await cluster.must('shoal stack rollback -y visits')).toContain(
      'earlier values of stored variables: DB_PASSWORD',
    );
    await cluster.must(inCi('shoal compose down'), 'clone');
    for (const host of cluster.bed.hosts) await host.kill();
    await Promise.all(cluster.bed.hosts.map((host) => host.startDaemon()));
    await cluster.swarm.settled();
    await cluster.must('shoal deploy', 'clone');
    expect(await cluster.exec('visits_db', 'echo "$PASSWORD"')).toBe('hunter3');
    expect(await cluster.must('shoal timeline --json')).not.toContain('hunter');
    for (const { node } of cluster.bed.hosts)
      expect(await readFile(node.logPath, 'utf8')).not.toContain('hunter');
  }, 240_000);

  test('of two commands that generate one variable, one wins', async () => {
    const line = 'shoal env generate KEY';
    const results = await Promise.all([line, inCi(line)].map((one) => cluster.run(one, 'clone')));
    expect(results.filter(({ code }) => code === 0)).toHaveLength(1);
    await cluster.must('shoal deploy', 'clone');
    expect(await cluster.exec('visits_web', 'echo "$KEY"')).toMatch(/^[\da-f]{32}$/);
  }, 120_000);

  passwordStep(cluster);
  readerStep(cluster, address);
}

function readerStep(cluster: Cluster, address: () => string): void {
  test('a monitor and a reader see neither a stored value nor the hash of a file', async () => {
    const cache = {
      image: `${cluster.registry}/busybox:1`,
      entrypoint: ['busybox'],
      command: ['sh', '-c', 'echo started; exec sleep 1d', '--requirepass=${PW}'],
      environment: { URL: 'redis://:${PW}@cache' },
      healthcheck: { test: ['CMD', 'busybox', 'test', '${PW}'], interval: '1s' },
      post_start: [{ command: ['busybox', 'test', '${PW}'] }],
      labels: { 'traefik.enable': 'true' },
      volumes: ['./pin.txt:/pin.txt:ro'],
      stop_grace_period: '0s',
      deploy: { update_config: { monitor: '1s' } },
    };
    await mkdir(cluster.path('seen'));
    await writeFile(cluster.path('seen/compose.yaml'), JSON.stringify({ services: { cache } }));
    await writeFile(cluster.path('seen/pin.txt'), '1234');
    for (const value of ['hunter4', 'hunter5'])
      await cluster.must(`shoal env set PW=${value}; shoal deploy -y`, 'seen');
    await cluster.must('shoal env set PW=hunter6', 'seen');
    const { id } = await cluster.container('seen_cache');
    const read = `docker service inspect seen_cache; docker inspect --type task $(docker service ps -q seen_cache)
      docker container inspect ${id}; shoal compose ps; shoal stack history seen; shoal timeline --json`;
    const [, hash] = /ro:(\w{12})/.exec(await cluster.must(read, 'seen'));
    for (const role of ['monitor', 'read-only']) {
      await cluster.must(`shoal token create --role ${role} --bundle ${role} ${role}`, 'seen');
      const bearer = await cluster.must(`shoal token create -q --role ${role} ${role}-2`);
      const login = `SHOAL_HOST=tcp://${address()} SHOAL_TOKEN=${bearer} SHOAL_CA_FILE=../ca.pem DOCKER_HOST=tcp://${address()} DOCKER_TLS_VERIFY=1 DOCKER_CERT_PATH=${role}`;
      const seen = await cluster.must(`${login} ${cluster.outside(read)}`, 'seen');
      for (const text of ['"traefik.enable": "true"', '/busybox:1', '"URL"', '"PreviousSpec"'])
        expect(seen).toContain(text);
      for (const text of ['hunter', hash]) expect(seen).not.toContain(text);
      await cluster.must(`shoal token rm ${role} ${role}-2`);
    }
    await cluster.must('shoal stack rm --yes seen');
  }, 180_000);
}

function passwordStep(cluster: Cluster): void {
  test('a missing password is neither left empty nor replaced by its default', async () => {
    const app = {
      image: `${cluster.registry}/busybox:1`,
      entrypoint: ['busybox', 'sleep', '9999'],
      stop_grace_period: '0s',
      environment: { PASSWORD: '${PW:-dev}', CACHE: '--requirepass ${CACHE_PW}' },
    };
    await mkdir(cluster.path('vault'));
    await writeFile(cluster.path('vault/compose.yaml'), JSON.stringify({ services: { app } }));
    const first = await cluster.refusal('PW=hunter2 shoal deploy --yes', 'vault');
    expect(first).toContain('run: shoal deploy --yes --accept empty-variables');
    expect(await cluster.containers('vault_app')).toEqual([]);
    await cluster.must('PW=hunter2 shoal deploy --accept empty-variables', 'vault');
    expect(await cluster.must('PW=hunter2 shoal deploy', 'vault')).toContain('up to date');
    expect(await cluster.refusal('shoal deploy --yes', 'vault')).toContain('--accept unset/PW');
    expect(await cluster.exec('vault_app', 'echo "$PASSWORD"')).toBe('hunter2');
    await cluster.must('shoal deploy pr-8 --expires 1h --yes', 'vault');
    await cluster.must('shoal stack rm --yes vault; shoal stack rm --yes pr-8');
  }, 180_000);
}

async function prepare(cluster: Cluster, address: string): Promise<void> {
  await cluster.bed.host(3).stop();
  await cluster.bed.host(3).startDaemon({ '--api-addr': address });
  await cluster.swarm.settled();
  await cluster.pushImages({
    'busybox:1': async (socketPath, name) => {
      await loadBusyboxImage(socketPath);
      await cluster.bed.host(1).dockerOfEngine('tag', busyboxImage, name);
    },
  });
  await mkdir(cluster.path('laptop'));
  for (const [name, text] of Object.entries(files))
    await writeFile(cluster.path(`laptop/${name}`), text);
  await cluster.must(
    'git init -q; git add .; git -c user.name=a -c user.email=a@b commit -qm a; git clone -q . ../clone',
    'laptop',
  );
  await cluster.must(
    'shoal ca >ca.pem; shoal token create -q --role operator --stack visits visits >visits.token',
  );
}
