import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { decodePeerReport, encodePeerReport, newPeerReport } from '../../proto/gen/node.ts';
import type { PeerReport } from '../../proto/gen/node.ts';
import { isSameDead, ReportTable } from '../dataplane/liveness/report-table.ts';
import { noneDead, type DeadContainers } from '../dataplane/liveness/exclusions.ts';
import type { PeerSockets, ReportSocket } from './port.ts';

/** A new report is sent again after each of these waits, in case it was lost. Milliseconds. */
const repeatsMs = [100, 400, 1500] as const;

export interface ReportExchangeParts {
  readonly sockets: PeerSockets;
  /** A random number that identifies this run of the daemon. */
  readonly incarnation: number;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when `reports` has changed. */
  readonly changed: () => void;
}

/**
 * Sends this node's dead containers to all peers, and receives theirs.
 *
 * A report holds the sender's whole state, so any later one repairs a loss. Empty reports are sent periodically too: they keep the flow
 * established in the stateful firewalls of both hosts.
 */
export class ReportExchange {
  readonly #parts: ReportExchangeParts;
  readonly #table = new ReportTable();
  readonly #due = new Wakeup();
  /** Node ids by tunnel address. */
  #peers: ReadonlyMap<string, string> = new Map();
  #own: DeadContainers = noneDead;
  #sequence = 0;
  #repeats = 0;
  #socket: ReportSocket | undefined;
  #lastError = '';

  constructor(parts: ReportExchangeParts) {
    this.#parts = parts;
  }

  /** The peers' dead containers, by node id. */
  get reports(): ReadonlyMap<string, DeadContainers> {
    return this.#table.reports;
  }

  /** @param peers tunnel addresses by node id */
  setPeers(peers: ReadonlyMap<string, string>): void {
    if ((peers.size === 0) !== (this.#peers.size === 0)) this.#due.notify();
    this.#peers = new Map(peers.entries().map(([nodeId, address]) => [address, nodeId]));
  }

  /**
   * Sets this node's report of dead containers. It is sent immediately, unless the only change is
   * that tasks were removed from it.
   */
  publish(own: DeadContainers): void {
    const before = this.#own;
    if (isSameDead(own, before)) return;
    this.#own = own;
    this.#sequence += 1;
    if (isSameDead(own, { ...before, tasks: before.tasks.intersection(own.tasks) })) return;
    this.#repeats = 0;
    this.#due.notify();
  }

  /** Exchanges reports with a peer that may have missed some. */
  greet(address: string): void {
    this.#socket?.send(address, this.#encode({ wantsReply: true }));
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (this.#peers.size === 0) await this.#due.wait(signal);
      else await this.#exchange(signal);
    }
  }

  /** Sends and receives reports on one socket until the node has no peers. */
  async #exchange(signal: AbortSignal): Promise<void> {
    const { clock, changed } = this.#parts;
    using socket = await this.#open();
    if (socket === undefined) return await clock.sleep(limits.peerReportMs, signal);
    this.#socket = socket;
    this.#repeats = 0;
    try {
      for (let round = 0; !signal.aborted; round += 1) {
        if (this.#table.expire(new Set(this.#peers.values()), clock.nowMs())) changed();
        if (this.#peers.size === 0) return;
        const bytes = this.#encode({ wantsReply: round < repeatsMs.length });
        for (const address of this.#peers.keys()) socket.send(address, bytes);
        const durationMs = repeatsMs[this.#repeats] ?? limits.peerReportMs;
        this.#repeats += 1;
        await withDeadline({ clock, durationMs, signal }, (inner) => this.#due.wait(inner));
      }
    } finally {
      this.#socket = undefined;
    }
  }

  async #open(): Promise<ReportSocket | undefined> {
    try {
      return await this.#parts.sockets.open((from, bytes) => {
        this.#receive(from, bytes);
      });
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (error.message !== this.#lastError)
        this.#parts.log.at('warn', 'cannot bind the port for reports of dead containers', {
          error,
        });
      this.#lastError = error.message;
      return undefined;
    }
  }

  #receive(from: string, bytes: Uint8Array): void {
    const { clock, changed } = this.#parts;
    const nodeId = this.#peers.get(from);
    const report = nodeId === undefined ? undefined : decoded(bytes);
    if (nodeId === undefined || report === undefined) return;
    if (this.#table.take(nodeId, report, clock.nowMs())) changed();
    if (report.wantsReply) this.#socket?.send(from, this.#encode({ wantsReply: false }));
  }

  #encode({ wantsReply }: { wantsReply: boolean }): Uint8Array {
    const deadTasks = [...this.#own.tasks].slice(0, limits.peerReportIds);
    const room = limits.peerReportIds - deadTasks.length;
    return encodePeerReport(
      newPeerReport({
        incarnation: this.#parts.incarnation,
        sequence: this.#sequence,
        deadTasks,
        stoppedAttachments: [...this.#own.attachments].slice(0, room),
        wantsReply,
      }),
    );
  }
}

function decoded(bytes: Uint8Array): PeerReport | undefined {
  try {
    return decodePeerReport(bytes);
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return undefined;
  }
}
