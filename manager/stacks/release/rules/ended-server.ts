import { serverOfImage } from '../../../../common/pure/volumes/databases.ts';
import { runtimeDependencies } from '../../rules/compose-dependencies.ts';
import { hasHealthCheck, mustStayUp } from '../../../specs/tasks/serving.ts';
import { servicesOfStack, stackOf } from '../../rules/stack.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import type { StoreView } from '../../../store/view.ts';

/** Setup scripts may have a health check, a dependant or a database's image too, so those show a server only after a run of this length. */
const serverRunMs = 300_000;
/** No command, only options, or a server's program. */
const plainStart = /^(?:$|-|\S*(?:postgres|mysqld|mariadbd|mongod|influxd|etcd|\w-server)(?:\s|$))/;

/** Tells a server from a one-shot service, once its tasks have exited with 0. */
export function isEndedServer(view: StoreView, { id, current: { spec } }: ServiceRow): boolean {
  const { image = '', command = [], args = [] } = spec.task?.container ?? {};
  const words = [...command, ...args];
  const isDatabase = serverOfImage(image, words) !== undefined;
  if (mustStayUp(spec) || (isDatabase && plainStart.test(words.join(' ')))) return true;
  const last = view
    .tasksOfService(id)
    .toSorted((left, right) => left.createdAtMs - right.createdAtMs)
    .at(-1);
  const runMs = last?.runningSinceMs ? last.appliedAtMs - last.runningSinceMs : 0;
  if (runMs < serverRunMs) return false;
  if (isDatabase || hasHealthCheck(spec)) return true;
  return servicesOfStack(view, stackOf(spec))
    .flatMap(({ current }) => runtimeDependencies(view, current.spec))
    .some(
      ({ name, condition }) => name === spec.name && ['healthy', 'started'].includes(condition),
    );
}
