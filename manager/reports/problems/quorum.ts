import { NodeState } from '../../../proto/gen/objects.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { nodeRefOf, nodeList } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import { awaitReturn, bringBack } from '../../volumes/rules/copies.ts';
import { clusterSubject, type Finding, type ProblemSources } from './finding.ts';
import { isConnecting } from './nodes.ts';
import { healthOf } from '../../lifecycle/node-health.ts';

/** The managers that do not answer this one's calls are `slow` if they still send Raft messages, and otherwise `lost`. */
type Managers = Readonly<Record<'all' | 'slow' | 'lost', readonly NodeRow[]>>;

/** A missing leader, and managers that are slow or cannot be reached. */
export function quorumFindings(sources: ProblemSources): readonly Finding[] {
  const { view, nowMs, hasLeader, isReachable, consensus } = sources;
  const isFailedJoin = ({ status, lifecycle }: NodeRow): boolean =>
    status.description === undefined && consensus?.voters.includes(lifecycle.raftId) === false;
  const all = view
    .nodes()
    .filter((node) => node.lifecycle.role === NodeRole.manager && !isFailedJoin(node));
  // Any change of a node's row renews `isConnecting`, but a voter has connected before.
  const isJoining = (node: NodeRow): boolean =>
    hasLeader && isConnecting(node, nowMs) && !consensus?.voters.includes(node.lifecycle.raftId);
  const { slow = [], lost = [] } = Object.groupBy(
    all.filter((node) => !isReachable(node) && !isJoining(node)),
    ({ lifecycle }) => (consensus?.heard.includes(lifecycle.raftId) === true ? 'slow' : 'lost'),
  );
  const managers = { all, slow, lost };
  return hasLeader ? atRisk(managers, sources) : [noLeader(managers, sources)];
}

function noLeader({ all, lost }: Managers, { consensus }: ProblemSources): Finding {
  const about = { kind: 'no-leader', subject: clusterSubject } as const;
  const what =
    consensus?.knowsLeader === true
      ? 'no leader has confirmed the state of this manager in time, so this list may be out of date'
      : 'the cluster has no leader, so it accepts no changes and this list may be out of date';
  const why = lost.length === 0 ? '' : `: this manager cannot reach ${nodeList(lost)}`;
  const voters = all.filter(
    ({ lifecycle }) => consensus?.voters.includes(lifecycle.raftId) ?? true,
  );
  const answering = voters.filter((node) => !lost.includes(node)).length;
  if (answering * 2 <= voters.length) {
    const remedy =
      'bring back a majority of the managers, or, if they are lost for good, run "shoal init --force-new-cluster" on one that remains';
    return { ...about, cause: `${what}${why}`, remedy };
  }
  const writeMs = consensus?.writeMs ?? 0;
  const disk =
    writeMs === 0 ? '' : `. The last durable write here took at least ${writeMs / 1000} s`;
  return {
    ...about,
    cause: `${what}${why}. ${answering} of ${voters.length} managers answer, which is a majority: they are slow, or cannot exchange Raft messages${disk}`,
    remedy:
      "check the managers' disks and CPU load, and that their Raft port (2378 by default) is open between them. The cluster then continues by itself",
  };
}

function atRisk({ all, slow, lost }: Managers, { view }: ProblemSources): readonly Finding[] {
  const nodeIds = [...lost, ...slow].map(({ id }) => id);
  const about = { kind: 'quorum-at-risk', subject: clusterSubject, nodeIds } as const;
  if (lost.length === 0) {
    if (slow.length === 0) return [];
    const cause = `${slow.length} of ${all.length} managers are running, but do not answer calls in time (${nodeList(slow)})`;
    const remedy = `check the CPU load, the disk and the cluster port (2377 by default) of ${nodeList(slow)}`;
    return [{ ...about, cause, remedy }];
  }
  const names = nodeList(lost);
  const spare = Math.floor((all.length - 1) / 2) - lost.length;
  const risk = spare > 0 ? `can lose ${spare} more` : 'loses its quorum if another one fails';
  const also = slow.length === 0 ? '' : `. Running, but slow to answer: ${nodeList(slow)}`;
  return [
    {
      ...about,
      cause: `${lost.length} of ${all.length} managers cannot be reached (${names}), and the cluster ${risk}${also}`,
      remedy: lost.every((node) => healthOf(node) === 'suspect')
        ? awaitReturn(names)
        : `${bringBack(names)}, or replace a lost machine with "shoal cluster rm ${nodeRefOf(view, lost[0]?.id)}" and "shoal cluster up NEW-HOST"`,
      sinceMs: lost.find(({ status }) => status.state === NodeState.nodeDown)?.updatedAtMs,
    },
  ];
}
