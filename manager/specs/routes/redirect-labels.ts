// Parses `shoal.http.redirects`.
import { labelError, RuleLabel } from '../../../common/pure/labels/labels.ts';
import { newRedirect, type Redirect } from '../../../proto/gen/specs.ts';

/** The proxy compares each request with every redirect. */
const maxRedirects = 100;
const maxRedirectChars = 1000;

const source = /^((?:\/[\w.~!$&'()+,;=:@%-]+)*)(\/\*?)?$/;
const target =
  /^(https?:\/\/[a-z\d.-]+(?::\d{1,5})?)?((?:\/[\w.~!$&'()+,;=:@%-]+)*)(\/\*?)?(?:\?([!"$-~]*))?(#[!-~]*)?(?: +(30[12378]))?$/i;

/**
 * @param routePath the route's own prefix, outside which it gets no requests
 * @throws ShoalError `invalidSpec {field}`
 */
export function parseRedirects(
  entries: readonly (readonly [string, unknown])[],
  routePath: string,
): Redirect[] {
  if (entries.length > maxRedirects)
    throw labelError(`label ${RuleLabel.redirects} can have at most ${maxRedirects} redirects`);
  return entries
    .map(([from, to]) => parseRedirect(from, typeof to === 'string' ? to.trim() : '', routePath))
    .toSorted((one, two) => +one.isPrefix - +two.isPrefix || two.from.length - one.from.length);
}

function parseRedirect(key: string, value: string, routePath: string): Redirect {
  const refuse = (rule: string): never => {
    const quoted = JSON.stringify(key.slice(0, 100));
    throw labelError(`label ${RuleLabel.redirects}: the redirect from ${quoted} ${rule}`);
  };
  if (key.length + value.length > maxRedirectChars)
    refuse(`must have at most ${maxRedirectChars} characters`);
  if (/\P{ASCII}/u.test(key + value))
    refuse('has a character outside ASCII: percent-encode it, as in /%C3%BCber for /über');
  const [, start = '', end = ''] = source.exec(key) ?? [];
  const [, origin = '', path = '', tail = '', query = '', fragment = '', status = '308'] =
    target.exec(value) ?? [];
  const isPrefix = end === '/*';
  const keepsRest = tail === '/*';
  if (start + end === '')
    refuse(
      'must name a path such as /old or a prefix such as /old/*, without a query or a pattern',
    );
  if (origin + path + tail === '' || /\/(?:\.|%2e){1,2}(?:\/|$)/i.test(path))
    refuse(
      'must lead to a path or an http(s) URL such as /new, /new/* or https://example.com/*, which 301, 302, 303, 307 or 308 may follow',
    );
  if (keepsRest && !isPrefix) refuse('has no rest for the * of its target: end it with /*');
  if (!isBelow(start, routePath)) refuse(`is outside the route's path ${routePath}`);
  const from = isPrefix ? start : key;
  const to = origin + path + (keepsRest ? '' : tail);
  return newRedirect({ from, isPrefix, to, keepsRest, query, fragment, status: Number(status) });
}

export function isBelow(path: string, prefix: string): boolean {
  return prefix === '/' || `${path}/`.startsWith(`${prefix}/`);
}
