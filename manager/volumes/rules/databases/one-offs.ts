// A one-off writes beside its service, but never beside a database server.
import { containerPathOf } from '../../../../common/pure/volumes/image-volumes.ts';
import { MountType, type Mount, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import type { SpecRevisionRow, TaskRow } from '../../../store/rows.ts';
import { isPlaced, isTerminal } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { transientHold } from '../holds.ts';
import type { VolumeHold } from '../volume-hold.ts';
import { cleanPath, homedPaths } from '../policy.ts';
import { withImageMounts } from '../slots.ts';
import { commonMounts, databaseIn, directoryOf, isShipped, volumeOf } from './writers.ts';
import { databaseAtPath } from '../../../../common/pure/volumes/databases.ts';
import { isOfStopped } from '../../../stacks/rules/stopped.ts';
import { isStoppedForReboot } from '../../../specs/tasks/exits.ts';
import { isEndedOneOff } from '../../../specs/services/job.ts';
import { isFenced } from '../../../standby/rules/fenced.ts';
import { nodeIs } from '../../../store/node-status.ts';

/** A writable mount that reaches the directory of another task's database. */
export interface Clash {
  readonly mount: Mount;
  /** The path of that directory below the mount. Empty if the whole mount is in it. */
  readonly below: string;
  readonly database: string;
}

/** Lists where a one-off would write to a database of `other`. Of two one-offs, either may be the server. */
export function clashesOf(view: StoreView, oneOff: ServiceSpec, other: ServiceSpec): Clash[] {
  const theirs = commonMounts(withImageMounts(view, other));
  return commonMounts(oneOff).flatMap((mount) =>
    theirs.flatMap((held) => {
      const below = pathTo(oneOff, mount, directoryOf(held));
      if (below === undefined) return [];
      const own = other.oneOff && serverIn(view, oneOff, mount);
      const database = serverIn(view, other, held);
      if (database !== undefined) return { mount, below, database };
      return own === undefined ? [] : { mount, below: '', database: own };
    }),
  );
}

/** Keeps a database server and a one-off that writes to its directory apart, whichever has come first. */
export function oneOffHold(view: StoreView, task: TaskRow): VolumeHold | undefined {
  const { spec } = task.revision;
  const mounts = commonMounts(withImageMounts(view, spec));
  if (!mounts.some((mount) => spec.oneOff ?? serverIn(view, spec, mount))) return undefined;
  for (const other of view.tasks()) {
    const theirs = other.revision.spec;
    if (!(spec.oneOff ?? theirs.oneOff) || other.id === task.id) continue;
    if (!mayRun(view, other) || staysSuspended(view, other, task)) continue;
    const [oneOff, server] = spec.oneOff ? [spec, theirs] : [theirs, spec];
    const [clash] = clashesOf(view, oneOff, server);
    if (clash === undefined) continue;
    const writer = `${theirs.oneOff ? 'one-off' : 'service'} ${theirs.name}`;
    const predicate = `holds ${clash.database} data, and the ${writer} still writes to it`;
    return transientHold(volumeOf(oneOff, clash.mount), predicate);
  }
  return undefined;
}

/**
 * Names a one-off that must end before a suspended database server starts again. The server keeps its node, so the scheduler cannot
 * order the two: a one-off that was created before the start goes first.
 */
export function oneOffBeforeResume(view: StoreView, server: TaskRow): string | undefined {
  const { spec } = server.revision;
  if (!isDatabaseServer(view, spec)) return undefined;
  const earlier = view
    .services()
    .filter((one) => !isEndedOneOff(one) && isBeforeStart(view, one.current, server));
  const placed = view.tasksOfNode(server.nodeId).filter((task) => mayRun(view, task));
  return [
    ...earlier.map(({ current }) => current.spec),
    ...placed.map(({ revision }) => revision.spec),
  ].find((other) => other.oneOff !== undefined && clashesOf(view, other, spec).length > 0)?.name;
}

function staysSuspended(view: StoreView, server: TaskRow, oneOff: TaskRow): boolean {
  return (
    isStoppedForReboot(server) &&
    (isOfStopped(view, server) || isBeforeStart(view, oneOff.revision, server))
  );
}

function isBeforeStart(view: StoreView, { version }: SpecRevisionRow, server: TaskRow): boolean {
  return version < (view.service(server.serviceId)?.current.version ?? 0);
}

function mayRun(view: StoreView, task: TaskRow): boolean {
  if (!isPlaced(task) || isTerminal(task)) return false;
  return !nodeIs(view.node(task.nodeId), 'down') && !isFenced(view, task);
}

/** SQLite has no server, and a stray dump among a project's files makes no database. */
function serverIn(view: StoreView, spec: ServiceSpec, mount: Mount): string | undefined {
  const database = isShipped(spec, mount.source)
    ? databaseAtPath(mount.target, spec.task?.container?.env)
    : databaseIn(view, spec, mount);
  return database === 'SQLite' ? undefined : database;
}

/** The `below` of a clash; undefined if the mount cannot write to the directory. */
function pathTo(spec: ServiceSpec, mount: Mount, directory: string): string | undefined {
  const own = directoryOf(mount);
  if (`${own}/`.startsWith(`${directory}/`)) return '';
  // A system path such as /var/lib may be on any node.
  const isData = mount.type !== MountType.bind || homedPaths(spec).includes(volumeOf(spec, mount));
  if (!isData || !directory.startsWith(`${own}/`)) return undefined;
  const below = directory.slice(own.length);
  const target = cleanPath(mount.target + below);
  const mounts = spec.task?.container?.mounts ?? [];
  return mounts.some((one) => containerPathOf(one.target) === target) ? undefined : below;
}

export function isDatabaseServer(view: StoreView, spec: ServiceSpec): boolean {
  return commonMounts(withImageMounts(view, spec)).some((mount) => serverIn(view, spec, mount));
}
