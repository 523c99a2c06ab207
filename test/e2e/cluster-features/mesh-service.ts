import type { Host } from '../../integration/testbed/host.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { runCommand } from '../lib/clients.ts';
import { eventually } from '../lib/shoal-node.ts';
import { Traffic } from '../lib/traffic.ts';

const limitMs = 120_000;

/** The service `mesh`: four replicas with a health check that publish 80/tcp and 53/udp. n1 runs none of them, and clients enter there. */
export class MeshService {
  readonly entry: Host;
  readonly #bed: Testbed;

  constructor(bed: Testbed) {
    this.#bed = bed;
    this.entry = bed.host(1);
  }

  async create(replicas = 4): Promise<void> {
    const flags = [
      `-d --name mesh --replicas ${replicas} -p 80:80 -p 53:53/udp --constraint node.hostname!=n1`,
      '-e PARALLEL=1 -e UDP_PORT=53 -e START_DELAY_MS=300 --restart-delay 100ms',
      '--update-parallelism 2 --update-monitor 100ms --rollback-parallelism 2 --rollback-monitor 100ms',
    ];
    const image = await this.#pushImage();
    await this.entry.mustDocker('service', 'create', ...flags.join(' ').split(' '), image);
    await this.converged(replicas);
  }

  /** Runs a docker command that changes the service, and waits until exactly `replicas` tasks are left, all wanted and running. */
  async change(command: string, replicas = 4): Promise<void> {
    await this.entry.mustDocker(...command.split(' '));
    await this.converged(replicas);
  }

  /** Runs a docker command that replaces every task, and waits until all are replaced. */
  async replace(command: string): Promise<void> {
    const before = await this.replicas();
    await this.entry.mustDocker(...command.split(' '));
    await until('all tasks are replaced', async () =>
      (await this.replicas()).every((replica) => !before.includes(replica)),
    );
    await this.converged(4);
  }

  async converged(replicas: number): Promise<void> {
    await until(`${replicas} replicas run`, async () => {
      const tasks = await this.#liveTasks();
      const areRunning = tasks.every(
        ({ DesiredState, Status }) => DesiredState === 'running' && Status.State === 'running',
      );
      return areRunning && tasks.length === replicas;
    });
  }

  /** The host names of the running tasks' containers, sorted. */
  async replicas(): Promise<string[]> {
    return (await this.#liveTasks())
      .filter(({ Status }) => Status.State === 'running')
      .map(({ Status }) => Status.ContainerStatus.ContainerID.slice(0, 12))
      .toSorted();
  }

  /** The host names of the service's running containers on one host, read from its engine. */
  async replicasOn(host: Host): Promise<string[]> {
    const { stdout } = await host.dockerOfEngine('ps', '-q', '--filter', 'name=mesh');
    return stdout.split('\n').filter(Boolean);
  }

  /** The number of tasks that run and have not been told to stop. */
  async serving(): Promise<number> {
    return (await this.#liveTasks()).filter(
      ({ DesiredState, Status }) => DesiredState === 'running' && Status.State === 'running',
    ).length;
  }

  /** The distinct answers to 60 connections from outside to `host`, sorted; a failure is `failed`. */
  async answers(host: Host = this.entry): Promise<string[]> {
    const url = `http://${host.address}/?[1-60]`;
    const curl = ['curl', '-s', '-m', '2', '--fail-early', url];
    const { code, stdout } = await runCommand([...this.#bed.outside, ...curl], {});
    const lines = [...stdout.split('\n').filter(Boolean), ...(code === 0 ? [] : ['failed'])];
    return [...new Set(lines)].toSorted();
  }

  /** Requests from outside to the entry node, which its kernel forwards. */
  kernelTraffic(): Traffic {
    return new Traffic({ inside: this.#bed.outside }, 80, 40, this.entry.address);
  }

  /** Requests to the entry node's loopback address, which its proxy forwards. */
  proxyTraffic(): Traffic {
    return new Traffic(this.entry.engine, 80, 40);
  }

  async #liveTasks() {
    const filters = encodeURIComponent('{"service":["mesh"]}');
    const tasks = JSON.parse((await this.entry.api('GET', `/tasks?filters=${filters}`)).text);
    const ended = ['shutdown', 'complete', 'failed', 'rejected', 'orphaned'];
    return tasks.filter(({ Status }) => !ended.includes(Status.State));
  }

  /** The test image has no shell for `--health-cmd`, so the health check goes into the image. */
  async #pushImage(): Promise<string> {
    const image = `${this.#bed.image}-checked`;
    const check = 'HEALTHCHECK --interval=1s --retries=10 CMD ["/web", "health"]';
    const container = await this.entry.mustDocker('create', this.#bed.image);
    await this.entry.mustDocker('commit', '--change', check, container, image);
    await this.entry.mustDocker('rm', container);
    await this.entry.mustDocker('push', image);
    return image;
  }
}

export async function until(what: string, holds: () => Promise<boolean> | boolean): Promise<void> {
  await eventually(what, async () => ((await holds()) ? true : undefined), limitMs);
}
