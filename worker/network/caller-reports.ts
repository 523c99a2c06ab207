import type { Commands } from '../../common/ports/commands.ts';
import type { ServerCall } from '../../common/ports/rpc.ts';
import type { EndpointSet } from '../../proto/gen/dispatcher.ts';
import {
  newCallersReport,
  type CallersReport,
  type ReportCallersRequest,
} from '../../proto/gen/usage.ts';
import type { CallerReportsServer } from '../../proto/rpc/usage.ts';
import { Flows } from './flows.ts';

/** Ended connections of one address that are remembered. An address with more counts as called. */
const rememberedMax = 10_000;

interface CallerReportsParts {
  readonly nodeId: string;
  readonly commands: Commands;
  readonly setOf: (serviceId: string) => EndpointSet | undefined;
}

/** Finds connections to this node's tasks on their services' own networks. Routes and published ports arrive on the ingress network instead. */
export class CallerReports implements CallerReportsServer {
  readonly #parts: CallerReportsParts;
  /** By address, the clients of the previous report. The kernel lists an ended connection for up to two minutes. */
  #known = new Map<string, ReadonlySet<string>>();

  constructor(parts: CallerReportsParts) {
    this.#parts = parts;
  }

  async reportCallers(
    { serviceIds }: ReportCallersRequest,
    { signal }: ServerCall,
  ): Promise<CallersReport> {
    const flows = new Flows(this.#parts.commands);
    const known = new Map<string, ReadonlySet<string>>();
    const called = new Set<string>();
    const places = serviceIds.flatMap((id) =>
      this.#addressesOf(id).map((one) => [id, one] as const),
    );
    for (const [serviceId, address] of places) {
      const inbound = await flows.listInbound(address, signal);
      const before = this.#known.get(address);
      if (inbound.some(({ client, isOpen }) => isOpen || before?.has(client) !== true))
        called.add(serviceId);
      known.set(address, new Set(inbound.slice(0, rememberedMax).map(({ client }) => client)));
    }
    this.#known = known;
    return newCallersReport({ calledServiceIds: [...called] });
  }

  #addressesOf(serviceId: string): string[] {
    const { members = [], networks = [] } = this.#parts.setOf(serviceId) ?? {};
    return members
      .filter(({ nodeId }) => nodeId === this.#parts.nodeId)
      .flatMap(({ addresses }) => addresses)
      .filter(({ networkId }) => networks.some((one) => one.networkId === networkId))
      .map(({ address }) => address.split('/')[0] ?? '');
  }
}
