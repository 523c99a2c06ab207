// Two teammates, each with a fresh engine, a clone of one project and a stack token.
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { request } from 'node:http';
import { createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { dirname } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { type Dockerd, hasContainerdStore } from '../../integration/lib/dockerd.ts';
import { busyboxImage, loadBusyboxImage } from '../../integration/lib/busybox-image.ts';
import { Registry, registryLogin } from '../../integration/lib/registry.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { runCommand } from '../lib/clients.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const compose = `services:
  app:
    build: { context: app, args: { BASE: "\${REGISTRY}/base" } }
    command: sleep 10000
    stop_grace_period: 0s
    volumes: [data:/data]
    deploy: { update_config: { monitor: 1s } }
volumes: { data: }
`;
// No two builds make the same image.
const dockerfile =
  'ARG BASE\nFROM $BASE\nCOPY code /\nRUN cat /proc/sys/kernel/random/uuid >/build\n';
const skipped = 'skipping the build of app';

class Team {
  readonly laptops = new Map<string, Host>();
  readonly cluster: Cluster;
  #token = '';

  constructor(cluster: Cluster) {
    this.cluster = cluster;
  }

  async start(): Promise<void> {
    const { cluster } = this;
    const first = cluster.bed.host(1);
    await first.stop();
    await first.startDaemon({ '--api-addr': `${first.address}:2376` });
    await cluster.swarm.settled();
    await loadBusyboxImage(first.engine.socketPath);
    await cluster.must(`docker tag ${busyboxImage} $REGISTRY/base; docker push $REGISTRY/base`);
    for (const name of ['ann', 'bob']) {
      this.laptops.set(name, await cluster.bed.addClient({ prefersContainerd: name === 'bob' }));
      await mkdir(cluster.path(`${name}/app/.git`), { recursive: true });
      const files = {
        'compose.yaml': compose,
        'app/Dockerfile': dockerfile,
        'app/code': 'one\n',
        'app/.git/index': name,
      };
      for (const [path, text] of Object.entries(files))
        await writeFile(cluster.path(`${name}/${path}`), text);
    }
    await cluster.must('chmod -R g+w bob; chown -R 1001 bob; touch -t 200101010000 bob/app/*');
    await cluster.must('shoal ca >built-ca.pem');
    this.#token = await cluster.must('shoal token create -q --role operator --stack built builder');
  }

  /** Runs a shell command in a teammate's clone, and returns all that it printed. */
  async as(name: string, line: string, code = 0): Promise<string> {
    const { cluster } = this;
    const { engine } = this.laptops.get(name);
    const first = cluster.bed.host(1);
    const umask = name === 'bob' ? '002' : '022';
    const command = [
      'env',
      '-C',
      cluster.path(name),
      'sh',
      '-ec',
      `exec 2>&1; umask ${umask}; ${line}`,
    ];
    const env = {
      PATH: `${dirname(first.node.program)}:${process.env['PATH']}`,
      SHOAL_HOST: `tcp://${first.address}:2376`,
      SHOAL_CA_FILE: cluster.path('built-ca.pem'),
      SHOAL_TOKEN: this.#token,
      DOCKER_HOST: `unix://${engine.socketPath}`,
      DOCKER_CONFIG: cluster.path(`${name}/.docker`),
      COMPOSE_PROJECT_NAME: 'built',
      REGISTRY: cluster.registry,
    };
    const result = await runCommand([...engine.inside, ...command], env, 120_000);
    expect(result.code, `${line}: ${result.stdout}`).toBe(code);
    return result.stdout;
  }

  read(paths: string): Promise<string> {
    return this.cluster.exec('built_app', `cat ${paths}`);
  }

  async expectSkip(name: string, line = 'shoal deploy --verbose'): Promise<void> {
    const { id } = await this.cluster.container('built_app');
    const output = await this.as(name, line);
    expect(output).toContain(skipped);
    expect(output).not.toMatch(/building|pushing|update/);
    expect((await this.cluster.container('built_app')).id).toBe(id);
  }
}

export function buildSteps(cluster: Cluster): void {
  const team = new Team(cluster);
  beforeAll(() => team.start());
  afterAll(async () => {
    for (const host of team.laptops.values()) await cluster.bed.removeHost(host);
    await cluster.must('shoal stack rm --yes --volumes built');
  });
  reuseSteps(team);
  loginStep(team);
  if (hasContainerdStore) builderStep(team);
}

function reuseSteps(team: Team): void {
  test('without an engine or a build, the first deploy says what is missing', async () => {
    const noEngine = 'DOCKER_HOST=unix://$PWD/none shoal deploy --plan';
    expect(await team.as('ann', noEngine, 1)).toContain('no Docker Engine that responds');
    expect(await team.as('ann', 'shoal deploy --no-build', 1)).toContain('leave out --no-build');
  });

  test("a teammate's deploy of the same files builds and restarts nothing", async () => {
    expect(await team.as('ann', 'shoal deploy --yes --verbose')).toMatch(
      /pushing built-app[^]*^the deploy took .*, build .*, push .*, start /m,
    );
    await team.cluster.exec('built_app', 'echo kept >/data/file');
    await team.expectSkip(
      'bob',
      'shoal deploy --plan; shoal deploy --verbose; shoal compose build',
    );
    expect(await team.as('bob', 'docker images -q')).toBe('');
  });

  test('a changed file is built, and the earlier files get their earlier image', async () => {
    const first = await team.read('/code /build');
    expect(await team.as('bob', 'echo two >app/code; shoal deploy --no-build')).toContain(
      'up to date',
    );
    await team.as('bob', 'shoal deploy --yes; echo one >app/code');
    expect(await team.read('/code /data/file')).toBe('two\nkept');
    expect(await team.as('bob', 'shoal compose run --rm app cat /code')).toMatch(/--build.*two/s);
    expect(await team.as('bob', 'shoal compose up -d --yes --verbose')).toContain(skipped);
    expect(await team.read('/code /build')).toBe(first);
  });

  test('a forced build replaces the image for everyone', async () => {
    const before = await team.read('/build');
    await team.as('bob', 'shoal deploy --yes --build');
    expect(await team.read('/build')).not.toBe(before);
    await team.expectSkip('ann');
  });

  test('a new base image is built on, although both engines have the old one', async () => {
    await team.cluster.must(
      `printf "FROM $REGISTRY/base\\nRUN echo new >/base" | DOCKER_BUILDKIT=0 docker build -t $REGISTRY/base -; docker push $REGISTRY/base`,
    );
    await team.as('ann', 'shoal deploy --yes');
    expect(await team.read('/base')).toBe('new');
    await team.expectSkip('bob');
  });
}

function loginStep(team: Team): void {
  test("a private image is pulled with the client's login when asked", async () => {
    const first = team.cluster.bed.host(1);
    await using registry = await Registry.start(first.engine, {
      address: '127.0.0.1:5052',
      isClosed: true,
    });
    const image = `${registry.address}/private`;
    const { username, password } = registryLogin;
    await team.cluster
      .must(`export DOCKER_CONFIG=ann/.docker; docker login -u ${username} -p ${password} ${registry.address}
      docker tag $REGISTRY/base ${image}; docker push ${image}; docker rmi ${image}`);
    const deploy = {
      placement: { constraints: [`node.hostname==${first.name}`] },
      update_config: { monitor: '1s' },
    };
    const services = { closed: { image, command: 'sleep 10000', stop_grace_period: '0s', deploy } };
    await writeFile(team.cluster.path('ann/compose.override.yaml'), JSON.stringify({ services }));
    expect(await team.as('ann', 'shoal deploy', 1)).toContain('pass --with-registry-auth');
    await team.as('ann', 'shoal deploy --with-registry-auth');
    await team.expectSkip('ann', 'shoal deploy --pull --verbose; rm compose.override.yaml');
  });
}

function builderStep(team: Team): void {
  test('the selected builder builds, and exports its cache', async () => {
    const socket = team.cluster.path('buildkit.sock');
    await using _builder = await serveBuildKit(team.laptops.get('bob').engine, socket);
    const output = await team.as(
      'ann',
      `mkdir -p .docker/cli-plugins; ln -s "$(command -v docker-buildx)" .docker/cli-plugins/
      docker buildx create --use --name shared --driver remote unix://${socket}
      echo "services: { app: { build: { cache_to: ['type=local,dest=$PWD/cache'] } } }" >compose.override.yaml
      echo three >app/code; shoal deploy --yes; ls cache`,
    );
    expect(output).toMatch(/building app with the builder shared.*index\.json/s);
    expect(await team.read('/code')).toBe('three');
  });
}

/** Serves an engine's BuildKit as a `buildkitd` would, so that it is a builder outside every other engine. */
async function serveBuildKit({ socketPath }: Dockerd, path: string): Promise<AsyncDisposable> {
  const headers = { Connection: 'Upgrade', Upgrade: 'h2c' };
  const server = createServer((client) => {
    request({ socketPath, method: 'POST', path: '/grpc', headers })
      .on('upgrade', (_, socket, head) => {
        client.write(head);
        pipeline(client, socket, client, () => socket.destroy());
      })
      .end();
  });
  await once(server.listen(path), 'listening');
  return server;
}
