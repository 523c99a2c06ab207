/** The role that a node's certificate grants. */
export type CertifiedRole = 'manager' | 'worker';

/** A swarm member's current role, including transitional states. The agent runs in all of them. */
export type Role =
  | { readonly kind: 'worker' }
  | { readonly kind: 'manager' }
  /** A manager that lost its log and is asking for a new Raft id. */
  | { readonly kind: 'rejoining' }
  /** A manager that was removed from the Raft group and is asking for its next certificate. */
  | { readonly kind: 'removed' }
  /** The old role has ended and the new certificate is being persisted. */
  | { readonly kind: 'switching' }
  /** The cluster was recovered without this manager, which is about to stop. */
  | { readonly kind: 'leftBehind' }
  /** The node no longer belongs to the cluster. Only `swarm leave --force` ends this state. */
  | { readonly kind: 'expelled' };

export type RoleEvent =
  | { readonly kind: 'rejoinStarted' | 'switchStarted' | 'removed' | 'leftBehind' | 'expelled' }
  | { readonly kind: 'rejoinEnded' | 'switchEnded'; readonly certified: CertifiedRole };

/** Returns the role after `event`. An event that does not apply leaves the role unchanged. */
export function stepRole(role: Role, event: RoleEvent): Role {
  if (role.kind === 'expelled' || event.kind === 'expelled') return { kind: 'expelled' };
  if (role.kind === 'leftBehind') return role;
  switch (event.kind) {
    case 'leftBehind':
      return { kind: 'leftBehind' };
    case 'removed':
      // A rejoining manager expects its old Raft id to be removed.
      return role.kind === 'manager' ? { kind: 'removed' } : role;
    case 'rejoinStarted':
      return role.kind === 'manager' ? { kind: 'rejoining' } : role;
    case 'rejoinEnded':
      return role.kind === 'rejoining' ? { kind: event.certified } : role;
    case 'switchStarted':
      return { kind: 'switching' };
    case 'switchEnded':
      return { kind: event.certified };
  }
}

/** False where a manager would open a log that is about to be deleted, or serve a cluster that has dropped the node. */
export function mayRunManager({ kind }: Role): boolean {
  return kind === 'manager' || kind === 'rejoining' || kind === 'removed';
}
