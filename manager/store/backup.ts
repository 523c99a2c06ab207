import { ShoalError } from '../../common/pure/errors.ts';
import { formatRfc3339, parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { readUtf8 } from '../../common/pure/text/utf8.ts';
import type { StoreView } from './view.ts';

/** Version of the backup format (docs/reference/restore.md): a line with this version, a line of JSON, then a snapshot of the store. */
const backupFormat = 1;

const lineFeed = 10;
const headBytesMax = 4096;

/** A backup after decryption, split into its parts. */
export interface Backup {
  /** Wall-clock time at which the manager took the backup. */
  readonly takenAtMs: number;
  readonly snapshot: Uint8Array;
}

/** The two lines that precede the snapshot of `view`. */
export function encodeBackupHead(view: StoreView, takenAtMs: number): Uint8Array {
  const summary = {
    takenAt: formatRfc3339(takenAtMs),
    cluster: view.clusterId(),
    revision: view.revision,
  };
  return new TextEncoder().encode(`shoal-backup ${backupFormat}\n${JSON.stringify(summary)}\n`);
}

/** Splits a backup. `SnapshotInstaller` verifies the snapshot. @throws ShoalError `invalidArgument` */
export function parseBackup(bytes: Uint8Array): Backup {
  const head = bytes.subarray(0, headBytesMax);
  const versionEnd = head.indexOf(lineFeed);
  const version = /^shoal-backup ([1-9]\d{0,8})$/.exec(lineOf(head, 0, versionEnd))?.[1];
  if (version === undefined)
    throw new ShoalError('invalidArgument', 'the file is not a backup of Shoal');
  if (Number(version) > backupFormat) throw backupTooNew(`format ${version}`);
  const summaryEnd = head.indexOf(lineFeed, versionEnd + 1);
  const takenAt = /"takenAt":"([^"]+)"/.exec(lineOf(head, versionEnd + 1, summaryEnd))?.[1];
  const takenAtMs = parseRfc3339(takenAt ?? '');
  if (takenAtMs === undefined) throw backupDamaged('its summary cannot be read');
  return { takenAtMs, snapshot: bytes.subarray(summaryEnd + 1) };
}

/** Returns the error for a backup from a newer version; `what` names the unreadable part. */
export function backupTooNew(what: string): ShoalError {
  return new ShoalError(
    'invalidArgument',
    `the backup was made by a newer version of Shoal (${what}): upgrade this node`,
  );
}

export function backupDamaged(reason: string): ShoalError {
  return new ShoalError('invalidArgument', `the backup is truncated or damaged: ${reason}`);
}

/** Decodes one header line. Returns an empty string if it is unterminated or not UTF-8. */
function lineOf(bytes: Uint8Array, start: number, end: number): string {
  return end === -1 ? '' : (readUtf8(bytes.subarray(start, end)) ?? '');
}
