import type { TaskRow } from './rows.ts';
import type { StoreView } from './view.ts';

/** Tasks in one page. */
const pageSize = 256;

/**
 * Yields all tasks of `view` in pages. The view may change between pages, so a new task may be
 * missed and a deleted one may still be yielded.
 */
export function* taskPages(view: StoreView): Generator<readonly TaskRow[], undefined> {
  let page: TaskRow[] = [];
  for (const serviceId of view.servicesWithTasks()) {
    // The returned list is immutable, so it is safe to iterate across yields.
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
