// Volumes whose home was lost with the cluster that this one was restored from.
import { asId } from '../../../common/pure/ids.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { RestoreStage, type RestoredVolume } from '../../../proto/gen/objects.ts';
import { clusterRestore, isRestoring } from '../../store/cluster-restore.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { newerCopy, twinsOfLostHome } from '../../volumes/rules/adoption.ts';
import { failureCode, activeOperation } from '../../volumes/rules/changes.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { describeVolume, isHostPath } from '../../volumes/rules/policy.ts';
import { hasSurvivingImage } from '../../standby/rules/stray-hold.ts';

/** A restart of a node's daemon or an outage of the storage fails an attempt too. */
export const attemptsMax = 4;

/** The volume's entry in the restore, while its home is still a lost node. */
export function unrestored(view: StoreView, row: VolumeRow): RestoredVolume | undefined {
  const restore = clusterRestore(view);
  const former = restore?.formerNodes.find(({ id }) => id === row.home.nodeId);
  if (restore === undefined || former === undefined || isReporting(homeNode(view, row)))
    return undefined;
  const hasSurvived = restore.stage !== RestoreStage.stageNodes && former.successorId === '';
  return hasSurvived ? undefined : restore.volumes.find(({ name }) => name === row.id);
}

export function successorOf(view: StoreView, { home }: VolumeRow): NodeRow | undefined {
  const former = clusterRestore(view)?.formerNodes.find(({ id }) => id === home.nodeId);
  return view.node(asId<'node'>(former?.successorId ?? ''));
}

/** True when the leader has yet to bring the volume back. A copy that has survived goes before any snapshot. */
export function awaitsRestore(view: StoreView, row: VolumeRow): boolean {
  const entry = isRestoring(view) ? unrestored(view, row) : undefined;
  if (entry === undefined || activeOperation(row) !== undefined) return false;
  if (newerCopy(view, row) !== undefined || twinsOfLostHome(view, row).length > 0) return false;
  if (hasSurvivingImage(view, row)) return false;
  if (entry.attempts === 0) return entry.wasEmpty || isRestorable(entry);
  if (!isRestorable(entry)) return false;
  const { operation } = row;
  return (
    operation?.id === entry.operationId &&
    entry.attempts < attemptsMax &&
    failureCode(operation) === 'failed'
  );
}

export function isRestorable({ snapshot }: RestoredVolume): boolean {
  return snapshot !== '';
}

/** Why the restore cannot bring the volume back by itself, and how to continue on `node`. */
export function restoreGap(
  entry: RestoredVolume,
  { node, error }: { readonly node: string; readonly error: string },
): { readonly reason: string; readonly remedy: string } {
  const { name } = entry;
  const what = describeVolume(name);
  const recover = `shoal volume recover ${shellQuote(name)} --to ${node} --from`;
  if (isRestorable(entry)) {
    return {
      reason: `${what} was not restored: ${error || 'its node is not ready'}`,
      remedy: `remove the cause and run "${recover} backup", or choose an older snapshot with --snapshot`,
    };
  }
  if (entry.hasOthers) {
    return {
      reason: `no snapshot of the latest data of ${what} was found`,
      remedy: `see "shoal volume snapshots ${shellQuote(name)}" and run "${recover} backup --snapshot ID", or start without the data with --from empty`,
    };
  }
  const own = isHostPath(name)
    ? `put the files there and run "shoal volume adopt ${shellQuote(name)} ${node}"`
    : `load your own copy with "shoal volume import --overwrite --node ${node} ${shellQuote(name)} PATH"`;
  return {
    reason: `${what} has no backup`,
    remedy: `${own}, or start without the data with "${recover} empty"`,
  };
}
