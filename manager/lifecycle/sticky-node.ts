// `shoal.placement.sticky`: a service stays on the node on which its task first ran.
import { asId } from '../../common/pure/ids.ts';
import { ComposeLabel } from '../../common/pure/labels/labels.ts';
import { TaskState } from '../../proto/gen/objects.ts';
import { hasBehaviour } from '../specs/services/behaviours.ts';
import { nodeMatcher } from '../specs/nodes/constraint.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../store/rows.ts';
import { isPlaced, isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { deviceHolders } from '../volumes/rules/device-holders.ts';

export function isSticky(service: ServiceRow | undefined): service is ServiceRow {
  const mode = service?.current.spec.mode?.mode?.kind;
  const isGlobal = mode === 'global' || mode === 'globalJob';
  return !isGlobal && hasBehaviour(service?.current.spec, ComposeLabel.sticky);
}

/** The node on which the task must run. Undefined if none is known, or the task's constraints exclude it. */
export function stickyNodeOf(view: StoreView, task: TaskRow): NodeRow | undefined {
  const service = view.service(task.serviceId);
  if (!isSticky(service)) return undefined;
  const matches = nodeMatcher(task.revision.spec.task?.placement?.constraints ?? []);
  const busy = view.tasksOfService(service.id).filter((one) => isPlaced(one) && !isTerminal(one));
  const ids = [rememberedNodeId(view, service), ...busy.map(({ nodeId }) => nodeId)];
  const known = ids.flatMap((id) => view.node(asId<'node'>(id)) ?? []);
  return [...known, ...deviceHolders(view, task.revision.spec)].find(matches);
}

/** The node on which a task of a sticky service last ran. The stored id outlasts the task history. */
export function rememberedNodeId(view: StoreView, service: ServiceRow): string {
  if (!isSticky(service)) return '';
  const started = view.tasksOfService(service.id).filter(hasRunThere);
  const last = started.toSorted((left, right) => left.placedAtMs - right.placedAtMs).at(-1);
  return last?.nodeId ?? service.placement?.stickyNodeId ?? '';
}

/** A node on which no task came to run, as for a missing device, is not remembered. */
export function hasRunThere({ runningSinceMs, reportedState }: TaskRow): boolean {
  return runningSinceMs > 0 || reportedState === TaskState.complete;
}
