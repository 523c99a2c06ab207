// A restore that goes on from its snapshot through the database's log.
import { refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { parseMoment } from '../../../common/pure/time/moment.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import { newLogReplay } from '../../../proto/gen/objects.ts';
import type { RestoreRequest } from '../../../proto/http/volume-backups.ts';
import { nodeName, nodeRefOf } from '../../specs/nodes/names.ts';
import { isPairLost } from '../../standby/rules/lost.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { copyOn } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { hasVanished, holdsData } from '../../volumes/rules/vanished.ts';
import type { NodeJobParts } from '../repository/node-jobs.ts';
import { readLog } from '../rewind/log-jobs.ts';
import type { Moment } from '../rules/abandoned-log.ts';
import { relatedVolumes } from '../rules/backup-sets.ts';
import { snapshotsBefore } from '../volumes/shrunk-snapshot.ts';
import type { SetMember } from './restore-set.ts';

/** True if the node has the volume's data in use, so that a restore takes it back on purpose. */
export function replacesLiveData(view: StoreView, name: string, node: NodeRow): boolean {
  const row = volumeRow(view, name);
  return (
    row?.home.nodeId === node.id && !hasVanished(view, row) && copyOn(node, name)?.empty !== true
  );
}

/** @throws ShoalError `failedPrecondition` if a recovery has nothing to do, as when another person has run it first */
export function refuseRecovered(view: StoreView, name: string, node: NodeRow): void {
  if (!replacesLiveData(view, name, node) || !holdsData(copyOn(node, name))) return;
  if (isPairLost(view, volumeRow(view, name))) return;
  throw refused(
    `volume ${name} is not lost: its home ${nodeName(node)} has its data. To replace that with a backup, run "shoal volume restore ${shellQuote(name)}"`,
  );
}

/** The time that the request names: 0 for the end of the log, and undefined for the snapshot alone. Lost data comes back as far as it can. */
export function wantedMs(
  view: StoreView,
  { Name, Snapshot, At = '' }: RestoreRequest,
  node: NodeRow,
  nowMs: number,
): number | undefined {
  if (At !== '') return At === 'latest' ? 0 : parseMoment(At, nowMs);
  return ['', 'latest'].includes(Snapshot) && !replacesLiveData(view, Name, node) ? 0 : undefined;
}

/** The command that restores the volume on the node, without `--at`. */
export function restoreCommand(view: StoreView, name: string, nodeId: string): string {
  return volumeRow(view, name)?.home.nodeId === nodeId
    ? `shoal volume restore ${shellQuote(name)}`
    : `shoal volume recover ${shellQuote(name)} --to ${nodeRefOf(view, nodeId)} --from backup`;
}

/** @param query has the time, or else the base from which the log is replayed to its end */
export async function findMoment(
  parts: NodeJobParts,
  query: { node: NodeRow; name: string; atMs: number; snapshot?: string; command?: string },
  signal: AbortSignal,
): Promise<Moment> {
  const { node, name, atMs, snapshot = '' } = query;
  const { command = restoreCommand(parts.proposer.view, name, node.id) } = query;
  const job = { node, name, snapshot, command, target: newLogReplay({ atMs }) };
  const { snapshots, replay } = await readLog(parts, job, signal);
  if (snapshots[0] === undefined || replay === undefined)
    throw refused('the node has found no base');
  return { base: snapshots[0], replay };
}

/** The end of the log that follows a snapshot. If that is no base, the log of an earlier one may still reach further. */
export async function findEnd(
  parts: NodeJobParts,
  node: NodeRow,
  { name, snapshot, snapshots }: SetMember,
  signal: AbortSignal,
): Promise<Moment | undefined> {
  const from = (id: string): Promise<Moment> =>
    findMoment(parts, { node, name, atMs: 0, snapshot: id }, signal);
  if (snapshot.base) return await from(snapshot.id);
  const earlier = snapshotsBefore(snapshots, snapshot).findLast(({ base }) => base);
  const end =
    earlier?.series === snapshot.series ? await orUndefined(from(earlier.id), signal) : undefined;
  return end && end.replay.untilMs > snapshot.timeMs ? end : undefined;
}

/** Names the stack's volumes that do not go back with the restored ones. */
export function momentNotes(view: StoreView, names: readonly string[]): readonly string[] {
  const others = relatedVolumes(view, names[0] ?? '').filter((one) => !names.includes(one));
  return others.length === 0 ? [] : [`These volumes stay as they are: ${others.join(', ')}.`];
}
