import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel, ServerCall } from '../../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import {
  encodeNodeTraffic,
  newNodeTraffic,
  newReportTrafficResponse,
  newTrafficBatch,
  newTrafficReport,
  newWatchTrafficRequest,
  type NodeTraffic,
  type ReportTrafficRequest,
  type ReportTrafficResponse,
  type TrafficBatch,
  type TrafficReport,
  type WatchTrafficRequest,
} from '../../../proto/gen/traffic.ts';
import { trafficClient, type TrafficServer } from '../../../proto/rpc/traffic.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { StoreView } from '../../store/view.ts';
import { asFirst, clampReport } from '../../traffic/clamp.ts';
import { FailingRoutes, type FailingRoute } from '../../traffic/failing-routes.ts';
import { RefusedClients, type LastingRefusal } from '../../traffic/refused-clients.ts';
import {
  TrafficTable,
  type TrafficChange,
  type TrafficOrigin,
} from '../../traffic/traffic-table.ts';
import type { TrafficView } from '../../traffic/traffic-view.ts';
import { batches } from './batches.ts';

/** Reports that one session may send in a second. A node sends at most six. */
const reportsPerSecondMax = 10;
/** Reports that wait for a peer manager. Beyond this, its stream ends and starts again. */
const queuedMax = 4_096;
/** Pause after a message to a peer manager, in which further reports gather. */
const coalesceMs = 20;
/** Delay before the stream from a peer is reopened. */
const retryMs = 1_000;
const pruneEveryMs = 60_000;

interface TrafficExchangeParts {
  readonly view: () => StoreView;
  readonly clock: Clock;
  readonly sessionSignal: (sessionId: string, call: ServerCall) => AbortSignal;
}

/** A session with this manager that has sent a report. */
interface Reporter {
  readonly nodeId: NodeId;
  last: TrafficReport;
  secondStartMs: number;
  reportsInSecond: number;
}

/** Takes the traffic reports of this manager's sessions, and exchanges them with all peer managers outside Raft. */
export class TrafficExchange implements TrafficServer {
  readonly #parts: TrafficExchangeParts;
  readonly #table = new TrafficTable();
  readonly #failing = new FailingRoutes(this.#table);
  readonly #refused = new RefusedClients();
  /** By the signal of their session. */
  readonly #reporters = new Map<AbortSignal, Reporter>();
  readonly #peers = new Set<(node: NodeTraffic) => void>();
  readonly #watchers = new Set<(change: TrafficChange) => void>();
  #prunedMs = 0;

  constructor(parts: TrafficExchangeParts) {
    this.#parts = parts;
  }

  /** What deciders and the control API read. */
  get figures(): TrafficView {
    return this.#table;
  }

  failingRoutes(): FailingRoute[] {
    const { clock } = this.#parts;
    const view = this.#parts.view();
    const nowMs = clock.nowMs();
    return this.#failing.list(view, nowMs, clusterNowMs(view, clock.wallMs()));
  }

  refusedClients(): LastingRefusal[] {
    return this.#refused.list(this.#parts.clock.nowMs());
  }

  /** Calls `handler`, which must not throw, when figures change. Returns an unsubscribe function. */
  watch(handler: (change: TrafficChange) => void): () => void {
    this.#watchers.add(handler);
    return () => {
      this.#watchers.delete(handler);
    };
  }

  async reportTraffic(
    { sessionId, report = newTrafficReport() }: ReportTrafficRequest,
    call: ServerCall,
  ): Promise<ReportTrafficResponse> {
    const { view, clock, sessionSignal } = this.#parts;
    const session = sessionSignal(sessionId, call);
    const reporter = this.#reporters.get(session) ?? this.#addReporter(call.peer.nodeId, session);
    if (clock.nowMs() - reporter.secondStartMs >= 1_000)
      [reporter.secondStartMs, reporter.reportsInSecond] = [clock.nowMs(), 0];
    reporter.reportsInSecond += 1;
    if (reporter.reportsInSecond > reportsPerSecondMax)
      throw new ShoalError('tooBusy', 'the node reports its traffic too often');
    reporter.last = clampReport(view(), report);
    this.#publish(reporter, reporter.last);
    return newReportTrafficResponse();
  }

  async *watchTraffic(
    _request: WatchTrafficRequest,
    { peer, signal }: ServerCall,
  ): AsyncIterable<TrafficBatch> {
    const { view, clock } = this.#parts;
    if (view().node(peer.nodeId)?.lifecycle.role !== NodeRole.manager)
      throw new ShoalError('permissionDenied', 'the node is not a manager of this cluster');
    const queue = [...this.#reporters.values()].map(({ nodeId, last }) =>
      newNodeTraffic({ nodeId, report: asFirst(last) }),
    );
    const lengthMax = queue.length + queuedMax;
    const queued = new Wakeup();
    const enqueue = (node: NodeTraffic): void => {
      if (queue.length < lengthMax) queue.push(node);
      queued.notify();
    };
    this.#peers.add(enqueue);
    try {
      while (!signal.aborted && queue.length < lengthMax) {
        if (queue.length === 0) await queued.wait(signal);
        else {
          for (const { rows } of batches(queue.splice(0), (one) => encodeNodeTraffic(one).length))
            yield newTrafficBatch({ nodes: rows });
          await clock.sleep(coalesceMs, signal).catch(() => undefined);
        }
      }
    } finally {
      this.#peers.delete(enqueue);
    }
  }

  /** Follows the reports of a peer manager's sessions until `signal` aborts. */
  async follow(channel: RpcChannel, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.#receive(
          trafficClient(channel).watchTraffic(newWatchTrafficRequest(), { signal }),
        );
      } catch (error) {
        if (signal.aborted) return;
        if (!isShoalError(error)) throw error;
      }
      await this.#parts.clock.sleep(retryMs, signal).catch(() => undefined);
    }
  }

  async #receive(source: AsyncIterable<TrafficBatch>): Promise<void> {
    const nodeIds = new Set<NodeId>();
    try {
      for await (const { nodes } of source) {
        for (const node of nodes) {
          const nodeId = asId<'node'>(node.nodeId);
          if (node.report === undefined) nodeIds.delete(nodeId);
          else nodeIds.add(nodeId);
          this.#record({ nodeId, source }, node.report);
        }
      }
    } finally {
      for (const nodeId of nodeIds) this.#record({ nodeId, source }, undefined);
    }
  }

  #addReporter(nodeId: NodeId, session: AbortSignal): Reporter {
    const last = newTrafficReport();
    const reporter = { nodeId, last, secondStartMs: -Infinity, reportsInSecond: 0 };
    this.#reporters.set(session, reporter);
    const ended = (): void => {
      this.#reporters.delete(session);
      this.#publish(reporter, undefined);
    };
    session.addEventListener('abort', ended, { once: true });
    return reporter;
  }

  #publish(source: Reporter, report: TrafficReport | undefined): void {
    const { nodeId } = source;
    for (const enqueue of this.#peers) enqueue(newNodeTraffic({ nodeId, report }));
    this.#record({ nodeId, source }, report);
  }

  #record(origin: TrafficOrigin, report: TrafficReport | undefined): void {
    const view = this.#parts.view();
    const nowMs = this.#parts.clock.nowMs();
    if (nowMs - this.#prunedMs >= pruneEveryMs) {
      this.#prunedMs = nowMs;
      this.#table.prune(view);
      this.#failing.prune(view, nowMs);
      this.#refused.prune(nowMs);
    }
    const change =
      report === undefined
        ? this.#table.lose(origin, nowMs)
        : this.#table.record(origin, report, nowMs);
    for (const traffic of report?.versions ?? []) this.#failing.note(view, traffic, nowMs);
    for (const refusal of report?.refusals ?? []) this.#refused.note(origin.nodeId, refusal, nowMs);
    for (const watcher of this.#watchers) watcher(change);
  }
}
