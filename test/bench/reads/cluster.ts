import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import type { MemberDaemon } from '../../integration/node/lib/member-daemon.ts';
import { FakeVolumes } from '../../lib/fakes/engine/volumes.ts';
import { inTurns } from '../../lib/in-turns.ts';
import { runInProcess } from '../cli/in-process.ts';
import { callApi, formCluster, progress, runningTasks, untilCount } from '../cluster-api.ts';
import { daemonFlags, startFleet } from '../fleet/fleet.ts';
import { appPort, fakeContainerNetworks } from './networks.ts';

const replicas = { web: 1, worker: 8, db: 1 };
export const tasksPerStack = replicas.web + replicas.worker + replicas.db;
/** Each daemon has its own network namespace, and so its own loopback ports. */
export const apiAddress = '127.0.0.1:2376';
const repository = '127.0.0.1:5000/app';
const image = `${repository}:1`;
const digest = `sha256:${'a'.repeat(64)}`;
/** Only these stacks have a release, because 200 releases take minutes. */
const releasedStacks = 5;
const stacksAtOnce = 16;

/** Three managers from the bundled build, over fake engines, with the stacks `app-1`, `app-2` and so on. */
export class StackCluster {
  readonly daemons: readonly MemberDaemon[];
  /** The manager that gets every request. */
  readonly manager: MemberDaemon;
  /** The folder of the installed package and the projects. */
  readonly folder: string;
  #stacks = 0;

  private constructor(daemons: readonly MemberDaemon[]) {
    this.daemons = daemons;
    this.manager = daemons[0];
    this.folder = dirname(this.manager.program);
  }

  static async start(started: AsyncDisposableStack): Promise<StackCluster> {
    const daemons = await startFleet(3, started, { ...daemonFlags, '--api-addr': apiAddress });
    for (const daemon of daemons) {
      daemon.engine.volumes = new FakeVolumes(join(daemon.directory, 'volumes'));
      daemon.engine.addImage({
        reference: image,
        repoDigests: [`${repository}@${digest}`],
        registryDigest: digest,
        program: { lines: Array.from({ length: 20 }, (_, line) => `request ${line}`) },
      });
      await fakeContainerNetworks(daemon, started);
    }
    await formCluster(daemons, daemons.length);
    const network = ['network', 'create', '--subnet', '10.200.0.0/20', 'front'];
    await runInProcess(daemons[0].socketPath, ...network);
    return new StackCluster(daemons);
  }

  /** Adds stacks until there are `stacks`, and waits for their tasks. */
  async grow(stacks: number): Promise<void> {
    const names = Array.from({ length: stacks }, (_, index) => `app-${index + 1}`);
    const released = names.slice(this.#stacks, releasedStacks);
    const cloned = names.slice(Math.max(this.#stacks, releasedStacks));
    await inTurns(released, stacksAtOnce, (name) => this.#deploy(name));
    progress(`stacks released: ${released.length}`);
    await inTurns(cloned, stacksAtOnce, (name) => this.#clone(name));
    this.#stacks = stacks;
    const { socketPath } = this.manager;
    await untilCount('tasks running', stacks * tasksPerStack, () => runningTasks(socketPath));
  }

  async #deploy(name: string): Promise<void> {
    const file = join(this.folder, name, 'compose.yaml');
    await mkdir(dirname(file));
    await writeFile(file, JSON.stringify(project(name)));
    for (const one of ['key', 'settings']) await writeFile(join(dirname(file), one), name);
    await runInProcess(this.manager.socketPath, 'deploy', name, '-f', file, '--yes');
  }

  /** Creates a stack like `app-1` as `docker stack deploy` would. */
  async #clone(name: string): Promise<void> {
    const { socketPath } = this.manager;
    const Labels = { 'com.docker.stack.namespace': name };
    for (const service of ['web', 'worker', 'db', 'report']) {
      const { Spec } = await callApi(socketPath, 'GET', `/services/app-1_${service}`);
      const spec = JSON.parse(JSON.stringify(Spec).replaceAll('app-1', name));
      const { Secrets = [], Configs = [] } = spec.TaskTemplate.ContainerSpec;
      for (const [kind, references] of Object.entries({ Secret: Secrets, Config: Configs }))
        for (const reference of references) {
          const file = { Name: reference[`${kind}Name`], Labels, Data: btoa(name) };
          const path = `/${kind.toLowerCase()}s/create`;
          reference[`${kind}ID`] = (await callApi(socketPath, 'POST', path, file)).ID;
        }
      await callApi(socketPath, 'POST', '/services/create', spec);
    }
  }
}

/** The stacks share one network. A bridge for each on every node would take minutes to set up. */
function project(name: string): object {
  const service = (key: keyof typeof replicas) => ({
    image,
    restart: 'always',
    environment: { VERSION: '${VERSION:-1}' },
    deploy: { replicas: replicas[key], update_config: { monitor: '1s' } },
  });
  const services = {
    web: {
      ...service('web'),
      secrets: ['key'],
      configs: ['settings'],
      'x-shoal': { route: { host: `${name}.test`, port: appPort, tls: 'off' } },
    },
    worker: { ...service('worker'), network_mode: 'none' },
    db: { ...service('db'), network_mode: 'none', volumes: ['data:/data'] },
    report: { image, 'x-shoal': { cron: { schedule: '@yearly' } } },
  };
  return {
    services,
    secrets: { key: { file: 'key' } },
    configs: { settings: { file: 'settings' } },
    volumes: { data: {} },
    networks: { default: { name: 'front', external: true } },
  };
}
