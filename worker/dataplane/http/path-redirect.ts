import { findRedirect, redirectTarget } from '../../../common/pure/routes/redirects.ts';
import type { Redirect } from '../../../proto/gen/specs.ts';
import { LocalResponse } from './local-response.ts';
import { pathOf } from './request-path.ts';

/** Answers a request that one of its route's redirects matches. @param resource the request's path and query */
export function pathRedirect(
  all: readonly Redirect[],
  resource: string,
): LocalResponse | undefined {
  const path = pathOf(resource);
  const rule = findRedirect(all, path);
  if (rule === undefined) return undefined;
  const query = [rule.query, resource.slice(path.length + 1)].filter(Boolean).join('&');
  const location = `${redirectTarget(rule, path)}${query && `?${query}`}${rule.fragment}`;
  return new LocalResponse(rule.status, '', `Location: ${location}\r\n`);
}
