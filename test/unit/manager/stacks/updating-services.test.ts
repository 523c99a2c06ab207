import { expect, test, vi } from 'vitest';

import { UpdatingServices } from '../../../../manager/stacks/release/updating-services.ts';
import { Table, UpdateState } from '../../../../proto/gen/objects.ts';

test('follows updates by their events, and scans only at first and after a snapshot', () => {
  const rows = new Map();
  const put = (id, updateState) => rows.set(id, { id, lifecycle: { updateState } }).get(id);
  const view = {
    services: vi.fn<() => unknown[]>(() => [...rows.values()]),
    service: (id) => rows.get(id),
  };
  const subscribe = vi.fn<(handler, replaced) => () => void>(() => () => undefined);
  put('b', UpdateState.updating);
  using updating = new UpdatingServices(() => view, subscribe);
  const [handler, replaced] = subscribe.mock.calls[0];
  const ids = () => updating.list().map(({ id }) => id);
  expect(ids()).toEqual(['b']);
  handler([{ table: Table.services, after: put('a', UpdateState.rollbackStarted) }]);
  expect(ids()).toEqual(['a', 'b']);
  put('a', UpdateState.rollbackCompleted);
  rows.delete('b');
  expect(ids()).toEqual([]);
  expect(view.services).toHaveBeenCalledOnce();
  put('c', UpdateState.updating);
  replaced();
  expect(ids()).toEqual(['c']);
});
