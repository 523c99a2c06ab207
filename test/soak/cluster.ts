import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

import { installClient } from '../bench/cli/install.ts';
import { outputOf } from '../e2e/lib/clients.ts';
import { eventually } from '../e2e/lib/shoal-node.ts';
import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import type { Host } from '../integration/testbed/host.ts';
import { prepareSlowSyncs } from '../integration/testbed/slow-host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import type { Testbed } from '../integration/testbed/testbed.ts';
import { pushWalkImages } from './walk-images.ts';

const daemonFlags = { '--log-level': 'info' };
const commandLimitMs = 180_000;

/** Three managers and a worker on the bundled build. n1 leads at first, n2 serves the client and builds, n3 gets killed, and n4 is the worker. */
export class SoakCluster {
  readonly bed: Testbed;
  readonly watched: readonly Host[];
  readonly entry: Host;
  /** Busybox, in the testbed's registry. */
  readonly shellImage: string;
  readonly registry: string;
  readonly signal: AbortSignal;
  /** The bundled `shoal`. */
  program = '';
  swarm: Swarm;

  /** @param signal ends the commands and waits in progress */
  constructor(bed: Testbed, signal: AbortSignal) {
    this.bed = bed;
    this.watched = [1, 2, 4].map((number) => bed.host(number));
    this.entry = bed.host(2);
    this.registry = bed.image.split('/')[0];
    this.shellImage = `${this.registry}/${busyboxImage}`;
    this.signal = signal;
  }

  async form(logFolder: string): Promise<void> {
    const { bed, entry } = this;
    this.program = await installClient(this.path('.'));
    await loadBusyboxImage(entry.engine.socketPath);
    outputOf(await entry.dockerOfEngine('tag', busyboxImage, this.shellImage));
    outputOf(await entry.dockerOfEngine('push', this.shellImage));
    await pushWalkImages(entry, this.registry);
    for (const host of bed.hosts) {
      prepareSlowSyncs(host, this.program);
      await symlink(join(logFolder, `${host.name}.log`), host.node.logPath);
      await host.startDaemon(daemonFlags);
    }
    this.swarm = await Swarm.form(shoalSwarm, bed.hosts.slice(0, 3), [bed.host(4)]);
  }

  /** A path in a folder that is removed with the hosts. */
  path(name: string): string {
    return join(dirname(this.entry.node.directory), name);
  }

  /** Runs `shoal` with arguments that contain no spaces. @throws with its output unless it exits with 0 */
  shoal(line: string): Promise<string> {
    return this.#run(this.#command(line));
  }

  /** Starts `shoal` in the background. Disposal kills it, like a client that loses its connection. */
  follow(line: string): AsyncDisposable & { text(): string } {
    const [program = '', ...args] = this.#command(line);
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const closed = once(child, 'close');
    let text = '';
    child.stdout.on('data', (chunk) => (text += String(chunk)));
    return {
      text: () => text,
      async [Symbol.asyncDispose]() {
        child.kill('SIGKILL');
        await closed;
      },
    };
  }

  /** Requests a URL from outside, at the address of `host`. @throws if a request fails */
  curl(host: Host, url: string, ...flags: readonly string[]): Promise<string> {
    const options = ['-fsS', '--fail-early', '-m', '60', '--noproxy', '*', ...flags];
    const target = ['--cacert', this.path('ca.pem'), '--connect-to', `::${host.address}:`, url];
    return this.#run([...this.bed.outside, 'curl', ...options, ...target]);
  }

  async get(path: string) {
    const { status, text } = await this.entry.api('GET', path);
    if (status !== 200) throw new Error(`GET ${path}: ${text}`);
    return JSON.parse(text);
  }

  /** Polls until `isSo` returns true. An error counts as false. */
  async until(what: string, isSo: () => Promise<boolean>): Promise<void> {
    const poll = async () => {
      this.signal.throwIfAborted();
      return (await isSo().catch(() => false)) || undefined;
    };
    await eventually(what, poll, 90_000);
  }

  /** Kills the daemon of n3 with SIGKILL, and starts it again. */
  async crash({ withProxy }: { readonly withProxy: boolean }): Promise<void> {
    const victim = this.bed.host(3);
    await (withProxy ? victim.node.abandon() : victim.kill());
    await victim.startDaemon(daemonFlags);
    await this.settled();
  }

  async settled(): Promise<void> {
    await this.swarm.settled();
  }

  #command(line: string): readonly string[] {
    const { node, engine } = this.entry;
    const variables = [
      `SHOAL_HOST=unix://${node.socketPath}`,
      `DOCKER_HOST=unix://${engine.socketPath}`,
      `HOME=${this.path('.')}`,
    ];
    const env = ['env', '-C', this.path('.'), ...variables];
    return [...engine.inside, ...env, this.program, ...line.split(' ')];
  }

  async #run([program = '', ...args]: readonly string[]): Promise<string> {
    const options = { signal: this.signal, timeout: commandLimitMs };
    const running = promisify(execFile)(program, args, options);
    running.child.stdin?.end();
    try {
      return (await running).stdout;
    } catch (cause) {
      const { code, signal, stdout, stderr } = cause as Record<string, string>;
      throw new Error(`ended with ${code ?? signal}: ${stdout}${stderr}`, { cause });
    }
  }
}
