import { BackupLabel } from '../../../common/pure/labels.ts';
import { backupLabel } from '../../volumes/rules/backup-labels.ts';
import { postgresLoad } from '../../volumes/rules/dumps.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { databaseAt } from './backups.ts';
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
    const isKnown = databaseAt(view, one) === 'PostgreSQL';
    const how = labelRemedy(view, spec, {
      [BackupLabel.command]: isKnown ? postgresDump : 'COMMAND',
      [BackupLabel.load]: isKnown ? postgresLoad : 'LOAD',
      ...(backupLabel(spec, BackupLabel.mode) !== '' && { [BackupLabel.mode]: 'command' }),
    });
    return {
      kind: 'long-pause',
      ...aboutVolume(volume),
      cause: `the last backup of ${describeVolume(volume.id)} paused service ${spec.name} for ${Math.round(durationMs / 1000)} s${reason && ` (${reason})`}`,
      remedy: `a dump by ${BackupLabel.command} needs no pause: ${how}${isKnown ? '' : ' (COMMAND prints the dump, and LOAD reads it)'}`,
    };
  });
}
