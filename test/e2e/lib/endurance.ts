import { expect } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import type { Swarm } from '../../integration/testbed/swarm.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { eventually } from './shoal-node.ts';
import { Writer } from './writer.ts';

/** Writes that must come through while something is wrong. */
const writesDuringFault = 6;
const allRunLimitMs = 60_000;
/** The managers wait at least 10 s for a killed daemon, whose session opens a moment after its API. */
const nodeGraceMs = 8_000;

/** Whose daemons were gone, and for how long. */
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

  /** @param replicas of the service `web`. */
  constructor(bed: Testbed, swarm: Swarm, replicas: number) {
    this.#bed = bed;
    this.swarm = swarm;
    this.#replicas = replicas;
    this.#all = `${String(replicas)}/${String(replicas)}`;
    this.writer = new Writer(swarm, bed.image);
  }

  /** Creates the service `web` through `via`, with `flags`, and waits until all of it runs. */
  async createWeb(via: Host, ...flags: readonly string[]): Promise<void> {
    const count = ['--replicas', String(this.#replicas)];
    const create = ['service', 'create', '--detach', '--name', 'web', ...count];
    await this.swarm.must(via, ...create, ...flags, this.#bed.image);
    await this.untilAllRun(via);
  }

  /** Such as `3/4`. */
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

  /** Containers that run, on any host or on these: which, and since when. */
  async running(hosts: readonly Host[] = this.#bed.hosts): Promise<readonly string[]> {
    const lists = await Promise.all(hosts.map(async (host) => await host.containers()));
    return lists
      .flat()
      .filter(({ isRunning }) => isRunning)
      .map(({ id, startedAt, restarts }) => `${id} ${startedAt} ${String(restarts)}`)
      .toSorted();
  }

  /** Fails unless each of `via` (all managers unless given) shows everything that was acknowledged. */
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

  /** What runs, host by host. */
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
      // What one test leaves broken would fail all that come after it.
      await heal();
    }
    await this.expectWhole(before);
  }

  /** As `endure`, with full disks. A daemon looks at its disk every few seconds: the fault begins and ends when it has seen that. */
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

  /** Counts from now: what came through while a fault was being prepared proves nothing. */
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
