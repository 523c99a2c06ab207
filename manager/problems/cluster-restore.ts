import { restoreProgress } from '../releases/restore-progress.ts';
import {
  clusterRestore,
  isFormerNode,
  isHeldByRestore,
  isRestoring,
} from '../store/cluster-restore.ts';
import { clusterSubject, type Finding, type ProblemSources } from './finding.ts';

/** A restore that has not ended. What it could not bring back remains a problem of that volume or service. */
export function restoreFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  const restore = clusterRestore(view);
  if (restore === undefined || !isRestoring(view)) return [];
  const { Steps } = restoreProgress({ view, restore, nowMs });
  const step = Steps.find(({ State }) => State === 'working');
  return [
    {
      kind: 'restore-unfinished',
      subject: clusterSubject,
      cause: `the restore of the cluster has not finished${step ? ` (${step.Name}: ${step.Detail})` : ''}`,
      remedy: 'run the same "shoal restore --from LOCATION" again to watch it',
      sinceMs: restore.startedAtMs,
    },
  ];
}

/** True for a lost node or a waiting service, which the restore will deal with. Their usual remedies would do harm. */
export function isLeftToRestore({ view }: ProblemSources, { subject }: Finding): boolean {
  if (subject.Type === 'node') return isFormerNode(view, subject.ID);
  return subject.Type === 'service' && isHeldByRestore(view, subject.ID);
}
