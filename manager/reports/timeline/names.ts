import { asId } from '../../../common/pure/ids.ts';
import { nodeName } from '../../volumes/rules/copies.ts';
import { shownSlot } from '../../specs/services/job.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

export { nodeName };

/** The node's name, or its short id if it has been removed. */
export function nodeNameOf(view: StoreView, id: string): string {
  const row = view.node(asId<'node'>(id));
  return row === undefined ? shortId(id) : nodeName(row);
}

/**
 * `web.3`, or `web.NODE` where `service ps` shows the node's id: for a task of a global service, and for
 * slot 0 of a replicated job once it has a node.
 */
export function taskName(
  view: StoreView,
  task: TaskRow,
  nameOfNode = (id: string): string => nodeNameOf(view, id),
): string {
  const slot = shownSlot(task);
  const isByNode = slot === 0 && task.nodeId !== '';
  return `${task.revision.spec.name}.${isByNode ? nameOfNode(task.nodeId) : slot}`;
}

export function shortId(id: string): string {
  return id.slice(0, 12);
}

/** Formats a count: `1 task`, `3 tasks`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

/** Formats a list: `a and b`, `a, b and 3 more`. */
export function listed(names: readonly string[], more = 0): string {
  const all = more === 0 ? names : [...names, `${more} more`];
  return [all.slice(0, -1).join(', '), all.at(-1)].filter(Boolean).join(' and ');
}
