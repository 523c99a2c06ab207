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

/** Which flows to list or delete. Addresses and ports must be validated. */
export interface FlowFilter extends Partial<Flow> {
  readonly protocol: 'tcp' | 'udp';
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

const options = [
  ['state', '--state'],
  ['destination', '--orig-dst'],
  ['destinationPort', '--orig-port-dst'],
  ['backend', '--reply-src'],
  ['backendPort', '--reply-port-src'],
] as const;

/** Reads and deletes the kernel's connection tracking entries. Each call throws a `ShoalError` when `conntrack` fails. */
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
    const args = ['-L', ...argumentsOf(filter)];
    const result = await this.#commands.run({ program: 'conntrack', args }, signal);
    if (result.exitCode !== 0) throw commandError('conntrack', result.stderr);
    const flows = new Map<string, Flow>();
    for (const [, ...fields] of result.stdout.matchAll(flowLine)) {
      const [state = '', destination = '', destinationPort = '', backend = '', backendPort = ''] =
        fields;
      flows.set(fields.join(), { state, destination, destinationPort, backend, backendPort });
    }
    return [...flows.values()];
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
}

function argumentsOf(filter: FlowFilter): string[] {
  const given = options.flatMap(([field, option]) =>
    filter[field] ? [option, filter[field]] : [],
  );
  return ['-p', filter.protocol, ...given];
}
