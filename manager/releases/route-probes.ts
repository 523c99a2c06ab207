// What the stored probes of a release mean for its tasks and its verdict.
import {
  PartAction,
  StepState,
  Table,
  type ProbedRoute,
  type Release,
} from '../../proto/gen/objects.ts';
import type { RouteProbe } from '../../proto/gen/routes.ts';
import { isGoodStatus, probeOf } from '../specs/route-probe.ts';
import { servesTraffic } from '../specs/serving.ts';
import type { TaskRow } from '../store/rows.ts';
import type { PartRow } from '../store/tables/stacks.ts';
import type { StoreView } from '../store/view.ts';
import { activeRelease, partsOf, stackOf } from './stack.ts';
import { routesOf, routeTitle } from '../../common/pure/service-routes.ts';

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

/** Names a bad status that has not failed the release. */
export function probeWarning(release: Release, part: PartRow): string | undefined {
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
