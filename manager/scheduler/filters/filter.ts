import type { Capability } from '../../../common/pure/cluster/capabilities.ts';
import type { TaskSpec, PortConfig } from '../../../proto/gen/specs.ts';
import type { NodeRow } from '../../store/rows.ts';

/** The placement requirements shared by the tasks of one service and spec revision. */
export interface Demand {
  readonly serviceId: string;
  readonly spec: TaskSpec;
  /** Host-mode ports with a fixed number. */
  readonly hostPorts: readonly PortConfig[];
  /** Addresses that the node must have, because host-mode ports are bound to them. */
  readonly addresses?: readonly string[];
  /** Drained nodes that may take the task, because their drain waits for it. */
  readonly drainedIds?: readonly string[] | undefined;
  readonly capabilities: readonly TaskCapability[];
  readonly plugins: readonly Plugin[];
}

/** A Docker Engine plugin (driver), with its type as listed in node descriptions. */
export interface Plugin {
  readonly type: string;
  readonly name: string;
}

/** A node and its remaining capacity, including placements made earlier in the same decision. */
export interface Offer {
  readonly row: NodeRow;
  /** The service's tasks on this node that have not ended, regardless of their desired state. */
  readonly occupants: number;
  readonly freeNanoCpus: number;
  readonly freeMemoryBytes: number;
  /** True when the node has enough free generic resources for one more task. */
  hasGenericResources(): boolean;
  /** True when a task on the node already binds this host port. */
  usesHostPort(port: PortConfig): boolean;
}

/** A scheduling filter: one condition that a node must meet to run a task. */
export interface Filter {
  /** Selects how `shoal explain` describes a rejection. */
  readonly kind:
    | 'ready'
    | 'disputed'
    | 'resources'
    | 'plugins'
    | 'constraints'
    | 'platform'
    | 'capability'
    | 'portAddresses'
    | 'hostPorts'
    | 'maxReplicas';
  /** True when placing a task on a node can change the result. Other filters run once per node. */
  readonly isDynamic: boolean;
  /** True when the node can take one more task with these requirements. */
  check(demand: Demand, offer: Offer): boolean;
  /**
   * Returns the filter's part of the "no suitable node" message, given how many nodes it rejected.
   */
  explain(nodes: number): string;
}

/** Formats a node count: `1 node`, `3 nodes`. */
export function countNodes(nodes: number): string {
  return nodes === 1 ? '1 node' : `${nodes} nodes`;
}

/** The capabilities that a task can need. */
export type TaskCapability = Exclude<Capability, 'paths'>;
