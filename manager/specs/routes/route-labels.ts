import { defaultHost } from '../../../common/pure/routes/default-host.ts';
import { routeSecretName } from '../../../common/pure/routes/route-secret-name.ts';
import {
  LoginLabel,
  GuardLabel,
  isAllowedWord,
  labelError,
  labelValueError,
  labelWord,
  OpenLabel,
  RouteLabel,
  ProbeLabel,
  timeoutLabel,
} from '../../../common/pure/labels/labels.ts';
import {
  newHttpRoute,
  RouteTls,
  type HttpRoute,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { parseGuardLabels } from './guard-labels.ts';
import { parseDuration } from '../../../common/pure/time/duration.ts';
import { compareText } from '../../store/order.ts';
import { maxServiceRoutes } from '../../../common/pure/routes/service-routes.ts';
import {
  makesRoute,
  routeLabel,
  plainLabel,
  labelsByRoute,
  inRoute,
  isRouteName,
  routeNameRule,
  isRouteLabel,
} from '../../../common/pure/routes/route-names.ts';
import { flagOf, parseRuleLabels } from './rule-labels.ts';
import { withIdentityHeaders } from './forward-auth.ts';

/** Host names of one HTTP route. Let's Encrypt puts no more into one certificate. */
const maxRouteHosts = 100;
/** Length of an HTTP route's path prefix. */
const maxRoutePathChars = 256;

type Labels = ReadonlyMap<string, string>;

const hostCharsMax = 253;
/** Keeps an error message short whatever the label holds. */
const quotedCharsMax = 100;
const dnsLabel = /^[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/;
const pathSegment = /^[\w.~!$&'()+=:@-]+$/;
const secretName = /^[a-z\d](?:[\w.-]{0,62}[a-z\d])?$/i;

/**
 * Parses a service's `shoal.http.*` labels. The control API stores the result in the spec, which all other code reads with `routesOf`.
 *
 * @throws ShoalError `invalidSpec {field}`, with the label named in the message
 */
export function parseRoutes(labels: Labels): readonly HttpRoute[] {
  const given = [...labelsByRoute(labels)].filter(([, own]) => makesRoute(own));
  if (given.length > maxServiceRoutes)
    throw labelError(`a service can have at most ${maxServiceRoutes} routes`);
  const claims = new Map<string, string>();
  const routes = given
    .toSorted(([left], [right]) => compareText(left, right))
    .map(([name, own]) => {
      const label = routeLabel(RouteLabel.host, name.slice(0, quotedCharsMax));
      if (name !== '' && !isRouteName(name))
        throw labelError(`label ${JSON.stringify(label)}: a route's name ${routeNameRule}`);
      const route = inRoute(name, () => parseRoute(name, own));
      for (const address of route.hosts.map((host) => host + route.path)) {
        const other = claims.get(address);
        if (other !== undefined)
          throw labelError(
            `the routes of ${other} and ${label} both claim ${address}: give one of them another host or path`,
          );
        claims.set(address, label);
      }
      return route;
    });
  return withIdentityHeaders(routes);
}

function parseRoute(name: string, labels: Labels): HttpRoute {
  const hosts = labels.get(RouteLabel.host);
  if (flagOf(labels, LoginLabel.authOnly) && hosts !== undefined)
    throw labelError(
      `label ${LoginLabel.authOnly} makes a route without a host: remove one of the two`,
    );
  flagOf(labels, OpenLabel.open);
  const path = parsePath(labels);
  const route = newHttpRoute({
    name,
    timeoutMs: parseTimeout(labels.get(timeoutLabel)),
    ...withGuards(hosts === undefined ? [] : parseHosts(RouteLabel.host, hosts), labels),
    path,
    stripPath: choice(labels, RouteLabel.stripPath) === 'true',
    port: parsePort(labels),
    h2c: choice(labels, RouteLabel.protocol) === 'h2c',
    sticky: choice(labels, RouteLabel.sticky) === 'cookie',
    ...parseTls(labels),
    rules: parseRuleLabels(labels, path),
  });
  if (route.hosts.includes(defaultHost)) checkDefaultRoute(route);
  return route;
}

function checkDefaultRoute(route: HttpRoute): void {
  const subject = `the default route (${RouteLabel.host}=${defaultHost})`;
  if (route.path !== '/')
    throw labelError(
      `label ${RouteLabel.path} cannot be used with ${subject}, which takes every path`,
    );
  if (route.hosts.length === 1 && (route.tls === RouteTls.auto || route.tls === RouteTls.internal))
    throw labelError(
      `label ${RouteLabel.tls}=${tlsLabelValue(route)}: ${subject} has no name to issue a certificate for: add a host name, or use secret:NAME`,
    );
}

/** The labels of these specs that `parseRoutes` reads. */
export function routeLabelsOf(...specs: readonly ServiceSpec[]): readonly string[] {
  const names = specs.flatMap(({ labels }) => [...labels.keys()]);
  return names.filter((name) => isRouteLabel(name) && plainLabel(name) !== ProbeLabel.path);
}

/** Returns a route's TLS mode as the value of `shoal.http.tls`. */
export function tlsLabelValue({ tls, tlsSecret }: HttpRoute): string {
  if (tls === RouteTls.secret) return `secret:${tlsSecret}`;
  if (tls === RouteTls.auto) return 'auto';
  return tls === RouteTls.internal ? 'internal' : 'off';
}

/** The hosts that redirect are hosts of the route too, so they are claimed and get certificates. */
function withGuards(hosts: string[], labels: Labels): Pick<HttpRoute, 'hosts' | 'guards'> {
  const guards = parseGuardLabels(labels);
  const name = GuardLabel.redirectFrom;
  const value = labels.get(name);
  if (guards === undefined || value === undefined) return { hosts, guards };
  const redirectFrom = parseHosts(name, value);
  const wildcard = redirectFrom.find((host) => host.startsWith('*'));
  if (wildcard !== undefined) refuse(name, wildcard, 'must not be a wildcard');
  const served = redirectFrom.find((host) => hosts.includes(host));
  if (served !== undefined) refuse(name, served, `must not be in ${RouteLabel.host} too`);
  if (hosts.length + redirectFrom.length > maxRouteHosts)
    refuse(name, value, `a route can have at most ${maxRouteHosts} host names`);
  const redirectTo =
    hosts.find((host) => !host.startsWith('*')) ??
    refuse(name, value, `needs a host without a wildcard in ${RouteLabel.host} to redirect to`);
  return { hosts: [...hosts, ...redirectFrom], guards: { ...guards, redirectFrom, redirectTo } };
}

function parseHosts(label: string, value: string): string[] {
  const names = value.split(/[\s,]+/).filter((name) => name !== '');
  if (names.length === 0) refuse(label, value);
  const hosts = [...new Set(names.map((name) => parseHost(label, name)))];
  if (hosts.length > maxRouteHosts)
    refuse(label, value, `must have at most ${maxRouteHosts} host names`);
  return hosts;
}

function parseHost(label: string, name: string): string {
  if (name === defaultHost) return name;
  // Checked before the case is folded, because some other characters fold to ASCII letters.
  if (/[^ -~]/.test(name))
    refuse(label, name, 'must be ASCII: write an international name as xn--...');
  const host = name.toLowerCase().replace(/\.$/, '');
  if (/^[\d.]+$|^\[/.test(host)) refuse(label, name, 'must be a host name, not an IP address');
  const parts = host.replace(/^\*\./, '').split('.');
  if (host.length > hostCharsMax || !parts.every((part) => dnsLabel.test(part))) {
    refuse(
      label,
      name,
      'must be a host name such as shop.example.com or *.example.com, without scheme, port or path',
    );
  }
  return host;
}

/** Refuses escapes, dot segments and parameters, which servers read in different ways. */
function parsePath(labels: Labels): string {
  const value = labels.get(RouteLabel.path) ?? '';
  const path = value.trim().replace(/\/$/, '');
  if (path === '') return '/';
  if (path.length > maxRoutePathChars)
    refuse(RouteLabel.path, value, `must have at most ${maxRoutePathChars} characters`);
  const [first, ...segments] = path.split('/');
  if (first !== '' || !segments.every((part) => pathSegment.test(part) && !/^\.\.?$/.test(part))) {
    refuse(
      RouteLabel.path,
      value,
      'must be one path prefix such as /api/v1, without wildcards, escapes, a query, or empty, . or .. segments',
    );
  }
  return path;
}

function parsePort(labels: Labels): number {
  const word = labelWord(labels, RouteLabel.port) ?? '';
  const port = /^\d{1,5}$/.test(word) ? Number(word) : 0;
  if (port < 1 || port > 65_535) refuse(RouteLabel.port, labels.get(RouteLabel.port));
  return port;
}

function parseTimeout(value: string | undefined): number {
  if (value === undefined) return 0;
  const ms = Math.round((parseDuration(value.trim().toLowerCase()) ?? 0) / 1e6);
  return ms >= 1000 && ms <= 3_600_000 ? ms : refuse(timeoutLabel, value);
}

function parseTls(labels: Labels): Pick<HttpRoute, 'tls' | 'tlsSecret'> {
  const value = labels.get(RouteLabel.tls) ?? '';
  const word = labelWord(labels, RouteLabel.tls) ?? '';
  if (word === 'off' || word === 'auto' || word === 'internal')
    return { tls: RouteTls[word], tlsSecret: '' };
  const tlsSecret = routeSecretName(value);
  if (!secretName.test(tlsSecret)) refuse(RouteLabel.tls, value);
  return { tls: RouteTls.secret, tlsSecret };
}

function choice(labels: Labels, name: string): string {
  const word = labelWord(labels, name) ?? '';
  return isAllowedWord(name, word) ? word : refuse(name, labels.get(name));
}

function refuse(name: string, value = '', rule?: string): never {
  throw labelValueError(name, value.slice(0, quotedCharsMax), rule);
}
