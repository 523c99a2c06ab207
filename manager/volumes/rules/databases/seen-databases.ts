// What the nodes have found in the containers of a service.
import { asId } from '../../../../common/pure/ids.ts';
import { containerPathOf } from '../../../../common/pure/volumes/image-volumes.ts';
import type { SeenDatabase } from '../../../../proto/gen/objects.ts';
import type { Mount, ServiceSpec } from '../../../../proto/gen/specs.ts';
import { isJobSpec } from '../../../store/job.ts';
import type { ServiceRow } from '../../../store/rows.ts';
import { isTerminal } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { disposablePaths } from '../slots.ts';

/** A database of which a container holds all, or the write-ahead log. */
export interface ContainerDatabase {
  readonly database: string;
  readonly path: string;
  readonly directory: string;
  /** Present for a SQLite file that is mounted without its log. */
  readonly mount: Mount | undefined;
}

export function seenDatabases(view: StoreView, serviceId: string): readonly SeenDatabase[] {
  return view.tasksOfService(asId<'service'>(serviceId)).flatMap((task) => {
    const all = view.node(task.nodeId)?.status.description?.volumes?.databases ?? [];
    return all.filter(
      ({ taskId, isServer }) => taskId === task.id && (isServer || !isTerminal(task)),
    );
  });
}

/** Leaves out what `spec` declares disposable. */
export function containerDatabases(
  view: StoreView,
  { id, current }: ServiceRow,
  spec: ServiceSpec = current.spec,
  seen: readonly SeenDatabase[] = seenDatabases(view, id),
): readonly ContainerDatabase[] {
  const files = isJobSpec(spec) ? [] : seen.filter(({ isServer }) => !isServer);
  const mounts = current.spec.task?.container?.mounts ?? [];
  return [...new Map(files.map(({ path, database }) => [path, database]))]
    .filter(([path]) => !disposablePaths(spec).some((one) => isAtOrBelow(path, one)))
    .map(([file, database]) => {
      const directory = file.slice(0, file.lastIndexOf('/')) || file;
      // RocksDB numbers its manifest again at each start, and a question's id must stay the same.
      const path = database === 'RocksDB' ? directory : file;
      const mount = mounts.find(({ target }) => containerPathOf(target) === file);
      return { database, path, directory, mount };
    });
}

/** Continues a sentence that begins with the service. */
export function containerCause({ database, path, mount }: ContainerDatabase): string {
  return mount === undefined
    ? `keeps ${database} data in ${path}, outside every volume, so a new task starts without it`
    : `mounts ${path} without its write-ahead log, so other containers, exports, backups and standbys get SQLite's last commits only when it stops`;
}

/** Stopping comes first, because only then does the SQLite file have every commit. */
export function walRemedy({ path }: ContainerDatabase): string {
  return `stop the service, copy ${path} into a directory with "shoal compose cp", mount that directory instead, and deploy with the --accept that the plan names`;
}

export function isAtOrBelow(path: string, directory: string): boolean {
  return `${path}/`.startsWith(`${directory}/`);
}
