import { ShoalError } from '../../../common/pure/errors.ts';
import { RouteLabel } from '../../../common/pure/labels/labels.ts';
import {
  isPredefinedNetwork,
  predefinedNetworkIds,
} from '../../../common/pure/net/network-kinds.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import { Facet, Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  ingressNetwork,
  needsIngress,
  noIngress,
  publishesIngress,
} from '../../allocator/attachments.ts';
import { putOp, readOf } from '../../store/ops.ts';
import type { NetworkRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { findNetwork } from '../networks/network.ts';

/**
 * A service spec with its networks resolved to ids, plus the reads and operations that guard
 * against their concurrent removal.
 */
export interface ResolvedNetworks {
  readonly spec: ServiceSpec;
  readonly reads: readonly Read[];
  readonly ops: readonly Op[];
}

/**
 * Resolves and validates the networks of a service spec.
 * @param before the spec that an update replaces; undefined for a new service
 * @throws ShoalError `notFound`, `ambiguous`, `invalidSpec {field}`, `failedPrecondition` without an ingress network
 */
export function resolveNetworks(
  view: StoreView,
  spec: ServiceSpec,
  before?: ServiceSpec,
): ResolvedNetworks {
  const found = (spec.task?.networks ?? []).map((config) => ({
    config,
    row: findNetwork(view, config.target),
  }));
  const rows = found.map(({ row }) => row);
  checkTogether(rows, spec);
  const networks = found.map(({ config, row }) => ({ ...config, target: row.id }));
  const ingress = needsIngress(spec) ? [requireIngress(view)] : [];
  const isJoiningIngress = before !== undefined && !needsIngress(before);
  return {
    spec: spec.task === undefined ? spec : { ...spec, task: { ...spec.task, networks } },
    reads: [...rows, ...ingress].filter(({ id }) => !isPredefinedNetwork(id)).map(readRow),
    ops: isJoiningIngress ? ingress.flatMap(touchNetwork) : [],
  };
}

function checkTogether(rows: readonly NetworkRow[], spec: ServiceSpec): void {
  const seen = new Set<string>();
  for (const { id, spec: network } of rows) {
    const name = JSON.stringify(network.name);
    if (network.ingress)
      refuse(`Service cannot be explicitly attached to the ingress network ${name}`);
    if (seen.has(id)) refuse(`service is attached to network ${name} more than once`);
    seen.add(id);
  }
  if (!seen.has(predefinedNetworkIds.host)) return;
  if (seen.size > 1) refuse('a service on the host network cannot be attached to other networks');
  if (publishesIngress(spec))
    refuse('a service on the host network cannot publish ports in ingress mode');
  if (spec.route !== undefined)
    refuse(`a service on the host network cannot have the label ${RouteLabel.host}`);
}

function requireIngress(view: StoreView): NetworkRow {
  const ingress = ingressNetwork(view);
  if (ingress === undefined) throw new ShoalError('failedPrecondition', noIngress);
  return ingress;
}

function readRow({ id, rowVersion }: NetworkRow): Read {
  return readOf({ table: Table.networks, key: id, facet: Facet.row }, rowVersion);
}

/** Rewrites the allocation unchanged, which fails a concurrent removal of the network. An allocation never changes once it has a subnet. */
export function touchNetwork({ id, allocation }: NetworkRow): readonly Op[] {
  if (allocation === undefined || allocation.subnet === '') return [];
  const facet = { table: Table.networks, key: id, facet: Facet.network };
  return [putOp(facet, { kind: 'networkAllocation', value: allocation })];
}

function refuse(message: string): never {
  throw new ShoalError('invalidSpec', message, { fields: { field: 'TaskTemplate.Networks' } });
}
