import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { loadDebianImage } from '../../integration/lib/debian-image.ts';
import { loadPostgresImage } from '../../integration/lib/postgres-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { outsideAddress } from '../../integration/testbed/network.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import type { WorkerMachine } from '../../integration/testbed/worker-machine.ts';
import { unpackRelease, type Release } from '../../lib/releases.ts';
import { outputOf, runCommand, type CommandResult } from '../lib/clients.ts';

const run = promisify(execFile);
const checkout = resolve(import.meta.dirname, '../../..');
const registry = `${outsideAddress}:5000`;
export const postgresImage: string = `${registry}/postgres`;
export const busyboxImage: string = `${registry}/busybox`;
/** Generous, because the emulators share the cores with everything else. */
export const patienceMs = 600_000;

/** Polls more gently than `eventually`. An error counts as not yet. @returns the first value that is neither undefined nor false */
export async function until<T>(
  what: string,
  look: () => Promise<T | undefined | false> | T | undefined | false,
  limitMs: number = patienceMs,
): Promise<T> {
  let cause;
  for (const endMs = Date.now() + limitMs; Date.now() < endMs; await sleep(500)) {
    try {
      const seen = await look();
      if (seen !== undefined && seen !== false) return seen;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`not within ${String(limitMs / 1000)} s: ${what}`, { cause });
}

interface ClusterOptions {
  /** What the nodes run until `upgrade`, instead of this checkout. */
  readonly release?: Release;
  /** The number of managers in namespaces; three by default. */
  readonly hosts?: number;
}

/** Managers in namespaces, and workers in virtual machines under Shoal's systemd unit. All run one bundle. */
export class MachineCluster implements AsyncDisposable {
  readonly bed: Testbed;
  /** What each machine's disk begins with. The managers and the client run the package in it. */
  readonly files: string;
  program: string;
  swarm!: Swarm;

  private constructor(bed: Testbed) {
    this.bed = bed;
    this.files = join(bed.host(1).node.directory, 'machine-files');
    this.program = join(this.files, 'usr/lib/shoal/cli/shoal');
  }

  static async start(options: ClusterOptions = {}): Promise<MachineCluster> {
    const { release, hosts = 3 } = options;
    await using started = new AsyncDisposableStack();
    const bed = started.use(await Testbed.start({ hosts, withDaemons: false }));
    const cluster = new MachineCluster(bed);
    await Promise.all([cluster.#loadImages(), cluster.#install(cluster.files, release)]);
    for (let count = 0; count < 2; count += 1) await bed.addMachine(cluster.files);
    await cluster.form();
    started.move();
    return cluster;
  }

  /** A manager whose daemon runs. */
  get manager(): Host {
    return this.bed.hosts.find(({ node }) => node.pid !== 0) ?? this.bed.host(1);
  }

  /** Starts all nodes, which have no state yet, and makes them a cluster. */
  async form(): Promise<void> {
    const { hosts, machines } = this.bed;
    for (const { node } of hosts) node.program = this.program;
    await Promise.all([
      ...hosts.map((host) => host.startDaemon({ '--log-level': 'info' })),
      ...machines.map((machine) => machine.powerOn()),
    ]);
    this.swarm = await Swarm.form(shoalSwarm, hosts);
    // An emulated machine can miss heartbeats while it starts a program.
    await this.manager.mustDocker('swarm', 'update', '--dispatcher-heartbeat', '20s');
    await Promise.all(machines.map((machine) => this.join(machine)));
  }

  /** Stops every daemon, and starts the machines' and then the managers' from the package of this checkout. */
  async upgrade(): Promise<void> {
    const { hosts, machines } = this.bed;
    const files = `${this.files}-upgraded`;
    await this.#install(files);
    this.program = join(files, 'usr/lib/shoal/cli/shoal');
    const put = (machine: WorkerMachine, part: string) =>
      machine.put(join(files, 'usr/lib/shoal', part), `/usr/lib/shoal/${part}`);
    // Copying Node.js is slow under emulation, so the old daemons run meanwhile.
    await Promise.all(machines.map((machine) => put(machine, 'runtime')));
    await Promise.all(hosts.map((host) => host.stop()));
    await Promise.all(
      machines.map(async (machine) => {
        await machine.must('systemctl stop shoal');
        for (const part of ['cli', 'build']) await put(machine, part);
        await machine.must('sync; systemctl start --no-block shoal');
      }),
    );
    for (const { node } of hosts) node.program = this.program;
    await Promise.all(hosts.map(({ node }) => node.start({ '--log-level': 'info' }, 'socket')));
    await until('the managers have a leader', () => this.swarm.agreedLeader());
  }

  async join(machine: WorkerMachine): Promise<void> {
    const token = await this.manager.mustDocker('swarm', 'join-token', '-q', 'worker');
    const request = JSON.stringify({
      ListenAddr: '0.0.0.0:2377',
      AdvertiseAddr: machine.address,
      RemoteAddrs: this.bed.hosts.map(({ address }) => address),
      JoinToken: token,
    });
    // Under emulation a join can outlast its deadlines. It then fails, or continues in the background.
    await until(`${machine.name} joins`, async () => {
      const { code, stdout } = await machine.sh(`systemctl start shoal
        curl -sS --fail-with-body --unix-socket /run/shoal.sock --json '${request}' http://shoal/v1.41/swarm/join`);
      if (code === 0) return true;
      await sleep(10_000);
      return await this.get(`/v1.41/nodes/${machine.name}`).catch(() => {
        throw new Error(stdout);
      });
    });
    await this.untilReady(machine);
  }

  async untilReady({ name }: WorkerMachine): Promise<void> {
    await until(`${name} is ready`, async () => {
      const node = await this.get<{ Status: { State: string } }>(`/v1.41/nodes/${name}`);
      return node.Status.State === 'ready';
    });
  }

  /** Reads a route of a manager's API. */
  async get<T>(path: string): Promise<T> {
    const curl = ['curl', '-sSfm20', '--unix-socket', this.manager.node.socketPath];
    return JSON.parse(outputOf(await runCommand([...curl, `http://shoal${path}`], {})));
  }

  async shoal(...args: readonly string[]): Promise<CommandResult> {
    const { node, engine } = this.manager;
    const sockets = {
      SHOAL_HOST: `unix://${node.socketPath}`,
      DOCKER_HOST: `unix://${engine.socketPath}`,
    };
    return await runCommand([...this.bed.outside, this.program, ...args], sockets, patienceMs);
  }

  /** Like `shoal`. @returns the output. @throws unless it exits with 0 */
  async must(...args: readonly string[]): Promise<string> {
    return outputOf(await this.shoal(...args));
  }

  /** Waits until the output of `shoal status` matches. */
  async untilStatus(pattern: RegExp): Promise<void> {
    await until(`the status matches ${pattern}`, async () => {
      const { stdout } = await this.shoal('status');
      if (!pattern.test(stdout)) throw new Error(stdout);
      return true;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.bed[Symbol.asyncDispose]();
  }

  async #install(files: string, release?: Release): Promise<void> {
    const script = join(import.meta.dirname, 'install.sh');
    const sources = release ? `${files}-sources` : checkout;
    if (release) await mkdir(sources);
    const node = release ? unpackRelease(release, sources) : process.execPath;
    await run('sh', [script, sources, files, node, registry]);
  }

  /** The machines get a copy of an engine's image store, because a pull is slow under emulation. They pull if it has another format. */
  async #loadImages(): Promise<void> {
    const host = this.bed.host(1);
    const { socketPath } = host.engine;
    await loadPostgresImage(socketPath, postgresImage, ['ENV SYNC_AFTER_INITDB=1']);
    await loadDebianImage(socketPath, busyboxImage, {
      programs: ['/usr/bin/true'],
      changes: ['CMD ["/bin/sh"]'],
    });
    for (const image of [postgresImage, busyboxImage])
      outputOf(await host.dockerOfEngine('push', image));
    const root = outputOf(await host.dockerOfEngine('info', '-f', '{{.DockerRootDir}}'));
    const copy = 'mkdir -p "$1"; cd "$0"; [ ! -d overlay2 ] || cp -a image overlay2 "$1"';
    await run('sh', ['-ec', copy, root, join(this.files, 'var/lib/docker')]);
  }
}
