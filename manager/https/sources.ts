import { defaultHost } from '../../common/pure/routes/default-host.ts';
import { Table } from '../../proto/gen/objects.ts';
import { RouteTls, type HttpRoute } from '../../proto/gen/specs.ts';
import type { StoreEvent } from '../store/events.ts';
import { servedRoutes } from '../specs/routes/routes.ts';
import type { StoreView } from '../store/view.ts';
import { affectsRoutes, reservedRoutes } from '../stacks/release/rules/reserved-routes.ts';

/** Where the certificate of a host comes from. */
export type CertificateSource = Pick<HttpRoute, 'tls' | 'tlsSecret'>;

const precedence: readonly RouteTls[] = [RouteTls.secret, RouteTls.auto, RouteTls.internal];

/**
 * Returns the source of every host that a route serves over TLS. A host has one certificate, so if its routes disagree, a secret wins over
 * `auto`, `auto` wins over `internal`, and then the lower service id wins.
 */
export function certificateSources(view: StoreView): ReadonlyMap<string, CertificateSource> {
  const routes = [
    ...view.servicesWithRoutes().flatMap((row) => servedRoutes(view, row)),
    ...reservedRoutes(view).values(),
  ];
  const sources = new Map<string, CertificateSource>();
  for (const tls of precedence) {
    for (const route of routes.filter((each) => each.tls === tls))
      for (const host of route.hosts) if (!sources.has(host)) sources.set(host, route);
  }
  // No CA can issue a certificate for the default route.
  if (sources.get(defaultHost)?.tls !== RouteTls.secret) sources.delete(defaultHost);
  return sources;
}

/** True if an event can change which certificates are needed or served. */
export function affectsCertificates(event: StoreEvent): boolean {
  const { table } = event;
  if (affectsRoutes(event)) return true;
  return table === Table.certificates || table === Table.clusters || table === Table.secrets;
}
