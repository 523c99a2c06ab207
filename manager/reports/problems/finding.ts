import { problemId, type ProblemKind, type ProblemSubject } from '../../../proto/http/problems.ts';
import type { RouteCertificate } from '../../../proto/http/routes.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { FailingRoute } from '../../traffic/failing-routes.ts';
import type { LastingRefusal } from '../../traffic/refused-clients.ts';
import type { TimeRecord } from '../../../proto/gen/changeset.ts';
import type { ClockReading } from '../../specs/nodes/clock-vote.ts';
import type { Impairment } from '../../../proto/gen/objects.ts';

/** What this manager's Raft member knows. Members are named by their Raft ids. */
interface ConsensusFacts {
  readonly knowsLeader: boolean;
  readonly voters: readonly number[];
  /** The members that have lately sent it a message. */
  readonly heard: readonly number[];
  /** The time of its last durable write; 0 on a healthy disk. */
  readonly writeMs: number;
}

/** Everything that problems are computed from: the store, and what only the manager knows. */
export interface ProblemSources {
  readonly view: StoreView;
  /** Wall-clock time, not before the cluster time. */
  readonly nowMs: number;
  /** False if no leader has confirmed that the store is current. */
  readonly hasLeader: boolean;
  readonly consensus?: ConsensusFacts | undefined;
  /** True when this manager reaches the other manager. */
  readonly isReachable: (manager: NodeRow) => boolean;
  /** This manager's node, with its warnings and its verdict on its own health. */
  readonly nodeId: string;
  readonly warnings: readonly string[];
  readonly impairment?: Impairment | undefined;
  readonly rootExpiresMs: number | undefined;
  readonly certificates: readonly RouteCertificate[];
  readonly clocks?:
    | { readonly readings: readonly ClockReading[]; readonly record: TimeRecord }
    | undefined;
  /** True if this manager has lately refused that machine of a node. */
  readonly isMachinePresent?: ((nodeId: NodeRow['id'], machineId: string) => boolean) | undefined;
  readonly failingRoutes?: readonly FailingRoute[] | undefined;
  readonly refusedClients?: readonly LastingRefusal[] | undefined;
}

/** A problem as a check reports it. Findings with the same kind and subject become one problem. */
export interface Finding {
  readonly kind: ProblemKind;
  readonly subject: ProblemSubject;
  readonly cause: string;
  readonly remedy: string;
  readonly warnings?: readonly string[];
  /** Computes a better remedy. It is expensive, so only the first problems of a list get it. */
  readonly suggest?: (() => string | undefined) | undefined;
  /** When the problem began, if the store records that. */
  readonly sinceMs?: number | undefined;
  /** For a problem that is inferred from past failures: the time of the latest that is certain. */
  readonly lastMs?: number | undefined;
  /** The nodes whose absence would explain it, apart from those that its subject implies. */
  readonly nodeIds?: readonly string[] | undefined;
  /** The tasks that a service misses, or that a node's recovery or drain has yet to start. */
  readonly taskIds?: readonly string[] | undefined;
  /** True for a volume that no service uses. It is listed after the others of its kind. */
  readonly isUnused?: boolean | undefined;
  /** The id of the problem that it waits for, if the check knows that. */
  readonly awaits?: string | undefined;
}

export function idOf({ kind, subject }: Finding): string {
  return problemId(kind, subject);
}

export const clusterSubject: ProblemSubject = { Type: 'cluster', ID: '', Name: '' };

export function nodeSubject(node: NodeRow): ProblemSubject {
  return { Type: 'node', ID: node.id, Name: nodeName(node) };
}

export function serviceSubject({ id, current }: ServiceRow): ProblemSubject {
  return { Type: 'service', ID: id, Name: current.spec.name };
}

export function volumeSubject(name: string): ProblemSubject {
  return { Type: 'volume', ID: name, Name: name };
}
