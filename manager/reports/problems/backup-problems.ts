import { BackupLabel } from '../../../common/pure/labels/labels.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import {
  type BackupState,
  type BackupSuccess,
  type BackupChecks,
} from '../../../proto/gen/objects.ts';
import type { VolumeProblem } from '../../../proto/http/volume-problem.ts';
import { damageRemedy, describeDamage, targetArgument } from '../../backups/rules/backup-damage.ts';
import { backupSettingsOf } from '../../backups/rules/backup-labels.ts';
import { otherOwnerRemedy, ownedByOther } from '../../backups/rules/location-owner.ts';
import {
  sourceKey,
  backupRepository,
  backupSources,
  clusterTarget,
  storedBackups,
  type BackupSource,
} from '../../backups/rules/backups.ts';
import { isBound, needsHome } from '../../volumes/rules/mounts.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { servicesWithMounts, slotUsesOf, volumeRow } from '../../volumes/rules/users.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { errorWithOutput } from '../../backups/rules/command-output.ts';
import { logProblems } from './log-problems.ts';
import { lostBackup } from '../../backups/rules/lost-backup.ts';
import { backupCoverage, restoredBackup } from '../../backups/rules/backup-coverage.ts';
import { backedUpRows, copiedBy } from '../../backups/rules/node-copies.ts';

/** Fewer failures in a row may be an outage of the storage, or a lock. */
const failuresShown = 3;

type CheckFinding = Pick<VolumeProblem, 'Kind' | 'Message' | 'Remedy'>;

/** How long after its scheduled time a backup that has not ended is overdue. */
const overdueAfterMs = 3_600_000;
/** How long a failed backup without a schedule stays a problem. */
const failureShownMs = 86_400_000;

type BackupFinding = Pick<VolumeProblem, 'Kind' | 'Message'>;

/** Failed and overdue backups, and schedules that cannot work. `nowMs` is wall-clock time. */
export function backupProblems(view: StoreView, nowMs: number): readonly VolumeProblem[] {
  if (isRehearsal(view)) return [];
  const owner = backupRepository(view)?.spec.otherOwner ?? '';
  if (owner !== '') return [withOtherOwner(owner)];
  const sources = backupSources(view);
  const repository = backupRepository(view);
  let gone: ReadonlySet<string> | undefined;
  const isGone = (name: string): boolean => (gone ??= goneVolumes(view)).has(name);
  const ofVolumes = backedUpRows(view).flatMap((row) => {
    const { id, backups } = row;
    const own = sources.get(sourceKey(id)) ?? [];
    const about = { Volume: id, Services: namesOf(own) };
    if (repository === undefined)
      return own[0]?.schedule ? [{ ...about, ...withoutRepository(id) }] : [];
    const Remedy = `remove the cause, then run "shoal volume backup ${shellQuote(id)}"`;
    const findings = findingsOf(
      backups,
      describeVolume(id),
      nowMs,
      restoredBackup(view, row),
    ).filter(() => !isGone(id));
    return [...checkFindings(view, id), ...findings].map((finding) => ({
      ...about,
      Remedy,
      ...finding,
    }));
  });
  const ofCluster = findingsOf(repository?.backups, 'the cluster', nowMs).map((finding) => ({
    ...finding,
    Volume: '',
    Services: [],
    Remedy: repository?.spec.clusterSchedule
      ? 'see "shoal volume repository show", and remove the cause: Shoal tries again'
      : 'remove the cause, then run "shoal backup --now"',
  }));
  const ofServices = servicesWithMounts(view).flatMap((service) => withoutHome(view, service));
  const ofChecks = checkFindings(view, clusterTarget).map((finding) => ({
    ...finding,
    Volume: '',
    Services: [],
  }));
  return [
    ...ofVolumes,
    ...ofChecks,
    ...ofCluster,
    ...ofServices,
    ...onLostNodes(view),
    ...logProblems(view, nowMs),
  ];
}

/** No backup can succeed for lost data that no service uses. */
function goneVolumes(view: StoreView): ReadonlySet<string> {
  const lost = backupCoverage(view).filter(({ exclusion }) => exclusion === 'lost');
  return new Set(lost.map(({ volume }) => volume.id));
}

/** A node that is only down may return, so it counts once the volume's data was given up. */
function onLostNodes(view: StoreView): readonly VolumeProblem[] {
  const repository = backupRepository(view);
  return [...backedUpRows(view), ...(repository ? [repository] : [])].flatMap((row) => {
    const lost = lostBackup(view, row);
    const { seriesMs = 0, success } = row.backups ?? {};
    if (!lost || (!lost.isRemoved && seriesMs <= (success?.atMs ?? 0))) return [];
    const Volume = row === repository ? '' : row.id;
    const next = Volume
      ? `run "shoal volume backup ${shellQuote(Volume)}"`
      : 'let its schedule back up the cluster';
    return {
      Kind: 'backup-failed',
      Volume,
      Services: [],
      Message: `the repository with the last backup of ${Volume ? describeVolume(Volume) : 'the cluster'} is ${lost.place}`,
      Remedy: `choose storage outside the cluster with "shoal volume repository set LOCATION", then ${next}`,
    };
  });
}

function findingsOf(
  state: BackupState | undefined,
  what: string,
  nowMs: number,
  restored?: BackupSuccess,
): BackupFinding[] {
  if (state === undefined) return [];
  const { error, failures, failedAtMs, success = restored, dueAtMs, schedule } = state;
  const findings: BackupFinding[] = [];
  const endedAtMs = failures > 0 ? failedAtMs : (success?.atMs ?? 0);
  if (error !== '' && (schedule !== '' || nowMs - endedAtMs < failureShownMs)) {
    const outcome = failures > 0 ? 'failed' : 'is incomplete';
    findings.push({
      Kind: 'backup-failed',
      Message: `the backup of ${what} ${outcome}: ${errorWithOutput(state)}`,
    });
  }
  if (dueAtMs > 0 && nowMs - dueAtMs > overdueAfterMs) {
    const last = success ? `the last one is from ${timeText(success.atMs)}` : 'there is none yet';
    const Message = `the backup of ${what} is overdue since ${timeText(dueAtMs)}; ${last}`;
    findings.push({ Kind: 'backup-overdue', Message });
  }
  return findings;
}

function withOtherOwner(owner: string): VolumeProblem {
  const Message = ownedByOther(owner);
  return {
    Kind: 'backup-failed',
    Volume: '',
    Services: [],
    Message,
    Remedy: otherOwnerRemedy(owner),
  };
}

function withoutRepository(name: string): BackupFinding & Pick<VolumeProblem, 'Remedy'> {
  return {
    Kind: 'backup-failed',
    Message: `${describeVolume(name)} has a backup schedule, but the cluster has no backup repository`,
    Remedy: 'run "shoal volume repository set LOCATION"',
  };
}

function withoutHome(view: StoreView, service: ServiceRow): readonly VolumeProblem[] {
  const { spec } = service.current;
  if (!backupSettingsOf(spec)?.schedule || copiedBy(view, service).length > 0) return [];
  const uses = slotUsesOf(view, service).flatMap((slot) => slot.uses.filter(isBound));
  if (uses.some((use) => needsHome(use) || volumeRow(view, use.name) !== undefined)) return [];
  return [
    {
      Kind: 'backup-failed',
      Volume: '',
      Services: [spec.name],
      Message: `service ${spec.name} has a backup schedule, but writes to no local volume, so nothing is backed up`,
      Remedy: `mount a named volume, or remove the label ${BackupLabel.schedule}`,
    },
  ];
}

function namesOf(sources: readonly BackupSource[]): readonly string[] {
  return sources.map(({ service }) => service.current.spec.name).toSorted();
}

function timeText(atMs: number): string {
  return formatRfc3339(atMs).replace(/\.\d+/, '');
}

/** Damage in the backups of a volume or of the cluster, and checks that keep failing. */
function checkFindings(view: StoreView, target: string): readonly CheckFinding[] {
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
