import { isShoalError, refused } from '../../../common/pure/errors.ts';
import { newRemoveVolumeRequest } from '../../../proto/gen/volumes.ts';
import { nodeVolumesClient } from '../../../proto/rpc/volumes.ts';
import type { LeaderWriter } from '../../leader/leader-writer.ts';
import { refuserOf } from '../../operations/ruling.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isStored } from '../data/rules/data-record.ts';
import type { NodeRow } from '../../store/rows.ts';
import { endSeedChange } from '../files/tree-changes.ts';
import { copyOn } from '../../volumes/rules/copies.ts';
import { pendingSeed } from '../../volumes/rules/file-trees.ts';
import { whyOutlasts } from '../../volumes/rules/previews.ts';
import { slotsUsing, tasksMounting, volumeRow } from '../../volumes/rules/users.ts';
import {
  removalStep,
  removeLeftovers,
  type RemoverParts,
} from '../../volumes/api/remove-copies.ts';
import { forgetChange } from '../../volumes/api/remove-volume.ts';
import { askNodes } from '../../volumes/api/survey.ts';
import type { PreviewState } from './expiry-steps.ts';
import { discardChange, listedKept, withPair } from '../../standby/api/remove-pair.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';

export interface RemovalParts extends RemoverParts {
  readonly writer: LeaderWriter;
  readonly signal: AbortSignal;
}

/**
 * Deletes the copies of a volume that an expired preview has created. It is idempotent.
 *
 * @returns false if data stays
 * @throws ShoalError if the removal must wait
 */
export async function expireVolume(
  parts: RemovalParts,
  state: PreviewState,
  name: string,
): Promise<boolean> {
  const { proposer, writer, signal } = parts;
  const { view } = proposer;
  if (isNeeded({ ...state, view }, name)) return !isStored(view, name);
  const row = volumeRow(view, name);
  const home = view.nodes().find(({ id }) => id === row?.home.nodeId);
  // If the home stays, so do the other copies.
  if (home && !(await expireCopy(parts, state, name, home))) return false;
  if (row?.home.standby && home === undefined) return false;
  const hasDiverged = listedKept(view, name).some(({ State }) => State === 'diverged');
  if (row) await expireImages(parts, row);
  if (row) await writer.write((now) => forgetChange(now, row), signal);
  await writer.write((now) => pendingSeed(now, name) && endSeedChange(now, name), signal);
  const holders = view
    .nodes()
    .filter((node) => copyOn(node, name) ?? node.status.description?.volumes?.truncated)
    .filter(({ id }) => id !== home?.id);
  const outcomes = await Promise.allSettled(
    holders.map((node) => expireCopy(parts, state, name, node)),
  );
  for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  return (
    !hasDiverged && outcomes.every((outcome) => outcome.status === 'fulfilled' && outcome.value)
  );
}

/** Deletes the volume's pair and its stale kept copies. The row stays until then, because it tells which are stale. */
async function expireImages(parts: RemovalParts, row: VolumeRow): Promise<void> {
  const { writer, signal } = parts;
  const { view } = parts.proposer;
  const { id, home } = row;
  const copies = withPair(view, row, listedKept(view, id)).filter(
    ({ State, NodeID }) => State !== 'diverged' && view.nodes().some((node) => node.id === NodeID),
  );
  const down = copies.find(({ Unreachable }) => Unreachable !== undefined);
  if (down) throw refused(`volume ${id} cannot be deleted on node ${down.Node}: it is down`);
  if (home.standby)
    await writer.write((now) => discardChange(now, row, forgetChange(now, row)), signal);
  const [failed] = (await removeLeftovers(parts, { home, copies }, signal)).Failed;
  if (failed)
    throw refused(`volume ${id} cannot be deleted on node ${failed.Node}: ${failed.Reason ?? ''}`);
}

function isNeeded({ view, stack, preview }: PreviewState, name: string): boolean {
  if (whyOutlasts(view, stack.id, preview, name) !== undefined) return true;
  return slotsUsing(view, name).length > 0;
}

async function expireCopy(
  parts: RemovalParts,
  state: PreviewState,
  name: string,
  node: NodeRow,
): Promise<boolean> {
  const { proposer, channelTo, signal } = parts;
  const wait = (why: string): Error =>
    refused(`volume ${name} cannot be deleted on node ${nodeName(node)}: ${why}`);
  const answers = await askNodes(parts, [node], { names: [name], measure: false }, signal);
  const answer = answers.get(node.id) ?? [];
  if (typeof answer === 'string') throw wait(answer);
  // The checks below must see what began while the node was asked.
  await proposer.barrier(signal);
  const { view } = proposer;
  if (isNeeded({ ...state, view }, name)) return false;
  if (refuserOf(view, 'delete', [name])) throw wait('a move, restore or backup is running');
  if (tasksMounting(view, name, node.id).length > 0) throw wait('a task still uses it');
  const [details] = answer;
  const home = volumeRow(view, name)?.home;
  const pairId = home?.nodeId === node.id ? (home.standby?.pairId ?? '') : '';
  if (details === undefined && pairId !== '') throw wait('it is not mounted');
  if (details === undefined) return true;
  if (details.previewId !== state.preview.id) return false;
  try {
    const request = newRemoveVolumeRequest({ name, pairId, onlyPreviewId: state.preview.id });
    const { kept } = await removalStep(parts, node.id, signal, (options) =>
      nodeVolumesClient(channelTo(node.id)).removeVolume(request, options),
    );
    return !kept;
  } catch (error) {
    if (!isShoalError(error) || signal.aborted) throw error;
    throw wait(error.message);
  }
}
