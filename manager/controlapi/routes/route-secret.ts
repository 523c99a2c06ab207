// The checks of `shoal.http.tls=secret:NAME` and `shoal.http.auth=secret:NAME`.
import { GuardLabel, labelError, RouteLabel } from '../../../common/pure/labels/labels.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { RouteTls, type HttpRoute, type ServiceSpec } from '../../../proto/gen/specs.ts';
import type { SecretCertificates } from '../../https/secret-certificate.ts';
import { routeLabelsOf } from '../../specs/routes/route-labels.ts';
import { parseUserList } from '../../specs/routes/user-list.ts';
import type { StoreView } from '../../store/view.ts';
import { keepsLabels } from '../validate/dormant-labels.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';

/**
 * Records the ids of the secrets that a route names, which keeps them from being removed.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function withSecretId(view: StoreView, route: HttpRoute): HttpRoute {
  const idOf = (label: string, name: string): string => {
    if (name === '') return '';
    const [secret] = view.named(Table.secrets, name);
    if (secret === undefined) throw labelError(`label ${label}: secret ${name} not found`);
    return secret.id;
  };
  const { guards } = route;
  return {
    ...route,
    tlsSecretId: idOf(RouteLabel.tls, route.tlsSecret),
    guards: guards && { ...guards, authSecretId: idOf(GuardLabel.auth, guards.authSecret) },
  };
}

/**
 * Checks that the secrets of a new or changed route hold a certificate with its key, and users.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkRouteSecret(
  view: StoreView,
  secrets: SecretCertificates | undefined,
  spec: ServiceSpec,
  current?: ServiceSpec,
): void {
  if (current !== undefined && keepsLabels(routeLabelsOf(spec, current), spec, current)) return;
  for (const route of routesOf(spec)) {
    const read = route.tls === RouteTls.secret ? secrets?.read(view, route.tlsSecret) : undefined;
    if (typeof read === 'string')
      throw labelError(`label ${routeLabel(RouteLabel.tls, route.name)}: ${read}`);
    const secret = view.row(Table.secrets, route.guards?.authSecretId ?? '');
    const users = secret && parseUserList(secret.content.data);
    if (typeof users === 'string')
      throw labelError(
        `label ${routeLabel(GuardLabel.auth, route.name)}: secret ${secret?.spec.name} must be an htpasswd file or lines of user:password, but ${users}`,
      );
  }
}
