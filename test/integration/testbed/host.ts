import { limitCpu, type CpuLimit } from './cpu-limit.ts';
import { join } from 'node:path';

import {
  outputOf,
  runCommand,
  type CommandResult,
  type DockerClient,
} from '../../e2e/lib/clients.ts';
import { ShoalNode } from '../../e2e/lib/shoal-node.ts';
import { callSocket, type SocketAnswer } from '../../../deploy/quickstart/socket-http.ts';
import { secretsFolder, startDockerd, type Dockerd } from '../lib/dockerd.ts';
import type { Namespaces } from '../lib/namespaces.ts';
import { mountDisk, type Disk } from './disk.ts';
import { addressOf, outsideAddress, type Network } from './network.ts';

/** A Docker API version that all supported clients and engines speak. */
const apiVersion = 'v1.41';
const answerLimitMs = 30_000;

interface HostPlace {
  readonly number: number;
  readonly network: Network;
  /** The host's own folder, which is created for it. */
  readonly directory: string;
  /** The parent cgroup of the host's containers; unique on this machine. */
  readonly cgroup: string;
  readonly engineArgs: readonly string[];
  readonly enginePrograms: string | undefined;
  readonly prefersContainerd: boolean | undefined;
  readonly client: DockerClient;
  /**
   * If set, the data root gets its own file system of this many bytes; otherwise it is an ordinary
   * folder.
   */
  readonly diskBytes: number | undefined;
  readonly systemDisk: Disk | undefined;
}

/** A container of the swarm on one engine. */
export interface HostContainer {
  readonly id: string;
  /** The container's name, such as `web.1.<task id>`. */
  readonly name: string;
  readonly isRunning: boolean;
  readonly startedAt: string;
  /** How often the engine itself restarted the container. */
  readonly restarts: number;
}

/** One machine of a testbed: its address, its engine, and its Shoal daemon, each of which may be killed, stopped or cut off. */
export class Host {
  readonly number: number;
  readonly name: string;
  address: string;
  readonly engine: Dockerd;
  readonly node: ShoalNode;
  /** The parent control group of the host's containers. */
  readonly cgroup: string;
  /** Where the host's own file system is mounted, if it has one. Only its namespaces see the mount. */
  readonly diskPath: string;
  readonly #network: Network;
  readonly #client: DockerClient;
  #isPaused = false;

  private constructor(place: HostPlace, engine: Dockerd, node: ShoalNode) {
    this.number = place.number;
    this.name = hostName(place.number);
    this.address = addressOf(place.number);
    this.engine = engine;
    this.node = node;
    this.#network = place.network;
    this.#client = place.client;
    this.cgroup = place.cgroup;
    this.diskPath = diskPathOf(place);
  }

  /** Starts the engine and waits until it answers; the Shoal daemon is not started. */
  static async open(place: HostPlace): Promise<Host> {
    const { systemDisk, diskBytes } = place;
    const disk = systemDisk ?? (diskBytes === undefined ? undefined : { bytes: diskBytes });
    // A container can tell its host from the paths in its mount table.
    const roots = systemDisk ? join(diskPathOf(place), hostName(place.number)) : place.directory;
    const engine = await startDockerd({
      args: place.engineArgs,
      programs: place.enginePrograms,
      prefersContainerd: place.prefersContainerd,
      directory: join(place.directory, 'engine'),
      dataRoot: join(roots, 'engine/data'),
      hostname: hostName(place.number),
      cgroup: place.cgroup,
      connect: async (namespaces) => {
        await place.network.plug(place.number, namespaces);
        await hideSettings(namespaces, join(place.directory, 'etc'));
        if (disk) await mountDisk(namespaces, diskPathOf(place), disk);
      },
    });
    return new Host(place, engine, ShoalNode.at(engine, place.directory, join(roots, 'data')));
  }

  /** Starts the Shoal daemon, on whatever its data root holds, and waits until it answers. @param options extra daemon flags */
  async startDaemon(options: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.node.start(options);
  }

  /** `kill -9` of the Shoal daemon. Containers, proxy and engine stay. */
  async kill(): Promise<void> {
    await this.node.end('SIGKILL');
    this.#isPaused = false;
  }

  /** Ends the Shoal daemon as an operator does. @returns its exit code, or the signal that ended it */
  async stop(): Promise<number | string> {
    return await this.node.end('SIGTERM');
  }

  /** Holds the Shoal daemon, and the commands that it starts, to `cores` until the result is disposed of. */
  limitCpu(cores: number): CpuLimit {
    if (this.node.pid === 0) throw new Error(`${this.name} has no daemon to limit`);
    return limitCpu(this.node.pid, `${this.cgroup}-daemon`, cores);
  }

  /** Freezes the Shoal daemon, as heavy swapping or a paused virtual machine would. */
  pause(): void {
    // Process id 0 would stop the test run itself.
    if (this.node.pid === 0) throw new Error(`${this.name} has no daemon to pause`);
    process.kill(this.node.pid, 'SIGSTOP');
    this.#isPaused = true;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  resume(): void {
    if (this.#isPaused) process.kill(this.node.pid, 'SIGCONT');
    this.#isPaused = false;
  }

  /** Pulls the host's cable: nothing comes in or goes out until `heal`. */
  async cutOff(): Promise<void> {
    await this.#network.setPlugged(this.number, false);
  }

  async heal(): Promise<void> {
    await this.#network.setPlugged(this.number, true);
  }

  /** Changes the host's address without notice, like an expired DHCP lease. */
  async readdress(address: string): Promise<void> {
    const script = `
      ip addr flush dev eth0 scope global
      ip addr add "$1/24" dev eth0
      ip route replace default via "$2"`;
    await this.engine.exec('sh', ['-ec', script, 'readdress', address, outsideAddress]);
    this.address = address;
  }

  /**
   * Simulates a power failure: daemon, proxy, engine and all containers end at once. `powerOn`
   * restarts the engine and the daemon.
   */
  async powerOff(): Promise<void> {
    await this.node.abandon();
    this.#isPaused = false;
    await this.#endWireGuard();
    // The namespace outlives the power cut. Without its tunnel it answers no probes.
    await this.engine.exec('sh', ['-c', 'ip link delete shvx; true']);
    await this.engine.halt('SIGKILL');
    await this.engine.endContainers();
    // A socket can keep a killed container's namespace alive, which would answer for the address of its next run.
    const unplug = 'ip -br link | grep -o "^veth[^@]*" | xargs -rn1 ip link delete; true';
    await this.engine.exec('sh', ['-c', unplug]);
    const emptyTmpfs = 'for each in "$1"/*; do umount -l "$each"; rm -rf "$each"; done; true';
    await this.engine.exec('sh', ['-c', emptyTmpfs, 'empty', secretsFolder]);
  }

  async powerOn(): Promise<void> {
    await this.engine.start();
    await this.startDaemon();
  }

  /** Removes all Shoal state and containers, as if the machine had been reinstalled. */
  async wipe(): Promise<void> {
    await this.node.abandon();
    this.#isPaused = false;
    const ids = (await this.containers()).map(({ id }) => id);
    if (ids.length > 0) outputOf(await this.dockerOfEngine('rm', '-f', ...ids));
    await this.engine.exec('find', [this.node.dataRoot, '-mindepth', '1', '-delete']);
  }

  /** Runs a stock `docker` command against the host's Shoal daemon. */
  async docker(...args: readonly string[]): Promise<CommandResult> {
    return await this.node.docker(this.#client, ...args);
  }

  /**
   * Runs a `docker` command against the Shoal daemon. @returns its output. @throws with its error
   * output unless it exits with 0
   */
  async mustDocker(...args: readonly string[]): Promise<string> {
    const result = await this.docker(...args);
    try {
      return outputOf(result);
    } catch (cause) {
      const { message } = cause as Error;
      throw new Error(`${this.name}: docker ${args.join(' ')}: ${message}`, { cause });
    }
  }

  /** Runs a stock `docker` command directly against the host's engine. */
  async dockerOfEngine(...args: readonly string[]): Promise<CommandResult> {
    return await runCommand(
      [this.#client.program, '-H', `unix://${this.engine.socketPath}`, ...args],
      {},
    );
  }

  /** Runs a `shoal` command against the host's daemon. */
  async shoal(...args: readonly string[]): Promise<CommandResult> {
    return await this.node.shoal(...args);
  }

  /**
   * One call of the Docker API of the Shoal daemon.
   * @param path such as `/services`, without the version.
   * @throws when nothing answers within `limitMs`
   */
  async api(
    method: 'GET' | 'POST' | 'DELETE',
    path: string,
    json?: unknown,
    limitMs: number = answerLimitMs,
  ): Promise<SocketAnswer> {
    return await callSocket({
      socketPath: this.node.socketPath,
      method,
      path: `/${apiVersion}${path}`,
      limitMs,
      ...(json === undefined ? {} : { body: Buffer.from(JSON.stringify(json)) }),
    });
  }

  /** One request with curl from this host. @returns the answer's body, or undefined when there was none */
  async curl(url: string): Promise<string | undefined> {
    const result = await runCommand(
      [...this.engine.inside, 'curl', '-sS', '-f', '-m', '5', url],
      {},
    );
    return result.code === 0 ? result.stdout : undefined;
  }

  /** True if something at `address` answers within a second. */
  async reaches(address: string): Promise<boolean> {
    const probe = `exec 3<>/dev/tcp/${address}/1`;
    const result = await runCommand(
      [...this.engine.inside, 'timeout', '1', 'bash', '-c', probe],
      {},
    );
    // A reachable host refuses a connection to a closed port; an unreachable one does not respond.
    return result.stderr.includes('refused');
  }

  /** Containers of the swarm on this engine, ended ones too. Fails when the engine does not answer. */
  async containers(): Promise<readonly HostContainer[]> {
    const ids = outputOf(await this.dockerOfEngine('ps', '-aq', '--no-trunc'));
    if (ids === '') return [];
    const format =
      '{{.Id}} {{.Name}} {{.State.Running}} {{.State.StartedAt}} {{.RestartCount}} {{index .Config.Labels "com.docker.swarm.task.id"}}';
    const shown = await this.dockerOfEngine('inspect', '--format', format, ...ids.split('\n'));
    // The daemon may remove a container between the two commands.
    const areOnlyGone = shown.stderr.split('\n').every((line) => /no such object/i.test(line));
    const lines = areOnlyGone ? shown.stdout : outputOf(shown);
    return lines.split('\n').flatMap((line) => {
      const [id = '', name = '', running, startedAt = '', restarts, taskId = ''] = line.split(' ');
      if (taskId === '') return [];
      return [
        {
          id,
          name: name.replace('/', ''),
          isRunning: running === 'true',
          startedAt,
          restarts: Number(restarts),
        },
      ];
    });
  }

  /**
   * Fills the data root's disk until about `leftBytes` are free. The testbed must have been given
   * `diskBytes`.
   */
  async fillDisk(leftBytes: number): Promise<void> {
    const script = `
      free=$(df --output=avail -B 1 "$1" | tail -1)
      [ "$2" = 0 ] || fallocate -l "$((free - $2))" "$1/filler.$2"
      [ "$2" != 0 ] || dd if=/dev/zero of="$1/filler" bs=4k 2>/dev/null || true`;
    await this.engine.exec('sh', ['-ec', script, 'fill', this.node.dataRoot, String(leftBytes)]);
  }

  async freeDisk(): Promise<void> {
    await this.engine.exec('sh', ['-c', 'rm -f "$1"/filler*', 'free', this.node.dataRoot]);
  }

  /** Stops all of the host's processes. */
  async close(): Promise<void> {
    this.resume();
    await this.node.abandon();
    await this.node.keepLog();
    await this.#endWireGuard();
    await this.engine.stop();
  }

  /** A `wireguard-go` process outlives the daemon and keeps the host's namespace alive. It ends with its device. */
  async #endWireGuard(): Promise<void> {
    const script = `for device in $(ip -br link | grep -o '^shwg-[^ ]*'); do ip link del dev "$device"; done`;
    await runCommand([...this.engine.inside, 'sh', '-c', script], {});
  }
}

function diskPathOf({ directory, systemDisk }: HostPlace): string {
  return join(directory, systemDisk ? 'disk' : 'data');
}

/** Hides /etc/docker. Engines that shared it would use the same key, and so have the same id. */
async function hideSettings(namespaces: Namespaces, directory: string): Promise<void> {
  const script = 'mkdir -p "$1" /etc/docker; mount --bind "$1" /etc/docker';
  await namespaces.exec('sh', ['-ec', script, 'hide', directory]);
}

function hostName(number: number): string {
  return `n${String(number)}`;
}
