/** The CPU and memory that running tasks use. */
export interface ClusterUsage {
  /** The services that have a running task on one of `Nodes`. */
  readonly Services: readonly ServiceUsage[];
  /** The nodes that reported. */
  readonly Nodes: readonly NodeUsage[];
  /** The nodes that did not report. No figure includes their tasks. */
  readonly Missing: readonly MissingNode[];
}

/** A sum over tasks. */
export interface Usage {
  readonly Tasks: number;
  /** Those of `Tasks` that the figures below leave out, because their node has no recent sample. */
  readonly Unmeasured: number;
  /** 100 is one busy core, as in `docker stats`. */
  readonly CPUPercent: number;
  /** Without the inactive file cache, as in `docker stats`. */
  readonly MemoryBytes: number;
}

export interface ServiceUsage extends Usage {
  readonly ID: string;
  readonly Name: string;
}

export interface NodeUsage extends Usage {
  readonly ID: string;
  readonly Hostname: string;
  /** The node's cores and memory. */
  readonly Capacity: { readonly CPUs: number; readonly MemoryBytes: number };
}

export interface MissingNode {
  readonly ID: string;
  readonly Hostname: string;
  readonly Reason: string;
  /** The code of `Reason`. Only `GET /shoal/usage` and `GET /shoal/usage/disks` set it, and only the latter to `measuring`. */
  readonly Code?: 'down' | 'unreachable' | 'measuring';
}
