import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { CallOptions, RpcChannel } from '../../../common/ports/rpc.ts';
import type { HistoryApi } from '../../../proto/ports/usage-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { type HistoryRange, historyRanges } from '../../../common/pure/time/history-ranges.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { RecentResults } from '../../../common/run/recent-results.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import {
  type HistoryReport,
  type HostUseReport,
  newReportHistoryRequest,
  newReportHostUseRequest,
} from '../../../proto/gen/usage.ts';
import type { History, HostsUse } from '../../../proto/http/history.ts';
import type { TimelineReport } from '../../../proto/http/timeline.ts';
import type { MissingNode } from '../../../proto/http/usage.ts';
import { type HistoryReportsClient, historyReportsClient } from '../../../proto/rpc/usage.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { findService } from '../../controlapi/services/service.ts';
import type { SubmitParts } from '../../proposer/submit.ts';
import { freshView } from '../../controlapi/fresh-view.ts';
import { marksOf } from './history-marks.ts';
import { measured, mergeHistory } from './merge-history.ts';
import { viewFor } from '../../access/scope/scoped-view.ts';

/** Time that a request waits for each node. The nodes answer from memory. */
const answerMs = 2_000;
/** Time for which all viewers get the same figures. */
const reuseMs = 3_000;

interface HistoryControlParts extends Pick<SubmitParts, 'proposer'> {
  readonly wallMs: () => number;
}

interface HistorySources {
  readonly channelTo: (nodeId: string) => RpcChannel;
  readonly timeline: (
    context: RequestContext,
    selection: { readonly service: string; readonly sinceMs: number; readonly limit: undefined },
  ) => Promise<TimelineReport>;
}

/** What a history is about. A node's own has no `serviceId`. */
interface Subject {
  readonly key: string;
  readonly serviceId: string;
  readonly createdAtMs: number;
  readonly nodes: readonly NodeRow[];
}

interface Gathered<Report> {
  readonly reports: ReadonlyMap<NodeRow, Report>;
  readonly missing: readonly MissingNode[];
}

/** Gathers what the nodes have recorded. */
export class HistoryControl implements HistoryApi {
  readonly #parts: HistoryControlParts;
  readonly #sources: HistorySources;
  readonly #histories: RecentResults<History>;
  readonly #hosts: RecentResults<Gathered<HostUseReport>>;

  constructor(parts: HistoryControlParts, sources: HistorySources) {
    this.#parts = parts;
    this.#sources = sources;
    this.#histories = new RecentResults(parts.wallMs, reuseMs);
    this.#hosts = new RecentResults(parts.wallMs, reuseMs);
  }

  async ofService(context: RequestContext, ref: string, range: HistoryRange): Promise<History> {
    const view = await freshView(this.#parts, context);
    const { id, createdAtMs } = findService(viewFor(view, context), ref);
    // Any node may have run its tasks or served its route.
    const subject = { key: id, serviceId: id, createdAtMs, nodes: view.nodes() };
    return await this.#history(context, subject, range);
  }

  async ofNode(context: RequestContext, ref: string, range: HistoryRange): Promise<History> {
    await this.#parts.proposer.barrier(context.signal);
    const node = findNode(this.#parts.proposer.view, ref);
    const subject = { key: node.id, serviceId: '', createdAtMs: 0, nodes: [node] };
    return await this.#history(context, subject, range);
  }

  async hosts({ signal }: RequestContext): Promise<HostsUse> {
    const { proposer } = this.#parts;
    await proposer.barrier(signal);
    const gather = (inner: AbortSignal): Promise<Gathered<HostUseReport>> =>
      this.#gather(proposer.view.nodes(), inner, (client, options) =>
        client.reportHostUse(newReportHostUseRequest(), options),
      );
    const { reports, missing } = await this.#hosts.run('', gather, signal);
    const Nodes = [...reports].map(([{ id }, report]) => ({
      ID: id,
      CPUPercent: measured(Math.round(report.cpuPercent * 100) / 100),
      MemoryBytes: measured(report.memoryBytes),
      DiskUsedBytes: measured(Math.round(report.diskUsedBytes)),
      DiskBytes: measured(report.diskBytes),
    }));
    return { Nodes, Missing: missing };
  }

  #history(context: RequestContext, subject: Subject, range: HistoryRange): Promise<History> {
    const { key, serviceId, createdAtMs, nodes } = subject;
    const build = async (signal: AbortSignal): Promise<History> => {
      const { stepMs, points } = historyRanges[range];
      const nowMs = Math.floor(this.#parts.wallMs());
      const sinceMs = (Math.floor(nowMs / stepMs) - points + 1) * stepMs;
      const request = newReportHistoryRequest({ serviceId, range, nowMs });
      const { reports, missing } = await this.#gather<HistoryReport>(
        nodes,
        signal,
        (client, options) => client.reportHistory(request, options),
      );
      const selection = { service: serviceId, sinceMs, limit: undefined };
      const { Entries } = await this.#sources.timeline({ ...context, signal }, selection);
      const { Route, ...use } = mergeHistory([...reports.values()], {
        points,
        firstPoint: Math.floor((createdAtMs - sinceMs) / stepMs),
        hasMissingNodes: missing.length > 0,
      });
      const incomplete = [...reports].flatMap(([node, { problem }]) =>
        problem === '' ? [] : [missingNode(node, problem.slice(0, 200))],
      );
      return {
        Start: formatRfc3339(sinceMs),
        StepSeconds: stepMs / 1000,
        ...use,
        ...(serviceId !== '' && { Route }),
        Marks: marksOf(Entries, serviceId === '' ? nodes.map(nodeName)[0] : undefined),
        Missing: [...missing, ...incomplete],
      };
    };
    // A node's marks name services, so only callers with the same stacks share a result.
    const stacks = context.scope?.stacks.join() ?? '';
    return this.#histories.run(`${key} ${range} ${stacks}`, build, context.signal);
  }

  async #gather<Report>(
    nodes: readonly NodeRow[],
    signal: AbortSignal,
    call: (client: HistoryReportsClient, options: CallOptions) => Promise<Report>,
  ): Promise<Gathered<Report>> {
    const ask = async ({ id, status }: NodeRow): Promise<Report | string> => {
      if (status.state === NodeState.nodeDown) return 'it is down';
      try {
        const client = historyReportsClient(this.#sources.channelTo(id));
        return await call(client, { signal, deadlineMs: answerMs });
      } catch (error) {
        if (!isShoalError(error) || signal.aborted) throw error;
        if (error.code !== 'timeout') return error.message;
        return `it did not respond within ${String(answerMs / 1000)} s`;
      }
    };
    const answers = await Promise.all(nodes.map(async (node) => [node, await ask(node)] as const));
    const reports = new Map<NodeRow, Report>();
    const missing: MissingNode[] = [];
    for (const [node, answer] of answers) {
      if (typeof answer === 'string') missing.push(missingNode(node, answer));
      else reports.set(node, answer);
    }
    return { reports, missing };
  }
}

function missingNode({ id, status }: NodeRow, Reason: string): MissingNode {
  return { ID: id, Hostname: status.description?.hostname || id, Reason };
}
