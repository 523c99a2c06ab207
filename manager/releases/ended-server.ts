import { serverOfImage } from '../../common/pure/databases.ts';
import { runtimeDependencies } from '../specs/compose-dependencies.ts';
import { hasHealthCheck, mustStayUp } from '../specs/serving.ts';
import { servicesOfStack, stackOf } from '../specs/stack.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';

/** Many projects name a migration in a plain `depends_on`, so that condition shows a server only after a run of this length. */
const serverRunMs = 300_000;

/** Tells a server from a one-shot service, once its tasks have exited with 0. */
export function isEndedServer(view: StoreView, { id, current: { spec } }: ServiceRow): boolean {
  const { image = '', command = [], args = [] } = spec.task?.container ?? {};
  if (mustStayUp(spec) || hasHealthCheck(spec)) return true;
  if (serverOfImage(image, [...command, ...args]) !== undefined) return true;
  const last = view
    .tasksOfService(id)
    .toSorted((left, right) => left.createdAtMs - right.createdAtMs)
    .at(-1);
  const runMs = last?.runningSinceMs ? last.appliedAtMs - last.runningSinceMs : 0;
  return servicesOfStack(view, stackOf(spec))
    .flatMap(({ current }) => runtimeDependencies(view, current.spec))
    .filter(({ name }) => name === spec.name)
    .some(
      ({ condition }) =>
        condition === 'healthy' || (condition === 'started' && runMs >= serverRunMs),
    );
}
