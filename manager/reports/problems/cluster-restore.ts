import { unloadedDump, unloadedDumps } from '../../backups/rules/dumps.ts';
import { restoreProgress } from '../../backups/cluster-restore/rules/restore-progress.ts';
import {
  clusterRestore,
  isFormerNode,
  isHeldByRestore,
  isRestoring,
} from '../../store/cluster-restore.ts';
import { lostImage } from '../../images/rules/lost-image.ts';
import type { StoreView } from '../../store/view.ts';
import { clusterSubject, serviceSubject, type Finding, type ProblemSources } from './finding.ts';

/** A restore that has not ended. What it could not bring back remains a problem of that volume or service. */
export function restoreFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  const restore = clusterRestore(view);
  if (restore === undefined || !isRestoring(view))
    return [...dumpFindings(view), ...imageFindings(view)];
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

/** Services may wait for a dump after the restore has ended. */
function dumpFindings(view: StoreView): readonly Finding[] {
  return unloadedDumps(view).map((entry) => {
    const { name } = entry;
    const { reason: cause, remedy } = unloadedDump(entry);
    return {
      kind: 'restore-unfinished',
      subject: { Type: 'volume', ID: name, Name: name },
      cause,
      remedy,
    };
  });
}

function imageFindings(view: StoreView): readonly Finding[] {
  return view.services().flatMap((service): readonly Finding[] => {
    const { spec } = service.current;
    const image = lostImage(view, spec);
    if (image === undefined) return [];
    const cause = `${spec.name} waits for image ${image}, which the restore did not bring back`;
    const remedy = `run "shoal deploy" in its project, or "shoal push ${image}" and "shoal service update --image ${image} ${spec.name}"`;
    return [{ kind: 'restore-unfinished', subject: serviceSubject(service), cause, remedy }];
  });
}

/** True for a lost node or a waiting service, which the restore will deal with. Their usual remedies would do harm. */
export function isLeftToRestore({ view }: ProblemSources, { subject }: Finding): boolean {
  if (subject.Type === 'node') return isFormerNode(view, subject.ID);
  return subject.Type === 'service' && isHeldByRestore(view, subject.ID);
}
