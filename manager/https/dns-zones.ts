// The zones whose hosts are proven by DNS-01. Each is a row of the certificates table.
import { labelError, RouteLabel } from '../../common/pure/labels/labels.ts';
import { Table, type DnsProvider } from '../../proto/gen/objects.ts';
import { RouteTls, type HttpRoute } from '../../proto/gen/specs.ts';
import type { StoreView } from '../store/view.ts';

const zonePrefix = 'dns/';

export interface DnsZone {
  readonly name: string;
  readonly provider: DnsProvider;
  /** Changes whenever the provider is set. */
  readonly version: number;
  readonly updatedAtMs: number;
}

export function zoneId(name: string): string {
  return zonePrefix + name;
}

export function dnsZones(view: StoreView): DnsZone[] {
  return view
    .rows(Table.certificates)
    .filter(({ id }) => id.startsWith(zonePrefix))
    .flatMap(({ id }) => zoneNamed(view, id.slice(zonePrefix.length)) ?? []);
}

/** Returns the longest zone that holds a host, which may be a wildcard. */
export function zoneOf(view: StoreView, host: string): DnsZone | undefined {
  return host
    .split('.')
    .map((_, index, labels) => zoneNamed(view, labels.slice(index).join('.')))
    .find((zone) => zone !== undefined);
}

/** Says why no challenge can prove a host, and what to do. Undefined if one can. */
export function missingProvider(view: StoreView, host: string): string | undefined {
  if (!host.startsWith('*.') || zoneOf(view, host) !== undefined) return undefined;
  return `a wildcard needs a DNS provider: run "shoal route dns set ${host.slice(2)} --provider NAME --env-file FILE"`;
}

/**
 * Refuses a wildcard that could get no certificate. One that the service has already passes, so that the service can still be updated.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkWildcards(
  view: StoreView,
  route: HttpRoute,
  before: readonly HttpRoute[],
): void {
  if (route.tls !== RouteTls.auto) return;
  const known = before.flatMap(({ tls, hosts }) => (tls === RouteTls.auto ? hosts : []));
  for (const host of route.hosts) {
    const missing = missingProvider(view, host);
    if (missing === undefined || known.includes(host)) continue;
    throw labelError(
      `label ${RouteLabel.tls}=auto cannot be used with ${host} yet, because ${missing}, or use internal or secret:NAME`,
    );
  }
}

function zoneNamed(view: StoreView, name: string): DnsZone | undefined {
  const row = view.row(Table.certificates, zoneId(name));
  if (row?.state.dnsProvider === undefined) return undefined;
  const { lifecycleVersion: version, updatedAtMs } = row;
  return { name, provider: row.state.dnsProvider, version, updatedAtMs };
}
