import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';

import { findDockerClients, outputOf, runCommand } from '../../e2e/lib/clients.ts';
import { inTurns } from '../../lib/in-turns.ts';
import { Registry } from '../lib/registry.ts';
import { loadTestImage, testImage } from '../lib/test-image.ts';
import type { Disk } from './disk.ts';
import { Host } from './host.ts';
import { cgroupOf, makeTestbedFolder, removeLeftovers, removeTestbed } from './leftovers.ts';
import { Network, outsideAddress, type Loss, type Nat } from './network.ts';
import { WorkerMachine } from './worker-machine.ts';

const registryAddress = `${outsideAddress}:5000`;
/** How many engines start at a time. More would miss their deadline on a small machine. */
const startTurns = 8;
/** Virtual machines are numbered from here, clear of the hosts. */
const firstMachine = 21;

interface TestbedOptions {
  readonly hosts: number;
  /** Whether to start a Shoal daemon on each host; true by default. */
  readonly withDaemons?: boolean;
  /** Gives each data root a file system of its own, of this size, that can be filled up. */
  readonly diskBytes?: number;
  /** Instead, gives each host one file system for the data of both the engine and Shoal, as most servers have. */
  readonly systemDisk?: Disk | ((number: number) => Disk);
  /** The numbers of the hosts that start the `dockerd` of the PATH even if SHOAL_TEST_ENGINE is set, for a test that upgrades it. */
  readonly oldEngines?: readonly number[];
  /** The numbers of the hosts whose engines prefer the containerd image store; see `DockerdOptions`. */
  readonly containerdHosts?: readonly number[];
}

type Numbered = Pick<Host, 'number'>;

interface NewHost {
  /** Puts the host behind NAT. Its `address` is then the public one, which none of its interfaces has. */
  readonly nat?: Nat;
  /** The address of `eth0` behind NAT; 192.168.77.NUMBER by default. */
  readonly privateAddress?: string;
}

/**
 * Several hosts on this machine, each with a Docker Engine and a Shoal daemon of its own, on a network that can be torn, with a registry.
 *
 * Needs root and what test/run.sh installs. Everything ends with the testbed, and at the latest with the next one if this process is killed.
 */
export class Testbed implements AsyncDisposable {
  /**
   * The test image's name in the registry, from which any host can pull it. Its web server responds
   * with its host name (see web.c).
   */
  readonly image: string = `${registryAddress}/${testImage}`;
  readonly hosts: Host[] = [];
  readonly machines: WorkerMachine[] = [];
  readonly #network: Network;
  readonly #directory: string;
  #registry: Registry | undefined;
  #lastNumber = 0;

  private constructor(network: Network, directory: string) {
    this.#network = network;
    this.#directory = directory;
  }

  static async start(options: TestbedOptions): Promise<Testbed> {
    await removeLeftovers();
    const bed = new Testbed(await Network.open(), await makeTestbedFolder());
    try {
      await bed.#start(options);
    } catch (error) {
      await bed[Symbol.asyncDispose]();
      throw error;
    }
    return bed;
  }

  /** Returns the testbed's host `number`, counting from 1. */
  host(number: number): Host {
    const host = this.hosts.find((each) => each.number === number);
    if (host === undefined) throw new Error(`there is no host ${String(number)}`);
    return host;
  }

  /** Starts one more host with its daemon, under a number that no host has had. */
  async addHost({ nat, privateAddress }: NewHost = {}): Promise<Host> {
    this.#lastNumber += 1;
    const host = await this.#openHost(this.#lastNumber, {});
    if (nat !== undefined) {
      const address = privateAddress ?? `192.168.77.${String(host.number)}`;
      await this.#network.putBehindNat(host.number, nat, address);
    }
    await host.startDaemon();
    return host;
  }

  /** Starts a host that has only an empty engine, as a laptop does. */
  async addClient({ prefersContainerd = false }): Promise<Host> {
    this.#lastNumber += 1;
    const containerdHosts = prefersContainerd ? [this.#lastNumber] : [];
    return await this.#openHost(this.#lastNumber, { containerdHosts });
  }

  /** Adds a virtual machine, which is off. Its disk begins with a copy of the directory `files`. */
  async addMachine(files: string): Promise<WorkerMachine> {
    const number = firstMachine + this.machines.length;
    const name = `vm${String(this.machines.length + 1)}`;
    const directory = join(this.#directory, name);
    const machine = new WorkerMachine({ number, name, directory, network: this.#network });
    this.machines.push(machine);
    await machine.create(files);
    return machine;
  }

  /** Ends a host for good. Its cluster is not told. */
  async removeHost(host: Host): Promise<void> {
    this.hosts.splice(this.hosts.indexOf(host), 1);
    await this.#network.unplug(host.number);
    await host.close();
  }

  /** The command prefix that runs a command on the hosts' network, but outside every host. */
  get outside(): readonly string[] {
    return this.#network.namespaces.inside;
  }

  /**
   * Sends one request with curl from outside the hosts. @returns the response body, or undefined on
   * failure
   */
  async curl(host: Host, port: number, path = '/'): Promise<string | undefined> {
    const url = `http://${host.address}:${String(port)}${path}`;
    const result = await runCommand([...this.outside, 'curl', '-sS', '-f', '-m', '5', url], {});
    return result.code === 0 ? result.stdout : undefined;
  }

  /** Drops exactly the packets that `losses` match from now on. An empty list heals the network. */
  async lose(losses: readonly Loss[]): Promise<void> {
    await this.#network.lose(losses);
  }

  /** Like `lose`, for some of the packets from and to one host. */
  async loseAt({ number }: Host, packets: Pick<Loss, 'only' | 'largerThan'>): Promise<void> {
    await this.lose([
      { from: number, ...packets },
      { to: number, ...packets },
    ]);
  }

  /** Partitions two groups of hosts in both directions. Outside clients still reach all hosts. */
  async part(some: readonly Numbered[], others: readonly Numbered[]): Promise<void> {
    await this.lose(
      some.flatMap(({ number: one }) =>
        others.flatMap(({ number: other }) => [
          { from: one, to: other },
          { from: other, to: one },
        ]),
      ),
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.hosts.map(async (host) => await host.close()));
    await Promise.allSettled(this.machines.map((machine) => machine.powerOff()));
    await this.#registry?.[Symbol.asyncDispose]();
    await this.#network.end();
    await removeTestbed(this.#directory);
  }

  async #start(options: TestbedOptions): Promise<void> {
    const { hosts, withDaemons = true } = options;
    this.#lastNumber = hosts;
    const registry = Registry.start(this.#network.namespaces, {
      address: registryAddress,
      directory: join(this.#directory, 'registry'),
    });
    const numbers = Array.from({ length: hosts }, (_, index) => index + 1);
    try {
      await inTurns(numbers, startTurns, async (number) => {
        await this.#openHost(number, options);
      });
    } finally {
      this.hosts.sort((a, b) => a.number - b.number);
      this.#registry = await registry;
    }
    await this.#pushImage();
    if (withDaemons) await Promise.all(this.hosts.map(async (host) => await host.startDaemon()));
  }

  async #openHost(number: number, options: Partial<TestbedOptions>): Promise<Host> {
    const [client] = findDockerClients();
    if (client === undefined) throw new Error('there is no docker command');
    const directory = join(this.#directory, `n${String(number)}`);
    await mkdir(directory);
    const { systemDisk } = options;
    const host = await Host.open({
      number,
      network: this.#network,
      directory,
      cgroup: cgroupOf(this.#directory, number),
      engineArgs: ['--insecure-registry', registryAddress],
      enginePrograms: options.oldEngines?.includes(number) === true ? '' : undefined,
      prefersContainerd: options.containerdHosts?.includes(number),
      client,
      diskBytes: options.diskBytes,
      systemDisk: typeof systemDisk === 'function' ? systemDisk(number) : systemDisk,
    });
    this.hosts.push(host);
    return host;
  }

  async #pushImage(): Promise<void> {
    const first = this.host(1);
    await loadTestImage(first.engine.socketPath, testImage);
    outputOf(await first.dockerOfEngine('tag', testImage, this.image));
    outputOf(await first.dockerOfEngine('push', this.image));
  }
}
