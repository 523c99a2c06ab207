/** The header by which `shoal system dial-stdio` names its user. It counts for the whole connection, and only on the unix socket. */
export const sshUserHeader = 'shoal-ssh-user';

export interface ManagerInfo {
  readonly ID: string;
  readonly Hostname: string;
  /** The advertised address, without a port. */
  readonly Addr: string;
  /** The public IPv4 addresses of the host's own interfaces. */
  readonly PublicAddrs: readonly string[];
  readonly Reachable: boolean;
}

export interface ClusterIdentity {
  readonly ID: string;
  /** Empty if the cluster has no name. */
  readonly Name: string;
}

export interface ManagerList {
  /** Empty on a node that is in no cluster. */
  readonly ClusterID: string;
  /** Empty unless the state is `ready` and the cluster has a name. */
  readonly ClusterName: string;
  readonly NodeID: string;
  /** The state of the node that responds. `ready` is a manager with a quorum. */
  readonly State: 'ready' | 'no-quorum' | 'worker' | 'inactive' | 'pending' | 'locked' | 'error';
  /** Empty unless the state is `ready`. */
  readonly Managers: readonly ManagerInfo[];
}
