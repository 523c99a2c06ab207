import { asId } from '../../common/pure/ids.ts';
import { LogLabel } from '../../common/pure/labels/labels.ts';
import { formatRfc3339, parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { TimelineLine } from '../../proto/gen/changeset.ts';
import type { LogMessage, LogOptions } from '../../proto/ports/cluster-api.ts';
import { historyLimit } from '../orchestrator/reaper/plan-reap.ts';
import { parseReason } from '../reports/timeline/reasons.ts';
import { nodeName } from '../specs/nodes/names.ts';
import { keepsLogs } from './rules/log-keeping.ts';
import { replicasUnder } from '../store/replicas.ts';
import { maxSpecRevisions } from '../store/spec-revisions.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { isInRange, type LogRequest } from './log-target.ts';
import { isLogOf, type KeptSurvey } from './kept-logs.ts';
import type { KeptTask } from './broker/log-reader.ts';
import { lossKeptMs } from '../../common/pure/logs/log-retention.ts';

/** A task or a line that comes this soon after a start counts as the first. */
const startMs = 2000;

/** Names each service that has lost lines of the requested time, with its old tasks or by rotation, and each node that may have more. */
export async function logGaps(
  view: StoreView,
  { target, options, removed = [], leaving = [] }: LogRequest,
  read: (options: LogOptions) => AsyncIterable<readonly LogMessage[]>,
  survey?: KeptSurvey,
  timeline: readonly TimelineLine[] = [],
): Promise<readonly LogMessage[]> {
  const { logs = [], silent = [] } = survey ?? {};
  // The nodes account for every removed task since this time, by its log or by the record of a loss.
  const accountedMs = survey && silent.length === 0 ? view.clusterMs - lossKeptMs : Infinity;
  const gaps = new Map<string, LogMessage & { readonly endMs: number }>();
  const note = (serviceId: string, endMs: number, why: string, state = 'are gone'): void => {
    if (endMs <= (gaps.get(serviceId)?.endMs ?? 1000 * Number(options.since) + startMs)) return;
    const name = view.service(asId(serviceId))?.current.spec.name ?? serviceId;
    const time = endMs === Infinity ? '' : ` before ${secondOf(endMs)}`;
    const reason = `logs of ${name}${time} ${state}: ${why}`;
    gaps.set(serviceId, { kind: 'gap', serviceId, taskId: '', nodeId: '', reason, endMs });
  };
  const untilMs = parseRfc3339(options.filter?.until ?? '') ?? Infinity;
  const leftAtMs =
    timeline.findLast((one) => one.applied && parseReason(one.reason).action === 'node remove')
      ?.wallMs ?? 0;
  const isAccounted = 1000 * Number(options.since) > Math.max(accountedMs, leftAtMs);
  for (const { name, isKept } of removed)
    if (!(isKept && isAccounted) && !logs.some((log) => isLogOf(log, name)))
      note(name, Infinity, 'the service was removed');
  for (const id of target.kind === 'services' ? target.ids : []) {
    const row = view.service(id);
    const firstMs = row && firstTaskMs(view, row);
    if (!row || firstMs === undefined || firstMs > untilMs) continue;
    // For its logs, a service begins with its first task.
    const service = { ...row, createdAtMs: firstMs };
    const endMs = Math.max(removedUntilMs(view, service), scaledDownMs(view, service));
    const why = 'its earlier tasks were removed';
    const state = silent.length > 0 ? 'may be missing' : 'are gone';
    const keptMs = Math.min(accountedMs, keptFromMs(view, service, logs));
    if (!keepsLogs(service.current.spec)) note(id, endMs, why, state);
    else if (keptMs > firstMs) note(id, Math.min(endMs, keptMs), why, state);
    // No node reports what it did not keep, or what another node has taken with it.
    const doubt = (atMs: number, cause: string): void => {
      if (atMs > firstMs) note(id, atMs, `${why}, and ${cause}`, 'may be missing');
    };
    // A global service keeps no trace of a node's task.
    const isGlobal = service.current.spec.mode?.mode?.kind === 'global';
    doubt(isGlobal ? leftAtMs : Math.min(endMs, leftAtMs), 'a node has left the cluster');
    doubt(Math.min(endMs, offUntilMs(view, service)), `${LogLabel.keep} was off`);
  }
  const starts = { ...options, follow: false, tail: 0, filter: undefined, findsRotation: true };
  for await (const messages of read(starts))
    for (const line of messages.filter((one) => one.kind === 'line')) {
      const task = view.task(asId(line.taskId));
      const firstMs = parseRfc3339(line.timestamp) ?? 0;
      const startedMs = task ? task.runningSinceMs || task.createdAtMs : Infinity;
      if (task && startedMs <= untilMs && firstMs > startedMs + startMs)
        note(task.serviceId, firstMs, 'the engine has rotated them');
    }
  const losses = logs.filter((one) => one.loss !== '' && isInRange(options, one));
  const gap = { kind: 'gap', serviceId: '', taskId: '', nodeId: '' } as const;
  const unread = leaving.map(
    (name) => `logs of ${name} are missing until its containers are removed: try again in a moment`,
  );
  const sentences = [...lossSentences(view, losses), ...unread, ...silent];
  return [...gaps.values(), ...sentences.map((reason) => ({ ...gap, reason }))];
}

/** One sentence for each service, node and cause. */
function lossSentences(view: StoreView, losses: readonly KeptTask[]): readonly string[] {
  const groups = Map.groupBy(losses, (one) => `${one.serviceName} ${one.nodeId} ${one.loss}`);
  return [...groups.values()].flatMap((all) => {
    const [first] = all;
    const node = first && view.node(first.nodeId);
    if (!first || !node) return [];
    const fromMs = all.reduce((ms, { firstMs }) => Math.min(ms, firstMs), Infinity);
    const toMs = all.reduce((ms, { lastMs }) => Math.max(ms, lastMs), 0);
    const time = `between ${secondOf(fromMs)} and ${secondOf(toMs + 999)}`;
    return `logs of ${first.serviceName} on ${nodeName(node)} are missing ${time}: ${first.loss}`;
  });
}

function secondOf(ms: number): string {
  return formatRfc3339(ms - (ms % 1000));
}

/** The time from which the nodes account for the service's removed tasks; 0 if they do from its first task on. */
function keptFromMs(view: StoreView, service: ServiceRow, logs: readonly KeptTask[]): number {
  return logs
    .filter((one) => one.serviceId === service.id && view.task(asId(one.taskId)) === undefined)
    .map((one) => (one.releasedAtMs <= service.createdAtMs + startMs ? 0 : one.createdAtMs))
    .reduce((first, one) => Math.min(first, one), Infinity);
}

/** When the service began to keep its logs again; 0 if none of its stored specs turns that off. */
function offUntilMs(view: StoreView, { id }: ServiceRow): number {
  const all = view.specRevisions(id);
  const last = all.findLastIndex(({ spec }) => !keepsLogs(spec));
  return last < 0 ? 0 : (all[last + 1]?.writtenAtMs ?? Infinity);
}

/** The earliest time at which the service can have had a task; undefined if it has had none. */
function firstTaskMs(view: StoreView, { id, job, createdAtMs }: ServiceRow): number | undefined {
  if (job) return job.runs[0]?.iteration ? createdAtMs : job.runs[0]?.startedAtMs;
  const all = view.specRevisions(id);
  if (all.length >= maxSpecRevisions) return createdAtMs;
  return all.find(({ spec }) => replicasUnder(spec, undefined) !== 0)?.writtenAtMs;
}

/** When the service last gave up slots, whose tasks go with them; 0 if none of its stored specs does that. */
function scaledDownMs(view: StoreView, { id }: ServiceRow): number {
  const all = view.specRevisions(id);
  const counts = all.map(({ spec }) =>
    spec.mode?.mode?.kind === 'replicated' ? spec.mode.mode.value.replicas : 0,
  );
  const last = counts.findLastIndex((count, index) => count < (counts[index - 1] ?? 0));
  return all[last]?.writtenAtMs ?? 0;
}

/** The time from which every slot still has its tasks; 0 if none is known to have lost one. */
function removedUntilMs(view: StoreView, { id, job, createdAtMs, previous }: ServiceRow): number {
  const all = view.tasksOfService(id).toSorted((one, other) => one.createdAtMs - other.createdAtMs);
  if (all.length === 0) return (job ?? previous) === undefined ? 0 : Infinity;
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
