import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import { isOverlay } from '../../common/pure/net/network-kinds.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import type { PortConfig } from '../../proto/gen/specs.ts';
import { hasRun } from '../specs/services/dependencies.ts';
import { isSameVersion } from '../specs/tasks/same-container.ts';
import {
  noDecision,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
} from '../store/decider.ts';
import { taskOf, type ServiceEvent, type StoreEvent } from '../store/events.ts';
import { keyPages } from '../store/key-pages.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { isOver } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { AddressPool } from './address-pool.ts';
import { AllocationIndex } from './allocation-index.ts';
import { endpointDraft, releaseDrafts, subnetDraft } from './drafts.ts';
import { planEndpoint } from './plan-endpoint.ts';
import { planSubnet } from './plan-subnet.ts';
import { planTasks } from './plan-tasks.ts';
import { planTunnels } from './plan-tunnels.ts';
import { portName } from './spaces.ts';
import { commonHosts } from '../specs/routes/routes.ts';
import { routesOf } from '../../common/pure/routes/service-routes.ts';

/** The single work-queue key for allocating the tunnel addresses of all nodes. */
const tunnelsKey = 'cluster';

/**
 * Decider that allocates tunnel addresses for nodes, subnets for networks, published ports and
 * virtual IPs for services, and addresses for tasks.
 *
 * It writes only the network facet. A failed allocation is stored as that facet's error and retried
 * when a resource is released.
 */
export class Allocator implements Decider {
  readonly name = 'allocator';
  readonly derivedIndex: AllocationIndex = new AllocationIndex();

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.services) return this.#keysOfService(event, view);
    if (event.table === Table.tasks) return this.#keysOfTask(event, view);
    if (event.table === Table.nodes && event.after !== undefined)
      return event.after.tunnel === undefined ? [tunnelsKey] : [];
    // A removed node frees a tunnel address, and the cluster's row holds the pools.
    if (event.table === Table.nodes || event.table === Table.clusters) return tunnelKeys(view);
    if (event.table === Table.attachments)
      return event.kind === 'delete' ? this.#starved(view) : [];
    if (event.table !== Table.networks) return [];
    return [`network/${event.key}`, ...tunnelKeys(view), ...this.#starved(view)];
  }

  *allKeys(view: StoreView): Iterable<readonly string[]> {
    const index = this.#indexOf(view);
    // Any service key, even one without a service, makes `decide` release unused task addresses.
    if (index.hasReleasable) yield ['service/'];
    if (tunnelKeys(view).length > 0) yield [tunnelsKey];
    yield* keyPages(view.networks(), ({ id }) => `network/${id}`);
    yield* keyPages(view.eachService(), (service) =>
      needsNothing(service) && !index.hasWaiting(service.id) ? undefined : `service/${service.id}`,
    );
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    if (key === tunnelsKey) return planTunnels(view);
    const [kind, id = ''] = key.split('/');
    if (kind === 'network') return decideNetwork(view, id);
    if (kind !== 'service') return noDecision;
    const index = this.#indexOf(view);
    if (index.hasReleasable) return release(view, index, budget);
    const service = view.service(asId<'service'>(id));
    if (service === undefined) return noDecision;
    return decideService({ view, index, service }, now, budget);
  }

  #indexOf(view: StoreView): AllocationIndex {
    return this.derivedIndex.covers(view) ? this.derivedIndex : AllocationIndex.of(view);
  }

  #keysOfService(event: ServiceEvent, view: StoreView): readonly string[] {
    const { before, after } = event;
    if (after === undefined) return [...this.#starved(view), ...awaitingHosts(view, before)];
    const isNews = before === undefined ? !needsNothing(after) : event.facets.includes(Facet.spec);
    const own = isNews ? [`service/${event.key}`] : [];
    const isFreeing = before !== undefined && givesBack(before, after);
    return isFreeing ? [...own, ...this.#starved(view)] : own;
  }

  #keysOfTask(event: StoreEvent, view: StoreView): readonly string[] {
    const task = taskOf(event);
    if (task === undefined) return [];
    if (event.kind === 'create') return [`service/${task.serviceId}`];
    if (!isOver(task) && event.kind !== 'delete') return [];
    // A replacement that is given up no longer keeps its predecessor's addresses.
    if (task.addresses.length === 0)
      return this.#indexOf(view).ended.inSlotOf(task).length > 0
        ? [`service/${task.serviceId}`]
        : [];
    return [`service/${task.serviceId}`, ...this.#starved(view)];
  }

  /** Returns the keys of services that are waiting for a port or an address. */
  #starved(view: StoreView): string[] {
    const index = this.#indexOf(view);
    return [...index.refusedServices, ...index.waitingServices].map((id) => `service/${id}`);
  }
}

/** Returns the keys of the services that name a host of a removed service. */
function awaitingHosts(view: StoreView, removed: ServiceRow | undefined): readonly string[] {
  const routes = routesOf(removed?.current.spec);
  return (routes.length > 0 ? view.servicesWithRoutes() : [])
    .filter(({ current }) => commonHosts(routes, routesOf(current.spec)).length > 0)
    .map(({ id }) => `service/${id}`);
}

function tunnelKeys(view: StoreView): readonly string[] {
  return view.nodes().some(({ tunnel }) => tunnel === undefined) ? [tunnelsKey] : [];
}

/**
 * True when a service change releases a port or an address. A failed allocation releases nothing;
 * otherwise failed services would wake each other in a loop.
 */
function givesBack(before: ServiceRow, after: ServiceRow): boolean {
  const left = new Set(namesOf(after));
  return namesOf(before).some((name) => !left.has(name));
}

/**
 * Lists the ports and addresses of a service that other services may be waiting for. Ports named in
 * the spec are listed separately from allocated ones, because a spec change releases them.
 */
function namesOf({ current: { spec }, endpoint }: ServiceRow): readonly string[] {
  const portsOf = (ports: readonly PortConfig[] = []): readonly string[] =>
    ports.map(({ protocol, publishedPort }) => portName(protocol, publishedPort));
  return [
    ...portsOf(spec.endpoint?.ports).map((name) => `spec/${name}`),
    ...portsOf(endpoint?.ports),
    ...(endpoint?.virtualIps ?? []).map(({ networkId, address }) => `${networkId}/${address}`),
  ];
}

function decideNetwork(view: StoreView, id: string): Decision {
  const network = view.network(asId<'network'>(id));
  if (network === undefined || !isOverlay(network.spec)) return noDecision;
  if ((network.allocation?.subnet ?? '') !== '') return noDecision;
  const allocation = planSubnet(view, network);
  if (allocation.error !== '' && allocation.error === network.allocation?.error) return noDecision;
  return { ...noDecision, sets: [subnetDraft(network, allocation)] };
}

/**
 * Releases the addresses of finished tasks. Returns `more`, so that the next call can allocate the
 * freed addresses.
 */
function release(view: StoreView, index: AllocationIndex, budget: Budget): Decision {
  const tasks: TaskRow[] = [];
  for (const id of index.ended.releasable) {
    const task = view.task(asId<'task'>(id));
    if (task !== undefined) tasks.push(task);
    if (!budget.spend(1) && tasks.length >= limits.deciderChunkOps) break;
  }
  return { sets: releaseDrafts(view, tasks), wakeAtMs: undefined, more: true };
}

interface ServiceScope {
  readonly view: StoreView;
  readonly index: AllocationIndex;
  readonly service: ServiceRow;
}

function decideService(scope: ServiceScope, now: DecideTime, budget: Budget): Decision {
  const { view, index, service } = scope;
  const waiting = index.waitingOf(service.id);
  // After an automatic rollback, the service may still hold the hosts of the failed spec's route.
  const hadRoute = service.previous?.spec.route !== undefined;
  if (waiting.length === 0 && needsNothing(service) && !hadRoute) return noDecision;
  const pool = new AddressPool(view, (networkId) => index.lastGiven(networkId));
  const plan = planEndpoint({ view, service, pool, hostPorts: index.hostPorts });
  const endpointSets = plan.isChanged ? [endpointDraft(service, plan)] : [];
  const refusal = refusalOf(scope, plan.endpoint.error);
  const heirs = index.ended.heirsOf(service.id);
  const tasks = planTasks({ view, pool, waiting, heirs, refusal }, now, budget);
  // The next call releases the kept addresses that the replacements did not need.
  const more = tasks.more || (heirs.length > 0 && tasks.sets.length > 0);
  return { sets: [...endpointSets, ...tasks.sets], wakeAtMs: undefined, more };
}

/** The endpoint's error applies to all tasks but those of an earlier version that has run, which the endpoint still serves. */
function refusalOf(
  { view, index, service }: ServiceScope,
  error: string,
): (version: number) => string {
  if (error === '') return () => '';
  const spared = index.waitingOf(service.id).filter(({ specVersion }) => {
    const revision = view.specRevision(service.id, specVersion);
    return (
      revision !== undefined &&
      !isSameVersion(revision.spec, service.current.spec) &&
      hasRun(view, revision)
    );
  });
  return (version) => (spared.some(({ specVersion }) => specVersion === version) ? '' : error);
}

/** True when the service has no endpoint and requests no port, network or route. */
function needsNothing({ endpoint, current: { spec } }: ServiceRow): boolean {
  const asked = (spec.endpoint?.ports.length ?? 0) + (spec.task?.networks.length ?? 0);
  return endpoint === undefined && asked === 0 && spec.route === undefined;
}
