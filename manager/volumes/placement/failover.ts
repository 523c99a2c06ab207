// Gives the writable copies of a project's files a new home when theirs is lost and no container had changed them.
import { CopyState } from '../../../proto/gen/objects.ts';
import { readNode } from '../../orchestrator/slot/drafts.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import { noDecision, type DecideTime, type Decision } from '../../store/decider.ts';
import { isStopped } from '../../store/replicas.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { activeOperation, readVolume, setHome } from '../rules/changes.ts';
import { copyOn, homeNode } from '../rules/copies.ts';
import { tiedVolumes, usersOf } from '../rules/groups/group-volumes.ts';
import { keepsVolumes } from '../rules/holds.ts';
import { mayFailOver } from '../rules/shipped-copies.ts';
import { unrestored } from '../../backups/rules/unrestored.ts';
import { pickDestination } from './destination.ts';
import { whyImmovable } from './eviction.ts';
import { healthOf } from '../../lifecycle/node-health.ts';

/** A task that ends on another node may free the room that the services need. */
const retryMs = 30_000;

/** Plans for a volume whose home is given up. All volumes that are tied to it fail over, or none does. The old copies stay. */
export function planFailover(view: StoreView, volume: VolumeRow, now: DecideTime): Decision {
  const node = homeNode(view, volume);
  if (node === undefined || keepsVolumes(node) || isRestoring(view)) return noDecision;
  if (healthOf(node) === 'suspect') return noDecision;
  // After a restore of the cluster, the node's last report is as old as the backup.
  const isFree = (row: VolumeRow): boolean =>
    mayFailOver(view, row) &&
    activeOperation(row) === undefined &&
    unrestored(view, row) === undefined;
  if (!isFree(volume)) return noDecision;
  const volumes = tiedVolumes(view, volume);
  if (!volumes.every(isFree) || whyImmovable({ view, volumes, node }) !== undefined)
    return noDecision;
  if (usersOf(view, volumes).every(({ current }) => isStopped(current.spec))) return noDecision;
  const taken = view.nodes().filter((other) => volumes.some(({ id }) => hasOtherFiles(other, id)));
  const takenIds = taken.map(({ id }) => id);
  const target = pickDestination(view, volumes, takenIds);
  if (typeof target === 'string' || takenIds.includes(target.id))
    return { ...noDecision, wakeAtMs: now.nowMs + retryMs };
  const names = volumes.map(({ id }) => id);
  const draft = {
    reason: reasonWith('volume failed over', `${names.join(', ')} on ${nodeName(target)}`),
    reads: [
      ...names.flatMap((name) => readVolume(view, name)),
      ...readNode(node.id, node),
      ...readNode(target.id, target),
    ],
    claims: [],
    ops: names.map((name) => setHome(view, name, target, now.clusterMs)),
  };
  return { ...noDecision, sets: [draft] };
}

/** The new home's copy counts as it is, so it must not be old data or half a move. */
function hasOtherFiles(node: NodeRow, name: string): boolean {
  const copy = copyOn(node, name);
  if (copy === undefined || copy.empty) return false;
  return !copy.isReplaceable || copy.record?.state === CopyState.copyIncoming;
}
