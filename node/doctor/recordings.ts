import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { KernelTools } from '../../worker/network/kernel-tools.ts';
import { untilStalled } from '../../common/run/deadline.ts';

/** How long a node records the probes of one `shoal doctor` run. It outlasts two steps of the slowest node. */
export const doctorRecordingMs = 45_000;
/** Concurrent `shoal doctor` recordings on one node. */
const maxDoctorRecordings = 8;

export interface RecordingsParts {
  /**
   * An alphanumeric id that distinguishes this daemon's nftables tables from those of another
   * daemon on the host.
   */
  readonly owner: string;
  readonly commands: Commands;
  readonly clock: Clock;
  readonly log: Log;
}

interface Recording {
  readonly stop: AbortController;
  readonly removed: Promise<void>;
}

/** The nftables tables in which a node records probes. Each is removed when its recording ends. */
export class Recordings implements AsyncDisposable {
  readonly #parts: RecordingsParts;
  readonly #tools: KernelTools;
  readonly #group = new TaskGroup();
  /** The active probe recordings, by token. */
  readonly #recordings = new Map<number, Recording>();

  constructor(parts: RecordingsParts) {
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
   * Creates the table that `linesOf` describes. @throws ShoalError if the nftables table cannot be created;
   * `tooBusy`
   */
  async start(token: number, linesOf: (table: string) => string[]): Promise<void> {
    if (this.#recordings.size >= maxDoctorRecordings || this.#recordings.has(token))
      throw new ShoalError('tooBusy', 'too many runs of shoal doctor are in progress');
    const stop = new AbortController();
    // Creating the nftables table is not cancellable, so that it cannot finish after the cleanup.
    const { signal: never } = new AbortController();
    const created = this.#tools.script('nft', linesOf(this.#prefix + token), never);
    const ended = AbortSignal.any([this.#group.signal, stop.signal]);
    const removed = this.#keep(token, created, ended);
    this.#recordings.set(token, { stop, removed });
    this.#group.spawn('probe recording', () => removed);
    await created;
  }

  /** Ends a recording. @returns the table as JSON @throws ShoalError `notFound` when it has ended already */
  async end(token: number, signal: AbortSignal): Promise<string> {
    const recording = this.#recordings.get(token);
    if (recording === undefined) throw new ShoalError('notFound', 'the recording has expired');
    try {
      const args = ['-j', 'list', 'table', 'ip', this.#prefix + token];
      return await this.#tools.output('nft', args, signal);
    } finally {
      recording.stop.abort();
      await recording.removed;
    }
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
      const limit = { clock: this.#parts.clock, durationMs: doctorRecordingMs };
      await untilStalled(limit, ended).catch(() => undefined);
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
