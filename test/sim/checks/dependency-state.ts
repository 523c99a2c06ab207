/** The simulator's own model of `shoal.depends-on`. It reads rows, and none of the product's messages. */
import type { NodeRow, ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { NodeState, TaskState, UpdateState } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';

/** The part of a store view that the model reads. */
export interface DependencyRows {
  services(): readonly ServiceRow[];
  tasksOfService(id: ServiceRow['id']): readonly TaskRow[];
  node(id: TaskRow['nodeId']): NodeRow | undefined;
}

const finished: readonly UpdateState[] = [
  UpdateState.updateNone,
  UpdateState.completed,
  UpdateState.rollbackCompleted,
];

/** A simulated service has at most one dependency, with the condition `healthy`. */
export function dependencyOf({ labels }: ServiceSpec): string | undefined {
  return labels.get('shoal.depends-on')?.split(':')[0];
}

export function hasUnfinishedUpdate({ lifecycle }: ServiceRow): boolean {
  return !finished.includes(lifecycle?.updateState ?? UpdateState.updateNone);
}

/**
 * True if an update of the service has to wait: its dependency is missing, has no healthy task, or
 * has an unfinished update. A rollback does not wait for the dependency's update.
 */
export function mustUpdateWait(rows: DependencyRows, service: ServiceRow): boolean {
  const name = dependencyOf(service.current.spec);
  if (name === undefined) return false;
  const dependency = rows.services().find(({ current }) => current.spec.name === name);
  if (dependency === undefined) return true;
  const isHealthy = ({ desiredState, reportedState, error, nodeId }: TaskRow): boolean =>
    desiredState === TaskState.running &&
    reportedState === TaskState.running &&
    error === '' &&
    (rows.node(nodeId)?.status.state ?? NodeState.nodeDown) !== NodeState.nodeDown;
  if (!rows.tasksOfService(dependency.id).some(isHealthy)) return true;
  const isRollback = service.lifecycle?.updateState === UpdateState.rollbackStarted;
  return !isRollback && hasUnfinishedUpdate(dependency);
}
