// The ports of HTTP routes are open only while a route needs them, so a service may publish them at other times. Of two concurrent changes
// the later one is refused and computed again: the change that opens a port requires its claim to be free and rewrites the allocation of
// the ingress network, whose version the change that publishes the port reads.
import { ShoalError } from '../../../common/pure/errors.ts';
import { labelError, RouteLabel } from '../../../common/pure/labels/labels.ts';
import type { Claim, Read } from '../../../proto/gen/changeset.ts';
import { Facet, Table } from '../../../proto/gen/objects.ts';
import { PortProtocol, type RouteSettings, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { ingressNetwork } from '../../allocator/attachments.ts';
import { portSpace } from '../../allocator/spaces.ts';
import { giveBack, readOf, take } from '../../store/ops.ts';
import { routeSettingsOf, portsOfRoutes } from '../../specs/routes/routes.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { touchNetwork } from '../services/networks.ts';
import type { SpecChange } from '../services/ports.ts';
import type { Change } from '../../proposer/submit.ts';
import { whyPairPort } from '../../standby/rules/begin.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { readServiceSpec } from '../../orchestrator/slot/drafts.ts';

/** The parts of a change set that protect it against concurrent changes. */
export type Guard = Pick<Change<unknown>, 'reads' | 'claims' | 'ops'>;

const tcpSpace = portSpace(PortProtocol.tcp);

/**
 * Checks that no route needs a port that a service newly publishes, and returns the reads that keep it so.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function guardPublishedPorts(view: StoreView, { id, before, after }: SpecChange): Read[] {
  const added = tcpPorts(after).difference(tcpPorts(before));
  if (added.size === 0) return [];
  checkNoPairPort(view, added);
  const settings = routeSettingsOf(view);
  const shared = [settings.httpPort, settings.httpsPort].filter((port) => added.has(port));
  for (const port of shared) {
    const user = needsPort(after, port, settings) ? after : userOf(view, port, id)?.current.spec;
    if (user === undefined) continue;
    throw new ShoalError(
      'invalidSpec',
      `port ${port} cannot be published: label ${labelOf(port, settings)} of service ${user.name} needs it on every node; publish another port, or change the port with "shoal route config"`,
      { fields: { field: 'EndpointSpec.Ports', routedPort: port, holder: user.name } },
    );
  }
  return [...readSettings(view), ...(shared.length === 0 ? [] : readOpenings(view))];
}

/**
 * Checks that no service publishes a port that a service's route newly needs.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function guardRoutePorts(view: StoreView, { id, before, after }: SpecChange): Guard {
  const settings = routeSettingsOf(view);
  const added = portsOfRoutes(routesOf(after), settings).filter(
    (port) => !needsPort(before, port, settings),
  );
  if (added.length === 0) return { reads: [], claims: [], ops: [] };
  for (const port of added) {
    const publisher = tcpPorts(after).has(port) ? after : publisherOf(view, port, id);
    if (publisher === undefined) continue;
    throw labelError(
      `label ${labelOf(port, settings)} needs port ${port} on every node, but service ${publisher.name} publishes it: stop publishing it, or change the port with "shoal route config"`,
      { holder: publisher.name },
    );
  }
  // Another route keeps a port open, as long as that route stays.
  const users = added.flatMap((port) => userOf(view, port, id) ?? []);
  const ingress = users.length < added.length ? ingressNetwork(view) : undefined;
  return {
    reads: [...readSettings(view), ...users.map((user) => readServiceSpec(user.id, user))],
    claims: requireFree(view, added, id),
    ops: ingress === undefined ? [] : touchNetwork(ingress),
  };
}

/**
 * Checks that no service publishes a port that the routes need with new settings.
 *
 * @throws ShoalError `invalidArgument`
 */
export function guardRouteSettings(view: StoreView, settings: RouteSettings): Guard {
  checkNoPairPort(view, [settings.httpPort, settings.httpsPort]);
  const routes = view.servicesWithRoutes().flatMap(({ current }) => routesOf(current.spec));
  const portsWith = (given: RouteSettings): Set<number> => new Set(portsOfRoutes(routes, given));
  const added = [...portsWith(settings).difference(portsWith(routeSettingsOf(view)))];
  for (const port of added) {
    const publisher = publisherOf(view, port, '');
    if (publisher === undefined) continue;
    const message = `routes cannot use port ${port}: service ${publisher.name} publishes it`;
    throw new ShoalError('invalidArgument', message);
  }
  return {
    reads: [...readSettings(view), ...readOpenings(view)],
    claims: requireFree(view, added, view.clusterId() ?? ''),
    ops: [],
  };
}

function checkNoPairPort(view: StoreView, ports: Iterable<number>): void {
  for (const port of ports) {
    const why = whyPairPort(view, port);
    if (why !== undefined) throw new ShoalError('invalidArgument', `port ${port} is taken: ${why}`);
  }
}

/** Taking and releasing a claim in one change set requires it to be free, and leaves it free. */
function requireFree(view: StoreView, ports: readonly number[], owner: string): Claim[] {
  return ports
    .map(String)
    .filter((key) => view.claimOwner(tcpSpace, key) !== owner)
    .flatMap((key) => [take(tcpSpace, key, owner), giveBack(tcpSpace, key, owner)]);
}

function readSettings(view: StoreView): Read[] {
  const row = view.cluster();
  if (row === undefined) return [];
  return [readOf({ table: Table.clusters, key: row.id, facet: Facet.spec }, row.specVersion)];
}

/** Precondition: no route has opened a port in the meantime. */
function readOpenings(view: StoreView): Read[] {
  const row = ingressNetwork(view);
  if (row === undefined) return [];
  return [readOf({ table: Table.networks, key: row.id, facet: Facet.network }, row.networkVersion)];
}

/** Finds another service whose route needs a port. */
function userOf(view: StoreView, port: number, ownId: string): ServiceRow | undefined {
  const settings = routeSettingsOf(view);
  return view
    .servicesWithRoutes()
    .find(({ id, current }) => id !== ownId && needsPort(current.spec, port, settings));
}

/** Finds another service that publishes a TCP port, in either mode. */
function publisherOf(view: StoreView, port: number, ownId: string): ServiceSpec | undefined {
  const owner = view.claimOwner(tcpSpace, String(port));
  return view
    .servicesWithPorts()
    .find(({ id, current }) => id !== ownId && (id === owner || tcpPorts(current.spec).has(port)))
    ?.current.spec;
}

function tcpPorts(spec: ServiceSpec | undefined): Set<number> {
  const ports = spec?.endpoint?.ports.filter(({ protocol }) => protocol === PortProtocol.tcp) ?? [];
  return new Set(ports.map(({ publishedPort }) => publishedPort).filter((port) => port > 0));
}

function needsPort(spec: ServiceSpec | undefined, port: number, settings: RouteSettings): boolean {
  return portsOfRoutes(routesOf(spec), settings).includes(port);
}

function labelOf(port: number, { httpPort }: RouteSettings): string {
  return port === httpPort ? RouteLabel.host : RouteLabel.tls;
}
