// The checks of `shoal.http.tls=secret:NAME`.
import { labelError, RouteLabel } from '../../../common/pure/labels.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { RouteTls, type HttpRoute, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { SecretCertificates } from '../../https/secret-certificate.ts';
import { hasSameRouteLabels } from '../../specs/route-labels.ts';
import type { StoreView } from '../../store/view.ts';

/**
 * Records the id of the secret that a route names, which keeps that secret from being removed.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function withSecretId(view: StoreView, route: HttpRoute | undefined): HttpRoute | undefined {
  if (route?.tls !== RouteTls.secret) return route;
  const [secret] = view.named(Table.secrets, route.tlsSecret);
  if (secret === undefined)
    throw labelError(`label ${RouteLabel.tls}: secret ${route.tlsSecret} not found`);
  return { ...route, tlsSecretId: secret.id };
}

/**
 * Checks that the secret of a new or changed route holds a certificate and its key.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkRouteSecret(
  view: StoreView,
  secrets: SecretCertificates | undefined,
  spec: ServiceSpec,
  current?: ServiceSpec,
): void {
  if (current !== undefined && hasSameRouteLabels(spec.labels, current.labels)) return;
  const { route } = spec;
  const read = route?.tls === RouteTls.secret ? secrets?.read(view, route.tlsSecret) : undefined;
  if (typeof read === 'string') throw labelError(`label ${RouteLabel.tls}: ${read}`);
}
