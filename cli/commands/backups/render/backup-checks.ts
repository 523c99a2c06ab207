import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { shellQuote } from '../../../../common/pure/text/shell-quote.ts';
import type { VerifyResult } from '../../../../proto/http/backup-checks.ts';
import type { BackupStatus, ReplayInfo } from '../../../../proto/http/volume-backups.ts';
import { printableLines } from '../../../render/text.ts';
import { shortSnapshot, timeWithAge } from './volume-backups.ts';

/** The text of `volume verify`. */
export function renderVerified(
  { Snapshot, Node, Difference, Replay }: VerifyResult,
  nowMs: number,
): string {
  const lines = [
    `Snapshot ${shortSnapshot(Snapshot.ID)} from ${timeWithAge(Snapshot.Time, nowMs)} is intact: ${Node} restored ${humanBytes(Snapshot.Size)}, and all of it matches the snapshot's hashes.`,
    ...(Snapshot.Content === 'files' ? [differenceText(Difference)] : []),
    ...(Replay ? [replayText(Replay)] : []),
  ];
  return printableLines(lines);
}

function replayText({ Until, LastCommit }: ReplayInfo): string {
  return LastCommit === undefined
    ? `The database's log is intact up to ${Until}, and has no commit since the snapshot.`
    : `The database's log is intact up to ${Until}: it was replayed up to the commit of ${LastCommit}.`;
}

function differenceText(difference: VerifyResult['Difference']): string {
  if (difference === undefined) return 'The volume could not be read for a comparison.';
  const { Changed, Added, Removed } = difference;
  if (Changed + Added + Removed === 0) return 'The volume has the same content now.';
  return `Files of the volume since then: ${Changed} changed, ${Added} added, ${Removed} removed.`;
}

/** What `volume backup` adds to its error output, unless the new snapshot is verified and no other is damaged. */
export function renderBackupCheck(
  { Verification: verification, Unread }: Pick<BackupStatus, 'Verification' | 'Unread'>,
  name: string,
): string {
  if (verification === undefined) return '';
  const { State, Damage, Error: error } = verification;
  const whyPending =
    error === '' ? 'Shoal checks at most once an hour' : `the check failed (${error})`;
  const why =
    State === 'pending' ? whyPending : 'with --no-read-data, Shoal looks only for missing files';
  const lines = [
    ...(Damage === '' ? [] : [`WARNING: ${Damage}: see "shoal status"`]),
    ...(State === 'pending' || Unread === true
      ? [
          `The snapshot is not verified yet: ${why}. "shoal volume verify ${shellQuote(name)}" does it now.`,
        ]
      : []),
  ];
  return printableLines(lines);
}
