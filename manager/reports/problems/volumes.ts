import { Table } from '../../../proto/gen/objects.ts';
import { comebackRemedy } from './comeback.ts';
import type { ProblemSubject } from '../../../proto/http/problems.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import type { StoreView } from '../../store/view.ts';
import { clusterSubject, serviceSubject, type Finding, type ProblemSources } from './finding.ts';
import { volumeProblems } from './volume-problems.ts';
import { backedUpRow } from '../../backups/rules/node-copies.ts';

/** The problems of volumes and backups, as findings. */
export function volumeFindings({ view, nowMs }: ProblemSources): readonly Finding[] {
  return volumeProblems(view, nowMs).map((problem) => {
    const { Kind, Volume, Services, Message, Remedy } = problem;
    const comeback = Kind === 'home-unavailable' && comebackRemedy(view, Volume, nowMs);
    return {
      kind: isOfBackups(Kind) ? Kind : `volume-${Kind}`,
      subject: subjectOf(view, problem),
      cause: Message,
      remedy: comeback || Remedy,
      sinceMs: startOf(view, problem),
      isUnused: Kind === 'home-unavailable' && Services.length === 0,
    };
  });
}

function isOfBackups(kind: string): kind is `backup-${string}` {
  return kind.startsWith('backup-');
}

function subjectOf(view: StoreView, { Volume, Services }: VolumeProblem): ProblemSubject {
  if (Volume !== '') return { Type: 'volume', ID: Volume, Name: Volume };
  const [service] = Services.flatMap((name) => view.named(Table.services, name));
  return service === undefined ? clusterSubject : serviceSubject(service);
}

function startOf(view: StoreView, { Kind, Volume }: VolumeProblem): number | undefined {
  const row = backedUpRow(view, Volume);
  if (row === undefined) return undefined;
  const starts: Partial<Record<VolumeProblem['Kind'], number | undefined>> = {
    'home-unavailable': homeNode(view, row)?.updatedAtMs,
    vanished: row.home.vanishedAtMs || undefined,
    'operation-failed': row.operation?.endedAtMs,
    'backup-damaged': row.backups?.checks?.damagedSinceMs,
    'backup-failed': row.backups?.failedAtMs || undefined,
    'backup-overdue': row.backups?.dueAtMs,
  };
  return starts[Kind];
}
