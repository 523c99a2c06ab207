import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { parseIpv4 } from '../../common/pure/ipv4.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { ProbeArrival, SendProbesRequest } from '../../proto/gen/diagnosis.ts';
import { KernelTools } from '../../worker/network/kernel-tools.ts';
import { wireMtu } from '../../worker/dataplane/kernel/node-plan.ts';
import type { UdpHost } from './port.ts';
import { probePayloads, readArrivals, recordingLines } from './probe-format.ts';

/** How long a node records the probes of one `shoal doctor` run. */
const doctorRecordingMs = 10_000;
/** Concurrent `shoal doctor` recordings on one node. */
const maxDoctorRecordings = 8;

/** Every probe is sent this often, so that a lost packet is not taken for a closed path. */
const rounds = 3;
const roundGapMs = 100;

export interface PathProberParts {
  /**
   * An alphanumeric id that distinguishes this daemon's nftables tables from those of another
   * daemon on the host.
   */
  readonly owner: string;
  readonly commands: Commands;
  readonly udp: UdpHost;
  readonly clock: Clock;
  readonly log: Log;
}

interface Recording {
  readonly stop: AbortController;
  readonly removed: Promise<void>;
}

/** Sends and records the UDP probes of one node. Each recording is an nftables table, which is removed when the recording ends. */
export class PathProber implements AsyncDisposable {
  readonly #parts: PathProberParts;
  readonly #tools: KernelTools;
  readonly #group = new TaskGroup();
  /** The active probe recordings, by token. */
  readonly #recordings = new Map<number, Recording>();

  constructor(parts: PathProberParts) {
    this.#parts = parts;
    this.#tools = new KernelTools(parts.commands);
  }

  /** Removes the tables that a killed daemon has left. Best effort. */
  async removeLeftovers(signal: AbortSignal): Promise<void> {
    try {
      const listing = await this.#tools.output('nft', ['list', 'tables', 'ip'], signal);
      const own = new RegExp(String.raw`^table ip ${this.#prefix}(\d+)$`, 'gm');
      for (const [, token] of listing.matchAll(own))
        if (!this.#recordings.has(Number(token))) await this.#remove(Number(token));
    } catch (error) {
      if (!isShoalError(error)) throw error;
    }
  }

  /**
   * Starts recording incoming probes. @throws ShoalError if the nftables table cannot be created;
   * `tooBusy`
   */
  async record(token: number): Promise<void> {
    if (this.#recordings.size >= maxDoctorRecordings || this.#recordings.has(token))
      throw new ShoalError('tooBusy', 'too many runs of shoal doctor are in progress');
    const stop = new AbortController();
    // Creating the nftables table is not cancellable, so that it cannot finish after the cleanup.
    const { signal: never } = new AbortController();
    const created = this.#tools.script('nft', recordingLines(this.#prefix + token, token), never);
    const ended = AbortSignal.any([this.#group.signal, stop.signal]);
    const removed = this.#keep(token, created, ended);
    this.#recordings.set(token, { stop, removed });
    this.#group.spawn('probe recording', () => removed);
    await created;
  }

  /** Ends a recording. @throws ShoalError `notFound` when it has ended already */
  async collect(token: number, signal: AbortSignal): Promise<ProbeArrival[]> {
    const recording = this.#recordings.get(token);
    if (recording === undefined) throw new ShoalError('notFound', 'the recording has expired');
    try {
      const args = ['-j', 'list', 'table', 'ip', this.#prefix + token];
      return readArrivals(await this.#tools.output('nft', args, signal));
    } finally {
      recording.stop.abort();
      await recording.removed;
    }
  }

  /** Sends probes to the peers. @returns the size of the largest probe */
  async send(request: SendProbesRequest, signal: AbortSignal): Promise<number> {
    const { udp, clock } = this.#parts;
    const { token, targets, mtuBytesMax } = request;
    const links = await this.#tools.links(signal);
    const link = links.find(({ addresses }) => addresses.includes(request.source));
    // Use the same source address as the VXLAN device.
    const source = link && request.source;
    const mtuBytes = Math.min(wireMtu(link), mtuBytesMax || Infinity);
    const [small, all] = [probePayloads(token), probePayloads(token, mtuBytes)];
    for (let round = 0; round < rounds; round += 1) {
      for (const { address, port, measureMtu } of targets) {
        if (parseIpv4(address) !== undefined)
          await udp.send({ source, address, port }, measureMtu ? all : small, signal);
      }
      await clock.sleep(roundGapMs, signal);
    }
    return mtuBytes;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#group[Symbol.asyncDispose]();
  }

  get #prefix(): string {
    return `shoal_doctor_${this.#parts.owner}_`;
  }

  async #keep(token: number, created: Promise<void>, ended: AbortSignal): Promise<void> {
    const [{ status }] = await Promise.allSettled([created]);
    if (status === 'fulfilled') {
      await this.#parts.clock.sleep(doctorRecordingMs, ended).catch(() => undefined);
      await this.#remove(token);
    }
    this.#recordings.delete(token);
  }

  async #remove(token: number): Promise<void> {
    const table = this.#prefix + token;
    try {
      // Add the table first, so that deleting it also succeeds after `nft flush ruleset`.
      const lines = [`add table ip ${table}`, `delete table ip ${table}`];
      await this.#tools.script('nft', lines, new AbortController().signal);
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#parts.log.at('warn', 'cannot remove the table of shoal doctor', { table, error });
    }
  }
}
