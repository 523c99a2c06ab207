import { UnnamedTls, type PortConfig, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { levelNeeded } from '../levels.ts';

/** The level that the ports of an endpoint or of a task's status need. */
export function portsLevel({ ports }: { readonly ports: readonly PortConfig[] }): number {
  return levelNeeded({ privatePorts: ports.some(({ admitsContainers }) => admitsContainers) });
}

/** The level that a spec needs. A manager of the last release would ignore these parts of it. */
export function specLevel(spec: ServiceSpec): number {
  const passwordTls = [spec.route, ...spec.moreRoutes].some(
    (route) => route?.guards !== undefined && route.guards.unnamedTls !== UnnamedTls.tlsNamed,
  );
  const plannedRestarts = spec.volumes?.isOrderDerived === true;
  return Math.max(
    portsLevel(spec.endpoint ?? { ports: [] }),
    levelNeeded({ passwordTls, plannedRestarts }),
  );
}
