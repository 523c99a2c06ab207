import { formerHeartbeatLabel } from '../../../common/pure/cluster/cluster-lock.ts';
import { asId } from '../../../common/pure/ids.ts';
import { groupProblems } from '../../../proto/http/problem-groups.ts';
import type { Problem } from '../../../proto/http/problems.ts';
import { liveClusterLock } from '../../specs/nodes/reboot.ts';
import { clusterSubject, nodeSubject, type Finding, type ProblemSources } from './finding.ts';

/** The node that a live `cluster reboot` or `upgrade` works on. Without a leader, nothing goes to plan. */
export function maintenanceFindings({ view, nowMs, hasLeader }: ProblemSources): Finding[] {
  const lock = liveClusterLock(view, nowMs);
  if (!hasLeader || lock === undefined) return [];
  const { verb, holder, node: id = '' } = Object.fromEntries(lock.spec.labels);
  const node = view.node(asId<'node'>(id));
  if (node === undefined || verb === 'rm') return [];
  const subject = nodeSubject(node);
  const cause = `${holder} is working on node ${subject.Name}`;
  return [{ kind: 'maintenance', subject, cause, remedy: '', sinceMs: lock.createdAtMs }];
}

/** A killed `cluster upgrade` leaves the longer heartbeat period behind. */
export function killedUpgradeFindings({ view, nowMs }: ProblemSources): Finding[] {
  if (view.cluster()?.spec.labels.has(formerHeartbeatLabel) !== true) return [];
  if (liveClusterLock(view, nowMs)?.spec.labels.get('verb') === 'upgrade') return [];
  const cause =
    '"shoal cluster upgrade" ended before it reset the heartbeat period, so failovers may take two minutes';
  const remedy = 'run "shoal cluster upgrade" again';
  return [{ kind: 'command-unfinished', subject: clusterSubject, cause, remedy }];
}

/** Marks the maintenance and its effects, which need no remedy. Maintenance without effects is not listed. */
export function withMaintenance(problems: readonly Problem[]): Problem[] {
  const group = groupProblems(problems).find(({ cause }) => cause.Kind === 'maintenance');
  if (!group?.effects.length) return problems.filter((one) => one !== group?.cause);
  const planned = new Set([group.cause, ...group.effects]);
  return problems.map((one) =>
    planned.has(one) ? { ...one, Maintenance: true, Remedy: '' } : one,
  );
}
