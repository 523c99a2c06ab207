// Decides when each node counts as down, from its heartbeats and from other nodes' probes of it.
import type { NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';

/** How many heartbeat periods a node may stay silent (swarm mode's grace multiplier). */
const graceHeartbeats = 3;
/** After this many periods without a heartbeat, a node counts as silent. */
const silentHeartbeats = 2;

/** What a manager knows about one node. Times are milliseconds on its monotonic clock. */
export interface NodeEvidence {
  readonly nodeId: NodeId;
  readonly isManager: boolean;
  /** True if the node's daemon runs late. It may then miss answers, so it accuses no peer. */
  readonly isLagging?: boolean;
  /** The time of the last heartbeat. */
  readonly heardAtMs: number;
  /** The heartbeat period that the node was given. */
  readonly periodMs: number;
  /**
   * True if the manager of the node's last session asks suspected nodes for extra heartbeats. False
   * while the node's daemon restarts, because it may return at another address.
   */
  readonly canBeAsked: boolean;
  /** True if the last heartbeat announced that the node leaves the cluster. */
  readonly isLeaving: boolean;
  /** The node is not marked down before this time, so that it can reconnect to a new leader. */
  readonly notBeforeMs: number;
  /** The peers that answer this node's probes, according to its last report. */
  readonly answering: readonly NodeId[];
  /** The peers that stopped answering this node's probes, with the time of the first such report. */
  readonly silentSinceMs: ReadonlyMap<NodeId, number>;
  /** The rule of the previous verdict; undefined after a heartbeat. */
  readonly rule: Rule | undefined;
}

/**
 * - `heartbeats`: probes prove nothing, so the node gets three heartbeat periods.
 * - `unreachable`: neither managers nor peers reach the machine.
 * - `answering`: the machine answers probes, so its containers probably still serve.
 * - `manySilent`: so many nodes are silent that the network is the likelier cause.
 * - `left`: the node announced that it leaves the cluster.
 */
export type Rule = 'heartbeats' | 'unreachable' | 'answering' | 'manySilent' | 'left';

export interface DownDeadline {
  readonly rule: Rule;
  /** When the node is down, unless the evidence changes first. */
  readonly downAtMs: number;
}

export interface NodeVerdict extends DownDeadline {
  /** When the node's silence was noticed, which is at least a moment after it began. */
  readonly silentAtMs: number;
}

/** The nodes that report on one node. */
interface Witnesses {
  readonly answering: NodeEvidence[];
  readonly silent: { readonly isManager: boolean; readonly sinceMs: number }[];
}

/**
 * Returns the verdict on each of `nodes`, which are all nodes that are not down yet.
 *
 * Reports are not trusted singly. Only two workers or a manager can shorten a node's grace period,
 * and only if the node then misses the extra heartbeats that it is asked for. A report that a node
 * answers extends its grace period to `limits.nodeGraceMs`, and no further.
 */
export function judgeNodes(
  nodes: readonly NodeEvidence[],
  nowMs: number,
): Map<NodeId, NodeVerdict> {
  const witnesses = witnessesOf(nodes.filter((node) => !isLate(node, nowMs)));
  const of = ({ nodeId }: NodeEvidence): Witnesses =>
    witnesses.get(nodeId) ?? { answering: [], silent: [] };
  // Half the time suffices here: nodes that fail together are reported a moment apart.
  const suspects = new Set(
    nodes.filter((node) => unreachableAtMs(node, of(node)) - limits.suspectGraceMs / 2 <= nowMs),
  );
  // The last report of a suspect may be out of date.
  const isAnswering = (node: NodeEvidence): boolean =>
    of(node).answering.some((witness) => !suspects.has(witness));
  const isSilent = (node: NodeEvidence): boolean =>
    !node.isLeaving && (isLate(node, nowMs) || (suspects.has(node) && !isAnswering(node)));
  const silentCount = nodes.filter(isSilent).length;
  const areManySilent = silentCount > 1 && silentCount * 3 > nodes.length;
  return new Map(
    nodes.map((node) => {
      // The longer wait stays when the others return, because nodes reconnect one by one.
      const isOneOfMany = node.rule === 'manySilent' || (areManySilent && isSilent(node));
      const { rule, downAtMs } = isOneOfMany
        ? { rule: 'manySilent' as const, downAtMs: longGraceEndMs(node) }
        : judgeAlone(node, of(node), isAnswering(node));
      const silentAtMs = Math.min(
        reportedSilentAtMs(node, of(node)),
        node.heardAtMs + node.periodMs + limits.suspectHeartbeatMs,
      );
      return [node.nodeId, { rule, downAtMs: Math.max(downAtMs, node.notBeforeMs), silentAtMs }];
    }),
  );
}

/** When the node has missed three heartbeats. */
export function graceEndMs(node: Pick<NodeEvidence, 'heardAtMs' | 'periodMs'>): number {
  return node.heardAtMs + node.periodMs * graceHeartbeats;
}

function judgeAlone(node: NodeEvidence, witnesses: Witnesses, isAnswering: boolean): DownDeadline {
  if (node.isLeaving) return { rule: 'left', downAtMs: node.heardAtMs + limits.suspectGraceMs };
  if (isAnswering) return { rule: 'answering', downAtMs: longGraceEndMs(node) };
  const verdict: DownDeadline =
    node.rule === 'answering' || node.rule === 'unreachable'
      ? judgeUnconfirmed(node, witnesses)
      : { rule: 'heartbeats', downAtMs: graceEndMs(node) };
  const downAtMs = unreachableAtMs(node, witnesses);
  const mayHurry = node.canBeAsked && node.periodMs === limits.heartbeatPeriodMs;
  return mayHurry && downAtMs <= verdict.downAtMs ? { rule: 'unreachable', downAtMs } : verdict;
}

/**
 * Judges a node that answered probes earlier, and for which no peer confirms that now. It keeps the
 * long grace period through a gap in the reports or a brief loss of probes.
 */
function judgeUnconfirmed(node: NodeEvidence, { silent }: Witnesses): DownDeadline {
  const doubtedAtMs = Math.min(...silent.map(({ sinceMs }) => sinceMs + limits.suspectGraceMs));
  if (doubtedAtMs <= graceEndMs(node)) return { rule: 'heartbeats', downAtMs: graceEndMs(node) };
  return { rule: 'answering', downAtMs: Math.min(longGraceEndMs(node), doubtedAtMs) };
}

/**
 * When the node will have ignored both its peers' probes and the request for extra heartbeats for
 * `limits.suspectGraceMs`. Infinity unless a manager or two workers report it as silent.
 */
function unreachableAtMs(node: NodeEvidence, witnesses: Witnesses): number {
  return reportedSilentAtMs(node, witnesses) + limits.suspectGraceMs;
}

function reportedSilentAtMs({ heardAtMs }: NodeEvidence, { silent }: Witnesses): number {
  const sorted = silent.toSorted((one, other) => one.sinceMs - other.sinceMs);
  const reportedAtMs = sorted.find(({ isManager }, index) => isManager || index > 0)?.sinceMs;
  const missedAtMs = heardAtMs + limits.suspectHeartbeatMs;
  return Math.max(reportedAtMs ?? Infinity, missedAtMs);
}

function longGraceEndMs(node: NodeEvidence): number {
  return Math.max(graceEndMs(node), node.heardAtMs + limits.nodeGraceMs);
}

function isLate({ heardAtMs, periodMs }: NodeEvidence, nowMs: number): boolean {
  return nowMs - heardAtMs >= periodMs * silentHeartbeats;
}

/** Groups the reports by the node that they are about. A node is no witness for itself. */
function witnessesOf(reporters: readonly NodeEvidence[]): Map<NodeId, Witnesses> {
  const all = new Map<NodeId, Witnesses>();
  const about = (nodeId: NodeId): Witnesses =>
    all.getOrInsertComputed(nodeId, () => ({ answering: [], silent: [] }));
  for (const reporter of reporters) {
    const { nodeId, isManager, answering, silentSinceMs } = reporter;
    for (const peerId of answering) if (peerId !== nodeId) about(peerId).answering.push(reporter);
    if (reporter.isLagging === true) continue;
    for (const [peerId, sinceMs] of silentSinceMs)
      if (peerId !== nodeId) about(peerId).silent.push({ isManager, sinceMs });
  }
  return all;
}
