// What the stored probes of a release mean for its tasks and its verdict.
import {
  PartAction,
  StepState,
  Table,
  type ProbedRoute,
  type Release,
} from '../../../../proto/gen/objects.ts';
import type { RouteProbe } from '../../../../proto/gen/routes.ts';
import { isGoodStatus, probeOf } from '../../../specs/routes/route-probe.ts';
import { isServing, servesTraffic } from '../../../specs/tasks/serving.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import {
  activeRelease,
  latestRelease,
  partsOf,
  serviceOfPart,
  stackOf,
} from '../../rules/stack.ts';
import { routesOf, routeTitle } from '../../../../common/pure/routes/service-routes.ts';

/** Stands for a probe without a response. */
export const gatewayTimeout = 504;

/** A route that has failed every probe since the end of a rollback. */
export interface FailedProbe {
  readonly release: Release;
  readonly stored: ProbedRoute;
  readonly service: ServiceRow;
  readonly probe: RouteProbe;
}

export function probedOf({ probed }: Release, { spec }: PartRow): readonly ProbedRoute[] {
  return probed.filter(({ service }) => service === spec.name);
}

/** The status with which a route answered before the release. */
export function statusBefore(release: Release, part: PartRow, name: string): number | undefined {
  return probedOf(release, part).find(({ route }) => route === name)?.before;
}

/** The probes that a new task must pass before it gets visitors. That needs another task to serve them, and no service that waits for this one. */
export function awaitedProbes(
  view: StoreView,
  { revision, serviceId, byUpdate }: TaskRow,
): readonly RouteProbe[] {
  const release = activeRelease(view.row(Table.stacks, stackOf(revision.spec)));
  if (release === undefined || !revision.spec.route) return [];
  const parts = partsOf(view, release);
  const part = parts.find(({ spec }) => spec.service?.name === revision.spec.name);
  // A rollback restores the dependencies first, and the task must not take over meanwhile.
  if (part?.step?.state !== StepState.stepWritten || part.spec.action !== PartAction.partUpdate)
    return [];
  const isAwaited =
    byUpdate &&
    revision.version >= part.statusVersion &&
    view.tasksOfService(serviceId).some(servesTraffic) &&
    !parts.some(({ spec }) => spec.dependsOn.some(({ name }) => name === part.spec.name));
  return routesOf(revision.spec)
    .filter(({ name }) => isAwaited && isGoodStatus(statusBefore(release, part, name)))
    .flatMap((route) => probeOf(route, revision.spec) ?? []);
}

/** The routes that still fail after the stack's latest release, if that ended in a rollback. A service without a serving task cannot be probed. */
export function failedProbes(view: StoreView, stack: StackRow): readonly FailedProbe[] {
  const release = latestRelease(stack);
  if (!release?.siteFailure) return [];
  // The parts of a failed release are not kept.
  const parts = stack.releases.history.flatMap((one) => partsOf(view, one));
  return release.probed.flatMap((stored) => {
    const part = parts.findLast(({ spec }) => spec.name === stored.service);
    const service = part && serviceOfPart(view, part);
    if (service === undefined || isGoodStatus(stored.after)) return [];
    const route = routesOf(service.current.spec).find(({ name }) => name === stored.route);
    const probe = route && probeOf(route, service.current.spec);
    const isUp = view.tasksOfService(service.id).some((task) => isServing(view, task));
    return probe && isUp ? { release, stored, service, probe } : [];
  });
}

/** Names a bad status that has not failed the release, unless `siteFailure` does. */
export function probeWarning(release: Release, part: PartRow): string | undefined {
  if (release.siteFailure !== '') return undefined;
  const { name, service } = part.spec;
  const answers = probedOf(release, part).flatMap(({ route: routeName, before, after }) => {
    const route = routesOf(service).find((one) => one.name === routeName);
    const probe = service && route && probeOf(route, service);
    if (!probe || after < (before > 0 && before < 400 ? 400 : 500)) return [];
    return `GET ${probe.path} with status ${after}${routeName && ` on ${routeTitle(routeName)}`}`;
  });
  if (answers.length === 0) return undefined;
  return `${name} answers ${answers.join(', and ')}. If that lasts, see "shoal service logs ${service?.name}"`;
}
