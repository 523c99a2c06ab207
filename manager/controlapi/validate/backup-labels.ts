import { BackupLabel, dumpPathsLabel } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import {
  backupLabel,
  backupSettingsOf,
  parseBackupMode,
} from '../../backups/rules/backup-labels.ts';
import { declaredDumpPaths } from '../../backups/rules/dump-scope.ts';
import { parseRetention } from '../../backups/rules/retention.ts';
import { patternProblem, refuse, type CronContext } from './cron.ts';

const commandLengthMax = 8192;

/**
 * Validates the `shoal.backup.*` labels that are in effect.
 *
 * @throws ShoalError `invalidSpec {field}` with a message that names the label
 */
export function checkBackupLabels(spec: ServiceSpec, context: Omit<CronContext, 'current'>): void {
  const settings = backupSettingsOf(spec);
  if (settings === undefined) return;
  const { schedule, mode, command } = settings;
  const problem = schedule === '' ? undefined : patternProblem(schedule, context);
  if (problem !== undefined) refuse(spec, BackupLabel.schedule, problem);
  if (parseRetention(backupLabel(spec, BackupLabel.keep)) === undefined)
    refuse(spec, BackupLabel.keep);
  if (parseBackupMode(backupLabel(spec, BackupLabel.mode) || mode) === undefined)
    refuse(spec, BackupLabel.mode);
  if (mode === 'command' && command === '')
    refuse(spec, BackupLabel.mode, `needs the label ${BackupLabel.command}`);
  if (declaredDumpPaths(spec)?.some((path) => !path.startsWith('/'))) refuse(spec, dumpPathsLabel);
  for (const label of [BackupLabel.command, BackupLabel.load]) {
    const text = backupLabel(spec, label);
    if (text.length > commandLengthMax || text.includes('\0'))
      refuse(spec, label, `must be at most ${commandLengthMax} characters, without a NUL`);
  }
}
