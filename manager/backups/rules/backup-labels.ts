import {
  BackupLabel,
  dumpPathsLabel,
  isAllowedWord,
  rewindLabel,
} from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { cleanPattern } from '../../specs/services/cron-labels.ts';
import { parseRetention, type Retention } from './retention.ts';

export type BackupMode = 'pause' | 'stop' | 'command';

/** The `shoal.backup.*` labels of a service that are in effect, with defaults. */
export interface BackupSettings {
  /** A cron pattern in UTC, or empty. */
  readonly schedule: string;
  readonly keep: Retention;
  readonly mode: BackupMode;
  readonly command: string;
}

/** The value of a backup label that is in effect; empty if there is none. */
export function backupLabel(spec: ServiceSpec | undefined, label: string): string {
  return spec?.volumes?.labels.get(label) ?? '';
}

/** Reads the labels, which the API has validated. Undefined for a service without any. */
export function backupSettingsOf(spec: ServiceSpec): BackupSettings | undefined {
  if (
    [...Object.values(BackupLabel), dumpPathsLabel, rewindLabel].every(
      (label) => backupLabel(spec, label) === '',
    )
  )
    return undefined;
  const command = backupLabel(spec, BackupLabel.command);
  return {
    schedule: optsOut(spec) ? '' : cleanPattern(backupLabel(spec, BackupLabel.schedule)),
    keep: parseRetention(backupLabel(spec, BackupLabel.keep)) ?? 'all',
    mode: parseBackupMode(backupLabel(spec, BackupLabel.mode)) ?? (command ? 'command' : 'pause'),
    command,
  };
}

/** True when the service declines the repository's default schedule. */
export function optsOut(spec: ServiceSpec): boolean {
  return backupLabel(spec, BackupLabel.schedule).trim().toLowerCase() === 'none';
}

export function parseBackupMode(value: string): BackupMode | undefined {
  const word = value.toLowerCase();
  return isAllowedWord(BackupLabel.mode, word) ? (word as BackupMode) : undefined;
}
