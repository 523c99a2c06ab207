import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, vi } from 'vitest';

import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { Problem, ProblemKind } from '../../../proto/http/problems.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { unpackRelease, type Release } from '../../lib/releases.ts';
import { outputOf, runCommand, type CommandResult } from './clients.ts';
import { eventually } from './shoal-node.ts';
import { Typed } from './typed.ts';

export const patience = { timeout: 90_000, interval: 500 };

export interface Container {
  readonly host: Host;
  readonly id: string;
}

/** The loader of each image, by its name in the registry. */
type Images = Readonly<Record<string, (socketPath: string, reference: string) => Promise<void>>>;

/** Managers (three by default) and any workers, each with its own `/srv`, and a registry with images of real programs. */
export class Cluster {
  bed!: Testbed;
  swarm!: Swarm;

  /** Registers hooks that start the hosts, on `release` if it is given, and remove them. The fields are unset until then. */
  constructor(images: Images, release?: Release, { managers = 3, workers = 0 } = {}) {
    const started = new AsyncDisposableStack();
    beforeAll(async () => {
      this.bed = started.use(
        await Testbed.start({ hosts: managers + workers, withDaemons: false }),
      );
      await this.pushImages(images);
      await this.#form(release, managers);
    });
    afterAll(() => started.disposeAsync());
  }

  get registry(): string {
    return this.bed.image.split('/')[0] ?? '';
  }

  /** A path in a folder that is removed with the hosts. */
  path(name: string): string {
    return join(dirname(this.bed.host(1).node.directory), name);
  }

  /** Runs a shell command as a user of the first host would: with that host's version of `shoal`, and `DOCKER_HOST` at Shoal's socket. */
  async run(line: string, folder = '.'): Promise<CommandResult> {
    return await runCommand(...this.#asUser(line, folder), 240_000);
  }

  /** Like `run`, but returns while the command runs. */
  start(line: string, folder = '.'): Typed {
    return new Typed(...this.#asUser(line, folder)).end();
  }

  /** Like `run`. @throws unless the command exits with 0 */
  async must(line: string, folder?: string): Promise<string> {
    return outputOf(await this.run(line, folder));
  }

  /** Like `run`, for a command that must exit with 1. @returns all that it printed */
  async refusal(line: string, folder?: string): Promise<string> {
    const result = await this.run(`exec 2>&1; ${line}`, folder);
    expect(result.code, `${line}: ${result.stdout}`).toBe(1);
    return result.stdout;
  }

  /** Wraps a shell command so that `run` runs it outside every host, in the same folder. */
  outside(line: string): string {
    return `${this.bed.outside.join(' ')} env -C "$PWD" sh -ec ${shellQuote(line)}`;
  }

  /** The running containers of a service, as the engines list them. */
  async containers(service: string): Promise<readonly Container[]> {
    const filter = `label=com.docker.swarm.service.name=${service}`;
    const lists = this.bed.hosts.map(async (host) => {
      const { stdout } = await host.dockerOfEngine('ps', '-q', '--filter', filter);
      return stdout
        .split('\n')
        .filter(Boolean)
        .map((id) => ({ host, id }));
    });
    return (await Promise.all(lists)).flat();
  }

  /** Waits until a container of the service runs. */
  async container(service: string): Promise<Container> {
    return await eventually(
      `${service} runs`,
      async () => (await this.containers(service))[0],
      patience.timeout,
    );
  }

  /** Runs a shell command in a container of the service. */
  async exec(service: string, line: string): Promise<string> {
    const { host, id } = await this.container(service);
    return outputOf(await host.dockerOfEngine('exec', id, 'sh', '-ec', line));
  }

  async problems(): Promise<readonly Problem[]> {
    return JSON.parse((await this.bed.host(1).api('GET', '/shoal/problems')).text);
  }

  /** Waits for a problem of a kind whose cause contains `text`. */
  async expectProblem(Kind: ProblemKind, text: string): Promise<void> {
    const problem = expect.objectContaining({ Kind, Cause: expect.stringContaining(text) });
    // The global `expect.poll` fails in a concurrent test once another has ended.
    await vi.waitFor(async () => expect(await this.problems()).toContainEqual(problem), patience);
  }

  #asUser(line: string, folder: string): [string[], Record<string, string>] {
    const { program, socketPath } = this.bed.host(1).node;
    return [
      ['env', '-C', this.path(folder), 'sh', '-ec', line],
      {
        PATH: `${dirname(program)}:${process.env['PATH']}`,
        SHOAL_HOST: `unix://${socketPath}`,
        DOCKER_HOST: `unix://${socketPath}`,
        REGISTRY: this.registry,
      },
    ];
  }

  async #form(release: Release | undefined, managers: number): Promise<void> {
    if (release !== undefined) {
      await mkdir(this.path('release'));
      unpackRelease(release, this.path('release'));
      for (const { node } of this.bed.hosts) node.program = this.path('release/cli/shoal');
    }
    const mount = ['-ec', 'mkdir "$1"; mount --bind "$1" /srv', 'mount'];
    await Promise.all(
      this.bed.hosts.map(async (host) => {
        await host.engine.exec('sh', [...mount, join(host.node.directory, 'srv')]);
        await host.startDaemon();
      }),
    );
    const { hosts } = this.bed;
    // An earlier release runs from its sources, which load slowly on a busy machine.
    this.swarm = await Swarm.form(
      shoalSwarm,
      hosts.slice(0, managers),
      hosts.slice(managers),
      release !== undefined,
    );
  }

  async pushImages(images: Images): Promise<void> {
    const first = this.bed.host(1);
    await Promise.all(
      Object.entries(images).map(async ([name, load]) => {
        await load(first.engine.socketPath, `${this.registry}/${name}`);
        outputOf(await first.dockerOfEngine('push', `${this.registry}/${name}`));
      }),
    );
  }
}
