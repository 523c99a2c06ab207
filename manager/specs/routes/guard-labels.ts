import { isAddressRange } from '../../../common/pure/net/address-ranges.ts';
import { parseByteSize } from '../../../common/pure/text/byte-size.ts';
import { parseDuration } from '../../../common/pure/time/duration.ts';
import { GuardLabel, labelError, labelValueError } from '../../../common/pure/labels/labels.ts';
import { routeSecretName } from '../../../common/pure/routes/route-secret-name.ts';
import { newRouteGuards, type RouteGuards } from '../../../proto/gen/specs.ts';
import { parseForwardAuth } from './forward-auth.ts';

/** The proxy compares each request with every range. */
const maxAllowedRanges = 256;
const maxConnectionLimit = 50_000;
const maxRateRequests = 1_000_000;
const maxRatePeriodMs = 86_400_000;

/**
 * Parses the guard labels, except the hosts to redirect. Returns undefined if there is no guard label. An empty value is refused, so that an unset
 * variable cannot open a route.
 *
 * @throws ShoalError `invalidSpec {field}`, with the label named in the message
 */
export function parseGuardLabels(labels: ReadonlyMap<string, string>): RouteGuards | undefined {
  const forwardAuth = parseForwardAuth(labels);
  if (forwardAuth === undefined && guardLabelsOf(labels).length === 0) return undefined;
  const read = <Value>(
    name: string,
    parse: (text: string) => Value | undefined,
    off: Value,
  ): Value => {
    const text = labels.get(name);
    return text === undefined ? off : (parse(text.trim()) ?? refuse(name, text));
  };
  return newRouteGuards({
    forwardAuth,
    ...read(GuardLabel.rateLimit, parseRate, {}),
    allow: read(GuardLabel.allow, parseRanges, []),
    authSecret: read(GuardLabel.auth, parseAuth, ''),
    connections: read(GuardLabel.connectionLimit, (text) => countOf(text, maxConnectionLimit), 0),
    maxBodyBytes: read(GuardLabel.maxBody, (text) => parseByteSize(text) || undefined, 0),
  });
}

/** The names of the guard labels that are set. */
export function guardLabelsOf(labels: ReadonlyMap<string, string>): string[] {
  return Object.values(GuardLabel).filter((name) => labels.has(name));
}

function parseRate(text: string): Partial<RouteGuards> | undefined {
  const [, count = '', period = ''] = /^(\d+) *\/ *(\S+)$/.exec(text.toLowerCase()) ?? [];
  const rateRequests = countOf(count, maxRateRequests);
  const ratePeriodMs = (parseDuration(period.length === 1 ? `1${period}` : period) ?? 0) / 1e6;
  if (rateRequests === undefined || ratePeriodMs === 0) return undefined;
  if (ratePeriodMs > maxRatePeriodMs)
    refuse(GuardLabel.rateLimit, text, 'the period must be at most 24h');
  if (ratePeriodMs % 1000 !== 0)
    refuse(GuardLabel.rateLimit, text, 'the period must be a whole number of seconds');
  return { rateRequests, ratePeriodMs };
}

function parseRanges(text: string): string[] | undefined {
  const ranges = text.split(/[\s,]+/).filter((range) => range !== '');
  const bad = ranges.find((range) => !isAddressRange(range));
  if (bad !== undefined) refuse(GuardLabel.allow, bad);
  if (ranges.length > maxAllowedRanges)
    refuse(GuardLabel.allow, text, `must have at most ${maxAllowedRanges} entries`);
  return ranges.length === 0 ? undefined : ranges;
}

/** The error does not quote the value, which may be a password. */
function parseAuth(text: string): string {
  const name = routeSecretName(text);
  if (/^[\w.-]{1,64}$/.test(name)) return name;
  throw labelError(
    `invalid value for label ${GuardLabel.auth}: must be secret:NAME, where the secret holds the users`,
  );
}

function countOf(text: string, max: number): number | undefined {
  const count = /^\d+$/.test(text) ? Number(text) : 0;
  return count >= 1 && count <= max ? count : undefined;
}

function refuse(name: string, value: string, rule?: string): never {
  throw labelValueError(name, value.slice(0, 100), rule);
}
