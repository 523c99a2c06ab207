// The steps of a release that change only the guards of a service. They replace no task that serves a site.
import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { reasonAs } from '../../../common/pure/cluster/reason-formats.ts';
import { isRouteLabel } from '../../../common/pure/routes/route-names.ts';
import { changedNothing } from '../../../common/pure/stacks/unchanged-cause.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import {
  Facet,
  ReleaseState,
  Table,
  type Release,
  type ReleaseFault,
} from '../../../proto/gen/objects.ts';
import type { HttpRoute, ServiceSpec } from '../../../proto/gen/specs.ts';
import { secretReads } from '../../controlapi/secrets/secret.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';
import { guardRoute } from '../../controlapi/services/route.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { isKeptRoute, withRoutes } from '../../specs/routes/kept-guards.ts';
import { portsOf } from '../../specs/ports/port-addresses.ts';
import { whyPrivate } from '../../specs/ports/private-ports.ts';
import { routeLabelsOf } from '../../specs/routes/route-labels.ts';
import { commonHosts } from '../../specs/routes/routes.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { loginService, newLogins } from '../../specs/routes/forward-auth.ts';
import { keptGuardNames } from '../../specs/routes/lost-guards.ts';
import { servesTraffic } from '../../specs/tasks/serving.ts';
import {
  currentRelease,
  isChanged,
  latestRelease,
  partsOf,
  readReleases,
  serviceOfPart,
  servicesOfStack,
  shortName,
} from '../rules/stack.ts';
import type { Draft } from '../../store/decider.ts';
import { putOp, readOf } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import {
  loginsInUse,
  openingCommand,
  specsAfterFailure,
  withHeldGuards,
  withNewGuards,
  type LoginTest,
} from './rules/guards.ts';
import type { Scope } from './steps.ts';

type Site = Pick<Scope, 'view' | 'stack' | 'release'>;

/** Gives the release's guards to a service that still has its old spec. */
export function nextGuarding(scope: Site, isReady: LoginTest): Draft | undefined {
  const { view, release } = scope;
  const waiting = partsOf(view, release).filter((part) => isChanged(part) && !part.step);
  const rows = waiting.flatMap((part) => serviceOfPart(view, part) ?? []);
  return firstChange(scope, rows, (spec) => withNewGuards(view, release, spec, { isReady }));
}

/** Removes the guards that the release gives up. It is the last step, so that no old task serves without them. */
export function nextOpening(scope: Site): Draft | undefined {
  const { view, release } = scope;
  for (const part of partsOf(view, release).filter(({ step }) => step)) {
    const row = serviceOfPart(view, part);
    const wanted = part.spec.service;
    if (row === undefined || wanted === undefined) continue;
    const held = withHeldGuards(view, release, part, wanted);
    const { spec } = row.current;
    // A change that a user has made since stays.
    const isHeld = (name: string): boolean => spec.labels.get(name) === held.labels.get(name);
    if (held !== wanted && routeLabelsOf(spec, held).every(isHeld))
      return routeChange(scope, row, withRoutesOf(spec, wanted));
  }
  return nextHandingOver(scope);
}

/** Removes a route that has kept a guard, once the service that is to have its address runs. */
function nextHandingOver(scope: Site): Draft | undefined {
  const rows = servicesOfStack(scope.view, scope.stack.id);
  const named = partsOf(scope.view, scope.release)
    .flatMap(({ spec }) => routesOf(spec.service))
    .filter((one) => !isKeptRoute(one));
  return firstChange(scope, rows, (spec) => {
    const isNamed = (one: HttpRoute): boolean =>
      commonHosts([one], named).length === one.hosts.length;
    return withRoutes(spec, [], routesOf(spec).filter(isKeptRoute).filter(isNamed));
  });
}

/** After a failure, gives a path that the release was to guard its guards in the service that serves it now. */
export function nextCovering(view: StoreView, stack: StackRow): Draft | undefined {
  const release = latestRelease(stack);
  if (!release || release.state === ReleaseState.releaseSucceeded) return undefined;
  if (partsOf(view, release).length === 0) return undefined;
  const isReady = loginsInUse(view, stack.id);
  return firstChange({ view, stack, release }, servicesOfStack(view, stack.id), (spec) =>
    withNewGuards(view, release, spec, { isReady }),
  );
}

/** A service whose change is refused, as for a port that is not free yet, gets its guards with its new spec. */
function firstChange(
  scope: Site,
  rows: readonly ServiceRow[],
  change: (spec: ServiceSpec) => ServiceSpec,
): Draft | undefined {
  for (const row of rows) {
    const spec = change(row.current.spec);
    const draft = spec !== row.current.spec && attempt(() => routeChange(scope, row, spec));
    if (draft && !isShoalError(draft)) return draft;
  }
  return undefined;
}

function withRoutesOf(spec: ServiceSpec, { labels, route, moreRoutes }: ServiceSpec): ServiceSpec {
  const own = [...spec.labels].filter(([name]) => !isRouteLabel(name));
  const taken = [...labels].filter(([name]) => isRouteLabel(name));
  return { ...spec, labels: new Map([...own, ...taken]), route, moreRoutes };
}

/** Leaves the status of the service's update alone, so that a paused one is not resumed. @throws ShoalError */
function routeChange(
  { view, stack, release }: Site,
  { id, current }: ServiceRow,
  spec: ServiceSpec,
): Draft {
  const facet = { table: Table.services, key: id, facet: Facet.spec };
  const { reads, claims, ops } = guardRoute(view, { id, before: current.spec, after: spec });
  return {
    reason: reasonWith('service update', reasonAs('byRelease', release.number)),
    reads: [
      readOf(facet, current.version),
      readReleases(stack),
      ...secretReads(view, spec),
      ...reads,
    ],
    claims,
    ops: [putOp(facet, { kind: 'serviceSpec', value: spec }), ...ops],
  };
}

/** Adds the guards that the rollback has kept to its cause, because a failed release's parts are not kept. */
export function withKeptGuards(
  view: StoreView,
  stack: StackRow,
  release: Release,
): ReleaseFault | undefined {
  const { failure } = release;
  const sites = specsAfterFailure(view, stack.id, release).filter(
    ({ restored, kept }) => restored !== kept,
  );
  if (failure === undefined || sites.length === 0) return failure;
  const guards = sites.flatMap(({ restored, kept }) => keptGuardNames(restored, kept));
  const down = sites
    .flatMap(({ restored, kept }) => newLogins(kept, restored))
    .map(({ login }) => login)
    .find((login) => {
      const row = loginService(view, login);
      return !row || !view.tasksOfService(row.id).some(servesTraffic);
    });
  const bypass = sites
    .flatMap(({ kept }) =>
      portsOf(serviceNamed(view, kept.name)?.current.spec ?? kept).filter((port) =>
        whyPrivate(kept, port),
      ),
    )
    .find(({ addresses }) => addresses.length === 0);
  const names = sites.map(({ kept }) => shortName(stack.id, kept));
  const back = currentRelease(stack)?.number;
  const text = [
    `the rollback keeps ${shortList(guards)}`,
    down ? `, so visitors get 503 until ${down.service} works` : '',
    bypass
      ? `, but port ${bypass.publishedPort || bypass.targetPort} is still open to everyone`
      : '',
    back ? ` (for the earlier guards, run "${openingCommand(stack.id, back, names)}")` : '',
  ].join('');
  // The cause may quote a task's output, which must come last.
  const cause = changedNothing(failure.cause)
    ? `${failure.cause}; but ${text}`
    : `${text}; ${failure.cause}`;
  return { ...failure, cause };
}
