// Connects the routes with forward auth to the project's login services.
import { labelWord, LoginLabel, RouteLabel } from '../../../common/pure/labels/labels.ts';
import { loginsIn } from '../../../common/pure/routes/login-address.ts';
import { labelsByRoute, makesRoute, routeLabel } from '../../../common/pure/routes/route-names.ts';
import type { ComposeModel } from '../model.ts';
import { objectName } from './names.ts';
import type { ServiceScope } from './scope.ts';

type Labels = ReadonlyMap<string, string>;

/** Gives a login service of the project the name that it has in the cluster. */
export function withLoginNames(model: ComposeModel, labels: Labels): Labels {
  const renamed = loginsIn(labels)
    .filter(({ service }) => Object.hasOwn(model.services, service))
    .map(({ label, service, port, path }): [string, string] => [
      label,
      `${objectName(`${model.name}_${service}`)}:${port}${path}`,
    ]);
  return new Map([...labels, ...renamed]);
}

/** The proxies reach a service only through a route, so each port that is asked and has none gets one without a host. */
export function addLoginRoutes({ labels, askedPorts }: ServiceScope, own: Labels): void {
  const routed = [...labelsByRoute(new Map([...labels, ...own])).values()]
    .filter(makesRoute)
    .map((route) => Number(labelWord(route, RouteLabel.port)));
  for (const port of askedPorts.filter((one) => !routed.includes(one))) {
    labels.set(routeLabel(LoginLabel.authOnly, `auth-${port}`), 'true');
    labels.set(routeLabel(RouteLabel.port, `auth-${port}`), String(port));
  }
}
