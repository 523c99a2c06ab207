import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { asId, type ServiceId } from '../../../common/pure/ids.ts';
import { ComposeLabel, linksLabel } from '../../../common/pure/labels/labels.ts';
import { SpecTemplates } from '../../../common/pure/template/spec-templates.ts';
import {
  newEndpointSet,
  newNetworkMember,
  newServiceNetwork,
} from '../../../proto/gen/dispatcher.ts';
import type { EndpointSet, NetworkMember, ServiceNetwork } from '../../../proto/gen/dispatcher.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { EndpointMode } from '../../../proto/gen/specs.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { balancingOf } from '../../specs/ports/balancing-labels.ts';
import { hasBehaviour } from '../../specs/services/behaviours.ts';
import { awaitsRestart } from '../../specs/tasks/exits.ts';
import { shownSlot } from '../../specs/services/job.ts';
import { replicasOf } from '../../store/replicas.ts';
import type { ServiceRow, SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import type { AttachmentRow } from '../../store/tables/attachments.ts';
import { isPlaced, isTerminal, shownState } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { defaultHostname } from './slot-identity.ts';
import { endpointSetOf } from './endpoint-set.ts';
import { hasHealthCheck, isWell } from '../../specs/tasks/serving.ts';
import { returnOf } from '../../stacks/rules/data-hold.ts';
import { backendsAmong, presenceOf, presenceOn } from './presence.ts';

/**
 * Length of the short container id that `docker ps` shows, which is also a DNS name of the
 * container.
 */
const shortIdLength = 12;
/** Linux refuses a longer host name. */
const hostnameLengthMax = 64;
/** Evaluation steps of a host name's template, which is expanded for every node that is told of the task. */
const hostnameSteps = 1_000;

/** The endpoint set of a service or an attachment, with overlay networks and members; undefined when it has no ports, names or members. */
export function overlaySetOf(view: StoreView, id: string): EndpointSet | undefined {
  const attachment = view.attachment(asId<'attachment'>(id));
  return attachment ? attachmentSet(view, attachment) : serviceSet(view, asId<'service'>(id));
}

function attachmentSet(
  view: StoreView,
  { id, spec, address }: AttachmentRow,
): EndpointSet | undefined {
  if (address === undefined) return undefined;
  const { nodeId, networkId, containerId, containerName: name, aliases, nameservers } = spec;
  const names = new Set([name, ...aliases, containerId.slice(0, shortIdLength)]);
  names.delete('');
  return newEndpointSet({
    serviceId: id,
    version: view.revision,
    networks: [newServiceNetwork({ networkId, names: [...names] })],
    members: [
      newNetworkMember({
        id,
        nodeId,
        name,
        addresses: [address],
        serving: true,
        nameservers,
        presence: presenceOn(view.node(asId<'node'>(nodeId))),
      }),
    ],
  });
}

function serviceSet(view: StoreView, serviceId: ServiceId): EndpointSet | undefined {
  const service = view.service(serviceId);
  const published = endpointSetOf(view, serviceId, view.revision);
  const networks = service === undefined ? [] : serviceNetworksOf(view, service);
  const tasks = view.tasksOfService(serviceId).filter(isMember);
  // Routes and published ports use `endpoints`, which never have a starting task.
  const backends = backendsAmong(view, tasks);
  // A database can return to its old version only if it has had no client, so it gets none before it listens.
  const early = tasks
    .filter(isReachableEarly)
    .filter((task) => task.readiness?.hasListened === true || !returnOf(view, task.revision));
  const named = new Set(backends.length > 0 ? backends : early);
  const members = tasks.map((task) => memberOf(view, task, named.has(task)));
  if (published === undefined && networks.length === 0 && members.length === 0) return undefined;
  const serviceName = service?.current.spec.name ?? '';
  const spec = service?.current.spec ?? tasks[0]?.revision.spec;
  const version = view.revision;
  const balancing = service && balancingOf(service.current.spec.labels);
  return newEndpointSet({
    serviceId,
    serviceName,
    version,
    balancing,
    ...published,
    stack: spec === undefined ? '' : stackOf(spec),
    networks,
    members,
  });
}

/** Ids that can have an overlay set: attachments, services with ports, networks or a route, now or before their last update, and removed ones with tasks. */
export function* overlaySetIds(view: StoreView): Iterable<string> {
  for (const { id } of view.attachments()) yield id;
  for (const { id, endpoint, current, previous } of view.eachService()) {
    const isAttached = namesNetworks(current) || namesNetworks(previous);
    const isRouted = (current.spec.route ?? previous?.spec.route) !== undefined;
    if (endpoint !== undefined || isAttached || isRouted) yield id;
  }
  for (const id of view.servicesWithTasks()) if (view.service(id) === undefined) yield id;
}

/** True when the spec attaches the service to a network. */
export function namesNetworks(revision: SpecRevisionRow | undefined): boolean {
  return (revision?.spec.task?.networks.length ?? 0) > 0;
}

/** True while a container of the task may exist at its overlay addresses. */
export function isMember(task: TaskRow): boolean {
  return task.addresses.length > 0 && isPlaced(task) && !isTerminal(task);
}

/** True for a starting task to which its service's names lead while no task serves, as under Compose. Another service may have to make it healthy, and replicas may need each other before they open the route's port. */
export function isReachableEarly(task: TaskRow): boolean {
  const { spec } = task.revision;
  return (
    task.desiredState === TaskState.running &&
    shownState(task) === TaskState.starting &&
    !awaitsRestart(task) &&
    (hasBehaviour(spec, ComposeLabel.ownName) ||
      (spec.route !== undefined && !hasHealthCheck(spec)))
  );
}

function memberOf(view: StoreView, task: TaskRow, serving: boolean): NetworkMember {
  const { name, task: spec } = task.revision.spec;
  return newNetworkMember({
    id: task.id,
    nodeId: task.nodeId,
    name: `${name}.${String(shownSlot(task) || task.nodeId)}.${task.id}`,
    addresses: task.addresses,
    serving,
    presence: presenceOf(view, task),
    resolvesToSelf: !isWell(task) && hasBehaviour(task.revision.spec, ComposeLabel.ownName),
    ownsNames: ownsNames(view, task),
    isIsolated: spec?.isIsolated === true,
    nameservers: spec?.container?.dns?.nameservers ?? [],
    hostNames: serving && namesNetworks(task.revision) ? hostNamesOf(view, task) : [],
    links: parseLinks(spec?.container?.labels.get(linksLabel)),
  });
}

function parseLinks(label = ''): Map<string, string> {
  const links = label.toLowerCase().matchAll(/([^\s,:]+):([^\s,]+)/g);
  return new Map(links.map(([, target = '', alias = '']) => [alias, target]));
}

/** True for the only replica of a Compose service. Several replicas reach each other through the VIP. */
function ownsNames(view: StoreView, { serviceId, revision }: TaskRow): boolean {
  if (!hasBehaviour(revision.spec, ComposeLabel.ownName)) return false;
  const service = view.service(serviceId);
  return (
    service !== undefined && service.current.spec.scaling === undefined && replicasOf(service) === 1
  );
}

function hostNamesOf(view: StoreView, task: TaskRow): string[] {
  // A node reports its container ids itself, and must not be able to claim any name with one.
  const shortId = /^[\da-f]{64}$/.test(task.containerId)
    ? task.containerId.slice(0, shortIdLength)
    : '';
  // A one-off has its service's host name, and must not get that service's connections.
  const hostname = task.revision.spec.oneOff === undefined ? hostnameOf(view, task) : '';
  return [hostname, shortId].filter((name) => name !== '');
}

/** The host name that the task's node gives the container; empty when the engine chooses it. */
function hostnameOf(view: StoreView, task: TaskRow): string {
  const { name: serviceName, labels: serviceLabels, task: spec } = task.revision.spec;
  const text = spec?.container?.hostname || defaultHostname(view, task);
  if (!text.includes('{{')) return text;
  const { id: taskId, serviceId, nodeId } = task;
  const { hostname = '', platform } = view.node(nodeId)?.status.description ?? {};
  const templates = new SpecTemplates(
    { taskId, slot: shownSlot(task), serviceId, serviceName, serviceLabels },
    { nodeId, hostname, platform },
    hostnameSteps,
  );
  const name = attempt(() => templates.expand(text, 'hostname'));
  return isShoalError(name) || name.length > hostnameLengthMax ? '' : name;
}

/** The service's names and VIPs. A network whose VIP is not allocated yet has no names, so they never resolve to tasks by mistake. */
function serviceNetworksOf(view: StoreView, service: ServiceRow): ServiceNetwork[] {
  const { name, task, endpoint } = service.current.spec;
  const needsVip = endpoint?.mode !== EndpointMode.dnsrr;
  return (task?.networks ?? []).flatMap(({ target, aliases }) => {
    const network = view.network(asId<'network'>(target));
    if (network === undefined || network.spec.ingress || !network.allocation?.subnet) return [];
    const held = service.endpoint?.virtualIps.find(({ networkId }) => networkId === target);
    if (needsVip && held === undefined) return newServiceNetwork({ networkId: target });
    const vip = needsVip ? (held?.address.split('/')[0] ?? '') : '';
    return newServiceNetwork({ networkId: target, vip, names: [...new Set([name, ...aliases])] });
  });
}
