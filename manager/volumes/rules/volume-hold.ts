/** Why a volume keeps a task from running. */
export interface VolumeHold {
  readonly volume: string;
  /** `transient` ends by itself. The other kinds need a person or a node's return. */
  readonly kind: 'transient' | 'home-unavailable' | 'needs-adoption' | 'vanished' | 'waiting';
  /** Names the volume and the node. */
  readonly reason: string;
  /** The ways out; empty for a transient hold. */
  readonly remedy: string;
  /** The task is a further replica, which would be a second writer. */
  readonly isExtraReplica?: true;
}
