// Applies the rules and the forward auth of a route to what the proxy sends on.
import { canonicalHeader } from '../../../common/pure/routes/header-names.ts';
import { withTaskTags } from './compression.ts';
import type { Peer } from './forwarded.ts';
import type { HeaderEdit } from './header-edit.ts';
import type { Grant } from './login-request.ts';
import type { Route } from './route-table.ts';
import type { Forward } from './router.ts';

/** A CDN or a caching proxy prefers its own header to `Cache-Control`. */
const cachingLine = /^(?:(?:[\w-]*cache|surrogate|edge)-control|x-accel-expires):[^\n]*\n/gim;
const headerLine = /([^:]+):[^\n]*\n/g;
const cacheControlValue = /(?<=^cache-control:).*/gim;
const directive = /[^\s,="]+(?:=(?:"[^"]*"|[^\s,]*))?/g;
const sharingDirective = /^(?:public|private|s-maxage|proxy-revalidate)(?:=|$)/i;

/** Returns a request with the headers that its task gets. */
export function outgoing(forward: Forward, grant?: Grant): Forward {
  const { route, request, origin } = forward;
  const { requestEdit, identityEdit, config } = route;
  if (config.rules === undefined || forward.isLoginCheck) return forward;
  const given = config.rules.compress ? withTaskTags(request.fields.passed) : request.fields.passed;
  const own = withoutIdentity(given, route, grant) + (grant?.identity ?? '');
  return {
    ...forward,
    request: { ...request, fields: { ...request.fields, passed: requestEdit?.apply(own) ?? own } },
    // A trusted proxy passes on a visitor's `X-Forwarded-User`.
    origin: identityEdit
      ? { ...origin, fields: withoutIdentity(origin.fields, route, grant) }
      : origin,
  };
}

function withoutIdentity(lines: string, { identityEdit }: Route, grant?: Grant): string {
  const left = identityEdit?.strip(lines) ?? lines;
  if (!grant?.names.size) return left;
  return left.replace(headerLine, (line, name: string) =>
    grant.names.has(canonicalHeader(name)) ? '' : line,
  );
}

/** Some servers merge a request's trailers into its headers. Behind a login they can arrive before the answer that names the identity headers. */
export function outgoingTrailers(route: Route, trailers: string): string {
  if (route.config.guards?.forwardAuth !== undefined) return '';
  const own = withoutIdentity(trailers, route);
  return route.requestEdit?.strip(own) ?? own;
}

/** Returns the header lines that a visitor gets. @param cookies the lines from the login service, which no shared cache may keep */
export function responseFields(edit: HeaderEdit | undefined, lines: string, cookies = ''): string {
  const own = edit?.apply(lines) ?? lines;
  return cookies === '' ? own : privateFields(own + cookies);
}

/** True if a shared cache would give the response to visitors whom the route refuses. An allow list may admit a CDN itself, on purpose. */
export function isPrivate({ route, origin }: Forward, peer: Peer): boolean {
  const { guards } = route.config;
  if (guards === undefined) return false;
  if (guards.forwardAuth !== undefined || guards.authSecret !== '') return true;
  return route.allowed !== undefined && origin.address !== peer.address;
}

/** Rewrites the caching headers of a response so that only the visitor's browser keeps it. */
export function privateFields(lines: string): string {
  const given = lines.match(cacheControlValue)?.join(',').match(directive) ?? [];
  const value = ['private', ...given.filter((one) => !sharingDirective.test(one))].join(', ');
  return `${lines.replace(cachingLine, '')}Cache-Control: ${value}\r\n`;
}
