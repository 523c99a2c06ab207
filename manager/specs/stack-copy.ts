import { Table, type StackCopy } from '../../proto/gen/objects.ts';
import type { Allowance } from '../../proto/http/stacks.ts';
import type { StoreView } from '../store/view.ts';

/** Present for a stack that `deploy --data-from` has started. */
export function copyOf(view: StoreView, stack: string): StackCopy | undefined {
  return stack === '' ? undefined : view.row(Table.stacks, stack)?.memory.copy;
}

export function isBarred(view: StoreView, stack: string, what: Allowance): boolean {
  return copyOf(view, stack)?.allowed.includes(what) === false;
}
