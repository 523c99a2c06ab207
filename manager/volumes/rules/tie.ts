import type { TaskRow } from '../../store/rows.ts';
import { isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { stopsTasks } from './changes.ts';
import { homedRows } from './gate.ts';
import { isStranded, keepsVolumes } from './holds.ts';
import { isBound, needsHome, usesOfTask } from './mounts.ts';

/**
 * How its volumes tie a placed task to its node.
 * - `free`: not at all.
 * - `displaced`: it must stop, because an operation needs that or the home is another node.
 * - `anchored`: it stays even if the node is down, drained or unsuitable, since only a move takes its data along.
 * - `stranded`: like `anchored`, but no move will come, so a drain or a constraint stops it.
 */
export type Tie = 'free' | 'displaced' | 'anchored' | 'stranded';

export function tieOf(view: StoreView, task: TaskRow): Tie {
  const uses = usesOfTask(view, task);
  if (uses.length === 0 || !isPlaced(task)) return 'free';
  const isHere = homedRows(view, uses).filter(({ home }) => home.nodeId === task.nodeId);
  const rows = homedRows(view, uses.filter(isBound));
  if (isHere.some(stopsTasks) || rows.some((row) => !isHere.includes(row))) return 'displaced';
  if (rows.length === 0) return uses.some(needsHome) ? 'stranded' : 'free';
  const node = view.node(task.nodeId);
  return rows.some(isStranded) || (node !== undefined && keepsVolumes(node))
    ? 'stranded'
    : 'anchored';
}
