// What the plan of a restore says about things other than its snapshot.
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import type { NodeChannels } from '../../leader/node-step.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { askNodes } from '../../volumes/api/survey.ts';
import { slotsBoundTo, volumeRow, volumesOfService } from '../../volumes/rules/users.ts';

export function aloneNotes(view: StoreView, names: readonly string[]): readonly string[] {
  return slotsBoundTo(view, names[0] ?? '')
    .flatMap(({ uses }) => uses.filter((use) => !use.isReadOnly && !names.includes(use.name)))
    .map(({ name }) => `The same task writes to ${name}, which stays as it is.`);
}

export async function backupNotes(
  parts: NodeChannels,
  node: NodeRow,
  names: readonly string[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const query = { names: names.map(volumeOfCopy), measure: false };
  const answer = (await askNodes(parts, [node], query, signal)).get(node.id);
  const isRunning = typeof answer === 'object' && answer.some(({ activity }) => activity?.isBackup);
  return isRunning ? ['The running backup is cancelled.'] : [];
}

/** Ends the error about a missing snapshot, if the arguments name something else. */
export function mistakeNote(view: StoreView, name: string, ref: string): string | undefined {
  if (!/^(?:[\da-f]*|latest)$/i.test(ref))
    return ': for a checkpoint, use "shoal stack rollback --data", and for replaced content, add --undo';
  const volumes = view
    .services()
    .filter(({ current: { spec } }) => [spec.name, stackOf(spec)].includes(name))
    .flatMap((service) => volumesOfService(view, service));
  if (volumes.length === 0 || volumeRow(view, name)) return undefined;
  return `: name one of its volumes (${[...new Set(volumes)].join(', ')})`;
}
