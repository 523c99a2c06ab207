import { mixName } from '../../../common/pure/random.ts';
import { canonicalHeader, usualIdentityHeaders } from '../../../common/pure/routes/header-names.ts';
import { defaultHost } from '../../../common/pure/routes/default-host.ts';
import { AddressRanges, isIpAddress } from '../../../common/pure/net/address-ranges.ts';
import type { HttpStats, ProxyBackend, ProxyRoute } from '../../../proto/gen/node.ts';
import { newRouteRules } from '../../../proto/gen/specs.ts';
import { Backend, type VersionSplit } from './backend.ts';
import { PathMemory } from './path-memory.ts';
import { RequestCounts } from './request-counts.ts';
import { hasPathPrefix, lenientPath } from './request-path.ts';
import { wildcardOf } from '../../../common/pure/routes/wildcard.ts';
import { HeaderEdit } from './header-edit.ts';
import { restrictsAccess } from '../../../common/pure/routes/service-routes.ts';

/**
 * A rule for these headers is meant for the site's content. A lifetime of a year must not make caches keep a 503 or a login's redirect,
 * and a login needs the cookies of that redirect.
 */
const contentHeader = /^(?:content-type|expires|set-cookie|surrogate-control|[\w-]*cache-control)$/;
/** A login service verifies these headers, so it needs the visitor's own even if its answer replaces them. */
const credentialHeader = /^(?:authorization|cookie)$/i;

/** A route with the state that serving it needs. */
export interface Route {
  readonly config: ProxyRoute;
  /** Identifies the route across tables. */
  readonly key: string;
  /** The path prefix without a trailing slash, so the root is the empty string. */
  readonly prefix: string;
  /** The prefix as `lenientPath` reads it. */
  readonly lenientPrefix: string;
  /** `lenientPrefix` in lower case. */
  readonly foldedPrefix: string;
  /** Set if one of the route's hosts has a path with a login, a password or an allow list. */
  readonly isBesideGuardedPath: boolean;
  readonly backends: readonly Backend[];
  /** Undefined unless an update or a rollback has tasks of two versions. */
  readonly split: VersionSplit | undefined;
  /** The backends that an update or a rollback replaces. */
  readonly outdated: ReadonlySet<Backend>;
  readonly paths: PathMemory;
  /** The only clients that may use the route. Undefined if all may. */
  readonly allowed: AddressRanges | undefined;
  /** The only clients that are served during maintenance. Undefined outside it. */
  readonly maintainers: AddressRanges | undefined;
  /** Removes a visitor's own identity headers. */
  readonly identityEdit: HeaderEdit | undefined;
  /** The part of `identityEdit` that applies to the request to a login service. */
  readonly loginEdit: HeaderEdit | undefined;
  readonly requestEdit: HeaderEdit | undefined;
  readonly responseEdit: HeaderEdit | undefined;
  /** The part of `responseEdit` that applies to the proxy's own errors, and to the refusals of a login service. */
  readonly refusalEdit: HeaderEdit | undefined;
  readonly cookie: StickyCookie | undefined;
  readonly counts: RequestCounts;
}

/** Finds the route of a host and path. A table never changes; its successor inherits the state of the backends and services that remain. */
export class RouteTable {
  /** Counts the requests that match no route. */
  readonly unrouted: RequestCounts;
  /** Each host's routes, longest prefix first. */
  readonly #byHost = new Map<string, Route[]>();
  /** One route for each port of each service, by the service's name and the port. */
  readonly #byPort = new Map<string, Route>();
  readonly #tlsHosts = new Set<string>();
  /** The hosts with a path that restricts access, and their wildcards. */
  readonly #guardedHosts: ReadonlySet<string>;
  readonly #backends = new Map<string, Backend>();
  readonly #counts = new Map<string, RequestCounts>();
  readonly #paths = new Map<string, PathMemory>();

  constructor(
    configs: readonly ProxyRoute[],
    previous?: RouteTable,
    containerSubnets: readonly string[] = [],
  ) {
    this.unrouted = previous?.unrouted ?? new RequestCounts();
    const guarded = configs.filter((one) => restrictsAccess(one) && /[^/]/.test(one.pathPrefix));
    this.#guardedHosts = new Set(
      guarded.flatMap(({ hosts }) => [...hosts, ...hosts.map(wildcardOf)]),
    );
    const routes = withUsualIdentity(configs)
      .map((config) => this.#routeOf(config, previous, containerSubnets))
      .toSorted(byPrecedence);
    for (const route of routes) {
      this.#byPort.set(`${route.config.serviceName} ${route.config.port}`, route);
      for (const host of route.config.hosts) {
        if (route.config.tls) this.#tlsHosts.add(host);
        this.#byHost.getOrInsert(host, []).push(route);
      }
    }
  }

  /** @param reading which form of the routes' prefixes to compare `path` with. */
  match(
    host: string,
    path: string,
    reading: 'prefix' | 'lenientPrefix' | 'foldedPrefix',
  ): Route | undefined {
    const matches = (route: Route): boolean => hasPathPrefix(path, route[reading]);
    return (
      this.#byHost.get(host)?.find(matches) ??
      this.#byHost.get(wildcardOf(host))?.find(matches) ??
      this.defaultFor(host)
    );
  }

  /** Returns the route through which forward auth reaches a service's port. */
  routeTo(serviceName: string, port: number): Route | undefined {
    return this.#byPort.get(`${serviceName} ${port}`);
  }

  /** Returns the default route, unless another route names `host`, with whatever path. */
  defaultFor(host: string): Route | undefined {
    const isNamed = this.#byHost.has(host) || this.#byHost.has(wildcardOf(host));
    return isNamed ? undefined : this.#byHost.get(defaultHost)?.[0];
  }

  /** True when the path can decide which route a request for `host` gets. */
  hasPrefixes(host: string): boolean {
    return [host, wildcardOf(host)].some((name) =>
      this.#byHost.get(name)?.some(({ prefix }) => prefix !== ''),
    );
  }

  /** True when a route with TLS matches `host`. */
  hasTls(host: string): boolean {
    if (this.#tlsHosts.has(host) || this.#tlsHosts.has(wildcardOf(host))) return true;
    return this.defaultFor(host)?.config.tls === true;
  }

  backends(): Set<Backend> {
    return new Set(this.#backends.values());
  }

  stats(): HttpStats[] {
    const services = [...this.#counts].map(([serviceId, counts]) => counts.toStats(serviceId));
    return services.length === 0 ? [] : [...services, this.unrouted.toStats('')];
  }

  #routeOf(
    config: ProxyRoute,
    previous: RouteTable | undefined,
    subnets: readonly string[],
  ): Route {
    const { serviceId } = config;
    const key = `${serviceId} ${config.name}`;
    const inherited = previous === undefined ? undefined : previous.#counts.get(serviceId);
    const counts = this.#counts.get(serviceId) ?? inherited ?? new RequestCounts();
    counts.serviceName = config.serviceName;
    this.#counts.set(serviceId, counts);
    const allow = config.guards?.allow ?? [];
    const prefix = config.pathPrefix.replace(/\/+$/, '');
    const backendsOf = (targets: readonly ProxyBackend[]): Backend[] =>
      targets.filter(canDial).map((target) => this.#backendOf(target, previous));
    const old = backendsOf(config.backends);
    const fresh = backendsOf(config.backends.map((one) => ({ ...one, port: one.canaryPort })));
    const outdated = new Set(backendsOf(config.backends.filter((one) => one.isOutdated)));
    const paths = (previous && previous.#paths.get(key)) ?? new PathMemory();
    this.#paths.set(key, paths);
    const identity = config.rules?.identityHeaders.map((name) => ({ name, value: '' }));
    const lenientPrefix = lenientPath(prefix) ?? prefix;
    return {
      config,
      key,
      prefix,
      lenientPrefix,
      foldedPrefix: lenientPrefix.toLowerCase(),
      isBesideGuardedPath: config.hosts.some((host) => this.#guardedHosts.has(host)),
      backends: [...old, ...fresh],
      split:
        fresh.length > 0
          ? { share: config.canaryShare, fresh, isCanary: true }
          : rollingSplit(old, outdated),
      outdated,
      paths,
      allowed: allow.length === 0 ? undefined : new AddressRanges(allow, subnets),
      maintainers: config.maintenance && new AddressRanges(config.maintenance.allow, subnets),
      identityEdit: HeaderEdit.of(identity),
      loginEdit: HeaderEdit.of(identity?.filter(({ name }) => !credentialHeader.test(name))),
      requestEdit: HeaderEdit.of(config.rules?.requestHeaders),
      responseEdit: HeaderEdit.of(config.rules?.responseHeaders),
      refusalEdit: HeaderEdit.of(
        config.rules?.responseHeaders.filter(
          ({ name }) => !contentHeader.test(canonicalHeader(name)),
        ),
      ),
      cookie: config.sticky ? new StickyCookie(serviceId) : undefined,
      counts,
    };
  }

  #backendOf(target: ProxyBackend, previous: RouteTable | undefined): Backend {
    const key = `${target.taskId} ${target.address} ${target.port} ${target.specVersion}`;
    const inherited = previous === undefined ? undefined : previous.#backends.get(key);
    return this.#backends.getOrInsertComputed(key, () => inherited ?? new Backend(target));
  }
}

/** An application behind a login believes the usual identity headers on all its routes, whichever `identity_headers` lists. */
function withUsualIdentity(configs: readonly ProxyRoute[]): readonly ProxyRoute[] {
  const ids = new Set(configs.flatMap((one) => (one.guards?.forwardAuth ? one.serviceId : [])));
  return configs.map((config) => {
    if (!ids.has(config.serviceId)) return config;
    const { rules = newRouteRules() } = config;
    const identityHeaders = [...rules.identityHeaders, ...usualIdentityHeaders];
    return { ...config, rules: { ...rules, identityHeaders } };
  });
}

/** Without a canary, each version gets the share of its tasks. */
function rollingSplit(
  all: readonly Backend[],
  outdated: ReadonlySet<Backend>,
): VersionSplit | undefined {
  const fresh = all.filter((backend) => !outdated.has(backend));
  const isMixed = fresh.length > 0 && fresh.length < all.length;
  return isMixed ? { share: fresh.length / all.length, fresh, isCanary: false } : undefined;
}

/** Only IP addresses are dialled, so that no route can make the proxy look up a name. */
function canDial({ address, port }: ProxyBackend): boolean {
  return port >= 1 && port <= 65_535 && isIpAddress(address);
}

function byPrecedence(left: Route, right: Route): number {
  const byLength = right.prefix.length - left.prefix.length;
  return byLength || (left.config.serviceId < right.config.serviceId ? -1 : 1);
}

/** The cookie that keeps a client on one task of a service. Its name differs by service, because services may share a host. */
class StickyCookie {
  readonly #name: string;
  readonly #pattern: RegExp;

  constructor(serviceId: string) {
    this.#name = `shoal_${mixName(0, serviceId).toString(36)}`;
    this.#pattern = new RegExp(`^cookie:(?:[^\\n]*;)?[ \\t]*${this.#name}=([\\w-]+)`, 'im');
  }

  /** Returns the cookie's value from a request's header lines. */
  read(fields: string): string | undefined {
    return this.#pattern.exec(fields)?.[1];
  }

  /** Returns the header line that sets the cookie for the browser session. */
  line(value: string, isSecure: boolean): string {
    const secure = isSecure ? '; Secure' : '';
    return `Set-Cookie: ${this.#name}=${value}; Path=/; HttpOnly; SameSite=Lax${secure}\r\n`;
  }
}
