// Keeps one row for each copy that a node has of a per-node or device volume.
import { copyName, volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import { newVolume, newVolumeHome, Table } from '../../../proto/gen/objects.ts';
import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { wakeOn, type Subscribe } from '../../leader/jobs.ts';
import type { LeaderWriter, Write } from '../../leader/leader-writer.ts';
import { submitChange } from '../../proposer/submit.ts';
import { codedReason } from '../../reports/timeline/reasons.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { hasFeature, nodeHasFeature } from '../../store/levels.ts';
import { createOp, deleteOp, homeOf, readOf } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { askNodes } from '../../volumes/api/survey.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import { servicesWithMounts, volumeRow } from '../../volumes/rules/users.ts';
import { holdsData } from '../../volumes/rules/vanished.ts';
import { backedUpRow, copiedBy, deviceOn } from '../rules/node-copies.ts';

/** Runs until `signal` aborts. */
export async function trackCopies(
  subscribe: Subscribe,
  writer: LeaderWriter,
  signal: AbortSignal,
): Promise<void> {
  const { clusters, nodes, services, volumes, nodeCopies } = Table;
  using changed = wakeOn(subscribe, [clusters, nodes, services, volumes, nodeCopies]);
  for (; !signal.aborted; await changed.wait(signal))
    await writer.write((view) => goneCopy(view) ?? newCopy(view), signal);
}

/** The snapshots stay. A later copy with the same name begins a new series, so the retention never removes them. */
function goneCopy(view: StoreView): Write | undefined {
  const gone = view.rows(Table.nodeCopies).find((row) => {
    const node = homeNode(view, row);
    const volume = volumeOfCopy(row.id);
    if (node === undefined || isHome(view, volume, node)) return true;
    const isKnown = node.status.description?.volumes?.truncated === false;
    return isKnown && !copyOn(node, volume) && deviceOn(node, volume) === undefined;
  });
  if (gone === undefined) return undefined;
  return {
    reason: codedReason(view, 'volume-copy-gone', { name: gone.id }),
    reads: [readOf({ ...homeOf.nodeCopyBackups, key: gone.id }, gone.statusVersion)],
    ops: [deleteOp(Table.nodeCopies, gone.id)],
  };
}

function newCopy(view: StoreView): Write | undefined {
  for (const volume of trackedVolumes(view)) {
    const node = untrackedNodes(view, volume).find(
      (one) => holdsData(copyOn(one, volume)) || deviceOn(one, volume) !== undefined,
    );
    if (node !== undefined) return foundCopy(view, volume, node);
  }
  return undefined;
}

/** Asks the nodes, whose reports may lag a minute behind the first write, so that a requested backup misses no copy. */
export async function trackUnreportedCopies(
  parts: ControlParts,
  context: RequestContext,
  volume: string,
): Promise<void> {
  const { view } = parts.proposer;
  if (!trackedVolumes(view).has(volume)) return;
  const nodes = untrackedNodes(view, volume).filter((node) => copyOn(node, volume) !== undefined);
  const answers = await askNodes(parts, nodes, { names: [volume], measure: false }, context.signal);
  for (const [nodeId, answer] of answers) {
    if (typeof answer !== 'object' || !answer.some(({ copy }) => holdsData(copy))) continue;
    await submitChange(parts, context, (now) => {
      const node = untrackedNodes(now, volume).find(({ id }) => id === nodeId);
      const write = node ? foundCopy(now, volume, node) : { reason: '', reads: [], ops: [] };
      return { ...write, claims: [], result: undefined };
    });
  }
}

function trackedVolumes(view: StoreView): ReadonlySet<string> {
  if (!hasFeature(view, 'copyBackups')) return new Set();
  return new Set(servicesWithMounts(view).flatMap((one) => copiedBy(view, one)));
}

/** The nodes that could back up a copy of the volume, and have no row for it. */
function untrackedNodes(view: StoreView, volume: string): readonly NodeRow[] {
  const known = new Set(view.rowsBy(Table.nodeCopies, volume).map(({ home }) => home.nodeId));
  return view
    .nodes()
    .filter((node) => !known.has(node.id) && !isHome(view, volume, node))
    .filter(({ status }) => nodeHasFeature(status.description?.levelMax ?? 0, 'copyBackups'));
}

function foundCopy(view: StoreView, volume: string, node: NodeRow): Write {
  const byName = copyName(volume, nodeName(node));
  const id = backedUpRow(view, byName) ? copyName(volume, node.id) : byName;
  const home = newVolumeHome({ nodeId: node.id, nodeName: nodeName(node), hadData: true });
  return {
    reason: codedReason(view, 'volume-copy-found', { name: id }),
    reads: [],
    ops: [createOp({ kind: 'nodeCopy', value: newVolume({ id, home }) })],
  };
}

function isHome(view: StoreView, volume: string, node: NodeRow): boolean {
  return volumeRow(view, volume)?.home.nodeId === node.id;
}
