// The request with which the proxy asks a login service, and what it takes from the answer.
import { canonicalHeader, requestForwarding } from '../../../common/pure/routes/header-names.ts';
import type { ForwardAuth } from '../../../proto/gen/specs.ts';
import { forwardedValue } from './forwarded.ts';
import type { Route } from './route-table.ts';
import { resourceOf, type Forward } from './router.ts';

/** What a 2xx answer adds to the visitor's request and to its response, as header lines. */
export interface Grant {
  readonly identity: string;
  readonly cookies: string;
  /** The canonical names of the answer's headers that the task must not get from the visitor. */
  readonly names: ReadonlySet<string>;
}

/** Some login services prefer nginx's `X-Original-*` to `X-Forwarded-*`. `Expect` concerns a body that they do not get. */
const withheld = /^(?:expect|x[^a-z\d:](?:original|rewrite)[^a-z\d:][^:]*):[^\n]*\n/gim;

/** An answer has these headers for its own sake, or repeats them from the check, as Authentik does with `User-Agent`. */
const transportHeader =
  /^(?:(?:accept|content)(?:-.*)?|cache-control|cookie|date|pragma|priority|trace(?:parent|state)|user-agent|via|x-(?:correlation|request)-id)$/;

/**
 * oauth2-proxy ignores `X-Forwarded-Method`, and matches `--skip-auth-route` with the method of the check. Other services need a GET: Authelia
 * refuses POST, and many frameworks answer any OPTIONS with a 2xx status.
 */
function isOauth2Proxy({ port, path }: ForwardAuth): boolean {
  return port === 4180 || /^\/oauth2\/auth(?:\?|$)/.test(path);
}

/**
 * Builds a request with the visitor's headers. Its forwarding headers describe only what this proxy routes: whatever a trusted proxy says
 * about the method, the host or the URI may be the visitor's own claim, and so may all but one address in `X-Forwarded-For`.
 *
 * @param route the route of the login service
 */
export function loginRequest(visit: Forward, route: Route, login: ForwardAuth): Forward {
  const { request, origin } = visit;
  const authority = request.host + (/:\d+$/.exec(request.authority)?.[0] ?? '');
  const proto = origin.isSecure ? 'https' : 'http';
  const lines =
    `X-Forwarded-Method: ${request.method}\r\nX-Forwarded-Proto: ${proto}\r\n` +
    `X-Forwarded-Host: ${authority}\r\nX-Forwarded-Uri: ${resourceOf(request)}\r\n` +
    `X-Forwarded-For: ${origin.address}\r\nX-Real-IP: ${origin.address}\r\n` +
    `Forwarded: ${forwardedValue(origin.address, authority, proto)}\r\n`;
  // The login service may believe its own identity headers, or copy those of the asking route into its answer.
  const passed = [route, visit.route].reduce(
    (left, { loginEdit }) => loginEdit?.strip(left) ?? left,
    request.fields.passed.replace(withheld, ''),
  );
  const fields = { ...request.fields, passed };
  const method = isOauth2Proxy(login) ? request.method : 'GET';
  const own = { method, target: login.path, bodyLength: 0, upgrade: '' };
  return {
    kind: 'forward',
    route,
    request: { ...request, ...own, authority: authority || request.authority, fields },
    origin: { ...origin, fields: lines },
    target: login.path,
    isLoginCheck: true,
  };
}

/** @param lines the header lines of a 2xx answer */
export function grantOf(lines: string, { headers }: ForwardAuth): Grant {
  let identity = '';
  let cookies = '';
  const names = new Set<string>();
  for (let at = 0, next = 0; at < lines.length; at = next) {
    next = lines.indexOf('\n', at) + 1;
    const name = lines.slice(at, lines.indexOf(':', at)).toLowerCase();
    if (name === 'set-cookie') cookies += lines.slice(at, next);
    else if (headers.some((one) => one.toLowerCase() === name)) identity += lines.slice(at, next);
    const canonical = canonicalHeader(name);
    if (!transportHeader.test(canonical) && !requestForwarding.test(canonical))
      names.add(canonical);
  }
  return { identity, cookies, names };
}
