import { asId } from '../../../common/pure/ids.ts';
import { formatRfc3339, parseRfc3339 } from '../../../common/pure/rfc3339.ts';
import type { LogMessage, LogOptions } from '../../../proto/ports/cluster-api.ts';
import { historyLimit } from '../../orchestrator/reaper/plan-reap.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { LogRequest } from './log-target.ts';

/** A task or a line that comes this soon after a start counts as the first. */
const startMs = 2000;

/** Names each service that has lost lines of the requested time, with its old tasks or by rotation. */
export async function logGaps(
  view: StoreView,
  { target, options, removed = [] }: LogRequest,
  read: (options: LogOptions) => AsyncIterable<readonly LogMessage[]>,
): Promise<readonly LogMessage[]> {
  const gaps = new Map<string, LogMessage & { readonly endMs: number }>();
  const note = (serviceId: string, endMs: number, why: string): void => {
    if (endMs <= (gaps.get(serviceId)?.endMs ?? 1000 * Number(options.since) + startMs)) return;
    const name = view.service(asId(serviceId))?.current.spec.name ?? serviceId;
    const time = endMs === Infinity ? '' : ` before ${formatRfc3339(endMs - (endMs % 1000))}`;
    const reason = `logs of ${name}${time} are gone: ${why}`;
    gaps.set(serviceId, { kind: 'gap', serviceId, taskId: '', nodeId: '', reason, endMs });
  };
  for (const name of removed) note(name, Infinity, 'the service was removed');
  const untilMs = parseRfc3339(options.filter?.until ?? '') ?? Infinity;
  for (const id of target.kind === 'services' ? target.ids : []) {
    const service = view.service(id);
    if (service && service.createdAtMs <= untilMs)
      note(id, removedUntilMs(view, service), 'its earlier tasks were removed');
  }
  const starts = { ...options, follow: false, tail: 0, filter: undefined, findsRotation: true };
  for await (const messages of read(starts))
    for (const line of messages.filter((one) => one.kind === 'line')) {
      const [task, firstMs = 0] = [view.task(asId(line.taskId)), parseRfc3339(line.timestamp)];
      if (task && firstMs > (task.runningSinceMs || task.createdAtMs) + startMs)
        note(task.serviceId, firstMs, 'the engine has rotated them');
    }
  return [...gaps.values()];
}

/** The time from which every slot still has its tasks; 0 if none is known to have lost one. */
function removedUntilMs(view: StoreView, { id, createdAtMs, previous }: ServiceRow): number {
  const all = view.tasksOfService(id).toSorted((one, other) => one.createdAtMs - other.createdAtMs);
  if (all.length === 0) return previous === undefined ? 0 : Infinity;
  const ends = [...Map.groupBy(all, (one) => one.slot || one.nodeId).values()].map((tasks) => {
    const oldest = tasks.find(({ nodeId }) => nodeId === '' || view.node(nodeId));
    if (oldest === undefined || oldest.createdAtMs <= createdAtMs + startMs) return 0;
    const limit = historyLimit(view, { tasks });
    const isFull = limit >= 0 && tasks.length >= limit;
    const isSuccessor = oldest.slot === 1 && oldest.revision.writtenAtMs > createdAtMs + startMs;
    return isFull || isSuccessor || oldest !== tasks[0] ? oldest.createdAtMs : 0;
  });
  return ends.reduce((latest, one) => Math.max(latest, one));
}
