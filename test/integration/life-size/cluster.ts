import { readFile, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { installClient } from '../../bench/cli/install.ts';
import { startFronts } from '../../e2e/site-deploys/registry-fronts.ts';
import { outputOf, runCommand, type CommandResult } from '../../e2e/lib/clients.ts';
import { writeFolder } from '../../soak/walk-folder.ts';
import { composeFile, edited, projectFiles, stacks, type Edit } from '../../walk/project.ts';
import { hasContainerdStore } from '../lib/dockerd.ts';
import type { Host } from '../testbed/host.ts';
import { prepareSlowSyncs } from '../testbed/slow-host.ts';
import { shoalSwarm, Swarm } from '../testbed/swarm.ts';
import { Testbed } from '../testbed/testbed.ts';
import { checksumScript, generatedVolumes } from './generated.ts';
import { pushLifeSizeImages } from './images.ts';
import { lifeSizeFile, lifeSizeFiles, lifeSizeProject, volumeServices } from './project.ts';

/** The port of the manager's remote API. */
export const apiPort = 2376;
const frontPort = 5000;
const commandLimitMs = 900_000;
const { production } = stacks;

export interface LifeSizeOptions {
  /** `containerd` by default. */
  readonly store?: 'containerd' | 'classic';
  /** The size of the base image, in layers of 500 MB; 1 by default. */
  readonly baseLayers?: number;
  /** Gives the client an engine outside the cluster. By default it uses the manager's. */
  readonly withLaptop?: boolean;
  /** Lets `slowSyncs` delay the daemons. */
  readonly withSlowSyncs?: boolean;
  /** An existing folder that keeps the daemons' logs. */
  readonly logFolder?: string;
}

/** The manager n1 and the worker n2 on the bundled build, with well-filled disks and a slow registry that has the life-size project's images. */
export class LifeSizeCluster implements AsyncDisposable {
  readonly registry = `127.0.0.1:${frontPort}`;
  bed: Testbed;
  swarm: Swarm;
  /** The host whose engine builds. */
  builder: Host;
  /** The bundled `shoal`. */
  program: string;
  readonly #started = new AsyncDisposableStack();

  static async start(options: LifeSizeOptions = {}): Promise<LifeSizeCluster> {
    if (!hasContainerdStore)
      throw new Error('the life-size hosts need Engine 28 or later: set SHOAL_TEST_ENGINE');
    await using failed = new AsyncDisposableStack();
    const cluster = failed.use(new LifeSizeCluster());
    await cluster.#start(options);
    failed.move();
    return cluster;
  }

  /** The variables of the client. */
  get environment(): Record<string, string> {
    return {
      PATH: `${dirname(this.program)}:${process.env['PATH']}`,
      HOME: this.path('.'),
      SHOAL_HOST: `unix://${this.bed.host(1).node.socketPath}`,
      DOCKER_HOST: `unix://${this.builder.engine.socketPath}`,
    };
  }

  /** A path in a folder that is removed with the hosts. */
  path(name: string): string {
    return join(dirname(this.bed.host(1).node.directory), name);
  }

  /** Writes the project with this edit to `path('project')`. */
  async write(edit: Edit = {}): Promise<void> {
    const project = edited(lifeSizeProject, edit);
    const file = lifeSizeFile(composeFile(project, production));
    const files = lifeSizeFiles(projectFiles(project));
    await writeFolder(this.path('project'), this.registry, { file, files });
  }

  /** Runs a program, such as `shoal`, in the project's folder and in the network of the engine that builds. */
  run(...command: readonly string[]): Promise<CommandResult> {
    const inFolder = ['env', '-C', this.path('project'), ...command];
    const onHost = ['nsenter', `--net=${this.builder.engine.netns}`, ...inFolder];
    return runCommand(onHost, this.environment, commandLimitMs);
  }

  /** Requests the site from outside. @returns its page, such as `version 0` */
  async page(): Promise<string> {
    const curl = ['curl', '-s', '-m', '10', '--noproxy', '*', '-H', `Host: ${production}.test`];
    return (await runCommand([...this.bed.outside, ...curl, this.bed.host(1).address], {})).stdout;
  }

  /** Imports the generated data into those of the project's volumes that do not exist. */
  async fill(say: (text: string) => void = () => {}): Promise<void> {
    const existing = outputOf(await this.run('shoal', 'volume', 'ls', '-q')).split('\n');
    for (const key of Object.keys(volumeServices)) {
      const name = `${production}_${key}`;
      if (existing.includes(name)) continue;
      const archive = join(await generatedVolumes(), `${key}.tar`);
      say(outputOf(await this.run('shoal', 'volume', 'import', name, archive)));
    }
  }

  /** Reads all generated data through the stack's running services. @returns a sentence for each volume that differs */
  async differences(stack: string = production): Promise<readonly string[]> {
    const found: string[] = [];
    for (const [key, service] of Object.entries(volumeServices)) {
      const wanted = await readFile(join(await generatedVolumes(), `${key}.checksum`), 'utf8');
      const exec = ['shoal', 'compose', '-p', stack, 'exec', '-T', service];
      const { stdout, stderr } = await this.run(...exec, 'sh', '-c', checksumScript, 'sh', key);
      if (stdout !== wanted.trimEnd())
        found.push(`${stack}_${key} has the checksum ${stdout}${stderr} instead of ${wanted}`);
    }
    return found;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#started.disposeAsync();
  }

  async #start(options: LifeSizeOptions): Promise<void> {
    const bed = await Testbed.start({
      hosts: options.withLaptop ? 3 : 2,
      withDaemons: false,
      systemDisk: { bytes: 40 * 2 ** 30, usedPercent: 70 },
      containerdHosts: options.store === 'classic' ? [] : [1, 2, 3],
    });
    this.bed = this.#started.use(bed);
    const [manager, worker, builder = manager] = bed.hosts;
    this.builder = builder;
    const [registry] = bed.image.split('/');
    // The path also lets the next testbed find the fronts of a killed run.
    const front = { file: this.path('rate-limited'), delayMs: 1200 };
    this.#started.use(await startFronts({ bed, registry }, frontPort, front));
    [this.program] = await Promise.all([
      installClient(this.path('.')),
      pushLifeSizeImages(bed, registry, options.baseLayers ?? 1),
    ]);
    for (const host of [manager, worker]) {
      host.node.program = this.program;
      if (options.withSlowSyncs) prepareSlowSyncs(host, this.program);
      if (options.logFolder)
        await symlink(join(options.logFolder, `${host.name}.log`), host.node.logPath);
      const api = host === manager && { '--api-addr': `${host.address}:${apiPort}` };
      await host.startDaemon({ '--log-level': 'info', ...api });
    }
    this.swarm = await Swarm.form(shoalSwarm, [manager], [worker]);
    await this.write();
    const useBuildx = `plugin=$(command -v docker-buildx) || exit 0
      mkdir -p ~/.docker/cli-plugins; ln -s "$plugin" ~/.docker/cli-plugins/`;
    outputOf(await this.run('sh', '-ec', useBuildx));
  }
}
