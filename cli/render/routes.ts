import { latencyText } from '../../common/pure/latency-text.ts';
import { renderList } from './format.ts';
import { at, isTrueAt, type Json, listAt, numberAt, textAt } from './json-fields.ts';
import { compareNatural, printable } from './text.ts';

/** The table of `route ls`. */
export function renderRouteList(routes: readonly Json[], format: string | undefined): string {
  const fields = ['Service', 'Hosts', 'Path', 'Port', 'TLS', 'Tasks', 'Problems'];
  const rows = routes
    .toSorted((left, right) => compareNatural(textAt(left, 'Service'), textAt(right, 'Service')))
    .map((route) => [
      textAt(route, 'Service'),
      textsAt(route, 'Hosts').join(','),
      textAt(route, 'Path'),
      countAt(route, 'Port'),
      textAt(route, 'TLS'),
      countAt(route, 'Tasks'),
      textsAt(route, 'Problems').join('; '),
    ]);
  return renderList(fields, rows, format);
}

/** The text of `route inspect --pretty`. */
export function renderRoute(route: Json): string {
  const traffic = at(route, 'Traffic');
  const errors = `${countAt(traffic, 'ClientErrors')} 4xx, ${countAt(traffic, 'ServerErrors')} 5xx`;
  const latency = latencyText({
    Requests: numberAt(traffic, 'Requests') ?? 0,
    LatencySumMs: numberAt(traffic, 'LatencySumMs') ?? 0,
    LatencyBuckets: listAt(traffic, 'LatencyBuckets').map((bucket) => ({
      UpperMs: numberAt(bucket, 'UpperMs') ?? 0,
      Count: numberAt(bucket, 'Count') ?? 0,
    })),
  });
  return renderFacts([
    ['Service', textAt(route, 'Service')],
    ...textsAt(route, 'URLs').map((url) => ['URL', url] as const),
    ['Strip path', isTrueAt(route, 'StripPath') ? 'yes' : 'no'],
    ['Task port', `${countAt(route, 'Port')} (${textAt(route, 'Protocol')})`],
    ['Sticky', textAt(route, 'Sticky')],
    ['TLS', textAt(route, 'TLS')],
    ...listAt(route, 'Certificates').map((one) => ['Certificate', certificateText(one)] as const),
    ['Healthy tasks', countAt(route, 'Tasks')],
    ['Requests', `${countAt(traffic, 'Requests')} (${errors})`],
    ['Latency', latency],
    ...textsAt(route, 'Problems').map((problem) => ['Problem', problem] as const),
  ]);
}

function certificateText(certificate: Json): string {
  const part = (words: string, name: string): string[] =>
    textAt(certificate, name) === '' ? [] : [`${words} ${textAt(certificate, name)}`];
  const hasFailed = textAt(certificate, 'FailedAt') !== '';
  return [
    `${textAt(certificate, 'Host')}: ${textAt(certificate, 'State')}`,
    ...part('expires', 'ExpiresAt'),
    ...part('last failure', 'FailedAt'),
    ...part(hasFailed ? 'next attempt' : 'renewal', 'NextAttemptAt'),
  ].join(', ');
}

/** The text of `route config`. */
export function renderRouteSettings(settings: Json): string {
  return renderFacts([
    ['HTTP port', countAt(settings, 'HTTPPort')],
    ['HTTPS port', countAt(settings, 'HTTPSPort')],
    ['Trusted proxies', textsAt(settings, 'TrustedProxies').join(', ') || 'none'],
    ['Access log', isTrueAt(settings, 'AccessLog') ? 'on' : 'off'],
    ['ACME directory', textAt(settings, 'ACMEDirectoryInUse') || 'none'],
    ['ACME contact', textAt(settings, 'ACMEContact') || 'none'],
    ['ACME trusted CA', textAt(settings, 'ACMETrustedCA') === '' ? 'public roots' : 'custom'],
  ]);
}

/** Aligns the values in one column, and leaves out the empty ones. */
function renderFacts(facts: readonly (readonly [name: string, value: string])[]): string {
  const width = Math.max(...facts.map(([name]) => name.length)) + 2;
  return facts
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${`${name}:`.padEnd(width)}${printable(value)}\n`)
    .join('');
}

function textsAt(value: Json, name: string): string[] {
  return listAt(value, name).map((item) => textAt(item));
}

function countAt(value: Json, name: string): string {
  return String(numberAt(value, name) ?? 0);
}
