import { equalBytes } from '../../common/pure/text/bytes.ts';
import { NodeState, Table, type ClusterLifecycle } from '../../proto/gen/objects.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import { noDecision, type Decider, type DecideTime, type Decision } from '../store/decider.ts';
import type { StoreEvent } from '../store/events.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { caWrite, completeRotation } from './rotation.ts';

/** How long a root CA rotation waits for nodes that are down. */
export const rootRotationGraceMs = 30_000;

const scope: readonly string[] = ['cluster'];

/**
 * Completes a root rotation once every node has a certificate of the new root. After `rootRotationGraceMs` nodes that are down no
 * longer count, as long as a majority of the managers has followed: they get their certificate through `Joining.Reissue` when they return.
 *
 * Pure. All progress is stored, so a new leader continues.
 */
export class RootRotationDecider implements Decider {
  readonly name = 'root-rotation';
  readonly derivedIndex: undefined = undefined;

  keysOf({ table }: StoreEvent, view: StoreView): readonly string[] {
    const isRelevant = table === Table.nodes || table === Table.authorities;
    return isRelevant && isRotating(view) ? scope : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return isRotating(view) ? [scope] : [];
  }

  decide(view: StoreView, _key: string, now: DecideTime): Decision {
    const cluster = view.cluster();
    const authority = view.authority();
    const rotation = authority?.keys.rotation;
    if (cluster === undefined || authority === undefined || rotation === undefined)
      return noDecision;
    const { lifecycle } = cluster;
    const behind = view.nodes().filter((row) => !hasFollowed(row, lifecycle));
    if (behind.some(({ status }) => status.state !== NodeState.nodeDown)) return noDecision;
    if (countManagers(behind) * 2 >= countManagers(view.nodes())) return noDecision;
    // The authority row was last written when the rotation started.
    const graceMs = authority.updatedAtMs + rootRotationGraceMs - now.clusterMs;
    if (behind.length > 0 && graceMs > 0) return { ...noDecision, wakeAtMs: now.nowMs + graceMs };
    const next = completeRotation({ keys: authority.keys, lifecycle }, rotation);
    const write = caWrite({ cluster, authority }, next);
    return { ...noDecision, sets: [{ reason: 'root rotation completed', claims: [], ...write }] };
  }
}

function isRotating(view: StoreView): boolean {
  return view.authority()?.keys.rotation !== undefined;
}

function hasFollowed({ status: { description } }: NodeRow, lifecycle: ClusterLifecycle): boolean {
  return (
    description !== undefined &&
    description.trustRootPem.includes(lifecycle.nextRootPem) &&
    equalBytes(description.issuerPublicKey, lifecycle.issuerPublicKey)
  );
}

function countManagers(rows: readonly NodeRow[]): number {
  return rows.filter(({ lifecycle }) => lifecycle.role === NodeRole.manager).length;
}
