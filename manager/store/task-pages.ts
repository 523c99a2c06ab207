import type { TaskRow } from './rows.ts';
import type { StoreView } from './view.ts';

/** Tasks in one page. */
const pageSize = 256;

/**
 * All tasks of `view`, in its order, in pages, between which the view may change: a task that came since may be passed over, one that
 * went may still be given.
 */
export function* taskPages(view: StoreView): Generator<readonly TaskRow[], undefined> {
  let page: TaskRow[] = [];
  for (const serviceId of view.servicesWithTasks()) {
    // A list that was handed out never changes.
    for (const task of view.tasksOfService(serviceId)) {
      page.push(task);
      if (page.length < pageSize) continue;
      yield page;
      page = [];
    }
  }
  if (page.length > 0) yield page;
  return undefined;
}
