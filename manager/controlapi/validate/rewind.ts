import { ShoalError } from '../../../common/pure/errors.ts';
import { BackupLabel, rewindLabel } from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { backupSettingsOf, optsOut } from '../../backups/rules/backup-labels.ts';
import { rewindWindowMs } from '../../backups/rules/rewind.ts';
import { refuse } from './cron.ts';

const off = '(?:off?|false|no?|0)';
const uselessSetting = new RegExp(
  `\\b(?:(?:fsync|full[_-]page[_-]writes)=${off}|wal[_-]level=minimal)\\b`,
  'i',
);
/** With a replication slot, PostgreSQL does not start under these. */
const slotlessSetting = /\b(?:wal[_-]level=minimal|max[_-]replication[_-]slots=0)\b/i;

/**
 * Refuses what would make the log of `shoal.backup.rewind` useless. The node finds the same settings in a configuration file.
 * @throws ShoalError `invalidSpec {field}`, `permissionDenied`
 */
export function checkRewind(
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
  isAdmin: boolean,
): void {
  const windowMs = rewindWindowMs(spec);
  const formerMs = rewindWindowMs(before) ?? 0;
  const { command = [], args = [], env = [] } = spec.task?.container ?? {};
  const flags = [...command, ...args].join(' ');
  const slotless = slotlessSetting.exec(flags)?.[0];
  if (slotless && (windowMs || formerMs))
    refuse(
      spec,
      rewindLabel,
      `keeps PostgreSQL from starting with ${slotless}: first deploy without both`,
    );
  if (windowMs === undefined) refuse(spec, rewindLabel);
  if (windowMs < formerMs && !isAdmin)
    throw new ShoalError(
      'permissionDenied',
      `lowering or removing ${rewindLabel} needs the admin role, because it removes backups`,
    );
  if (windowMs === 0) return;
  const setting = uselessSetting.exec(flags)?.[0];
  if (setting) refuse(spec, rewindLabel, `cannot restore a server that runs with ${setting}`);
  if (env.some((one) => /^POSTGRES_INITDB_WALDIR=./.test(one)))
    refuse(
      spec,
      rewindLabel,
      'needs the log in the data directory, without POSTGRES_INITDB_WALDIR',
    );
  if (optsOut(spec))
    refuse(spec, rewindLabel, `needs backups, which ${BackupLabel.schedule}=none turns off`);
  if (backupSettingsOf(spec)?.mode !== 'pause')
    refuse(
      spec,
      rewindLabel,
      `needs backups of the files: remove ${BackupLabel.command} and ${BackupLabel.mode}`,
    );
}
