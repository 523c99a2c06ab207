import { ShoalError } from '../../../common/pure/errors.ts';
import type { NetworkId } from '../../../common/pure/ids.ts';
import { isOverlay, isPredefinedNetwork } from '../../../common/pure/net/network-kinds.ts';
import type { Read } from '../../../proto/gen/changeset.ts';
import { Facet, newNetwork, Table, type NetworkAllocation } from '../../../proto/gen/objects.ts';
import type { NetworkSpec } from '../../../proto/gen/specs.ts';
import { ingressNetwork, publishesIngress } from '../../allocator/attachments.ts';
import { planSubnet, shadowError, subnetClaims } from '../../allocator/plan-subnet.ts';
import { tunnelPoolReads } from '../../allocator/plan-tunnels.ts';
import { networkWithId, predefinedNetworks } from '../../allocator/predefined-networks.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { networkBucket, networksBucket, servicesBucket } from '../../store/buckets.ts';
import { createOp, deleteOp, giveBack, readBucket, readOf, take } from '../../store/ops.ts';
import type { NetworkRow, TaskRow } from '../../store/rows.ts';
import type { AttachmentRow } from '../../store/tables/attachments.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { lookUp } from '../lookup.ts';
import type { Change } from '../../proposer/submit.ts';
import { checkNetworkSpec } from '../validate/network-spec.ts';
import { releaseAttachments, specRead } from './attachment.ts';

/** Claim space for network names, which are unique ignoring case. */
const nameSpace = 'network-name';

/** Returns the stored networks followed by the predefined `host` and `bridge`. */
export function allNetworks(view: StoreView): readonly NetworkRow[] {
  return [...view.networks(), ...predefinedNetworks];
}

/**
 * Finds a network by id, name or id prefix.
 *
 * @throws ShoalError `notFound`, `ambiguous`
 */
export function findNetwork(view: StoreView, ref: string): NetworkRow {
  return lookUp(
    {
      kind: 'network',
      byId: (id) => networkWithId(view, id),
      byName: (name) =>
        allNetworks(view).filter(({ spec }) => spec.name.toLowerCase() === name.toLowerCase()),
      all: () => view.networks(),
    },
    ref,
  );
}

/**
 * Builds the change that creates a network and allocates its subnet, so that the caller gets an
 * error at once if no subnet is free.
 */
export function createNetworkChange(
  view: StoreView,
  id: NetworkId,
  spec: NetworkSpec,
): Change<string> {
  checkNetworkSpec(spec);
  checkUnique(view, spec);
  const allocation = isOverlay(spec) ? allocate(view, id, spec) : undefined;
  return {
    reason: 'network create',
    // Claims only conflict when their keys are equal, and subnets may overlap without being equal.
    reads: [bucketRead(view, networksBucket), ...tunnelPoolReads(view)],
    claims: [
      take(nameSpace, spec.name.toLowerCase(), id),
      ...(allocation === undefined ? [] : subnetClaims(id, allocation)),
    ],
    ops: [createOp({ kind: 'network', value: newNetwork({ id, spec, network: allocation }) })],
    result: id,
    needsFreshView: true,
  };
}

function checkUnique(view: StoreView, { name, ingress }: NetworkSpec): void {
  const present = ingress ? ingressNetwork(view) : undefined;
  if (present !== undefined) {
    throw new ShoalError('nameConflict', 'the cluster has an ingress network', {
      fields: { kind: 'ingress', id: present.id },
    });
  }
  const id = view.claimOwner(nameSpace, name.toLowerCase());
  if (id === undefined) return;
  throw new ShoalError('nameConflict', 'network name is taken', {
    fields: { kind: 'network', name, id },
  });
}

function allocate(view: StoreView, id: NetworkId, spec: NetworkSpec): NetworkAllocation {
  const allocation = planSubnet(view, { id, spec });
  const error = allocation.error || shadowError(view, allocation.subnet);
  if (error === undefined) return allocation;
  throw new ShoalError('invalidSpec', error, { fields: { field: 'IPAM.Config' } });
}

/**
 * Removes a network that nothing uses. As in swarm mode, tasks that are only stopping do not count, so `docker stack rm` succeeds. They own
 * their address claims, and release them when they end.
 * @param stopped attachments whose containers do not run. They are deleted with the network, unless they have changed since
 */
export function removeNetworkChange(
  view: StoreView,
  ref: string,
  stopped: readonly AttachmentRow[] = [],
): Change<void> {
  const row = findNetwork(view, ref);
  const { id, spec } = row;
  if (isPredefinedNetwork(id)) {
    const message = `${spec.name} is a pre-defined network and cannot be removed`;
    throw new ShoalError('permissionDenied', message);
  }
  const idle = stopped.filter((one) => view.attachment(one.id)?.specVersion === one.specVersion);
  const user = userOf(view, row, new Set(idle.map((one) => one.id)));
  if (user !== undefined) {
    throw new ShoalError('failedPrecondition', 'network is in use', {
      fields: { network: id, ingress: spec.ingress, ...user },
    });
  }
  const released = releaseAttachments(view, idle);
  return {
    reason: reasonWith('network remove', spec.name),
    reads: [
      readOf({ table: Table.networks, key: id, facet: Facet.network }, row.networkVersion),
      // The ingress network has no bucket of users. A new service changes the services bucket, and
      // an updated one rewrites the network facet read above.
      bucketRead(view, spec.ingress ? servicesBucket : networkBucket(id)),
      ...idle.map(specRead),
    ],
    claims: [
      ...released.claims,
      ...view.claimsOf(id).map(({ space, key }) => giveBack(space, key, id)),
    ],
    ops: [...released.ops, deleteOp(Table.networks, id)],
    result: undefined,
    needsFreshView: true,
  };
}

interface NetworkUser {
  readonly userKind: 'service' | 'task' | 'container';
  readonly userId: string;
}

function userOf(
  view: StoreView,
  { id, spec }: NetworkRow,
  idle: ReadonlySet<string>,
): NetworkUser | undefined {
  const service = spec.ingress
    ? (view.servicesWithPorts().find(({ current }) => publishesIngress(current.spec)) ??
      view.servicesWithRoutes()[0])
    : view.servicesUsing(networkBucket(id))[0];
  if (service !== undefined) return { userKind: 'service', userId: service.id };
  const attachment = view.attachmentsOfNetwork(id).find((one) => !idle.has(one.id));
  if (attachment !== undefined) {
    const { containerName, containerId } = attachment.spec;
    return { userKind: 'container', userId: containerName || containerId || attachment.id };
  }
  for (const task of view.tasks()) {
    // The tasks of a removed service are live until the orchestrator has seen the removal.
    if (isLive(task) && isOn(task, id) && view.service(task.serviceId) !== undefined)
      return { userKind: 'task', userId: task.id };
  }
  return undefined;
}

function isOn({ addresses, revision }: TaskRow, id: NetworkId): boolean {
  return (
    addresses.some(({ networkId }) => networkId === id) ||
    (revision.spec.task?.networks ?? []).some(({ target }) => target === id)
  );
}

function bucketRead(view: StoreView, bucket: string): Read {
  return readBucket(bucket, view.bucketVersion(bucket));
}
