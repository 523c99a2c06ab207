// Volumes with a home, and the cluster's state, that no backup would bring back.
import { BackupLabel } from '../../../common/pure/labels/labels.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { BackupState, BackupSuccess } from '../../../proto/gen/objects.ts';
import {
  exclusions,
  restoredBackup,
  successAtLocation,
  type Coverage,
} from '../../backups/rules/backup-coverage.ts';
import { lacksFiles } from '../../backups/rules/backup-method.ts';
import { backupRepository } from '../../backups/rules/backups.ts';
import { copyOn, homeName, homeNode } from '../../volumes/rules/copies.ts';
import { describeVolume, isHostPath } from '../../volumes/rules/policy.ts';
import { holdsData } from '../../volumes/rules/vanished.ts';
import { clusterSubject } from '../problems/finding.ts';
import { isRehearsal } from '../../store/cluster-restore.ts';
import type { StoreView } from '../../store/view.ts';
import { aboutVolume, type RiskFinding, type RiskSources } from './finding.ts';
import { labelRemedy, nightly, scheduleRemedy } from './remedies.ts';
import { lostBackup } from '../../backups/rules/lost-backup.ts';

/** A backup that is this late no longer counts. */
const lateMs = 86_400_000;

export function volumeBackupRisks(sources: RiskSources): readonly RiskFinding[] {
  const { view } = sources;
  const volumes = sources.volumes.filter((one) => needsBackup(view, one));
  return volumes.flatMap((one) => {
    const { volume, schedule, exclusion, services } = one;
    const facts = [databaseAt(view, one), services.length === 0 ? 'unused' : ''].filter(Boolean);
    const what = `${describeVolume(volume.id)}${facts.length > 0 ? ` (${facts.join(', ')})` : ''} on ${homeName(view, volume)}`;
    const about = { kind: 'volume-no-backup', ...aboutVolume(volume) } as const;
    const lack =
      lacksFiles(view, volume, one) && !isRehearsal(view)
        ? `has no current backup of its files: its last snapshot holds only the output of ${BackupLabel.command}`
        : lackOf(sources, volume.backups, schedule, restoredBackup(view, volume));
    if (lack === undefined) return [];
    const why = exclusion && isLeftOut(one) ? ` (${exclusions[exclusion]})` : '';
    const lost = lostBackup(view, volume);
    const where = lost ? `; the last backup is ${lost.place}` : '';
    return { ...about, cause: `${what} ${lack}${why}${where}`, remedy: volumeRemedy(view, one) };
  });
}

export function clusterBackupRisks(sources: RiskSources): readonly RiskFinding[] {
  const { spec, backups } = backupRepository(sources.view) ?? {};
  const lack = lackOf(sources, backups, spec?.clusterSchedule ?? '');
  if (lack === undefined) return [];
  let remedy = scheduleRemedy(sources.view);
  if (spec?.clusterSchedule)
    remedy = 'wait for the next attempt: "shoal volume repository show" has its result';
  else if (spec?.defaultSchedule)
    remedy = `run "shoal volume repository set --cluster-schedule ${shellQuote(spec.defaultSchedule)}"`;
  const cause = `the cluster's state (services, secrets, certificates) ${lack}`;
  return [{ kind: 'cluster-no-backup', subject: clusterSubject, instance: '', cause, remedy }];
}

/** The known database that the home's copy holds, or no text. */
function databaseAt(view: StoreView, { volume }: Coverage): string {
  return copyOn(homeNode(view, volume), volume.id)?.database ?? '';
}

/** True for a volume with data that its user would miss. */
export function needsBackup(view: StoreView, { volume, exclusion, services }: Coverage): boolean {
  const { id, home } = volume;
  if (exclusion && ['system', 'disposable', 'repository', 'lost', 'copy'].includes(exclusion))
    return false;
  if (home.vanishedAtMs > 0 || (isHostPath(id) && services.length === 0)) return false;
  return home.hadData || holdsData(copyOn(homeNode(view, volume), id));
}

/** True when only a schedule of its service would back the volume up. */
function isLeftOut({ isOwn, exclusion }: Coverage): boolean {
  return !isOwn && (exclusion === 'optedOut' || exclusion === 'notWritten');
}

/** The predicate of a sentence that says what is missing; undefined if the backups work, and in a rehearsal, which can take none. */
function lackOf(
  { view, nowMs }: RiskSources,
  state: BackupState | undefined,
  schedule: string,
  restored?: BackupSuccess,
): string | undefined {
  if (isRehearsal(view)) return undefined;
  const { seriesMs = 0, dueAtMs = 0, failures = 0, success } = state ?? {};
  const last = successAtLocation(view, state) ?? restored;
  if (last === undefined) {
    if (success !== undefined) return 'has no backup at the present location';
    if (failures > 0) return 'has no backup: every attempt has failed';
    return schedule && backupRepository(view) ? 'has no backup yet' : 'has no backup';
  }
  if (last.atMs < seriesMs) return 'has had no backup since its data was replaced';
  const day = formatRfc3339(last.atMs).slice(0, 10);
  // A log that is shipped asks for its own snapshots, and has its own problem.
  if (schedule === '' && state?.log?.sinceMs) return undefined;
  if (schedule === '') return `has no backup schedule, and its last snapshot is from ${day}`;
  return dueAtMs > 0 && nowMs - dueAtMs > lateMs ? `has had no backup since ${day}` : undefined;
}

function volumeRemedy(view: StoreView, coverage: Coverage): string {
  const {
    volume,
    schedule,
    services: [service],
  } = coverage;
  const repository = backupRepository(view);
  if (repository === undefined) return scheduleRemedy(view);
  const { defaultSchedule } = repository.spec;
  const name = volume.id;
  if (!isLeftOut(coverage))
    return schedule || defaultSchedule
      ? `run "shoal volume backup ${shellQuote(name)}"`
      : scheduleRemedy(view);
  if (service === undefined)
    return `if you no longer need it, run "shoal volume rm ${shellQuote(name)}"`;
  return labelRemedy(view, service.current.spec, {
    [BackupLabel.schedule]: defaultSchedule || nightly,
  });
}
