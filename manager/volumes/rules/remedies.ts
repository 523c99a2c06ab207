// The commands that the remedies of volumes name, with their arguments filled in.
import { asId } from '../../../common/pure/ids.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { compareText } from '../../../common/pure/text/text.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { nodeName, nodesNamed, nodeRef, nodeRefOf } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { bringBack, copiesOf, copyOn, leftAtMs, standingOf } from './copies.ts';
import { isHostPath } from './policy.ts';
import { strayImages } from '../../standby/rules/stray.ts';
import { slotsBoundTo, tiedNames, volumeRow } from './users.ts';
import { checkedRepository } from '../../backups/rules/backup-checks.ts';
import { restoredBackup, successAtLocation } from '../../backups/rules/backup-coverage.ts';
import { backupRepository } from '../../backups/rules/backups.ts';
import { lostBackupNote } from '../../backups/rules/lost-backup.ts';
import { logWindow } from '../../backups/rules/log-reports.ts';

/** Names the first node by name that could become the volume's home, if possible one that the constraints of its services allow. */
export function spareNode(view: StoreView, row: VolumeRow): string {
  const open = view
    .nodes()
    .filter((node) => node.id !== row.home.nodeId && isReporting(node))
    .filter(({ spec }) => spec.availability === NodeAvailability.active)
    .toSorted((left, right) => compareText(nodeName(left), nodeName(right)));
  return nodeRefOf(view, (open.find(nodeMatcher(constraintsOf(view, row))) ?? open[0])?.id);
}

function constraintsOf(view: StoreView, { id }: VolumeRow): readonly string[] {
  return slotsBoundTo(view, id).flatMap(
    ({ service }) => service.current.spec.task?.placement?.constraints ?? [],
  );
}

/** Follows a command that names a new home on which the volume's services could not run. */
function constraintNote(view: StoreView, row: VolumeRow, ref: string): string {
  const node = view.node(asId<'node'>(ref)) ?? nodesNamed(view, ref)[0];
  if (node === undefined || nodeMatcher(constraintsOf(view, row))(node)) return '';
  return ` (first change the constraints of its services, which exclude ${ref})`;
}

/** The way out that takes the volume to another node. */
export function orMove(view: StoreView, row: VolumeRow): string {
  const spare = spareNode(view, row);
  return isHostPath(row.id)
    ? `, or copy the directory yourself and run "shoal volume adopt ${shellQuote(row.id)} ${spare}"${constraintNote(view, row, spare)}`
    : `, or "shoal volume move ${shellQuote(row.id)} ${spare}"${constraintNote(view, row, spare)}`;
}

/** The remedy for a volume without a home, with a command for each copy that has data and can be reached. */
export function chooseCopy(view: StoreView, volume: string): string {
  const filled = copiesOf(view, volume).filter(({ copy }) => !copy.empty);
  const nodes = new Set([...strayImages(view, volume), ...filled].map(({ node }) => node));
  const { up = [undefined], away } = Object.groupBy(nodes, (one) =>
    isReporting(one) ? 'up' : 'away',
  );
  const commands = up.map(
    (one) => `"shoal volume adopt ${shellQuote(volume)} ${nodeRefOf(view, one?.id)}"`,
  );
  const first = away ? `${bringBack(away.map(nodeName).join(', '))}, or ` : '';
  return `${first}choose the copy to use with ${commands.join(' or ')}`;
}

export interface Recovery {
  readonly command: string;
  readonly source: string;
  /** The moment whose data the source holds; 0 if that is unknown. */
  readonly dataMs: number;
}

function recoverCommand(view: StoreView, row: VolumeRow, node: string, from: string): string {
  return `"shoal volume recover ${shellQuote(row.id)} --to ${node} --from ${from}"${constraintNote(view, row, node)}`;
}

/** The ways to replace a lost home with older data, the newest data first. */
export function recoveries(view: StoreView, row: VolumeRow): readonly Recovery[] {
  const backup = {
    command: recoverCommand(view, row, spareNode(view, row), 'backup'),
    source: 'the backup',
    dataMs: Math.max(
      (successAtLocation(view, row.backups) ?? restoredBackup(view, row))?.atMs ?? 0,
      logWindow(view, row)?.toMs ?? 0,
    ),
  };
  const stale = (isHostPath(row.id) ? [] : copiesOf(view, row.id))
    .filter(
      ({ node, copy }) => isReporting(node) && !copy.empty && standingOf(row, copy) === 'stale',
    )
    .map(({ node, copy }) => ({
      command: recoverCommand(view, row, nodeRefOf(view, node.id), 'stale'),
      source: 'a stale copy',
      dataMs: leftAtMs(row, copy),
    }));
  const all = hasSnapshot(view, row) ? [backup, ...stale] : stale;
  return all.toSorted((left, right) => right.dataMs - left.dataMs);
}

/** The quoted commands that replace a lost home. An empty volume is offered only if no backup or older copy is known. */
export function recoverCommands(view: StoreView, row: VolumeRow): string {
  const spare = spareNode(view, row);
  const withoutData = isHostPath(row.id)
    ? `"shoal volume adopt ${shellQuote(row.id)} ${spare}"${constraintNote(view, row, spare)}`
    : recoverCommand(view, row, spare, 'empty');
  const commands = recoveries(view, row).map(({ command }) => command);
  return (commands.join(' or ') || withoutData) + backupNote(view, row);
}

/** True if a backup is at the current location, and no check has found it missing or damaged. */
export function hasSnapshot(view: StoreView, row: VolumeRow): boolean {
  const last = successAtLocation(view, row.backups) ?? restoredBackup(view, row);
  return last !== undefined && !checkedRepository(row.backups?.checks, 'volume')?.affectsLatest;
}

/** Ends advice about a lost volume. The repository may hold snapshots that the store does not know. */
export function backupNote(view: StoreView, row: VolumeRow): string {
  if (hasSnapshot(view, row) || backupRepository(view) === undefined)
    return lostBackupNote(view, row);
  return `; no intact backup is known, but first see "shoal volume snapshots ${shellQuote(row.id)}"`;
}

/** The remedy if the node is the home of a tied volume, and has a diverged copy of this one. A move would destroy the copy that fits that volume. */
export function rejoinRemedy(
  view: StoreView,
  row: VolumeRow,
  node: NodeRow | undefined,
): string | undefined {
  const copy = copyOn(node, row.id);
  if (!node || node.id === row.home.nodeId || copy?.empty !== false) return undefined;
  if (standingOf(row, copy) !== 'diverged') return undefined;
  const mate = tiedNames(view, row.id).find((one) => volumeRow(view, one)?.home.nodeId === node.id);
  const adopt = `shoal volume adopt ${shellQuote(row.id)} ${nodeRef(view, node)}`;
  return mate && `run "${adopt}" to use the copy that lies beside ${mate}`;
}
