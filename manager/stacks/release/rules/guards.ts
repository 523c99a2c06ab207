// Which guards a stack's routes have during a release, and after it has failed. A guard exists before what it guards, and outlasts it.
import { restrictsAccess, routesOf } from '../../../../common/pure/routes/service-routes.ts';
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import { PartAction, ReleaseState, type Release } from '../../../../proto/gen/objects.ts';
import type { ForwardAuth, HttpRoute, ServiceSpec } from '../../../../proto/gen/specs.ts';
import { asksLogin, isSameLogin, newLogins } from '../../../specs/routes/forward-auth.ts';
import { labelledRoutes, withGuardsOf, withRoutes } from '../../../specs/routes/kept-guards.ts';
import { isMember, lastGood, partsOf, serviceOfPart, servicesOfStack } from '../../rules/stack.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';

export type LoginTest = (login: ForwardAuth) => boolean;

function wantedSpecs(view: StoreView, release: Release): readonly ServiceSpec[] {
  return partsOf(view, release).flatMap((part) => (isMember(part) && part.spec.service) || []);
}

/** The routes of a spec whose login the last successful release did not ask about their path. A failed release keeps a new login without having proven it. */
export function untriedRoutes(
  view: StoreView,
  stack: StackRow | undefined,
  spec: ServiceSpec,
): readonly HttpRoute[] {
  if (newLogins(spec).length === 0) return [];
  const last = stack && lastGood(stack.releases);
  const part = last && partsOf(view, last).find((one) => one.spec.service?.name === spec.name);
  const known = routesOf(part?.spec.service);
  return routesOf(spec).filter(({ path, guards }) => {
    const login = guards?.forwardAuth;
    return (
      login &&
      !known.some((old) => old.path === path && isSameLogin(old.guards?.forwardAuth, login))
    );
  });
}

/** Passes the logins that a route of the stack asks now. */
export function loginsInUse(view: StoreView, stack: string): LoginTest {
  const specs = servicesOfStack(view, stack).map(({ current }) => current.spec);
  return (login) => specs.some((spec) => asksLogin(spec, login));
}

/**
 * Gives an earlier spec the guards that the release adds or changes, also for a path that no other service has or is about to get.
 * A login replaces another only if it passes `isReady`.
 *
 * @param others the services beside it. By default those that exist, and while the release runs those that it is to write
 */
export function withNewGuards(
  view: StoreView,
  release: Release,
  spec: ServiceSpec,
  { isReady, others }: { readonly isReady: LoginTest; readonly others?: readonly ServiceSpec[] },
): ServiceSpec {
  const wanted = spec.route ? wantedSpecs(view, release) : [];
  if (!wanted.flatMap(routesOf).some(restrictsAccess)) return spec;
  const beside = others ?? [
    ...view.servicesWithRoutes().map(({ current }) => current.spec),
    ...(release.state === ReleaseState.releaseRunning ? wanted : []),
  ];
  return withGuardsOf(spec, wanted, {
    replaces: ({ name }, { guards }) =>
      name !== 'login' || guards?.forwardAuth === undefined || isReady(guards.forwardAuth),
    beside: beside.filter(({ name }) => name !== spec.name).flatMap(routesOf),
  });
}

/** A part's new spec with what the release removes only at its end: guards, and the routes through which their login service is asked. */
export function withHeldGuards(
  view: StoreView,
  release: Release,
  part: PartRow,
  spec: ServiceSpec,
): ServiceSpec {
  const { before } = part;
  if (before === undefined) return spec;
  const former = partsOf(view, release).flatMap(
    (one) => one.before ?? serviceOfPart(view, one)?.current.spec ?? [],
  );
  const asked = former
    .flatMap((one) => newLogins(one))
    .filter(({ login }) => login.service === spec.name);
  const held = labelledRoutes(before).filter(
    ({ route: { hosts, port } }) =>
      hosts.length === 0 &&
      asked.some(({ login }) => login.port === port) &&
      !routesOf(spec).some((route) => route.port === port),
  );
  return withRoutes(withGuardsOf(spec, [before], { replaces: () => false }), held);
}

/** The services that a failed release leaves, each without and with the guards that it keeps. */
export function specsAfterFailure(
  view: StoreView,
  stack: string,
  release: Release,
): readonly Record<'restored' | 'kept', ServiceSpec>[] {
  const beside = partsOf(view, release).flatMap((part) =>
    part.spec.action === PartAction.partCreate
      ? []
      : (part.before ?? serviceOfPart(view, part)?.current.spec ?? []),
  );
  const isReady = loginsInUse(view, stack);
  return beside.map((restored) => ({
    restored,
    kept: withNewGuards(view, release, restored, { isReady, others: beside }),
  }));
}

/** The command that returns to a release with its guards. @param names the services whose guards are given up */
export function openingCommand(stack: string, number: number, names: readonly string[]): string {
  const flags = names.map((name) => `--accept ${shellQuote(`open/${name}`)}`);
  return `shoal stack rollback ${stack} ${number} ${flags.join(' ')}`;
}
