import { asId } from '../../common/pure/ids.ts';
import { nodeName } from '../homes/copies.ts';
import { shownSlot } from '../specs/job.ts';
import type { TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';

export { nodeName };

/** The node's name, or its short id if it has been removed. */
export function nodeNameOf(view: StoreView, id: string): string {
  const row = view.node(asId<'node'>(id));
  return row === undefined ? shortId(id) : nodeName(row);
}

/** `web.3`, or `web.NODE` for a task of a global service. */
export function taskName(view: StoreView, task: TaskRow): string {
  const slot = task.slot === 0 ? nodeNameOf(view, task.nodeId) : shownSlot(task);
  return `${task.revision.spec.name}.${slot}`;
}

export function shortId(id: string): string {
  return id.slice(0, 12);
}

/** Formats a count: `1 task`, `3 tasks`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
