import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import { Table } from '../../proto/gen/objects.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import { nodeBucket } from '../store/buckets.ts';
import { noDecision, type Decider, type DecideTime, type Decision } from '../store/decider.ts';
import type { StoreEvent } from '../store/events.ts';
import { deleteOp, giveBack, homeOf, putOp, readBucket, readOf } from '../store/ops.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { nodeKeySpace } from './node-key.ts';

/**
 * Removes the entry of a node that was admitted and has never connected: after `limits.failedJoinMs`, or once a later manager has its
 * address. A manager's entry is demoted first, so that it leaves the Raft group by the usual rules.
 */
export class FailedJoinDecider implements Decider {
  readonly name = 'failed-joins';
  readonly derivedIndex: undefined = undefined;
  /** When this manager first found each entry overdue, on its monotonic clock. */
  readonly #overdueAtMs = new WeakMap<NodeRow, number>();

  keysOf({ table, key }: StoreEvent, view: StoreView): readonly string[] {
    const row = table === Table.nodes ? view.node(asId<'node'>(key)) : undefined;
    if (row === undefined) return [];
    return keysAmong(view, isManager(row) ? view.nodes() : [row]);
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return [keysAmong(view, view.nodes())];
  }

  decide(view: StoreView, key: string, now: DecideTime): Decision {
    const row = view.node(asId<'node'>(key.slice(keyPrefix.length)));
    if (row === undefined || !isUnused(view, row)) return noDecision;
    const managers = view.nodes().filter((one) => isManager(one) && hasConnected(one));
    const isReplaced = managers.some((manager) => replaces(manager, row));
    const leftMs = this.#leftMs(row, now);
    if (leftMs > 0 && !isReplaced) return { ...noDecision, wakeAtMs: now.nowMs + leftMs };
    const { id, spec, lifecycle } = row;
    const reads = [
      ...[row, ...managers].map((one) =>
        readOf({ ...homeOf.nodeSpec, key: one.id }, one.specVersion),
      ),
      readOf({ ...homeOf.nodeStatus, key: id }, row.statusVersion),
      readOf({ ...homeOf.nodeLifecycle, key: id }, row.lifecycleVersion),
      readBucket(nodeBucket(id), view.bucketVersion(nodeBucket(id))),
    ];
    if (isManager(row) && managers.length > 0) {
      const value = { ...spec, role: NodeRole.worker };
      const ops = [putOp({ ...homeOf.nodeSpec, key: id }, { kind: 'nodeSpec', value })];
      return { ...noDecision, sets: [{ reason: 'join given up', reads, claims: [], ops }] };
    }
    if (lifecycle.role === NodeRole.manager) return noDecision;
    const claims = view.claimsOf(id).map((claim) => giveBack(claim.space, claim.key, id));
    const ops = [deleteOp(Table.nodes, id)];
    return { ...noDecision, sets: [{ reason: 'failed join removed', reads, claims, ops }] };
  }

  /** A step of cluster time makes a join that has just begun overdue, so the node gets some more time to connect. */
  #leftMs(row: NodeRow, { clusterMs, nowMs }: DecideTime): number {
    const leftMs = row.createdAtMs + limits.failedJoinMs - clusterMs;
    if (leftMs > 0) return leftMs;
    const sinceMs = this.#overdueAtMs.getOrInsert(row, nowMs);
    return sinceMs + graceMs - nowMs;
  }
}

const keyPrefix = 'node/';
const graceMs = 60_000;

function keysAmong(view: StoreView, rows: readonly NodeRow[]): readonly string[] {
  return rows.filter((row) => isUnused(view, row)).map(({ id }) => keyPrefix + id);
}

function isUnused(view: StoreView, row: NodeRow): boolean {
  if (hasConnected(row)) return false;
  return view.claimsOf(row.id).some(({ space }) => space === nodeKeySpace);
}

/** Nodes behind NAT may share an address, but no two managers share their port too. */
function replaces(manager: NodeRow, row: NodeRow): boolean {
  if (manager.createdAtMs <= row.createdAtMs || manager.status.address !== row.status.address)
    return false;
  const { managerAddress, role } = row.lifecycle;
  // A demotion writes the spec, and then clears the manager's address.
  const isDemoted = role === NodeRole.worker && row.lifecycleVersion > row.specVersion;
  return (
    isDemoted || (managerAddress !== '' && managerAddress === manager.lifecycle.managerAddress)
  );
}

function hasConnected({ status }: NodeRow): boolean {
  return status.description !== undefined;
}

function isManager({ spec }: NodeRow): boolean {
  return spec.role === NodeRole.manager;
}
