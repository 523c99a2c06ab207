import { expect } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import type { Swarm } from '../../integration/testbed/swarm.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { eventually } from './shoal-node.ts';
import { Writer } from './writer.ts';

/** The number of writes that must succeed while a fault is active. */
const writesDuringFault = 6;
const allRunLimitMs = 60_000;
/** The managers wait at least 10 s for a killed daemon, whose session opens a moment after its API. */
const nodeGraceMs = 8_000;

/** The hosts whose daemons were down, and for how long. */
interface Away {
  readonly hosts: readonly Host[];
  readonly durationMs: number;
}

/**
 * A fault-injection fixture: a swarm with a service, and an external client that writes and records
 * its acknowledged writes. It checks that both survive manager failures.
 */
export class Endurance {
  readonly swarm: Swarm;
  readonly writer: Writer;
  readonly #bed: Testbed;
  readonly #replicas: number;
  readonly #all: string;

  /** @param replicas the replica count of the service `web`. */
  constructor(bed: Testbed, swarm: Swarm, replicas: number) {
    this.#bed = bed;
    this.swarm = swarm;
    this.#replicas = replicas;
    this.#all = `${String(replicas)}/${String(replicas)}`;
    this.writer = new Writer(swarm, bed.image);
  }

  /**
   * Creates the service `web` through `via`, with `flags`, and waits until all its replicas run.
   */
  async createWeb(via: Host, ...flags: readonly string[]): Promise<void> {
    const count = ['--replicas', String(this.#replicas)];
    const create = ['service', 'create', '--detach', '--name', 'web', ...count];
    await this.swarm.must(via, ...create, ...flags, this.#bed.image);
    await this.untilAllRun(via);
  }

  /** Returns the running and desired replicas of `web`, such as `3/4`. */
  async replicas(via: Host): Promise<string> {
    const format = ['--format', '{{.Replicas}}', '--filter', 'name=web'];
    return await this.swarm.must(via, 'service', 'ls', ...format);
  }

  /**
   * Waits until every slot has a desired, running task. `replicas` is not enough: as in swarm mode,
   * it also counts tasks on lost nodes.
   * @throws with the output of `service ps` on timeout
   */
  async untilAllRun(via: Host): Promise<void> {
    const show = async (...more: readonly string[]): Promise<string> => {
      const { stdout, stderr } = await this.swarm.docker(via, 'service', 'ps', 'web', ...more);
      return stdout + stderr;
    };
    const look = async (): Promise<true | undefined> => {
      const wanted = ['--filter', 'desired-state=running', '--format', '{{.CurrentState}}'];
      const states = (await show(...wanted)).split('\n');
      const areRunning = states.every((state) => state.startsWith('Running'));
      return areRunning && states.length === this.#replicas ? true : undefined;
    };
    try {
      await eventually('all replicas run', look, allRunLimitMs);
    } catch (cause) {
      throw new Error(`not all replicas run:\n${await show('--no-trunc')}`, { cause });
    }
  }

  /** Lists the running containers of `hosts` with their start times. */
  async running(hosts: readonly Host[] = this.#bed.hosts): Promise<readonly string[]> {
    const lists = await Promise.all(hosts.map(async (host) => await host.containers()));
    return lists
      .flat()
      .filter(({ isRunning }) => isRunning)
      .map(({ id, startedAt, restarts }) => `${id} ${startedAt} ${String(restarts)}`)
      .toSorted();
  }

  /** Asserts that each manager in `via` (by default all) has every acknowledged write. */
  async expectAcknowledged(
    via: readonly Host[] = this.swarm.managers,
    writer: Writer = this.writer,
  ): Promise<void> {
    const acknowledged = [...writer.acknowledged];
    for (const host of via) {
      const text = await this.swarm.must(host, 'service', 'ls', '--format', '{{.Name}}');
      const names = new Set(text.split('\n'));
      expect(acknowledged.filter((name) => !names.has(name))).toEqual([]);
    }
  }

  /**
   * Asserts, once the cluster has healed, that every manager has all acknowledged writes and that
   * no container was restarted.
   */
  async expectWhole(before: readonly string[]): Promise<void> {
    await this.swarm.settled();
    await this.expectAcknowledged();
    for (const host of this.swarm.managers) expect(await this.replicas(host)).toBe(this.#all);
    expect(await this.running()).toEqual(before);
  }

  /**
   * Like `expectWhole`, but tasks may have moved from hosts whose daemon was down (`away`) for
   * longer than the node grace period.
   */
  async expectWholeBut(away: Away, before: ReadonlyMap<Host, readonly string[]>): Promise<void> {
    await this.swarm.settled();
    await this.expectAcknowledged();
    for (const host of this.swarm.managers) await this.untilAllRun(host);
    const gone = away.durationMs < nodeGraceMs ? [] : away.hosts;
    const lost: string[] = [];
    for (const [host, containers] of before) {
      const still = new Set(gone.includes(host) ? containers : await this.running([host]));
      lost.push(...containers.filter((container) => !still.has(container)));
    }
    expect(lost).toEqual([]);
    await eventually('nothing runs twice', async () =>
      (await this.running()).length === this.#replicas ? true : undefined,
    );
  }

  /** Returns the running containers of each host. */
  async runningByHost(): Promise<ReadonlyMap<Host, readonly string[]>> {
    const entries = this.#bed.hosts.map(
      async (host) => [host, await this.running([host])] as const,
    );
    return new Map(await Promise.all(entries));
  }

  /**
   * Kills the daemons of `hosts` under write load and waits until writes succeed. Then runs `harm`,
   * restarts the daemons and checks that nothing was lost.
   */
  async endureDeath(hosts: readonly Host[], harm?: () => Promise<void>): Promise<void> {
    const before = await this.runningByHost();
    const startMs = performance.now();
    await Promise.all(hosts.map(async (host) => await host.kill()));
    await this.#untilMoreWrites();
    await harm?.();
    await Promise.all(hosts.map(async (host) => await host.startDaemon()));
    await this.expectWholeBut({ hosts, durationMs: performance.now() - startMs }, before);
  }

  /**
   * Injects `fault` under write load, waits until writes succeed, heals, and checks that nothing
   * was lost.
   */
  async endure(fault: () => void | Promise<void>, heal: () => void | Promise<void>): Promise<void> {
    const before = await this.running();
    try {
      await fault();
      await this.#untilMoreWrites();
    } finally {
      // Always heal the fault, or all later tests would fail too.
      await heal();
    }
    await this.expectWhole(before);
  }

  /**
   * Like `endure`, with full disks as the fault. Daemons poll their disks every few seconds, so
   * this waits until they notice each change.
   */
  async endureFullDisks(hosts: readonly Host[], meanwhile?: () => Promise<void>): Promise<void> {
    await this.endure(
      async () => {
        await Promise.all(hosts.map((host) => host.fillDisk(0)));
        await untilDisksAreSeen('full', hosts);
        await meanwhile?.();
      },
      async () => {
        await Promise.all(hosts.map((host) => host.freeDisk()));
        await untilDisksAreSeen('free', hosts);
      },
    );
  }

  /**
   * Waits for more acknowledged writes. Earlier ones do not count, because they may predate the
   * fault.
   */
  async #untilMoreWrites(): Promise<void> {
    await this.writer.until(this.writer.acknowledged.length + writesDuringFault);
  }
}

async function untilDisksAreSeen(state: 'full' | 'free', hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) {
    await eventually(`${host.name} sees that its disk is ${state}`, async () => {
      const { status, text } = await host.api('GET', '/info');
      const seen = text.includes('no space left on the device') ? 'full' : 'free';
      return status === 200 && seen === state ? seen : undefined;
    });
  }
}
