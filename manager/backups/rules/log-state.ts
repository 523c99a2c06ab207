// What the cluster stores of a database's log, and when the log needs a new base.
import type { LogShipping } from '../../../proto/gen/backups.ts';
import { newLogState, type BackupState, type LogState } from '../../../proto/gen/objects.ts';
import { storedText } from './backups.ts';

/** A log that is this far behind is a problem. */
export const behindMs = 300_000;
/** The stored end of the log moves in steps of this size. */
const storeMs = 60_000;
/** A restore replays at most the log of this time. */
const baseAgeMs = 86_400_000;
/** A backup that was asked for as a base has not become one, and another follows after this time. */
const baseRetryMs = 60_000;

/** After data was replaced by an empty or older copy, the user may be about to restore the newest snapshot. */
const replacedMs = 600_000;

/** Undefined if the state needs no change. */
export function afterReport(
  state: BackupState,
  report: LogShipping,
  nowMs: number,
): BackupState | undefined {
  const old = state.log ?? newLogState();
  const { chain, position, untilMs } = report.chain === '' ? old : report;
  const { success } = state;
  const hasBase = chain !== '' && success?.chain === chain;
  const sinceMs = (chain === old.chain && old.sinceMs) || (hasBase ? success.atMs : 0);
  const log = { chain, position, untilMs, sinceMs, problem: problemOf(old, report) };
  const ageMs = nowMs - Math.max(success?.atMs ?? 0, state.failedAtMs);
  const isNew = chain !== old.chain;
  const isReplaced = state.seriesMs > (success?.atMs ?? 0) && nowMs < state.seriesMs + replacedMs;
  const needsBase =
    report.isCurrent && !isReplaced && (isNew || ageMs >= (hasBase ? baseAgeMs : baseRetryMs));
  const isDue = state.dueAtMs > 0 && state.dueAtMs <= nowMs;
  if (needsBase && (isNew ? !hasBase : !isDue)) return { ...state, log, dueAtMs: nowMs };
  const isSame = !isNew && sinceMs === old.sinceMs && log.problem === old.problem;
  return isSame && untilMs - old.untilMs < storeMs ? undefined : { ...state, log };
}

/** A node that has restarted counts its lag from then, so a problem ends only with a good round. */
function problemOf(old: LogState, { error, isLasting, isCurrent, lagMs }: LogShipping): string {
  if (isLasting || lagMs >= behindMs) return storedText(error || 'the uploads are too slow');
  return isCurrent || (error === '' && lagMs < 5000) ? '' : old.problem;
}
