import { Table, type NotifierState } from '../../../proto/gen/objects.ts';
import { homeOf, putOp, readOf } from '../../store/ops.ts';
import type { NotifierRow } from '../../store/tables/notifiers.ts';
import type { StoreView } from '../../store/view.ts';
import type { Write } from '../../leader/leader-writer.ts';

/** The current row of a notifier. Undefined once it is removed, even if another has taken its name. */
export function currentRow(
  view: StoreView,
  { id, rowVersion }: NotifierRow,
): NotifierRow | undefined {
  const row = view.row(Table.notifiers, id);
  return row?.rowVersion === rowVersion ? row : undefined;
}

/** The change set that replaces fields of a notifier's state. */
export function stateWrite(
  { id, state, statusVersion }: NotifierRow,
  reason: string,
  change: Partial<NotifierState>,
): Write {
  const facet = { ...homeOf.notifierState, key: id };
  const ops = [putOp(facet, { kind: 'notifierState', value: { ...state, ...change } })];
  return { reason, reads: [readOf(facet, statusVersion)], ops };
}
