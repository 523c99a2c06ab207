// Finds the checkpoint or the replaced content that `--at` names.
import { checkpointNumber } from '../../../common/pure/backups/kept-id.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { newKeptData, Table, type KeptData } from '../../../proto/gen/objects.ts';
import type { ClusterVolume } from '../../../proto/http/volumes.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { keptCheckpoints } from '../../stacks/rules/stack.ts';
import { nodeHasFeature } from '../../store/levels.ts';
import { isReporting } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { surveyVolume } from '../../volumes/api/survey.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { backedUpRow } from '../rules/node-copies.ts';

/** @param id satisfies `isLocalId` @throws ShoalError `notFound` */
export async function findKept(
  parts: ControlParts,
  { name, id }: { readonly name: string; readonly id: string },
  signal: AbortSignal,
): Promise<KeptData> {
  const isCheckpoint = checkpointNumber(id) !== undefined;
  const all = isCheckpoint
    ? parts.proposer.view.rows(Table.stacks).flatMap((stack) => checkpointCopies(stack, id))
    : replacedCopies((await surveyVolume(parts, { name, measure: false }, signal)).volume);
  const found = all.find((one) => one.name === name && (isCheckpoint || one.replacedId === id));
  if (found !== undefined) return found;
  throw new ShoalError(
    'notFound',
    isCheckpoint
      ? `volume ${name} has no checkpoint ${id}: see "shoal stack history STACK"`
      : `no available node has the replaced content ${id} of volume ${name}: see "shoal volume inspect ${shellQuote(name)}"`,
  );
}

/** Each volume's part of the stack's checkpoint. It stays on its node when the volume moves. */
export function checkpointCopies(stack: StackRow, id: string): readonly KeptData[] {
  return keptCheckpoints(stack.releases)
    .filter(({ number }) => number === checkpointNumber(id))
    .flatMap(({ checkpoint }) =>
      checkpoint.volumes.map(({ name, nodeId }) =>
        newKeptData({ name, nodeId, checkpointId: checkpoint.id }),
      ),
    );
}

export function replacedCopies({ Name: name, Copies }: ClusterVolume): readonly KeptData[] {
  return Copies.flatMap(({ NodeID: nodeId, Replaced = [] }) =>
    Replaced.map(({ ID: replacedId }) => newKeptData({ name, nodeId, replacedId })),
  );
}

/** @throws ShoalError `failedPrecondition` unless the node can read the copy now */
export function keptNode(view: StoreView, { name, nodeId }: KeptData): NodeRow {
  const node = findNode(view, nodeId);
  const place = `that data of volume ${name} is on ${nodeName(node)}`;
  if (!isReporting(node)) throw refused(`${place}, which is not available`);
  if (!nodeHasFeature(node.status.description?.levelMax ?? 0, 'keptData'))
    throw refused(`${place}, whose Shoal is too old to read it: run "shoal cluster upgrade"`);
  return node;
}

/** The node that reads a volume's repository: its home, or else this manager, which has the master password anyway. */
export function repositoryReader(parts: ControlParts, name: string): NodeRow {
  const { view } = parts.proposer;
  const volume = backedUpRow(view, name);
  const home = volume && homeNode(view, volume);
  return isReporting(home) ? home : findNode(view, parts.nodeId ?? parts.leaderNodeId());
}
