import { usageReportMs } from '../../agents/usage/service-poll.ts';
import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { CallOptions, RpcChannel } from '../../../common/ports/rpc.ts';
import type { UsageApi, UsageScope } from '../../../proto/ports/usage-api.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { RecentResults } from '../../../common/run/recent-results.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import {
  newReportDisksRequest,
  newReportUsageRequest,
  type ServiceUsageReport,
} from '../../../proto/gen/usage.ts';
import type { ClusterUsage, MissingNode, NodeUsage, Usage } from '../../../proto/http/usage.ts';
import type { DisksUse } from '../../../proto/http/disks.ts';
import { diskReportsClient, usageReportsClient } from '../../../proto/rpc/usage.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow } from '../../store/rows.ts';
import { isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { findService } from '../../controlapi/services/service.ts';
import type { SubmitParts } from '../../proposer/submit.ts';
import { viewFor } from '../../access/scope/scoped-view.ts';
import { diskViews } from './disk-views.ts';

/** A node's figures, or the reason why it has none. */
type NodeAnswer<Figures = readonly ServiceUsageReport[]> =
  | Figures
  | Required<Pick<MissingNode, 'Code' | 'Reason'>>;
type Call<Figures> = (channel: RpcChannel, options: CallOptions) => Promise<Figures>;

const busy = { Code: 'measuring', Reason: 'it is still measuring' } as const;
const usageOf: Call<readonly ServiceUsageReport[]> = async (channel, options) =>
  (await usageReportsClient(channel).reportUsage(newReportUsageRequest(), options)).services;

interface UsageControlParts extends Pick<SubmitParts, 'proposer'> {
  readonly wallMs: () => number;
}

/** Gathers the use of CPU, memory and disks from the nodes. All viewers of the first two share one call to each node. */
export class UsageControl implements UsageApi {
  readonly #parts: UsageControlParts;
  readonly #channelTo: (nodeId: string) => RpcChannel;
  readonly #answers: RecentResults<NodeAnswer>;

  constructor(parts: UsageControlParts, channelTo: (nodeId: string) => RpcChannel) {
    this.#channelTo = channelTo;
    this.#parts = parts;
    this.#answers = new RecentResults(parts.wallMs, limits.usageReuseMs);
  }

  async measure(context: RequestContext, scope: UsageScope): Promise<ClusterUsage> {
    const { signal } = context;
    await this.#parts.proposer.barrier(signal);
    const view = viewFor(this.#parts.proposer.view, context);
    const serviceIds = new Set<string>(scope.services.map((ref) => findService(view, ref).id));
    const answers = await Promise.all(
      nodesToAsk(view, scope.nodes, serviceIds).map(async (node) => ({
        node,
        answer: await this.#answers.run(
          node.id,
          (inner) => this.#ask(node, inner, usageOf),
          signal,
        ),
      })),
    );
    const Nodes: NodeUsage[] = [];
    const Missing: MissingNode[] = [];
    const reports: ServiceUsageReport[] = [];
    for (const { node, answer } of answers) {
      const { hostname, nanoCpus = 0, memoryBytes = 0 } = node.status.description ?? {};
      const names = { ID: node.id, Hostname: hostname || node.id };
      if ('Reason' in answer) {
        Missing.push({ ...names, ...answer });
        continue;
      }
      const wanted = answer
        .filter((each) => context.scope === undefined || view.service(asId(each.serviceId)))
        .filter((each) => serviceIds.size === 0 || serviceIds.has(each.serviceId));
      const Capacity = { CPUs: nanoCpus / 1e9, MemoryBytes: memoryBytes };
      Nodes.push({ ...names, ...sumOf(wanted), Capacity });
      reports.push(...wanted);
    }
    // The containers of a removed service run until they have stopped.
    const Services = [...Map.groupBy(reports, (each) => each.serviceId)].map(([ID, group]) => ({
      ID,
      Name: view.service(asId(ID))?.current.spec.name ?? ID,
      ...sumOf(group),
    }));
    return { Services, Nodes, Missing };
  }

  async disks(
    { signal }: RequestContext,
    refs: readonly string[],
    maxAgeMs: number,
  ): Promise<DisksUse> {
    const { proposer, wallMs } = this.#parts;
    await proposer.barrier(signal);
    const request = newReportDisksRequest({ maxAgeMs });
    // The broker would extend the full deadline for a slow node, which would hold up the others.
    const options = { signal, deadlineMs: usageReportMs - 1 };
    const ask = async (node: NodeRow): Promise<DisksUse> => {
      const answer = await this.#ask(node, signal, (channel) =>
        diskReportsClient(channel).reportDisks(request, options),
      );
      const Disks = 'disks' in answer ? diskViews(proposer.view, node, answer, wallMs()) : [];
      const why = { ID: node.id, Hostname: nodeName(node), ...('disks' in answer ? busy : answer) };
      return { Disks, Missing: Disks.length === 0 ? [why] : [] };
    };
    const byName = (a: NodeRow, b: NodeRow): number => compareText(nodeName(a), nodeName(b));
    const nodes = nodesToAsk(proposer.view, refs, new Set()).toSorted(byName);
    const all = await Promise.all(nodes.map(ask));
    return { Disks: all.flatMap((one) => one.Disks), Missing: all.flatMap((one) => one.Missing) };
  }

  async #ask<T>(
    { id, status }: NodeRow,
    signal: AbortSignal,
    call: Call<T>,
  ): Promise<NodeAnswer<T>> {
    if (status.state === NodeState.nodeDown) return { Code: 'down', Reason: 'it is down' };
    try {
      return await call(this.#channelTo(id), { signal, deadlineMs: usageReportMs });
    } catch (error) {
      if (!isShoalError(error) || signal.aborted) throw error;
      const late = `it did not respond within ${String(usageReportMs / 1000)} s`;
      return { Code: 'unreachable', Reason: error.code === 'timeout' ? late : error.message };
    }
  }
}

/** Returns the named nodes, or all. If services are named, only the nodes that have their tasks remain. */
function nodesToAsk(
  view: StoreView,
  refs: readonly string[],
  serviceIds: ReadonlySet<string>,
): readonly NodeRow[] {
  const nodes =
    refs.length === 0 ? view.nodes() : [...new Set(refs.map((ref) => findNode(view, ref)))];
  if (serviceIds.size === 0) return nodes;
  const tasks = [...serviceIds].flatMap((id) => view.tasksOfService(asId(id)));
  const used = new Set(tasks.filter((task) => !isTerminal(task)).map((task) => task.nodeId));
  return nodes.filter(({ id }) => used.has(id));
}

function sumOf(reports: readonly ServiceUsageReport[]): Usage {
  const sum = (
    field: Exclude<keyof ServiceUsageReport, 'serviceId' | 'taskCpu' | 'unknown'>,
  ): number => reports.reduce((total, report) => total + report[field], 0);
  return {
    Tasks: sum('tasks'),
    Unmeasured: sum('unmeasured'),
    CPUPercent: Math.round(sum('cpuPercent') * 100) / 100,
    MemoryBytes: sum('memoryBytes'),
  };
}
