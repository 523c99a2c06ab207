import { unsavedAdvice } from '../../../common/pure/volumes/data-advice.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { aboutVolume, type RiskFinding, type RiskSources } from './finding.ts';

export function unsavedRisks({ volumes }: RiskSources): readonly RiskFinding[] {
  return volumes.flatMap(({ volume }) => {
    const why = volume.backups?.success?.unsaved;
    if (!why) return [];
    return {
      kind: 'backup-unsaved',
      ...aboutVolume(volume),
      cause: `in the last backup, ${unsavedAdvice(describeVolume(volume.id), why)}`,
      remedy: 'remove that cause, or have the server save more often and accept this risk',
    };
  });
}
