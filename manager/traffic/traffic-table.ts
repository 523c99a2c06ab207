import { asId, type NodeId, type ServiceId } from '../../common/pure/ids.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { NodeState } from '../../proto/gen/objects.ts';
import type { TrafficReport } from '../../proto/gen/traffic.ts';
import type { StoreView } from '../store/view.ts';
import { NodeFigures } from './node-figures.ts';
import { ServiceTotals } from './service-totals.ts';
import {
  addFigures,
  noTraffic,
  trafficWindowMsMax,
  type TrafficFigures,
  type TrafficGap,
  type TrafficQuery,
  type TrafficReading,
  type TrafficTotals,
  type TrafficView,
} from './traffic-view.ts';

/** The services whose figures have changed. It is `all` when a node has begun or ceased to report. */
export type TrafficChange = readonly ServiceId[] | 'all';

/** Where a report comes from. */
export interface TrafficOrigin {
  readonly nodeId: NodeId;
  /** Stands for the session, or the stream from a peer manager, that carried the report. */
  readonly source: object;
}

/** The traffic that the nodes have reported. Every manager keeps one, so a new leader starts with recent figures. */
export class TrafficTable implements TrafficView {
  readonly #nodes = new Map<NodeId, NodeFigures>();
  readonly #totals = new Map<ServiceId, ServiceTotals>();

  /** @param report has passed `clampReport` */
  record({ nodeId, source }: TrafficOrigin, report: TrafficReport, nowMs: number): TrafficChange {
    for (const one of report.versions) {
      const serviceId = asId<'service'>(one.serviceId);
      this.#totals.getOrInsertComputed(serviceId, () => new ServiceTotals()).add(one, nowMs);
    }
    const node = this.#nodes.getOrInsertComputed(nodeId, () => new NodeFigures());
    return node.record(source, report, nowMs);
  }

  /** Notes that no more reports come from there. */
  lose({ nodeId, source }: TrafficOrigin, nowMs: number): TrafficChange {
    return this.#nodes.get(nodeId)?.lose(source, nowMs) === true ? 'all' : [];
  }

  /** Drops the figures of removed nodes and routes. */
  prune(view: StoreView): void {
    const hasRoute = (id: ServiceId): boolean => view.service(id)?.current.spec.route !== undefined;
    for (const [nodeId, { services }] of this.#nodes) {
      if (view.node(nodeId) === undefined) this.#nodes.delete(nodeId);
      for (const id of services.keys()) if (!hasRoute(id)) services.delete(id);
    }
    for (const id of this.#totals.keys()) if (!hasRoute(id)) this.#totals.delete(id);
  }

  totals(serviceId: ServiceId): TrafficTotals {
    return this.#totals.get(serviceId) ?? new ServiceTotals();
  }

  read(view: StoreView, query: TrafficQuery): TrafficReading {
    const { serviceId, nowMs, windowMs, versions } = query;
    const isWindow = windowMs > 0 && windowMs <= trafficWindowMsMax;
    invariant(isWindow || windowMs === Infinity, 'a traffic window must be one that is kept');
    const byVersion = new Map<number, TrafficFigures>();
    let lastActiveMs: number | undefined;
    for (const node of this.#nodes.values()) {
      for (const { route, version, series } of node.services.get(serviceId)?.values() ?? []) {
        if (route !== (query.route ?? route) || versions?.(version) === false) continue;
        const figures = series.figures(node.endMs(nowMs), windowMs);
        byVersion.set(version, addFigures(byVersion.get(version) ?? noTraffic, figures));
        lastActiveMs = Math.max(lastActiveMs ?? -Infinity, series.isOpen ? nowMs : series.lastMs);
      }
    }
    const sum = [...byVersion.values()].reduce(addFigures, noTraffic);
    return { sum, byVersion, lastActiveMs, ...this.#coverage(view, query) };
  }

  #coverage(
    view: StoreView,
    { nowMs, windowMs }: TrafficQuery,
  ): Pick<TrafficReading, 'isComplete' | 'gaps' | 'completeSinceMs'> {
    const gaps = new Map<NodeId, TrafficGap>();
    const starts: number[] = [];
    for (const { id, status } of view.nodes()) {
      if (status.state === NodeState.nodeDown) continue;
      const coverage = this.#nodes.get(id)?.coverage(nowMs) ?? 'silent';
      starts.push(typeof coverage === 'number' ? coverage : Infinity);
      if (typeof coverage !== 'number') gaps.set(id, coverage);
      else if (windowMs !== Infinity && coverage > nowMs - windowMs) gaps.set(id, 'recent');
    }
    const sinceMs = Math.max(...starts);
    const completeSinceMs = Number.isFinite(sinceMs) ? sinceMs : undefined;
    return { isComplete: completeSinceMs !== undefined && gaps.size === 0, gaps, completeSinceMs };
  }
}
