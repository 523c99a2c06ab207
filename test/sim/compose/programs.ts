import type { ByteStream, StreamListener } from '../../../common/ports/net.ts';
import type { TaskSockets } from '../../../common/ports/task-sockets.ts';
import type {
  FoundDatabase,
  HostVolume,
  VolumeContents,
} from '../../../proto/ports/volume-host.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import type { MemoryNetwork } from '../../lib/fakes/memory-net.ts';
import type { Receipt } from '../../walk/cluster.ts';
import { databases } from '../../walk/project.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { SimClock } from '../runner/sim-clock.ts';
import { isVersionWrite, majorOfFiles, majorOfImage, versionWrite } from '../volumes/postgres.ts';
import { baseFile } from './built-images.ts';
import { variableOf } from './images.ts';
import type { Registry } from './registry.ts';
import type { Shipping } from './shipping.ts';
import type { ContainerProbe } from '../../../proto/ports/container-probe.ts';

/** The parts of the simulated world that the programs use. */
interface World {
  readonly nodes: readonly SimNode[];
  readonly network: MemoryNetwork;
  readonly clock: SimClock;
  readonly shipping: Shipping | undefined;
  readonly registry: Registry;
  sleep(durationMs: number): Promise<void>;
  spawn(name: string, job: () => Promise<void>): void;
  fail(invariant: string, detail: string, cause: string): void;
}

export type Role = 'web' | 'db' | 'migrate' | 'cron' | 'worker' | 'other';

/** One run of a container's program. */
export interface Process {
  readonly node: SimNode;
  readonly container: FakeContainer;
  readonly stack: string;
  readonly role: Role;
  /** The volume that holds a database's files, or empty. */
  readonly volume: string;
  /** From its image or its variables, or empty. */
  readonly defect: string;
  readonly ports: number[];
  /** It has started, and has no defect. */
  isServing: boolean;
  /** The connections that wait while it is frozen. */
  queued: number;
  /** When a request of the site last found this database frozen. */
  foundFrozenMs?: number;
  /** The database to which a migration has last committed. */
  server?: Process;
}

const roles: Readonly<Record<string, Role>> = {
  site: 'web',
  migrate: 'migrate',
  cron: 'cron',
  worker: 'worker',
};
const pollMs = 500;
/** How long a migration waits for its database. */
const connectMs = 30_000;
const commitMs = 3000;
/** What the migration of a bad image writes before it fails. It is no schema, and C13 demands that a data rollback removes it. */
const damageRow = -0.5;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Runs the programs of a walk's containers: sites, databases, migrations and workers. Checks invariant C10. */
export class Programs {
  /** Called when a program has started. */
  started: (process: Process) => void = () => undefined;
  readonly #world: World;
  readonly #running = new Map<FakeContainer, Process>();
  /** By container id. */
  readonly #lastRuns = new Map<string, Process>();
  /** The rows of the databases that have no volume. */
  readonly #layers = new WeakMap<FakeContainer, number[]>();
  /** The database whose files each volume has, and one of them. */
  readonly #files = new Map<string, readonly [string, string]>();
  readonly #listeners = new Map<Process, { address: string; listener: StreamListener }>();

  constructor(world: World) {
    this.#world = world;
    for (const node of world.nodes) {
      node.volumes.contents = async (volume) => this.#contents(node, volume);
      node.volumes.databases = {
        find: async (pid) => this.#databasesOf(node, pid),
        save: async () => ({ why: '' }),
        pendingWal: async () => undefined,
        checkpoint: async () => undefined,
        setAside: async () => [],
      };
      node.containerProbe = this.#probeOf(node);
      node.engine.observe(({ kind, container }) => {
        if (container.body.Labels?.['shoal.offline']) return;
        if (kind === 'started') this.#start(node, container);
        else this.#end(container);
      });
    }
  }

  get running(): readonly Process[] {
    return [...this.#running.values()];
  }

  /** What the stack's database holds now; undefined unless exactly one serves. */
  dataOf(stack: string): Receipt | undefined {
    const [server, another] = this.#servers(stack, 'db');
    return server && !another ? this.#receiptOf(server) : undefined;
  }

  /** What a node's agent sees of its containers' sockets. */
  socketsOf(node: SimNode): TaskSockets {
    const here = () => this.running.filter((one) => one.node === node);
    return {
      listeners: async (pid) =>
        here()
          .filter(({ container }) => container.pid === pid)
          .flatMap(({ ports, queued }) =>
            ports.map((port) => ({ port, scope: 'any', isIpv6: false, queued })),
          ),
      statusOf: async (address, { port }) => {
        const process = here().find(({ container }) => addressesOf(container).includes(address));
        if (process?.container.stuck) return 0;
        if (!process?.ports.includes(port)) return 0;
        return port === 81 ? 200 : Number(this.#page(process).split(' ')[1]);
      },
      accepts: async (host, port) =>
        here().some(
          ({ container, ports }) => addressesOf(container).includes(host) && ports.includes(port),
        ),
    };
  }

  #databasesOf(node: SimNode, pid: number): readonly FoundDatabase[] {
    const process = this.running.find((one) => one.node === node && one.container.pid === pid);
    return this.#databasesIn(process);
  }

  /** A container's layer is named by its id. */
  #probeOf(node: SimNode): ContainerProbe {
    const pidsOf = (id: string) =>
      node.engine.containers().flatMap((one) => (one.id === id && one.pid > 0 ? one.pid : []));
    return {
      locate: (id, pid) =>
        pidsOf(id).includes(pid) ? { layer: id, pidNamespace: 'host' } : undefined,
      processes: async (all) => new Map(all.map(({ containerId: id }) => [id, pidsOf(id)])),
      databases: async (id) =>
        this.#databasesIn(this.#lastRuns.get(id)).filter(({ isServer }) => !isServer),
    };
  }

  #databasesIn(process: Process | undefined): readonly FoundDatabase[] {
    if (process?.role !== 'db') return [];
    const [database, file] = filesOf(imageOf(process.container));
    const path = databases[imageOf(process.container)].directory;
    const inLayer = { database, path: `${path}/${file}`, isServer: false };
    return [{ database, path, isServer: true }, ...(process.volume === '' ? [inLayer] : [])];
  }

  #contents(node: SimNode, { name, isEmpty }: HostVolume): VolumeContents {
    const [database = '', databaseFile = ''] = (!isEmpty && this.#files.get(name)) || [];
    const isOnlyShipped = this.#world.shipping?.on(node).trees.copyIn(name) !== undefined;
    return {
      database,
      databaseFile,
      hasOwnFiles: !isEmpty && !isOnlyShipped,
      isOnlyShipped,
      isReplaceable: isOnlyShipped,
    };
  }

  #start(node: SimNode, container: FakeContainer): void {
    const { Image, Entrypoint } = container.body;
    const image = this.#world.shipping?.on(node).images.read(Image, baseFile) ?? imageOf(container);
    const program = Entrypoint?.[0]?.replace('/walk/', '') ?? image.split(':')[0];
    const isOneOff = container.body.Cmd?.includes('report') === true;
    const role = image in databases ? 'db' : (roles[program] ?? 'other');
    const process: Process = {
      node,
      container,
      stack: container.body.Labels?.['com.docker.stack.namespace'] ?? '',
      role: isOneOff ? 'other' : role,
      volume: role === 'db' ? volumeOf(container, databases[image].directory) : '',
      defect: this.#world.registry.defectOf(Image) ?? variableOf(container.body.Env, 'DEFECT'),
      ports: [],
      isServing: false,
      queued: 0,
    };
    if (process.volume !== '') {
      this.#checkOneServer(process);
      this.#files.set(process.volume, filesOf(image));
    }
    this.#running.set(container, process);
    this.#lastRuns.set(container.id, process);
    this.started(process);
    const { signal } = container.run;
    const sleep = async (durationMs: number): Promise<void> => {
      await this.#world.clock.sleep(durationMs, signal);
      if (container.stuck) await container.stuck.promise;
      await node.processes.pass();
      signal.throwIfAborted();
    };
    const main = isOneOff ? this.#report(process, sleep) : this.#main(process, sleep);
    this.#world.spawn('program', () =>
      main.catch((error: unknown) => signal.aborted || Promise.reject(error)),
    );
  }

  #end(container: FakeContainer): void {
    const process = this.#running.get(container);
    if (process === undefined) return;
    this.#running.delete(container);
    const open = this.#listeners.get(process);
    if (open === undefined) return;
    this.#listeners.delete(process);
    void open.listener.close();
    this.#world.network.killProcesses(`at ${open.address}`);
  }

  #checkOneServer({ node, volume, stack, container }: Process): void {
    const other = this.running.find((one) => one.node === node && one.volume === volume);
    if (other === undefined) return;
    const cause = other.stack === stack ? 'in one stack' : 'in two stacks';
    const detail = `${container.name} starts on ${volume} of ${node.name}, beside ${other.container.name}`;
    this.#world.fail('C10', detail, cause);
  }

  async #report({ node, container }: Process, sleep): Promise<void> {
    await sleep(3000);
    node.engine.exitContainer(container.id, 0);
  }

  async #main(process: Process, sleep): Promise<void> {
    const { role, node, container } = process;
    const variable = (name: string) => variableOf(container.body.Env, name);
    const exit = (code: number) => node.engine.exitContainer(container.id, code);
    await sleep(role === 'db' ? 2000 : 200);
    if (role === 'migrate') return exit(await this.#migrate(process, sleep));
    if (role === 'cron')
      return await sleep(1000 * Number(variable('RUN_SECONDS'))).then(() => exit(0));
    if (process.defect === 'crashes') return exit(1);
    if (variable('SINGLETON') && this.#servers(process.stack, 'worker').length > 0) return exit(9);
    if (variable('EARLY_PORT')) process.ports.push(Number(variable('EARLY_PORT')));
    await sleep(1000 * Number(variable('START_SECONDS')));
    if (role === 'db') await this.#listen(process, 5432, (text) => this.#insert(process, text));
    if (variable('CONSOLE')) process.ports.push(81);
    if (role === 'web' && variable('DEFECT') !== 'deaf')
      await this.#listen(process, 80, async (text) => this.#page(process, text));
    process.isServing = variable('DEFECT') === '';
    if (container.health !== 'none') await this.#check(process, sleep);
  }

  /** The engine's first check comes a second after the port opens, or after an interval of 10 s or more. `WELL_SECONDS` ends the program's health. */
  async #check({ node, container }: Process, sleep): Promise<void> {
    const variable = (name: string) => variableOf(container.body.Env, name);
    container.passesCheck = !['unhealthy', 'deaf'].includes(variable('DEFECT'));
    const intervalMs = (container.body.Healthcheck?.Interval ?? 0) / 1e6;
    if (variable('WELL_SECONDS')) {
      await sleep(1000 * Number(variable('WELL_SECONDS')));
      container.passesCheck = false;
    }
    const runMs = this.#world.clock.wallMs() - container.startedAtMs;
    await sleep(intervalMs < 10_000 ? 1000 : intervalMs - (runMs % intervalMs));
    node.engine.setHealth(container.id, container.passesCheck ? 'healthy' : 'unhealthy');
  }

  /** A schema is a row with a negative number, and the commits before it are negative fractions. @returns the exit code */
  async #migrate(process: Process, sleep): Promise<number> {
    const variable = (name: string) => variableOf(process.container.body.Env, name);
    const schema = Number(variable('SCHEMA'));
    await sleep(2000);
    if (variable('DEFECT') !== '') return 1;
    for (let left = Number(variable('COMMITS') || 1) - 1; ; left -= 1) {
      const server = await this.#connect(process, variable('RECONNECTS') !== '', sleep);
      if (!server?.node.space.fits('a row')) return 1;
      process.server = server;
      const row = left > 0 ? -(schema + left / 100) / 1000 : -schema;
      this.#append(server, process.defect ? damageRow : row);
      if (process.defect) return 1;
      if (left === 0) return 0;
      await sleep(commitMs);
    }
  }

  async #connect(client: Process, reconnects: boolean, sleep): Promise<Process | undefined> {
    for (let waitedMs = 0; waitedMs < connectMs; waitedMs += pollMs) {
      const [server] = this.#servers(client.stack, 'db');
      if (client.server && client.server !== server && !reconnects) return undefined;
      if (server !== undefined && !server.container.stuck) return server;
      await sleep(pollMs);
    }
    return undefined;
  }

  #page({ node: host, stack, container }: Process, request = ''): string {
    const variable = (name: string) => variableOf(container.body.Env, name);
    if (variable('DEFECT') === 'errors') return response(500, 'defect');
    const hasSession = request.includes(`session=${variable('REFUSES')}`);
    if (variable('REFUSES') !== '' && !hasSession) return response(401, 'refused');
    if (variable('DATABASE') !== '') {
      const server = this.#servers(stack, 'db').find(({ node }) => !node.processes.isPaused);
      if (server?.container.stuck) server.foundFrozenMs = this.#world.clock.nowMs();
      if (server === undefined || server.container.stuck) return response(503, 'no database');
      if (
        variable('SCHEMA') &&
        !this.#rowsOf(server).some((row) => -row >= Number(variable('SCHEMA')))
      )
        return response(500, 'no schema');
    }
    const paths = variable('VERSION_FILES').split(' ').filter(Boolean);
    const texts = paths.map((path) => this.#world.shipping.read(host, container, path)?.trim());
    if (texts.includes(undefined)) return response(500, 'no file');
    const versions = new Set([variable('VERSION'), ...texts].filter(Boolean));
    return response(200, `version ${[...versions].join(' ')}`);
  }

  async #insert(process: Process, text: string): Promise<string> {
    const { node, container } = process;
    await node.storage.pass();
    while (container.isPaused && container.cgroup !== 'thawed') await this.#world.sleep(100);
    if (!this.#running.has(container) || !node.space.fits('a row')) return '';
    const receipt = this.#receiptOf(process);
    this.#append(process, Number(text));
    return JSON.stringify(receipt);
  }

  #receiptOf(process: Process): Receipt {
    const { node, volume, container } = process;
    const place = { node: node.name, volume, image: imageOf(container), container: container.id };
    return { rows: this.#rowsOf(process), ...place };
  }

  #servers(stack: string, role: Role): readonly Process[] {
    return this.running.filter((one) => one.stack === stack && one.role === role && one.isServing);
  }

  #rowsOf({ node, volume, container }: Process): readonly number[] {
    if (volume === '') return this.#layers.get(container) ?? [];
    return node.volumes.writesOf(volume).filter((write) => !isVersionWrite(write));
  }

  #append(process: Process, row: number): void {
    const { node, volume, container } = process;
    if (volume === '') return void this.#layers.set(container, [...this.#rowsOf(process), row]);
    const major = majorOfImage(imageOf(container));
    if (major && major !== majorOfFiles(node.volumes.writesOf(volume)))
      node.volumes.append(volume, versionWrite(major));
    node.volumes.append(volume, row);
  }

  /** Answers one request on each connection to the container's address in the ingress network. */
  async #listen(process: Process, port: number, answer: (text: string) => Promise<string>) {
    const { node, container } = process;
    process.ports.push(port);
    const address = container.endpoints['shoal_ingress']?.IPAddress;
    if (address === undefined) return;
    const serve = async (stream: ByteStream, request: Uint8Array): Promise<void> => {
      process.queued += 1;
      if (container.stuck) await container.stuck.promise;
      process.queued -= 1;
      await node.processes.pass();
      stream.write(encoder.encode(await answer(decoder.decode(request))));
      stream.end();
    };
    const accept = (stream: ByteStream): void =>
      stream.start({
        data: (request) => this.#world.spawn('request', () => serve(stream, request)),
        end: ignore,
        drained: ignore,
        closed: ignore,
      });
    const host = this.#world.network.host(`at ${address}`, [address]);
    // A removed node keeps its containers, whose addresses may be in use again.
    const listener = await host.listen({ kind: 'tcp', host: address, port }, accept).catch(ignore);
    if (listener !== undefined) this.#listeners.set(process, { address, listener });
  }
}

function filesOf(image: string): readonly [database: string, file: string] {
  return image.startsWith('postgres') ? ['PostgreSQL', 'PG_VERSION'] : ['Redis', 'dump.rdb'];
}

function imageOf({ body }: FakeContainer): string {
  return body.Image.split('@')[0];
}

function addressesOf({ endpoints }: FakeContainer): readonly string[] {
  return Object.values(endpoints).map(({ IPAddress }) => IPAddress);
}

/** The named volume whose mount is closest above `directory`. */
function volumeOf(container: FakeContainer, directory: string): string {
  const mounts = (container.body.HostConfig?.Mounts ?? [])
    .filter(({ Target }) => `${directory}/`.startsWith(`${Target}/`))
    .toSorted((left, right) => right.Target.length - left.Target.length);
  return mounts[0]?.Source ?? '';
}

function response(status: number, body: string): string {
  return `HTTP/1.1 ${status} X\r\nConnection: close\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
}

function ignore(): undefined {}
