// Finds the loops that a service's redirects make, alone or with other routes of the cluster.
import { labelError, RuleLabel } from '../../../common/pure/labels/labels.ts';
import { findRedirect, redirectTarget } from '../../../common/pure/routes/redirects.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import type { HttpRoute, RouteSettings } from '../../../proto/gen/specs.ts';
import { isBelow } from './redirect-labels.ts';

/** Browsers give up after as many. */
const maxHops = 20;
/** Bounds the time for which one check blocks the manager. A long path counts as several steps. */
const maxSteps = 50_000;
const charsPerStep = 100;

const url = /^(?:https?:\/\/([^/:]+)(?::(\d+))?)?(.*)$/i;

/** Stands for all hosts that have the same routes, and so redirect alike. */
interface Site {
  readonly host: string;
  /** In the order in which the proxy tries them. */
  readonly routes: readonly HttpRoute[];
  /** For each path that is known to arrive, the number of redirects that it takes. */
  readonly hopsLeft: Map<string, number>;
}

type Place = readonly [site: Site, path: string];

/**
 * Follows a service's redirects. It tries the path of each redirect, and one below each prefix, first of the service's `own` routes and
 * then of those that they lead to. It passes when its steps are used up, because the routes of other stacks must not prevent a deploy.
 *
 * @throws ShoalError `invalidSpec {field}` if a visitor would never arrive
 */
export function checkRedirectLoops(
  own: readonly HttpRoute[],
  others: readonly HttpRoute[],
  settings: RouteSettings,
): void {
  const walker = new Walker([...own, ...others], settings);
  const checked = own.filter(({ rules }) => rules?.redirects.length);
  for (const [route, place] of startsOf(walker, checked)) {
    if (walker.isSpent) return;
    const culprit = walker.loopFrom(place).find((one) => checked.includes(one));
    if (culprit === undefined) continue;
    const start = culprit === route ? `the redirect from ${place[1]}` : 'a redirect';
    throw labelError(
      `label ${routeLabel(RuleLabel.redirects, culprit.name)}: ${start} leads into a loop`,
    );
  }
}

function* startsOf(walker: Walker, checked: readonly HttpRoute[]): Generator<[HttpRoute, Place]> {
  for (const route of checked)
    for (const site of new Set(route.hosts.map((host) => walker.siteOf(host))))
      yield* startsAt(site, route);
  // A loop through two prefixes may show only from the more specific one, which another route can have. The walks add further sites.
  for (const site of walker.sites.values())
    for (const route of site.routes) if (!checked.includes(route)) yield* startsAt(site, route);
}

function* startsAt(site: Site, route: HttpRoute): Generator<[HttpRoute, Place]> {
  for (const { from, isPrefix } of route.rules?.redirects ?? [])
    for (const path of isPrefix ? [`${from}/*`, from || '/'] : [from]) yield [route, [site, path]];
}

/** Follows redirects as a browser would. */
class Walker {
  /** The sites that have been reached so far. */
  readonly sites: Map<string, Site> = new Map();
  readonly #byHost = new Map<string, Site>();
  readonly #served: ReadonlyMap<string, readonly { route: HttpRoute; index: number }[]>;
  readonly #ports: readonly number[];
  #steps = 0;

  constructor(all: readonly HttpRoute[], { httpPort, httpsPort }: RouteSettings) {
    const served = all
      .toSorted((one, two) => two.path.length - one.path.length)
      .flatMap((route, index) => route.hosts.map((host) => ({ host, route, index })));
    this.#served = Map.groupBy(served, ({ host }) => host);
    this.#ports = [httpPort, httpsPort];
  }

  get isSpent(): boolean {
    return this.#steps >= maxSteps;
  }

  siteOf(host: string): Site {
    const known = this.#byHost.get(host);
    if (known !== undefined) return known;
    const served = [host, host.replace(/^[^.]+/, '*')].flatMap(
      (name) => this.#served.get(name) ?? [],
    );
    const key = served.map(({ route, index }) => `${index} ${isMoved(route, host)}`).join();
    const routes = served.map(({ route }) => route);
    const site = this.sites.get(key) ?? { host, routes, hopsLeft: new Map() };
    this.#steps += served.length;
    this.sites.set(key, site);
    this.#byHost.set(host, site);
    return site;
  }

  /** Returns the routes that a visitor passes without ever arriving. The list is empty if the visitor arrives. */
  loopFrom(start: Place): readonly HttpRoute[] {
    const trail: Place[] = [];
    const passed: HttpRoute[] = [];
    for (let place = start; trail.length <= maxHops;) {
      const [site, path] = place;
      this.#steps += Math.ceil(path.length / charsPerStep);
      const route = site.routes.find((one) => isBelow(path, one.path));
      const known = site.hopsLeft.get(path);
      const isKnown = known !== undefined && trail.length + known <= maxHops;
      const next = route && !isKnown ? this.#next(route, place) : undefined;
      if (route === undefined || next === undefined) {
        const hops = trail.length + (known ?? 0);
        for (const [at, [one, from]] of trail.entries()) one.hopsLeft.set(from, hops - at);
        return [];
      }
      trail.push(place);
      passed.push(route);
      place = next;
    }
    return passed;
  }

  #next(route: HttpRoute, [site, path]: Place): Place | undefined {
    if (isMoved(route, site.host)) return [this.siteOf(route.guards?.redirectTo ?? ''), path];
    const rule = findRedirect(route.rules?.redirects ?? [], path);
    if (rule === undefined) return undefined;
    const [, name = site.host, port, next] = url.exec(redirectTarget(rule, path)) ?? [];
    if (port !== undefined && !this.#ports.includes(Number(port))) return undefined;
    return [this.siteOf(name.toLowerCase().replace(/\.$/, '')), next || '/'];
  }
}

function isMoved({ guards }: HttpRoute, host: string): boolean {
  return guards?.redirectFrom.includes(host) === true;
}
