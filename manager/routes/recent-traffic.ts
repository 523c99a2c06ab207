import type { ServiceId } from '../../common/pure/ids.ts';
import type { RecentTraffic } from '../../proto/http/routes.ts';
import { nodeName } from '../specs/nodes/names.ts';
import type { StoreView } from '../store/view.ts';
import { trafficWindowMsMax, type TrafficView } from '../traffic/traffic-view.ts';

/** Returns a route's traffic of the last minute by spec version, newest first. */
export function recentTraffic(
  view: StoreView,
  traffic: TrafficView,
  of: { readonly serviceId: ServiceId; readonly nowMs: number },
): RecentTraffic {
  const { byVersion, gaps } = traffic.read(view, { ...of, windowMs: trafficWindowMsMax });
  const versions = [...byVersion].map(([SpecVersion, figures]) => ({
    SpecVersion,
    Requests: Math.round(figures.requests),
    Errors: Math.round(figures.errors),
    Retried: Math.round(figures.retried),
    LatencySumMs: figures.latencySumMs,
    InFlight: figures.inFlight,
    WebSockets: figures.webSockets,
  }));
  return {
    WindowSeconds: trafficWindowMsMax / 1000,
    Versions: versions
      .filter((one) => one.Requests + one.Retried + one.InFlight + one.WebSockets > 0)
      .toSorted((left, right) => right.SpecVersion - left.SpecVersion),
    Gaps: view.nodes().flatMap((node) => {
      const Reason = gaps.get(node.id);
      return Reason === undefined ? [] : [{ Node: nodeName(node), Reason }];
    }),
  };
}
