import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { runCommand, type CommandResult } from '../../e2e/lib/clients.ts';
import type { Namespaces } from '../lib/namespaces.ts';
import { machineImage, serverTree } from './cached-files.ts';
import { cgroupOf, makeTestbedFolder, removeLeftovers, removeTestbed } from './leftovers.ts';
import { Network } from './network.ts';
import { Server, type ServerKind } from './server.ts';
import { VirtualMachine } from './virtual-machine.ts';

const run = promisify(execFile);
/** `shoal cluster` installs packages on all servers, and reboots them. */
const commandLimitMs = 400_000;
/** Virtual machines are numbered from here, clear of the servers. */
const firstMachine = 21;

/**
 * Servers with systemd, sshd and a firewall on one network, and a laptop that reaches them over ssh. Shoal is not installed.
 *
 * Needs root and what `test/run.sh hosts` installs. The servers end with this process at the latest.
 */
export class Servers implements AsyncDisposable {
  readonly all: Server[] = [];
  /** A directory of this machine that every server sees as /mnt/share. */
  readonly share: string;
  /** The laptop's home directory. */
  readonly home: string;
  readonly #machines: VirtualMachine[] = [];
  readonly #network: Network;
  readonly #directory: string;
  readonly #tree: string;

  private constructor(network: Network, directory: string, tree: string) {
    this.#network = network;
    this.#directory = directory;
    this.#tree = tree;
    this.share = join(directory, 'share');
    this.home = join(directory, 'laptop');
  }

  static async start(kinds: readonly ServerKind[]): Promise<Servers> {
    await removeLeftovers();
    const tree = await serverTree();
    const servers = new Servers(await Network.open(), await makeTestbedFolder(), tree);
    try {
      await servers.#prepareLaptop();
      await Promise.all(kinds.map((kind) => servers.add(kind)));
    } catch (error) {
      await servers[Symbol.asyncDispose]();
      throw error;
    }
    return servers;
  }

  /** Boots one more server. */
  async add(kind: ServerKind): Promise<Server> {
    const number = this.all.length + 1;
    const server = new Server({
      ...kind,
      number,
      network: this.#network,
      directory: join(this.#directory, `s${String(number)}`),
      cgroup: cgroupOf(this.#directory, number),
      tree: this.#tree,
      share: this.share,
      keys: join(this.home, '.ssh'),
    });
    this.all.push(server);
    await server.start();
    return server;
  }

  /** Boots a virtual machine on the servers' network. */
  async addMachine(): Promise<VirtualMachine> {
    const machine = new VirtualMachine({
      image: await machineImage('like-ubuntu'),
      number: firstMachine + this.#machines.length,
      network: this.#network,
      directory: this.#directory,
      keys: join(this.home, '.ssh'),
    });
    this.#machines.push(machine);
    await machine.start();
    return machine;
  }

  /** Returns server `number`, counting from 1. */
  server(number: number): Server {
    const server = this.all[number - 1];
    if (server === undefined) throw new Error(`there is no server ${String(number)}`);
    return server;
  }

  /** The command prefix that runs a program of this machine on the laptop: on the servers' network, with an `ssh` that knows their keys. */
  get outside(): readonly string[] {
    const path = `PATH=${this.home}/bin:${process.env['PATH'] ?? ''}`;
    return [...this.#network.namespaces.inside, 'env', '-i', `HOME=${this.home}`, path];
  }

  /** The laptop's namespaces, in which a registry or a storage server can run. */
  get namespaces(): Namespaces {
    return this.#network.namespaces;
  }

  async laptop(...command: readonly string[]): Promise<CommandResult> {
    return await runCommand([...this.outside, ...command], {}, commandLimitMs);
  }

  /** Sends one request from the laptop. @returns the response body, or undefined on failure */
  async curl(server: Server, port: number, path = '/'): Promise<string | undefined> {
    const url = `http://${server.address}:${String(port)}${path}`;
    const result = await this.laptop('curl', '-sS', '-f', '-m', '5', url);
    return result.code === 0 ? result.stdout : undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([...this.all, ...this.#machines].map((server) => server.close()));
    await this.#network.end();
    await removeTestbed(this.#directory);
  }

  async #prepareLaptop(): Promise<void> {
    const keys = join(this.home, '.ssh');
    for (const path of [this.share, keys, join(this.home, 'bin')])
      await mkdir(path, { recursive: true });
    await run('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(keys, 'id_ed25519')]);
    const config = `IdentityFile ${keys}/id_ed25519\nIdentitiesOnly yes\nUserKnownHostsFile ${keys}/known_hosts\n`;
    await writeFile(join(keys, 'config'), config);
    // ssh finds its files through the password file, not through HOME.
    const ssh = `#!/bin/sh\nexec /usr/bin/ssh -F '${keys}/config' "$@"\n`;
    await writeFile(join(this.home, 'bin', 'ssh'), ssh, { mode: 0o755 });
  }
}
