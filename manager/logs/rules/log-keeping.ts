import { LogLabel } from '../../../common/pure/labels/labels.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { logRetention } from '../../../common/pure/logs/log-retention.ts';
import type { LogKeeping } from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The service's newest labels apply to its earlier tasks too. The output of a one-off belongs to its client, and is not kept. */
export function logKeepingOf(view: StoreView, task: TaskRow): LogKeeping | undefined {
  const { serviceId, revision, createdAtMs } = task;
  if (revision.spec.oneOff !== undefined) return undefined;
  const { spec, version } = view.service(serviceId)?.current ?? revision;
  const releasedAtMs = Math.min(revision.writtenAtMs, createdAtMs);
  return { ...logRetention(spec.behaviours), boundsVersion: version, createdAtMs, releasedAtMs };
}

export function keepsLogs({ behaviours }: ServiceSpec): boolean {
  return logRetention(behaviours).keepMs > 0;
}

/** The node's tasks whose `logKeepingOf` the event changes. */
export function tasksWithNewKeeping(
  view: StoreView,
  { table, before, after }: StoreEvent,
  nodeId: NodeId,
): readonly TaskRow[] {
  if (table !== Table.services || before === undefined || after === undefined) return [];
  const was = before.current.spec.behaviours;
  const is = after.current.spec.behaviours;
  if (Object.values(LogLabel).every((name) => was.get(name) === is.get(name))) return [];
  return view.tasksOfService(after.id).filter((task) => task.nodeId === nodeId);
}
