import type { Commands } from '../../common/ports/commands.ts';
import { commandError } from './kernel-tools.ts';

/** A conntrack entry: the destination that the client addressed, and the backend that replies. */
export interface Flow {
  /** The TCP state as `conntrack` prints it; empty for UDP. */
  readonly state: string;
  readonly destination: string;
  readonly destinationPort: string;
  readonly backend: string;
  readonly backendPort: string;
}

/** A masqueraded UDP flow that a container began. Whatever its peer sends to `nodePort` counts as a reply. */
export interface OutboundFlow {
  readonly source: string;
  readonly sourcePort: string;
  readonly nodePort: string;
}

/** A TCP connection or UDP flow, open or recently ended, as its receiver sees it. */
export interface InboundFlow {
  /** The protocol, the client's address and its port. */
  readonly client: string;
  readonly isOpen: boolean;
}

/** One TCP connection as its client sees it, and the backend that it leads to. */
export interface TcpConnection {
  readonly source: string;
  readonly sourcePort: string;
  readonly destination: string;
  readonly destinationPort: string;
  readonly backend: string;
}

/** Which flows to list or delete. Addresses and ports must be validated. */
export interface FlowFilter extends Partial<Flow> {
  readonly protocol: 'tcp' | 'udp';
  readonly source?: string;
  readonly sourcePort?: string;
}

/**
 * The TCP states that count as open. Half-closed connections count, because the client may still
 * wait for the response.
 */
const openStates: ReadonlySet<string> = new Set([
  'SYN_RECV',
  'ESTABLISHED',
  'FIN_WAIT',
  'CLOSE_WAIT',
]);

const flowLine =
  /^\w+ +\d+ \d+ (?:([A-Z_2]+) )?src=\S+ dst=([\d.]+) sport=\d+ dport=(\d+) .*?src=([\d.]+) dst=\S+ sport=(\d+)/gm;

const connectionLine =
  /^tcp +\d+ \d+ (?!TIME_WAIT|CLOSE )\w+ src=([\d.]+) dst=([\d.]+) sport=(\d+) dport=(\d+) .*?src=([\d.]+) /gm;

const inboundLine = /^(\w+) +\d+ \d+ (?:([A-Z_2]+) )?src=(\S+) dst=\S+ sport=(\d+) /gm;

const outboundLine = /^udp .*?src=([\d.]+) dst=\S+ sport=(\d+) .* dport=(\d+)/gm;

const options = [
  ['state', '--state'],
  ['source', '--orig-src'],
  ['sourcePort', '--orig-port-src'],
  ['destination', '--orig-dst'],
  ['destinationPort', '--orig-port-dst'],
  ['backend', '--reply-src'],
  ['backendPort', '--reply-port-src'],
] as const;

/** Reads, marks and deletes the kernel's connection tracking entries. Each call throws a `ShoalError` when `conntrack` fails. */
export class Flows {
  readonly #commands: Commands;

  constructor(commands: Commands) {
    this.#commands = commands;
  }

  /** True while a TCP connection to `address` is open. */
  async hasConnections(address: string, signal: AbortSignal): Promise<boolean> {
    const flows = await this.list({ protocol: 'tcp', backend: address }, signal);
    return flows.some(({ state }) => openStates.has(state));
  }

  /**
   * Lists the matching conntrack entries. Entries that differ only in their client are returned
   * once.
   */
  async list(filter: FlowFilter, signal: AbortSignal): Promise<Flow[]> {
    const listing = await this.#listing(argumentsOf(filter), signal);
    const flows = new Map<string, Flow>();
    for (const [, ...fields] of listing.matchAll(flowLine)) {
      const [state = '', destination = '', destinationPort = '', backend = '', backendPort = ''] =
        fields;
      flows.set(fields.join(), { state, destination, destinationPort, backend, backendPort });
    }
    return [...flows.values()];
  }

  /** The connections to these backends that have not ended. */
  async connectionsTo(
    backends: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<TcpConnection[]> {
    const listing = await this.#listing(['-p', 'tcp'], signal);
    const connections: TcpConnection[] = [];
    for (const [, ...fields] of listing.matchAll(connectionLine)) {
      const [source = '', destination = '', sourcePort = '', destinationPort = '', backend = ''] =
        fields;
      if (backends.has(backend))
        connections.push({ source, sourcePort, destination, destinationPort, backend });
    }
    return connections;
  }

  /** Sets the mark of all TCP connections to `backend`. The exit code is ignored, as in `delete`. */
  async mark(backend: string, mark: number, signal: AbortSignal): Promise<void> {
    const args = ['-U', ...argumentsOf({ protocol: 'tcp', backend }), '--mark', String(mark)];
    await this.#commands.run({ program: 'conntrack', args }, signal);
  }

  async listInbound(address: string, signal: AbortSignal): Promise<InboundFlow[]> {
    const listing = await this.#listing(['--reply-src', address], signal);
    return Array.from(listing.matchAll(inboundLine), ([, protocol, state = '', source, port]) => ({
      client: `${protocol} ${source}:${port}`,
      isOpen: protocol === 'udp' || openStates.has(state),
    }));
  }

  async listOutbound(signal: AbortSignal): Promise<OutboundFlow[]> {
    const listing = await this.#listing(['-p', 'udp', '--src-nat'], signal);
    return Array.from(
      listing.matchAll(outboundLine),
      ([, source = '', sourcePort = '', nodePort = '']) => ({ source, sourcePort, nodePort }),
    );
  }

  /**
   * Deletes the matching conntrack entries. The exit code is ignored, because it is 1 when they
   * have already expired.
   */
  async delete(filter: FlowFilter, signal: AbortSignal): Promise<void> {
    await this.#commands.run(
      { program: 'conntrack', args: ['-D', ...argumentsOf(filter)] },
      signal,
    );
  }

  async #listing(filter: readonly string[], signal: AbortSignal): Promise<string> {
    const args = ['-L', ...filter];
    const result = await this.#commands.run({ program: 'conntrack', args }, signal);
    if (result.exitCode !== 0) throw commandError('conntrack', result.stderr);
    return result.stdout;
  }
}

function argumentsOf(filter: FlowFilter): string[] {
  const given = options.flatMap(([field, option]) =>
    filter[field] ? [option, filter[field]] : [],
  );
  return ['-p', filter.protocol, ...given];
}
