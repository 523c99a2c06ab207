import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import { isProxyLimit } from '../../common/pure/routes/proxy-limits.ts';
import {
  newTrafficReport,
  newVersionTraffic,
  type TrafficReport,
  type VersionTraffic,
} from '../../proto/gen/traffic.ts';
import type { StoreView } from '../store/view.ts';
import { namedRoute } from '../specs/routes/routes.ts';
import { isRouteName } from '../../common/pure/routes/route-names.ts';

/** More requests in flight, or WebSockets, than one proxy can have. */
export const openMax = 50_000;
/** More requests than one proxy can serve between two reports. */
const requestsMax = 500_000;
/** More than the average latency of a report, and than the time between two reports. */
const durationMsMax = 600_000;

/** Returns a node's report without what cannot be true: unknown services and versions, repeated entries and impossible numbers. */
export function clampReport(view: StoreView, report: TrafficReport): TrafficReport {
  const versions = new Map<string, VersionTraffic>();
  for (const one of report.versions.slice(0, limits.trafficReportVersions)) {
    const current = view.service(asId<'service'>(one.serviceId))?.current;
    if (one.route && !isRouteName(one.route)) continue;
    if (current?.spec.route !== undefined && one.specVersion <= current.version)
      versions.set(`${one.serviceId} ${one.specVersion} ${one.route}`, clampVersion(one));
  }
  const refusals = report.refusals
    .slice(0, limits.trafficReportRefusals)
    .filter(({ limit, client }) => isProxyLimit(limit) && /^[\da-f.:]{0,45}$/i.test(client))
    .filter(({ serviceId, route }) => !route || namedRoute(view, serviceId, route))
    .filter(({ serviceId }) => serviceId === '' || view.service(asId<'service'>(serviceId)));
  const { first, more } = report;
  const clamped = newTrafficReport({ first, more, versions: [...versions.values()], refusals });
  return first ? asFirst(clamped) : clamped;
}

/** Returns the report as a `first` one, with only what is open. */
export function asFirst({ more, versions }: TrafficReport): TrafficReport {
  const open = versions
    .filter(({ inFlight, webSockets }) => inFlight + webSockets > 0)
    .map(({ serviceId, route, specVersion, inFlight, hanging, webSockets }) =>
      newVersionTraffic({ serviceId, route, specVersion, inFlight, hanging, webSockets }),
    );
  return newTrafficReport({ first: true, more, versions: open });
}

function clampVersion(one: VersionTraffic): VersionTraffic {
  const requests = clamp(one.requests, requestsMax);
  return newVersionTraffic({
    serviceId: one.serviceId,
    route: one.route,
    specVersion: one.specVersion,
    requests,
    errors: clamp(one.errors, Math.min(requestsMax, requests + openMax)),
    retried: clamp(one.retried, requestsMax),
    abandoned: clamp(one.abandoned, requests),
    clientErrors: clamp(one.clientErrors, requests),
    newlyRefused: clamp(one.newlyRefused, requestsMax),
    newlyStalled: clamp(one.newlyStalled, requestsMax),
    latencySumMs: clamp(one.latencySumMs, requests * durationMsMax),
    longestWaitMs: clamp(one.longestWaitMs, durationMsMax),
    busyMs: clamp(one.busyMs, openMax * durationMsMax),
    inFlight: clamp(one.inFlight, openMax),
    hanging: clamp(one.hanging, clamp(one.inFlight, openMax)),
    webSockets: clamp(one.webSockets, openMax),
  });
}

/** NaN becomes 0. */
function clamp(value: number, max: number): number {
  return value > 0 ? Math.min(value, max) : 0;
}
