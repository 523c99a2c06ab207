import type { ProblemSubject } from '../../../proto/http/problems.ts';
import type { RiskKind } from '../../../proto/http/risks.ts';
import type { Coverage } from '../../backups/rules/backup-coverage.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { volumeSubject } from '../problems/finding.ts';
import { isCopyName, volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';

/** Everything that risks are computed from. */
export interface RiskSources {
  readonly view: StoreView;
  /** Wall-clock time, not before the cluster time. */
  readonly nowMs: number;
  readonly volumes: readonly Coverage[];
}

/** A risk as a check reports it. Of several with the same kind and subject, the first counts. */
export interface RiskFinding {
  readonly kind: RiskKind;
  readonly subject: ProblemSubject;
  /** Distinguishes the subject from a later one with the same name. An acceptance holds for one instance. */
  readonly instance: string;
  readonly cause: string;
  readonly remedy: string;
}

export function aboutVolume(volume: VolumeRow): Pick<RiskFinding, 'subject' | 'instance'> {
  const { id, createdAtMs, home } = volume;
  // The copies of a volume share one risk.
  if (isCopyName(id)) return { subject: volumeSubject(volumeOfCopy(id)), instance: '' };
  return { subject: volumeSubject(id), instance: `${createdAtMs}/${home.lineage}` };
}
