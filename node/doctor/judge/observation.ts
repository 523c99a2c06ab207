import type {
  CollectTrafficResponse,
  HostFacts,
  ProbeArrival,
  SendTrafficResponse,
  TraceTrafficResponse,
} from '../../../proto/gen/diagnosis.ts';
import type { DoctorFinding } from '../../../proto/http/doctor-report.ts';
import type { PathFault } from '../../../proto/gen/objects.ts';

/** A value, or the error text if it could not be obtained. */
export type Attempt<Value> =
  | { readonly value: Value; readonly error?: undefined }
  | { readonly value?: undefined; readonly error: string };

/** What the cluster knows of a node. */
export interface NodeInfo {
  readonly id: string;
  /** The node's display name, unique within one doctor run. */
  readonly name: string;
  readonly isReady: boolean;
  readonly isDrained: boolean;
  readonly dataPathAddress: string;
  /** Why the node cannot run encrypted networks, or empty. */
  readonly encryptionError: string;
  /** The node has a copy of a volume with a standby. */
  readonly hasPairs?: boolean;
  /** See `StandbyReport.error`. Undefined if the node has no such report. */
  readonly standbyError?: string | undefined;
  /** Expiry time of the certificate that the node last reported. */
  readonly certificateEndMs?: number | undefined;
  readonly isUnreachableManager: boolean;
  readonly isManager?: boolean;
  /** See `seemsBehindNat`. */
  readonly isBehindNat?: boolean;
  /** The paths that fail the node's own tests. */
  readonly pathFaults?: readonly PathFault[] | undefined;
}

export interface Inspection {
  readonly facts: HostFacts;
  /** The wall clock of the node that runs the doctor, before and after the call. */
  readonly askedAtMs: number;
  readonly returnedAtMs: number;
}

/** One node's part in the test of containers' traffic. */
export type Traffic = TraceTrafficResponse & SendTrafficResponse & CollectTrafficResponse;

export interface NodeObservation extends NodeInfo {
  readonly inspection: Attempt<Inspection>;
  /**
   * The size of the largest probe that the node sent to its peers. Absent if the node was not asked
   * to send.
   */
  readonly sent?: Attempt<number> | undefined;
  /** The probes that the node received. Absent if the node was not asked to record. */
  readonly received?: Attempt<readonly ProbeArrival[]> | undefined;
  /** The source addresses of the probes that reached the node, before its firewall. */
  readonly sources?: readonly string[] | undefined;
  /** Absent if the node did not take part. */
  readonly traffic?: Attempt<Traffic> | undefined;
}

/** A TCP port of a manager. */
export interface ManagerPort {
  /** The port's address, as host:port. */
  readonly address: string;
  /** The manager's name, or its address where the name is not known. */
  readonly manager: string;
  /** True for the Raft port, to which only managers connect. */
  readonly isConsensus: boolean;
}

export type Scope =
  | {
      readonly kind: 'cluster';
      readonly vxlanPort: number;
      /** The WireGuard port; undefined while no network is encrypted, and no volume has a standby. */
      readonly wireGuardPort: number | undefined;
      /** True when only the nodes with `hasPairs` need WireGuard. */
      readonly encryptsOnlyPairs?: boolean;
      /** True when WireGuard carries all traffic, so that the VXLAN port does not matter. */
      readonly isEncrypted?: boolean;
    }
  | { readonly kind: 'noSwarm' }
  | { readonly kind: 'notManager' }
  | { readonly kind: 'noQuorum'; readonly error: string };

/** Everything that one run of `shoal doctor` has collected. */
export interface Observation {
  readonly scope: Scope;
  /** The wall clock of the node that runs the doctor. */
  readonly nowMs: number;
  readonly nodes: readonly NodeObservation[];
  readonly managerPorts: readonly ManagerPort[];
}

/** A finding of one node, before its name is added. */
export type CheckResult = Pick<DoctorFinding, 'Status' | 'Message' | 'Fix'>;

export function fail(message: string, fix: string): CheckResult {
  return { Status: 'fail', Message: message, Fix: fix };
}

export function warn(message: string, fix: string): CheckResult {
  return { Status: 'warn', Message: message, Fix: fix };
}

export function skip(reason: string, fix = ''): CheckResult {
  return { Status: 'skipped', Message: `not checked: ${reason}`, Fix: fix };
}

/** Attributes a verdict to a node. @param from the senders, for a finding about paths to `node` */
export function on(
  node: string,
  verdict: CheckResult,
  from: readonly string[] = [],
): DoctorFinding {
  const { Status, Message, Fix } = verdict;
  return { Status, Nodes: [node], From: from, Message, Fix };
}

export function onCluster({ Status, Message, Fix }: CheckResult): DoctorFinding {
  return { Status, Nodes: [], From: [], Message, Fix };
}

export const noAnswer: CheckResult = skip('the node did not answer');

/** Explains why the doctor checks only this node. */
export function localOnly({ kind }: Scope): CheckResult {
  if (kind === 'noSwarm') return skip('this node is not in a swarm');
  if (kind === 'noQuorum') return skip('the managers have no quorum');
  return skip('only a manager can ask other nodes', 'run "shoal doctor" on a manager');
}

/** Applies a check to each node's inspection results. A node without results is skipped. */
export function eachNode(
  { nodes }: Observation,
  judge: (facts: HostFacts, node: NodeObservation) => readonly CheckResult[],
): DoctorFinding[] {
  return nodes.flatMap((node) => {
    const facts = node.inspection.value?.facts;
    return (facts === undefined ? [noAnswer] : judge(facts, node)).map((one) => on(node.name, one));
  });
}
