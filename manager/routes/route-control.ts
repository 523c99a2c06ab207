import type { RequestContext } from '../../common/ports/api-call.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { ServiceId } from '../../common/pure/ids.ts';
import type { RouteApi, RouteSettingsChange } from '../../proto/ports/route-api.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import { newReportRouteRequest, type NodeRouteReport } from '../../proto/gen/routes.ts';
import { newRouteSettings, type RouteSettings } from '../../proto/gen/specs.ts';
import type {
  MaintenanceChange,
  RouteDetails,
  RouteSummary,
  StackMaintenance,
  RecentTraffic,
} from '../../proto/http/routes.ts';
import { routeReportsClient } from '../../proto/rpc/routes.ts';
import { internalCaId, stateOf } from '../https/records.ts';
import { nodeName } from '../specs/nodes/names.ts';
import { putOp } from '../store/ops.ts';
import { routeSettingsOf, withDefaultPorts } from '../specs/routes/routes.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { requireCluster } from '../controlapi/cluster/cluster.ts';
import { trafficWindowMsMax, type TrafficView } from '../traffic/traffic-view.ts';
import { DnsControl, type DnsParts } from './dns-control.ts';
import { guardRouteSettings } from '../controlapi/routes/route-ports.ts';
import { routeSummary, sumTraffic } from './route-views.ts';
import { findService } from '../controlapi/services/service.ts';
import { submitChange, type Change } from '../proposer/submit.ts';
import { checkRouteSettings } from '../controlapi/validate/route-settings.ts';
import { viewFor } from '../access/scope/scoped-view.ts';
import { routesOf } from '../../common/pure/routes/service-routes.ts';
import { freshView } from '../controlapi/fresh-view.ts';
import { checkTrustedServices } from '../controlapi/routes/trusted-services.ts';
import { maintenanceChange, listMaintenance } from './maintenance.ts';
import { isDown } from '../store/node-status.ts';

/** Time that `shoal route inspect` waits for each node's report. */
const routeReportMs = 2_000;

/** A node's report, if it gave one, and the problems to show for the node. */
interface NodeAnswer {
  readonly report?: NodeRouteReport;
  readonly problems: readonly string[];
}

/** The traffic figures of this manager, and the clock that they use. */
export interface TrafficParts {
  readonly traffic?: { readonly figures: TrafficView; readonly clock: Clock };
}

type RouteParts = DnsParts & TrafficParts;

/** The use cases of HTTP routes on one manager. */
export class RouteControl implements RouteApi {
  readonly dns: DnsControl;
  readonly #parts: RouteParts;

  constructor(parts: RouteParts) {
    this.dns = new DnsControl(parts);
    this.#parts = parts;
  }

  async list(context: RequestContext): Promise<readonly RouteSummary[]> {
    const whole = await freshView(this.#parts, context);
    const view = viewFor(whole, context);
    const certificates = this.#parts.certificates?.statuses();
    return view
      .servicesWithRoutes()
      .flatMap((row) =>
        routesOf(row.current.spec).map((route) =>
          routeSummary({ view, whole }, row, route, certificates),
        ),
      );
  }

  async inspect(context: RequestContext, ref: string): Promise<RouteDetails> {
    const whole = await freshView(this.#parts, context);
    const view = viewFor(whole, context);
    const row = findService(view, ref);
    const { spec } = row.current;
    const certificates = this.#parts.certificates?.statuses();
    const [summary, ...more] = routesOf(spec).map((one) =>
      routeSummary({ view, whole }, row, one, certificates),
    );
    if (summary === undefined) {
      const fields = { kind: 'route', ref };
      throw new ShoalError('notFound', `service ${spec.name} has no route`, { fields });
    }
    const nodes = view.nodes().filter((node) => !isDown(node));
    const answers = await Promise.all(nodes.map((node) => this.#ask(node, row.id, context.signal)));
    const { traffic } = this.#parts;
    return {
      ...summary,
      Problems: [...summary.Problems, ...answers.flatMap(({ problems }) => problems)],
      ...(more.length > 0 && { MoreRoutes: more }),
      Traffic: sumTraffic(answers.flatMap(({ report }) => report ?? [])),
      Recent:
        traffic &&
        recentTraffic(view, traffic.figures, { serviceId: row.id, nowMs: traffic.clock.nowMs() }),
    };
  }

  async settings(context: RequestContext): Promise<RouteSettings> {
    return routeSettingsOf(await freshView(this.#parts, context));
  }

  updateSettings(context: RequestContext, changed: RouteSettingsChange): Promise<RouteSettings> {
    return submitChange(this.#parts, context, (view) => {
      const before = view.cluster()?.spec.routes?.acme;
      const acme = changed.acme && this.#parts.certificates?.changeSettings(before, changed.acme);
      return settingsChange(view, { ...changed, acme: acme ?? before });
    });
  }

  async maintenance(context: RequestContext): Promise<readonly StackMaintenance[]> {
    return listMaintenance(viewFor(await freshView(this.#parts, context), context));
  }

  setMaintenance(context: RequestContext, stack: string, change: MaintenanceChange): Promise<void> {
    return submitChange(this.#parts, context, (view) => maintenanceChange(view, stack, change));
  }

  async internalRoot(context: RequestContext): Promise<string> {
    const { chainPem } = stateOf(await freshView(this.#parts, context), internalCaId);
    if (chainPem !== '') return chainPem;
    throw new ShoalError(
      'notFound',
      'there is no internal CA yet: the first route with shoal.http.tls=internal creates it',
    );
  }

  async #ask({ id, status }: NodeRow, serviceId: string, signal: AbortSignal): Promise<NodeAnswer> {
    const node = `node ${status.description?.hostname || id}`;
    try {
      const report = await routeReportsClient(this.#parts.channelTo(id)).reportRoute(
        newReportRouteRequest({ serviceId }),
        { signal, deadlineMs: routeReportMs },
      );
      return { report, problems: report.problems.map((problem) => `${node}: ${problem}`) };
    } catch (error) {
      if (!isShoalError(error) || signal.aborted) throw error;
      return { problems: [`${node} did not report: ${error.message}`] };
    }
  }
}

function settingsChange(view: StoreView, changed: Partial<RouteSettings>): Change<RouteSettings> {
  const cluster = requireCluster(view);
  const routes = { ...(cluster.spec.routes ?? newRouteSettings()), ...changed };
  const settings = withDefaultPorts(routes);
  checkRouteSettings(settings);
  checkTrustedServices(view, settings.trustedServices);
  const { reads, claims } = guardRouteSettings(view, settings);
  const facet = { table: Table.clusters, key: cluster.id, facet: Facet.spec };
  return {
    reason: 'route settings update',
    reads,
    claims,
    ops: [putOp(facet, { kind: 'clusterSpec', value: { ...cluster.spec, routes } })],
    result: settings,
    needsFreshView: true,
  };
}

/** Returns a route's traffic of the last minute by spec version, newest first. */
function recentTraffic(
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
