import { invalid, refused, ShoalError } from '../../../common/pure/errors.ts';
import { hasIdPrefix } from '../../../common/pure/backups/snapshot-id.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import {
  newVolume,
  newVolumeHome,
  newVolumeOperation,
  VolumeOperationKind,
  VolumeOperationState,
  type VolumeOperation,
} from '../../../proto/gen/objects.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import { putOperation, setHome, beginOperation } from '../../volumes/rules/changes.ts';
import { copiesOf, copyOn, homeName, homeNode, standingOf } from '../../volumes/rules/copies.ts';
import { cleanPath, isHostPath } from '../../volumes/rules/policy.ts';
import { slotsUsing, volumeGroup, volumeRow } from '../../volumes/rules/users.ts';
import { createOp } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import { isExtraDump } from '../rules/backup-method.ts';
import type { StoreView } from '../../store/view.ts';
import { snapshotText } from '../volumes/shrunk-snapshot.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { hasVanished } from '../../volumes/rules/vanished.ts';
import { dropLostPair, isPairLost, refuseIfPairSurvives } from '../../standby/rules/lost.ts';
import { pairReportOf } from '../../standby/rules/pairs.ts';
import { checkVolumes } from '../../volumes/transition/check.ts';
import { keepOffText } from '../../../proto/http/volumes.ts';
import { onVolumes, rulingOn, titlesOf } from '../../operations/ruling.ts';
import { checkRestorable } from '../../volumes/api/checks.ts';

const keptText = 'The node keeps it until "shoal volume prune".';

export interface RestoreTarget {
  readonly name: string;
  /** The node that replaces a lost home, or empty. */
  readonly to: string;
  /** Gets a volume of which no node has a copy, unless `to` is given. */
  readonly ownNodeId: string;
  /** The volumes that the same operation restores. */
  readonly together?: readonly string[];
}

/** Where a snapshot would go, and what that would do. */
export interface RestorePlan {
  readonly name: string;
  readonly node: NodeRow;
  /** True if the node's copy is the one in use, and false if the node becomes the home only on success. */
  readonly isInPlace: boolean;
  readonly consequences: readonly string[];
}

/** @throws ShoalError `failedPrecondition` with the way out, `invalidArgument`, `conflict`, `notFound` */
export function planRestore(view: StoreView, target: RestoreTarget): RestorePlan {
  const { name, together = [name] } = target;
  if (!isHostPath(name)) checkVolumeName(name);
  const row = volumeRow(view, name);
  checkRestorable(view, name);
  const node = destination(view, target);
  if (!isReporting(node))
    throw refused(`node ${nodeName(node)} or its Docker Engine is not available`);
  const slots = slotsUsing(view, name);
  const services = [...new Set(slots.map(({ service }) => service.current.spec.name))].join(', ');
  const holders = row ? [row.home.nodeId] : copiesOf(view, name).map((copy) => copy.node.id);
  const isInPlace = holders.length === 1 && holders[0] === node.id;
  if (isHostPath(name)) return planPath(view, { name, node, isInPlace }, together);
  if (row && !(isInPlace && pairReportOf(node, row)?.isServing)) refuseIfPairSurvives(view, row);
  const consequences = isInPlace
    ? [
        `The content of volume ${name} on ${nodeName(node)} is replaced. ${keptText}`,
        ...(services === '' ? [] : [`The tasks of ${services} stop for a moment.`]),
      ]
    : recoveryConsequences(view, { name, node }, together);
  if (isPairLost(view, row))
    consequences.push(
      'The standby is given up. What is left of its two copies is kept as diverged.',
    );
  const { awaited } = rulingOn(view, onVolumes(view, 'restore', [name]));
  if (isInPlace && awaited.length > 0 && !(row && hasVanished(view, row)))
    consequences.push(
      `The restore waits for ${titlesOf(awaited)}, and then also replaces what was written meanwhile.`,
    );
  for (const { effect, text } of checkVolumes(view, 'restore', [name])) {
    if (effect === 'refuse' && isInPlace) throw refused(text);
    consequences.push(text);
  }
  return { name, node, isInPlace, consequences };
}

/** The node has the last word, because it reports only the paths that have been a home. */
function planPath(
  view: StoreView,
  plan: Omit<RestorePlan, 'consequences'>,
  together: readonly string[],
): RestorePlan {
  const { name, node, isInPlace } = plan;
  const to = nodeName(node);
  if (name !== cleanPath(name)) throw invalid(`give the host path as ${cleanPath(name)}`);
  if (copyOn(node, name)?.empty === false)
    throw refused(
      `Shoal never overwrites a host path, and ${name} has files on ${to}: stop its services, and move the directory away first`,
    );
  const consequences = [
    `The files are written to ${name} on ${to}, unless it has any. If a disk belongs there, mount it first.`,
    ...(isInPlace ? [] : recoveryConsequences(view, plan, together)),
  ];
  return { ...plan, consequences };
}

/** True if a restore on the node replaces data and can be undone. */
export function keepsReplaced(view: StoreView, name: string, node: NodeRow): boolean {
  const row = volumeRow(view, name);
  const copy = copyOn(node, name);
  if (copy?.empty !== false) return false;
  return row === undefined || row.home.nodeId === node.id || standingOf(row, copy) !== 'partial';
}

/** @throws ShoalError `invalidArgument` */
export function checkVolumeName(name: string): void {
  if (!/^[A-Za-z\d][\w.-]+$/.test(name))
    throw invalid(`${JSON.stringify(name)} is not a volume's name`);
}

function destination(view: StoreView, { name, to, ownNodeId }: RestoreTarget): NodeRow {
  if (to !== '') return findNode(view, to);
  const recover = `run "shoal volume recover ${shellQuote(name)} --to NODE --from backup"`;
  const row = volumeRow(view, name);
  if (row !== undefined) {
    const home = homeNode(view, row);
    if (isReporting(home)) return home;
    refuseIfPairSurvives(view, row);
    throw refused(
      `the home of volume ${name}, ${homeName(view, row)}, is not available: ${recover}`,
    );
  }
  const [first, ...others] = copiesOf(view, name);
  if (others.length > 0)
    throw refused(`volume ${name} has no home, and several copies: ${recover}`);
  return first?.node ?? findNode(view, ownNodeId);
}

function recoveryConsequences(
  view: StoreView,
  { name, node }: Pick<RestorePlan, 'name' | 'node'>,
  together: readonly string[],
): string[] {
  const row = volumeRow(view, name);
  const to = nodeName(node);
  const lines = [`Node ${to} becomes the home of volume ${name}.`];
  const copy = copyOn(node, name);
  if (row === undefined) {
    if (copy?.empty !== false) return lines;
    throw refused(
      `node ${to} has one of several copies of volume ${name}: choose another node, or run "shoal volume adopt ${shellQuote(name)} ${nodeRef(view, node)}" and then "shoal volume restore ${shellQuote(name)}"`,
    );
  }
  const from = homeName(view, row);
  const isGone = hasVanished(view, row);
  if (isReporting(homeNode(view, row)) && !isGone && !isPairLost(view, row)) {
    throw refused(
      `the home of volume ${name}, ${from}, is available: use "shoal volume restore ${shellQuote(name)}" or "shoal volume move ${shellQuote(name)} ${nodeRef(view, node)}"`,
    );
  }
  if (copy?.empty === false && standingOf(row, copy) === 'diverged') {
    throw refused(
      `node ${to} has a diverged copy of volume ${name}, which may hold newer data than the backup: choose another node, or remove it with "shoal volume rm ${shellQuote(name)} --node ${nodeRef(view, node)}"`,
    );
  }
  if (copy?.empty === false)
    lines.push(
      `The stale copy on ${to} is replaced.${keepsReplaced(view, name, node) ? ` ${keptText}` : ''}`,
    );
  if (isGone) lines.push('Everything written since then is lost.');
  else if (row.home.nodeId !== '') {
    lines.push(
      `Everything written since then is lost, unless ${from} returns. Its copy is then kept as diverged.`,
      ...(isReporting(homeNode(view, row)) ? [] : [keepOffText(from)]),
    );
  }
  const others = volumeGroup(view, row).filter(({ id }) => !together.includes(id));
  if (others.length > 0) {
    const names = others.map(({ id }) => id).join(', ');
    lines.push(`Its services wait until you have also recovered ${names} to ${to}.`);
  }
  return lines;
}

/** Begins the restore. The caller reads the volume with `readVolume`. */
export function restoreOps(
  view: StoreView,
  { name, node, isInPlace }: Pick<RestorePlan, 'name' | 'node' | 'isInPlace'>,
  fields: Partial<VolumeOperation> & Pick<VolumeOperation, 'id' | 'snapshot' | 'startedAtMs'>,
): readonly Op[] {
  const operation = newVolumeOperation({
    ...fields,
    kind: VolumeOperationKind.operationRestore,
    state: VolumeOperationState.operationPreparing,
    toNodeId: node.id,
  });
  const row = volumeRow(view, name);
  if (row && isInPlace && isPairLost(view, row))
    return [dropLostPair(view, row), putOperation(name, operation)];
  if (row !== undefined) return beginOperation([row], operation);
  if (isInPlace)
    return [setHome(view, name, node, fields.startedAtMs), putOperation(name, operation)];
  // Until the restore succeeds the home is no node, so that no task starts on an empty volume.
  const home = newVolumeHome({
    nodeName: '(none)',
    generation: 1,
    lineage: `${view.clusterId() ?? ''}-${fields.startedAtMs}`,
    sinceMs: fields.startedAtMs,
  });
  return [createOp({ kind: 'volume', value: newVolume({ id: name, home, operation }) })];
}

export interface SnapshotQuery {
  readonly name: string;
  /** An id or a prefix of it. Empty or `latest` for the newest. */
  readonly ref: string;
  /** What the snapshot must hold, if that matters. */
  readonly content?: 'files' | 'command';
  /** Ends the error about a missing snapshot. */
  readonly note?: string;
}

/** @throws ShoalError `notFound`, `invalidArgument`, `failedPrecondition` for a snapshot with other content */
export function findSnapshot(
  snapshots: readonly BackupSnapshot[],
  { name, ref, content, note = '' }: SnapshotQuery,
): BackupSnapshot {
  const fits = ({ fileName }: BackupSnapshot): boolean =>
    content === undefined || (fileName === '') === (content === 'files');
  const isLatest = ref === '' || ref === 'latest';
  const named = snapshots.filter((each) => isLatest || hasIdPrefix(each, ref.toLowerCase()));
  const found = isLatest ? newestFor(named, content) : named.at(-1);
  if (found === undefined) {
    const which = isLatest ? '' : ` ${ref}`;
    throw new ShoalError('notFound', `the repository has no snapshot${which} of ${name}${note}`);
  }
  if (named.length > 1 && !isLatest)
    throw invalid(`several snapshots start with ${ref}: give more digits`);
  if (fits(found)) return found;
  // A snapshot from before the change of the mode may be months old, so only the user can choose it.
  const older = named.findLast(fits);
  const offer = older ? `; or name an older snapshot, such as ${snapshotText(older)}` : '';
  throw refused(
    content === 'files'
      ? `the snapshot holds the output of a command, not the volume's files: "shoal volume dump ${shellQuote(name)}" prints it${offer}`
      : `the snapshot holds the volume's files, not the output of a command: use "shoal volume restore ${shellQuote(name)}"${offer}`,
  );
}

/** An extra dump belongs to the snapshot of files that follows it. */
function newestFor(
  snapshots: readonly BackupSnapshot[],
  content: SnapshotQuery['content'],
): BackupSnapshot | undefined {
  const before = snapshots.at(-2);
  const newest = snapshots.at(-1);
  if (content !== 'command') return snapshots.findLast((one) => !isExtraDump(one)) ?? newest;
  return newest?.fileName === '' && before !== undefined && isExtraDump(before) ? before : newest;
}
