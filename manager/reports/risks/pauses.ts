import { BackupLabel, dumpPathsLabel } from '../../../common/pure/labels/labels.ts';
import { PauseMethod } from '../../../proto/gen/objects.ts';
import { backupLabel } from '../../backups/rules/backup-labels.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import type { Coverage } from '../../backups/rules/backup-coverage.ts';
import { dataDirectoryOf } from '../../backups/rules/dump-scope.ts';
import { slotsBoundTo } from '../../volumes/rules/users.ts';
import type { StoreView } from '../../store/view.ts';
import { aboutVolume, type RiskFinding, type RiskSources } from './finding.ts';
import { labelRemedy } from './remedies.ts';

/** Clients and health checks commonly time out after this long. */
const longPauseMs = 5000;
const postgresDump = `pg_dumpall -U \${POSTGRES_USER:-postgres}`;

/** Volumes whose next backup will probably freeze a service for long, because the last one did. */
export function pauseRisks({ view, volumes }: RiskSources): readonly RiskFinding[] {
  return volumes.flatMap((one) => {
    const { volume, mode, services } = one;
    const { durationMs = 0, reason = '' } = volume.backups?.success?.pause ?? {};
    const spec = services[0]?.current.spec;
    if (durationMs < longPauseMs || mode !== 'pause' || spec === undefined) return [];
    return {
      kind: 'long-pause',
      ...aboutVolume(volume),
      cause: `the last backup of ${describeVolume(volume.id)} paused service ${spec.name} for ${Math.round(durationMs / 1000)} s${reason && ` (${reason})`}`,
      remedy: dumpRemedy(view, one) ?? filesRemedy(one),
    };
  });
}

/** Undefined unless a dump can replace all files of the volume. */
function dumpRemedy(view: StoreView, { volume, source }: Coverage): string | undefined {
  for (const slot of source ? [source] : slotsBoundTo(view, volume.id)) {
    const directory = dataDirectoryOf(view, slot);
    if (directory?.name !== volume.id) continue;
    const { spec } = slot.service.current;
    const replaces = { [dumpPathsLabel]: directory.path };
    if (source?.mode === 'command')
      return `if ${BackupLabel.command} dumps this ${directory.database} database, its files need no backup: ${labelRemedy(view, spec, replaces)}`;
    const isKnown = directory.database === 'PostgreSQL';
    const how = labelRemedy(view, spec, {
      [BackupLabel.command]: isKnown ? postgresDump : 'COMMAND',
      ...(isKnown ? {} : { [BackupLabel.load]: 'LOAD' }),
      ...(!isKnown && replaces),
      ...(backupLabel(spec, BackupLabel.mode) !== '' && { [BackupLabel.mode]: 'command' }),
    });
    return `a dump by ${BackupLabel.command} needs no pause: ${how}${isKnown ? '' : ' (COMMAND prints the dump, and LOAD reads it)'}`;
  }
  return undefined;
}

function filesRemedy({ volume }: Coverage): string {
  const clones = volume.backups?.success?.pause?.method === PauseMethod.pauseClone;
  const faster = clones
    ? ''
    : 'keep the data on XFS or Btrfs, where the pause only clones the files; or ';
  return `${faster}schedule the backup for a quiet hour, and accept this risk`;
}
