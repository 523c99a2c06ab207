import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { attempt, isShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { decodePeerReport, encodePeerReport, newPeerReport } from '../../proto/gen/node.ts';
import type { PathEcho, PeerReport } from '../../proto/gen/node.ts';
import type { Alarm } from '../dataplane/liveness/peer-detector.ts';
import { turn } from '../dataplane/liveness/probe-schedule.ts';
import { isSameDead, reportCyclePeriods, ReportTable } from '../dataplane/liveness/report-table.ts';
import { noneDead, type DeadContainers } from '../dataplane/liveness/exclusions.ts';
import type { PeerSockets, ReportSocket } from './port.ts';
import { forLastRelease } from '../../common/pure/cluster/last-release.ts';

/** A new report is sent again after each of these waits, in case it was lost. Milliseconds. */
const repeatsMs = [100, 400, 1500] as const;
/** The least number of peers that get the periodic report in one period. */
const peersPerPeriod = 10;
/** A wide alarm costs a probe of all peers, so a node follows one from each peer in this time. Milliseconds. */
const wideAlarmPauseMs = 10_000;

export interface ReportExchangeParts {
  readonly sockets: PeerSockets;
  /** A random number that identifies this run of the daemon. */
  readonly incarnation: number;
  readonly clock: Clock;
  readonly log: Log;
  /** Called when `reports` has changed. */
  readonly changed: () => void;
  /** Called when `alarming` has changed. */
  readonly guardsChanged: () => void;
  readonly alarmed: (alarm: Alarm) => void;
  readonly echoed: (nodeId: string, echo: PathEcho) => void;
}

/**
 * Sends this node's dead containers and alarms to all peers, and receives theirs.
 *
 * A report holds the sender's whole state, so any later one repairs a loss. Empty reports are sent too, to the peers in turn: they keep the flow
 * established in the stateful firewalls of both hosts.
 */
export class ReportExchange {
  readonly #parts: ReportExchangeParts;
  readonly #table = new ReportTable();
  readonly #due = new Wakeup();
  /** Node ids by tunnel address. */
  #peers: ReadonlyMap<string, string> = new Map();
  #targets: ReadonlySet<string> = new Set();
  /** When each peer's last wide alarm was followed, by node id. */
  readonly #wideAlarmAtMs = new Map<string, number>();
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

  /** The peers whose alarms reach this node. */
  get alarming(): ReadonlySet<string> {
    return this.#table.alarming;
  }

  /**
   * @param peers tunnel addresses by node id
   * @param targets ids of the peers that this node probes
   */
  setPeers(peers: ReadonlyMap<string, string>, targets: ReadonlySet<string>): void {
    this.#targets = targets;
    for (const id of this.#wideAlarmAtMs.keys()) if (!peers.has(id)) this.#wideAlarmAtMs.delete(id);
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

  /** Sends a datagram of `encodeEcho`. It shares the reports' flow, and so passes the same firewalls. */
  sendEcho(address: string, bytes: Uint8Array): void {
    this.#socket?.send(address, bytes);
  }

  /** Asks all peers to probe some nodes. */
  raise({ nodeIds, isWide }: Alarm): void {
    const bytes = this.#encode({ checkNodes: [...nodeIds], checkAll: isWide });
    for (const address of this.#peers.keys()) this.#socket?.send(address, bytes);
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
        for (const address of this.#recipients(round)) socket.send(address, bytes);
        const durationMs = repeatsMs[this.#repeats] ?? limits.peerReportMs;
        this.#repeats += 1;
        await this.#due.waitUpTo({ clock, durationMs, signal });
      }
    } finally {
      this.#socket = undefined;
    }
  }

  /**
   * A new report goes to all peers, and so does one that names a container. Otherwise the peers take turns, except the
   * targets that have not been heard: a stateful firewall opens only when both sides send.
   */
  #recipients(round: number): Iterable<string> {
    const all = [...this.#peers.keys()];
    if (this.#repeats <= repeatsMs.length || !isSameDead(this.#own, noneDead)) return all;
    const count = Math.max(peersPerPeriod, Math.ceil(all.length / reportCyclePeriods));
    const unheard = this.#targets.difference(this.alarming);
    return new Set([
      ...turn(all, round, count),
      ...this.#peers.entries().flatMap(([address, id]) => (unheard.has(id) ? [address] : [])),
    ]);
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
    const { clock, changed, guardsChanged, alarmed } = this.#parts;
    const nodeId = this.#peers.get(from);
    const report = nodeId === undefined ? undefined : decoded(bytes);
    if (nodeId === undefined || report === undefined) return;
    if (report.echo !== undefined) return this.#parts.echoed(nodeId, report.echo);
    const wasAlarming = this.alarming.has(nodeId);
    if (this.#table.take(nodeId, report, clock.nowMs())) changed();
    const isNew = wasAlarming !== this.alarming.has(nodeId);
    if (isNew) guardsChanged();
    if (report.wantsReply || isNew) this.#socket?.send(from, this.#encode({}));
    const nodeIds = report.checkNodes.slice(0, 2 * limits.reportedPeers);
    if (nodeIds.length > 0)
      alarmed({ nodeIds, isWide: report.checkAll && this.#admitWide(nodeId) });
  }

  #admitWide(nodeId: string): boolean {
    const nowMs = this.#parts.clock.nowMs();
    if (nowMs - (this.#wideAlarmAtMs.get(nodeId) ?? -Infinity) < wideAlarmPauseMs) return false;
    this.#wideAlarmAtMs.set(nodeId, nowMs);
    return true;
  }

  #encode(fields: Partial<PeerReport>): Uint8Array {
    const deadTasks = [...this.#own.tasks].slice(0, limits.peerReportIds);
    const room = limits.peerReportIds - deadTasks.length;
    return encodePeerReport(
      newPeerReport({
        incarnation: this.#parts.incarnation,
        sequence: this.#sequence,
        deadTasks,
        stoppedAttachments: [...this.#own.attachments].slice(0, room),
        ...forLastRelease.peerReport,
        ...fields,
      }),
    );
  }
}

function decoded(bytes: Uint8Array): PeerReport | undefined {
  const report = attempt(() => decodePeerReport(bytes));
  return isShoalError(report) ? undefined : report;
}
