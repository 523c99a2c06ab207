import { defaultHost } from '../../../common/pure/routes/default-host.ts';
import { AddressRanges } from '../../../common/pure/net/address-ranges.ts';
import { findRedirect, redirectTarget } from '../../../common/pure/routes/redirects.ts';
import type { ProxyCertificate, ProxyHttp } from '../../../proto/gen/node.ts';
import { UnnamedTls, type RouteGuards, type Redirect } from '../../../proto/gen/specs.ts';
import type { Backend } from './backend.ts';
import { CertificateTable } from './certificate-table.ts';
import { claimsHttps, OriginCache, originOf, type Origin, type Peer } from './forwarded.ts';
import { MaintenanceResponse, LocalResponse, refusal } from './local-response.ts';
import { Refusals } from './refusals.ts';
import type { RequestHead } from './request-head.ts';
import {
  mayEvadeRules,
  hasBadEscape,
  lenientPath,
  pathOf,
  withoutParameters,
} from './request-path.ts';
import { RouteTable, type Route } from './route-table.ts';
import { hasSameAccess } from './same-guards.ts';
import { restrictsAccess } from '../../../common/pure/routes/service-routes.ts';

/** A request that goes to a task. */
export interface Forward {
  readonly kind: 'forward';
  readonly route: Route;
  readonly request: RequestHead;
  readonly origin: Origin;
  /** The path and query that the task receives. */
  readonly target: string;
  /** Set for the proxy's own request to a login service. It is not routed by its host, and the rules of `route` do not apply to it. */
  readonly isLoginCheck?: true;
}

/** A request that the proxy answers itself. */
interface Answer {
  readonly kind: 'answer';
  readonly route: Route | undefined;
  readonly response: LocalResponse;
}

/** The `Host` that a task gets for an HTTP/1.0 request without one. Many servers refuse an empty one. */
const unknownAuthority = 'unknown.invalid';

const noCertificate = refusal(503, 'the password needs HTTPS, but no route of this host has TLS');

/** Decides for each request whether the proxy answers it, or which service gets it. */
export class Router {
  readonly certificates: CertificateTable = new CertificateTable();
  readonly refusals: Refusals;
  readonly #origins = new OriginCache();
  #table = new RouteTable([]);
  #trusted = new AddressRanges([]);
  /** The trusted proxies that allow lists believe. Any container in a wide range could name an allowed address as its client. */
  #vouching = new AddressRanges([]);
  /** What follows the host in a redirect to HTTPS. */
  #httpsPortSuffix = '';

  constructor(refusals: Refusals = new Refusals()) {
    this.refusals = refusals;
  }

  get table(): RouteTable {
    return this.#table;
  }

  get trusted(): AddressRanges {
    return this.#trusted;
  }

  configure({ routes, trustedProxies, httpsPort, containerSubnets }: ProxyHttp): void {
    this.#table = new RouteTable(routes, this.#table, containerSubnets);
    this.#trusted = new AddressRanges(trustedProxies);
    this.#vouching = new AddressRanges(trustedProxies, containerSubnets);
    this.#httpsPortSuffix = httpsPort === 443 || httpsPort === 0 ? '' : `:${httpsPort}`;
  }

  /**
   * Picks the certificate for a lower-case TLS server name, which is empty if the client has sent none. Returns undefined to refuse the
   * handshake while the name may have a certificate that has not arrived: a browser would show a warning for the temporary one.
   */
  certificateFor(serverName: string): ProxyCertificate | 'temporary' | undefined {
    if (!this.#table.hasTls(serverName)) return 'temporary';
    if (!this.certificates.isLoaded) return undefined;
    const name = this.#table.defaultFor(serverName) === undefined ? serverName : defaultHost;
    return this.certificates.certificateFor(name) ?? 'temporary';
  }

  decide(sent: RequestHead, peer: Peer): Forward | Answer {
    const request = sent.authority === '' ? { ...sent, authority: unknownAuthority } : sent;
    const { host } = request;
    const resource = resourceOf(request);
    const path = pathOf(resource);
    const early = this.#answerBeforeRouting(request, path, peer);
    if (early !== undefined) return answer(early);
    const route = this.#table.match(host, path, 'prefix');
    const badPath = lenientPath(path) === path ? undefined : this.#refusePath(host, path, route);
    // Only a route with rules needs to be known here, for its headers and its page.
    if (badPath !== undefined) return answer(badPath, route?.config.rules && route);
    if (route === undefined) return answer(refusal(404, 'no route for this host and path'));
    if (route.isBesideGuardedPath && this.#evadesGuardByCase(host, path, route))
      return answer(
        refusal(400, 'the path differs only in case from that of another route'),
        route,
      );
    const stripped = route.config.stripPath ? route.prefix : '';
    const origin = this.#origins.of(request, peer, this.#trusted, stripped);
    if (route.allowed !== undefined && !this.#admits(route.allowed, request, peer))
      return answer(this.refusals.refuse('allow'), route);
    const { rules } = route.config;
    const own =
      this.#redirect(route, request, origin.isSecure, peer) ??
      this.#maintenance(route, request, peer) ??
      (rules && pathRedirect(rules.redirects, resource));
    if (own !== undefined) return answer(own, route);
    if (route.backends.length === 0 && !route.config.holdsRequests)
      return answer(refusal(503, 'the service has no healthy task'), route);
    const rest = request.target.slice(stripped.length);
    const target = rest.startsWith('/') || request.target === '*' ? rest : `/${rest}`;
    return { kind: 'forward', route, request, origin, target };
  }

  /** Returns the backends that a request may be retried on. The table may have changed since the request was routed. */
  currentBackends(forward: Forward): readonly Backend[] {
    return this.currentRoute(forward)?.backends ?? [];
  }

  /** Returns undefined if the request's host and path no longer lead to its route. */
  currentRoute({ route, request, isLoginCheck }: Forward): Route | undefined {
    const current = isLoginCheck
      ? this.#table.routeTo(route.config.serviceName, route.config.port)
      : this.#table.match(request.host, pathOf(resourceOf(request)), 'prefix');
    return current?.key === route.key ? current : undefined;
  }

  /** Redirects to HTTPS and to the route's main host, in one step. */
  #redirect(
    { config: { tls, guards, serviceId } }: Route,
    request: RequestHead,
    isSecure: boolean,
    peer: Peer,
  ): LocalResponse | undefined {
    const { host, authority } = request;
    const isClear = !isSecure && peer.serverName === undefined;
    const needsTls = isClear && (tls || this.#borrowsTls(guards, request));
    const isMoved = guards?.redirectFrom.includes(host) === true;
    if (!needsTls && !isMoved)
      return isClear && guards?.unnamedTls === UnnamedTls.tlsRequired ? noCertificate : undefined;
    // The client has used HTTPS already, so it would follow the redirect forever.
    if (needsTls && claimsHttps(request))
      return this.refusals.refuse('untrusted-proxy', { client: peer.address, serviceId });
    if (host === '') return refusal(400, 'a redirect to HTTPS needs a Host header');
    const scheme = tls || needsTls || isSecure ? 'https' : 'http';
    const port = needsTls ? this.#httpsPortSuffix : (/:\d+$/.exec(authority)?.[0] ?? '');
    const url = `${scheme}://${isMoved ? guards.redirectTo : host}${port}${resourceOf(request)}`;
    return new LocalResponse(308, '', `Location: ${url}\r\n`);
  }

  /** True if a route that does not name `tls` redirects, because another route has a certificate for the host. */
  #borrowsTls(guards: RouteGuards | undefined, request: RequestHead): boolean {
    if (!guards?.unnamedTls || !this.#table.hasTls(request.host)) return false;
    // An older route may be behind a proxy that ends TLS and is not trusted.
    return guards.unnamedTls === UnnamedTls.tlsRequired || !claimsHttps(request);
  }

  #admits(list: AddressRanges, request: RequestHead, peer: Peer): boolean {
    if (request.fields.forwarding === undefined) return list.has(peer.address);
    const { address, isKnown } = originOf(request, peer, this.#vouching, '');
    return isKnown && list.has(address);
  }

  #maintenance(
    { config, maintainers }: Route,
    request: RequestHead,
    peer: Peer,
  ): LocalResponse | undefined {
    if (config.maintenance === undefined) return undefined;
    if (maintainers && this.#admits(maintainers, request, peer)) return undefined;
    this.refusals.count('maintenance');
    return new MaintenanceResponse(config.maintenance);
  }

  /** Judges a path that some server might read differently from its literal form. */
  #refusePath(host: string, path: string, route: Route | undefined): LocalResponse | undefined {
    if (lenientPath(path) === undefined && (hasBadEscape(path) || this.#table.hasPrefixes(host)))
      return refusal(400, 'dot segment or bad escape in the path');
    // Otherwise `/%61dmin` would reach the service of `/`, which might serve it as `/admin`.
    if (this.#isAmbiguous(host, path, route))
      return refusal(400, 'the path is ambiguous between two routes');
    if (route?.config.guards?.forwardAuth !== undefined && mayEvadeRules(path, route.prefix))
      return refusal(400, 'the path is ambiguous for the login service');
    return undefined;
  }

  /** True if a lenient server reads `path` as another route's. Servlet containers remove the parameters before they decode, and others after. */
  #isAmbiguous(host: string, path: string, route: Route | undefined): boolean {
    return [path, withoutParameters(path)].some(
      (form) => this.#table.match(host, lenientPath(form) ?? form, 'lenientPrefix') !== route,
    );
  }

  /** True if a server that ignores case, as Express does, reads `path` as that of a route with other guards. A route keeps its own spelling of a prefix. */
  #evadesGuardByCase(host: string, path: string, route: Route): boolean {
    return [path, withoutParameters(path)].some((form) => {
      const other = this.#table.match(
        host,
        (lenientPath(form) ?? form).toLowerCase(),
        'foldedPrefix',
      );
      if (other === undefined || other.foldedPrefix === route.foldedPrefix) return false;
      return restrictsAccess(other.config) && !hasSameAccess(other.config, route.config);
    });
  }

  #answerBeforeRouting(
    request: RequestHead,
    path: string,
    { serverName }: Peer,
  ): LocalResponse | undefined {
    const { host, method } = request;
    const body = method === 'GET' ? this.certificates.challengeResponse(host, path) : undefined;
    if (body !== undefined) return new LocalResponse(200, body);
    if (serverName === undefined) return undefined;
    if (!this.#table.hasTls(host)) return refusal(421, 'no route with TLS for this host');
    if (host === serverName) return undefined;
    // A CDN may send no server name, or the node's.
    if (!this.#table.hasTls(serverName) || this.#table.defaultFor(serverName) !== undefined)
      return undefined;
    // A browser reuses an HTTP/2 connection for the other names of its certificate.
    if (this.certificateFor(host) === this.certificateFor(serverName)) return undefined;
    return refusal(421, 'the host does not match the TLS server name');
  }
}

/** Returns the path and query that a request is routed by. `OPTIONS *` concerns the whole host, so it goes to the route of `/`. */
export function resourceOf({ target }: RequestHead): string {
  return target === '*' ? '/' : target;
}

function answer(response: LocalResponse, route?: Route): Answer {
  return { kind: 'answer', route, response };
}

/** Answers a request that one of its route's redirects matches. @param resource the request's path and query */
function pathRedirect(all: readonly Redirect[], resource: string): LocalResponse | undefined {
  const path = pathOf(resource);
  const rule = findRedirect(all, path);
  if (rule === undefined) return undefined;
  const query = [rule.query, resource.slice(path.length + 1)].filter(Boolean).join('&');
  const location = `${redirectTarget(rule, path)}${query && `?${query}`}${rule.fragment}`;
  return new LocalResponse(rule.status, '', `Location: ${location}\r\n`);
}
