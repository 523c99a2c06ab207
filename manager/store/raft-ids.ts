import type { ClusterId } from '../../common/pure/ids.ts';
import { newClaim, type Claim } from '../../proto/gen/changeset.ts';
import type { NodeRow } from './rows.ts';
import type { StoreView } from './view.ts';

/**
 * Claim space that prevents the reuse of Raft ids. A manager's node owns its id, and the cluster
 * owns it after the manager is removed.
 */
export const raftIdSpace = 'raft-id';

/**
 * Returns the claims that transfer a node's Raft id, if it has one, to the cluster, so that it is
 * never reused.
 */
export function givenUpRaftId({ id, lifecycle }: NodeRow, clusterId: ClusterId): readonly Claim[] {
  if (lifecycle.raftId === 0) return [];
  const key = String(lifecycle.raftId);
  return [
    newClaim({ space: raftIdSpace, key, owner: id, giveBack: true }),
    newClaim({ space: raftIdSpace, key, owner: clusterId }),
  ];
}

/** Returns the Raft ids of removed managers. */
export function removedRaftIds(view: StoreView): readonly number[] {
  const clusterId = view.clusterId();
  if (clusterId === undefined) return [];
  const claims = view.claimsOf(clusterId).filter(({ space }) => space === raftIdSpace);
  return claims.map(({ key }) => Number(key));
}
