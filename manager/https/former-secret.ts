import { RouteTls } from '../../proto/gen/specs.ts';
import { keptSpecs } from '../stacks/rules/stack.ts';
import type { StoreView } from '../store/view.ts';
import { hostId, stateOf } from './records.ts';
import type { SecretCertificate, SecretCertificates } from './secret-certificate.ts';
import { routesOf, hostsOf } from '../../common/pure/routes/service-routes.ts';

/**
 * The certificate that a host keeps after a change from `secret:NAME`, until one is issued: the longest valid one among the secrets
 * that earlier specs and kept releases name for the host.
 */
export function formerSecret(
  view: StoreView,
  secrets: SecretCertificates,
  host: string,
): SecretCertificate | undefined {
  if (stateOf(view, hostId(host)).notAfterMs > view.clusterMs) return undefined;
  const earlier = view
    .servicesWithRoutes()
    .filter(({ current }) => hostsOf(current.spec).includes(host))
    .flatMap(({ id, previous, earlier }) => [
      earlier ?? previous,
      ...view.tasksOfService(id).map(({ revision }) => revision),
    ])
    .flatMap((revision) => revision?.spec ?? []);
  return [...earlier, ...keptSpecs(view)]
    .flatMap(routesOf)
    .flatMap((route) =>
      route.tls === RouteTls.secret && route.hosts.includes(host) ? route.tlsSecret : [],
    )
    .map((name) => secrets.read(view, name))
    .filter((read) => typeof read !== 'string')
    .filter(({ facts }) => facts.covers(host) && facts.notAfterMs > view.clusterMs)
    .toSorted((left, right) => right.facts.notAfterMs - left.facts.notAfterMs)[0];
}
