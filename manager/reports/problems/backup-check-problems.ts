import type { BackupChecks } from '../../../proto/gen/objects.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import { damageRemedy, describeDamage, targetArgument } from '../../backups/rules/backup-damage.ts';
import { backupRepository, clusterTarget, storedBackups } from '../../backups/rules/backups.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import type { StoreView } from '../../store/view.ts';

/** Fewer failures in a row may be an outage of the storage, or a lock. */
const failuresShown = 3;

type CheckFinding = Pick<VolumeProblem, 'Kind' | 'Message' | 'Remedy'>;

/** Damage in the backups of a volume or of the cluster, and checks that keep failing. */
export function checkFindings(view: StoreView, target: string): readonly CheckFinding[] {
  const checks: BackupChecks | undefined = storedBackups(view, target)?.state.checks;
  if (checks === undefined) return [];
  const what = target === clusterTarget ? 'the cluster' : describeVolume(target);
  const findings: CheckFinding[] = [];
  const damage = describeDamage(checks);
  if (damage !== '')
    findings.push({
      Kind: 'backup-damaged',
      Message: `the backups of ${what} are damaged: ${damage}`,
      Remedy: damageRemedy(checks, target),
    });
  const reads = backupRepository(view)?.spec.skipsReading !== true;
  const failure = [checks.failure, reads ? checks.readFailure : undefined].find(
    (each) => each !== undefined && each.count >= failuresShown,
  );
  if (failure !== undefined)
    findings.push({
      Kind: 'backup-unverified',
      Message: `the checks of the backups of ${what} keep failing: ${failure.error}`,
      Remedy: `remove the cause: Shoal tries again, and "shoal volume verify ${targetArgument(target)}" checks now`,
    });
  return findings;
}
