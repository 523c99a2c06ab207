/** Whether all traffic between nodes is encrypted. */
export interface EncryptionStatus {
  /** `degraded`: encryption is on, but a node fails to take part. */
  readonly State: 'off' | 'turning-on' | 'on' | 'degraded' | 'turning-off';
  /** What the nodes do now, during a switch. */
  readonly Step?: string | undefined;
  /** The UDP port of WireGuard. */
  readonly Port: number;
  /** Why the state is `degraded`, or why the switch is stuck. */
  readonly Obstacle?: EncryptionObstacle | undefined;
  /** Why the last switch went back. */
  readonly Failure?: EncryptionObstacle | undefined;
  /** The pairs of nodes that reached each other in no way when encryption was turned on, as text. */
  readonly Unconnected?: string | undefined;
  readonly Nodes: readonly NodeEncryption[];
}

export interface EncryptionObstacle {
  readonly Cause: string;
  readonly Remedy: string;
}

export interface NodeEncryption {
  readonly ID: string;
  readonly Name: string;
  /** How the node sends to other nodes, by its own report. */
  readonly Sends: 'clear' | 'encrypted' | 'unknown';
  /** Why the node cannot encrypt. */
  readonly Error?: string | undefined;
}

export interface EncryptionOffRequest {
  /** Tests no path, and does not wait for nodes that are down or fail. */
  readonly Force?: boolean | undefined;
}
