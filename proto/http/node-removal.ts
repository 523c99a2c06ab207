/** What the cluster would lose with a node. */
export interface NodeRemoval {
  /** The volumes whose data on the node counts, by name. */
  readonly Volumes: readonly LeavingVolume[];
  /** True if the node's list of volumes is missing or was cut short. */
  readonly HasUnlistedVolumes: boolean;
  /** The pushed images that no other node that is up has. `To` names the node that would get a copy, and is empty if none can. */
  readonly Images: readonly { readonly Tag: string; readonly ID: string; readonly To: string }[];
  /** The number of file trees in use that no other reachable manager has. */
  readonly Trees: number;
  /** The services with a task that no other node can take. */
  readonly Stranded: readonly { readonly Name: string; readonly Reason: string }[];
}

export interface LeavingVolume {
  readonly Name: string;
  readonly Services: readonly string[];
  /**
   * - `moves`: a drain moves it, or an operation on it is under way.
   * - `unused`: it moves only on request.
   * - `homeless`: like `unused`, once it has been adopted.
   * - `stays`: the cluster does not depend on this copy.
   * - `blocked`: no other node has its data, and it cannot move.
   */
  readonly Fate: 'moves' | 'unused' | 'homeless' | 'stays' | 'blocked';
  /** Only the volume's standby moves, which interrupts no service. */
  readonly IsStandby?: boolean | undefined;
  /** The id of a node that can take an `unused` or `homeless` volume. */
  readonly To?: string | undefined;
  /** Why it stays; or why it is blocked, and what to do. */
  readonly Reason?: string | undefined;
}
