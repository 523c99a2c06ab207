// What ties a task to its node. Every decision about a task's data starts from `tieOf`.
import { showsHost } from '../../common/pure/volumes/volume-options.ts';
import { MountType, type Mount } from '../../proto/gen/specs.ts';
import type { TaskRow } from '../store/rows.ts';
import { isPlaced } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { stopsTasks } from '../volumes/rules/changes.ts';
import { homedRows } from '../volumes/rules/gate.ts';
import { cannotLeave, keepsVolumes } from '../volumes/rules/holds.ts';
import { isBound, needsHome, usesOfTask } from '../volumes/rules/mounts.ts';
import { hasUnrecordedVolumes } from '../volumes/rules/slots.ts';
import { isFenced } from '../standby/rules/fenced.ts';
import { isHeldByReturn, stopsStack } from '../stacks/rules/data-hold.ts';
import { deployedStack } from '../stacks/rules/deployed.ts';

/** Host paths that hold sockets and devices, and no data. */
const systemPaths = /^\/(?:var\/run|run|proc|sys|dev)(?:\/|$)/;

export interface Tie {
  /**
   * How the homes of its volumes hold a placed task.
   * - `free`: not at all.
   * - `displaced`: it must stop, because an operation or a data rollback needs that, or the home is another node.
   * - `anchored`: it stays even if the node is down, drained or unsuitable, since only a move takes its data along.
   * - `stranded`: like `anchored`, but no move will come, so a drain or a constraint stops it.
   */
  readonly home: 'free' | 'displaced' | 'anchored' | 'stranded';
  /** A standby has displaced the task, so none of its writes is acknowledged any more. */
  readonly isFenced: boolean;
  /** The task writes to a named local volume or a host path, with or without a home. */
  readonly writes: boolean;
  /** The task writes to a named volume that other nodes can mount too. */
  readonly writesRemotely: boolean;
  /** The task was stored by a release before 0.4.0, and its anonymous volumes have no home yet. */
  readonly isUnrecorded: boolean;
}

export function tieOf(view: StoreView, task: TaskRow): Tie {
  const home = homeTie(view, task);
  const written = task.revision.spec.task?.container?.mounts.filter(isWritten) ?? [];
  return {
    home,
    isFenced: home === 'displaced' && isFenced(view, task),
    writes: written.some(isLocal),
    writesRemotely: !written.every(isLocal),
    isUnrecorded: hasUnrecordedVolumes(view, task),
  };
}

/** True if the task may migrate data when it starts. A rollback would then start the old version on half-migrated data. */
export function mayMigrate(view: StoreView, task: TaskRow): boolean {
  const { home, writes, writesRemotely } = tieOf(view, task);
  return home !== 'free' || writes || writesRemotely;
}

function homeTie(view: StoreView, task: TaskRow): Tie['home'] {
  if (isPlaced(task) && stopsStack(deployedStack(view, task.revision.spec))) return 'displaced';
  if (isPlaced(task) && isHeldByReturn(view, task.revision)) return 'displaced';
  const uses = usesOfTask(view, task);
  if (uses.length === 0 || !isPlaced(task)) return 'free';
  const isHere = homedRows(view, uses).filter(({ home }) => home.nodeId === task.nodeId);
  const rows = homedRows(view, uses.filter(isBound));
  if (isHere.some(stopsTasks) || rows.some((row) => !isHere.includes(row))) return 'displaced';
  if (rows.length === 0) return uses.some(needsHome) ? 'stranded' : 'free';
  const node = view.node(task.nodeId);
  return rows.some(cannotLeave) || (node !== undefined && keepsVolumes(node))
    ? 'stranded'
    : 'anchored';
}

function isWritten({ type, source, readOnly }: Mount): boolean {
  if (readOnly || source === '') return false;
  return type === MountType.bind ? !systemPaths.test(source) : type === MountType.volume;
}

function isLocal({ type, volumeDriver, volumeDriverOptions }: Mount): boolean {
  if (type === MountType.bind) return true;
  const isRemote =
    volumeDriverOptions.has('device') && !showsHost(Object.fromEntries(volumeDriverOptions));
  return ['', 'local'].includes(volumeDriver) && !isRemote;
}
