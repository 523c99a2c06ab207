// The stack on which two operations meet, its programs, and its user.
import { Table } from '../../../proto/gen/objects.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import type { Outcome } from '../../walk/cluster.ts';
import { SimApi } from '../compose/api.ts';
import { runShoal } from '../compose/shoal.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';
import type { Points } from './points.ts';

export const volume = 'shop_data';
/** A schedule updates these images in one release. */
export const images = { db: 'store:1', migrate: 'migrate:1', site: 'site:1' };
const pollMs = 250;
const healthcheck = { test: ['CMD', '/health'], interval: '2s', start_period: '300s' };
const { signal } = new AbortController();

/** A job that passes the points `start NAME` and `NAME`. It commits to the database before and after the second. */
export function work(name: string, more = {}): object {
  return { image: 'sidecar:1', entrypoint: ['/commit'], command: [name], ...more };
}

/** A service that a release writes only after its migration. */
export const site = {
  image: images.site,
  restart: 'always',
  depends_on: { migrate: { condition: 'service_completed_successfully' } },
};

/** A service without data or dependencies. */
export const bystander = { image: 'sidecar:1', restart: 'always' };

/** A service that turns healthy once it has passed the point `health`. */
export const slowStarter = {
  ...bystander,
  entrypoint: ['/slow'],
  environment: { START_SECONDS: 1e6 },
  healthcheck,
};

export class Scene {
  readonly world: World;
  readonly points: Points;
  readonly api: SimApi;
  /** More services, more labels of the database, the `x-shoal`, and the flags of the first deploy. */
  readonly project = {
    services: {},
    labels: {},
    extension: {},
    flags: '',
    constraints: ['node.role==worker'],
  };
  /** The versions of the last deploy. */
  readonly versions = { application: 0, database: 0 };
  /** The first home of the volume, and the other worker. */
  home: SimNode;
  other: SimNode;
  /** The runs of the programs of `work`, oldest first. */
  readonly runs: { name: string; end?: 'done' | 'cut' }[] = [];
  #commits = 0;

  constructor(world: World, points: Points) {
    this.world = world;
    this.points = points;
    this.api = new SimApi(world);
    points.arrived = (point) => world.trace.add('point', point);
    for (const node of world.nodes)
      node.engine.observe(({ kind, container }) => {
        const program = kind === 'started' && container.body.Entrypoint?.[0];
        if (program === '/commit') world.spawn(program, () => this.#work(node, container));
        if (program === '/slow') world.spawn(program, () => this.#turnHealthy(node, container));
      });
  }

  /** Undefined once the stack is gone. */
  get releases() {
    return this.world.manager.view.row(Table.stacks, 'shop')?.releases;
  }

  /** Which releases and which operation of the volume are stored, and whether each has begun. */
  get begun(): string {
    const { operation } = this.world.manager.view.row(Table.volumes, volume) ?? {};
    const releases = this.releases?.history.map(({ state, beganAtMs }) => [state, beganAtMs > 0]);
    return JSON.stringify([releases, operation?.kind, operation?.waitingSinceMs > 0]);
  }

  service(name: string) {
    const { view } = this.world.manager;
    return view.services().find(({ current }) => current.spec.name === `shop_${name}`);
  }

  /** Sets the backup repository, and deploys the first version. */
  async open(): Promise<void> {
    await this.world.sleep(3000);
    await this.must(this.shoal('volume repository set rest:http://backups.invalid/'));
    await this.must(this.deploy({ flags: this.project.flags }));
    this.home = this.#database().node;
    this.other = this.world.nodes.findLast((node) => node !== this.home);
  }

  /** Deploys new versions of the migration and the site. By default, it also restarts the database. */
  deploy({ flags = '', keepsDatabase = false } = {}): Promise<Outcome> {
    this.versions.application += 1;
    if (!keepsDatabase) this.versions.database += 1;
    return this.shoal(`deploy shop ${flags}`);
  }

  /** Runs a command, and answers yes to its questions. */
  shoal(line: string, file = this.#file()): Promise<Outcome> {
    const session = { file, answer: () => true };
    return runShoal(this.world, this.api, line.trim().split(' '), session);
  }

  request(method: string, path: string, query = {}): Promise<Outcome> {
    return this.api.call({ method, path, query }, signal).then(
      () => ({ code: 0, text: '' }),
      (error: unknown) => ({ code: 1, text: String(error) }),
    );
  }

  async must(command: Promise<Outcome>): Promise<void> {
    const { code, text } = await command;
    if (code !== 0) throw new Error(`a preparation has failed: ${text}`);
  }

  /** Returns whether the condition was met within the limit. */
  async until(isMet: () => unknown, limitMs = Infinity): Promise<boolean> {
    for (let leftMs = limitMs; leftMs > 0 && !isMet(); leftMs -= pollMs)
      await this.world.sleep(pollMs);
    return Boolean(isMet());
  }

  #file(): string {
    const environment = { VERSION: this.versions.application };
    const all = {
      db: {
        image: images.db,
        restart: 'always',
        healthcheck,
        environment: { VERSION: this.versions.database },
        volumes: ['data:/data'],
        labels: { 'shoal.backup.mode': 'stop', ...this.project.labels },
      },
      migrate: work('migration', {
        image: images.migrate,
        environment,
        depends_on: { db: { condition: 'service_healthy' } },
      }),
      web: { ...site, environment },
      ...this.project.services,
    };
    const services = Object.fromEntries(
      Object.entries(all).map(
        ([name, { labels, constraints = this.project.constraints, ...one }]) => [
          name,
          { ...one, deploy: { placement: { constraints }, labels } },
        ],
      ),
    );
    const volumes = { data: {} };
    return JSON.stringify({ name: 'shop', services, volumes, 'x-shoal': this.project.extension });
  }

  #database() {
    return this.world.programs.running.find(({ role, isServing }) => role === 'db' && isServing);
  }

  /** The program waits for the database, and never reconnects. It is cut if either of them stops. */
  async #work(node: SimNode, container: FakeContainer): Promise<void> {
    const run: Scene['runs'][number] = { name: container.body.Cmd[0] };
    const stopped = container.run.signal;
    this.runs.push(run);
    await this.points.pass(`start ${run.name}`);
    await this.world.sleep(100);
    await this.until(() => stopped.aborted || this.#database());
    if (stopped.aborted) return void (run.end = 'cut');
    const database = this.#database();
    const cut = AbortSignal.any([stopped, database.container.run.signal]);
    const commit = () => database.node.volumes.append(database.volume, (this.#commits += 1));
    commit();
    await this.points.pass(run.name, cut).catch(() => undefined);
    run.end = cut.aborted ? 'cut' : 'done';
    if (!cut.aborted) commit();
    if (!stopped.aborted) node.engine.exitContainer(container.id, cut.aborted ? 1 : 0);
  }

  async #turnHealthy({ engine }: SimNode, { id, run }: FakeContainer): Promise<void> {
    await this.world.sleep(100);
    await this.points.pass('health');
    if (!run.signal.aborted) engine.setHealth(id, 'healthy');
  }
}
