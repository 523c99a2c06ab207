import type { Clock } from '../../common/ports/clock.ts';
import type { Command, Commands } from '../../common/ports/commands.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { InstancePlan } from '../dataplane/floating/keepalived-config.ts';
import { floatingLabel } from '../dataplane/floating/placement.ts';
import type { FloatingHost } from './port.ts';

/** Long enough for two advertisements. */
const listenMs = 1200;

export interface ToolParts {
  readonly host: FloatingHost;
  readonly commands: Commands;
  readonly clock: Clock;
}

/** The probes and the kernel state of one floating address. A command that fails throws a `ShoalError`. */
export class AddressTools {
  readonly #parts: ToolParts;
  readonly #address: string;
  readonly #table: string;

  constructor(parts: ToolParts, address: string) {
    this.#parts = parts;
    this.#address = address;
    this.#table = `table ip floating_shoal_${address.replaceAll('.', '_')}`;
  }

  /** The hardware address of another machine that answers ARP, or empty. The probe changes no neighbour's cache. */
  async answeredBy(device: string, signal: AbortSignal): Promise<string> {
    const args = ['-D', '-c', '2', '-w', '2', '-I', device, this.#address];
    const { stdout, stderr } = await this.#parts.commands.run({ program: 'arping', args }, signal);
    if (/^Received \d/m.test(stdout))
      return /\[([\dA-F:]+)\]/i.exec(stdout)?.[1]?.toLowerCase() ?? '';
    const cause = stderr.trim() || 'it needs an Ethernet interface, and the package iputils-arping';
    throw new ShoalError('unavailable', `arping cannot probe on ${device}: ${cause}`);
  }

  /** True when a peer's advertisements pass the host firewall. */
  async hearsHolder({ peers, routerId }: InstancePlan, signal: AbortSignal): Promise<boolean> {
    if (peers.length === 0) return false;
    const rule = `ip protocol 112 ip saddr { ${peers.join(', ')} } @th,8,8 ${routerId} counter`;
    await this.#setChain(`type filter hook input priority 1000; ${rule}`, signal);
    await this.#parts.clock.sleep(listenMs, signal);
    const args = ['list', ...this.#table.split(' ')];
    return /packets [1-9]/.test(await this.#output({ program: 'nft', args }, signal));
  }

  /** The proxy's wildcard UDP sockets reply from the node's own address. Connection tracking translates that back. */
  redirectUdp(ports: readonly number[], signal: AbortSignal): Promise<void> {
    const rule = `ip daddr ${this.#address} udp dport { ${ports.join(', ')} } redirect`;
    const chain = `type nat hook prerouting priority -90; ${rule}`;
    return this.#setChain(ports.length === 0 ? '' : chain, signal);
  }

  /** Lets the node serve the address without holding it, for as long as a provider still sends it here. */
  async addToLoopback(signal: AbortSignal): Promise<void> {
    const args = ['address', 'replace', `${this.#address}/32`, 'dev', 'lo', 'scope', 'host'];
    await this.#output({ program: 'ip', args: [...args, 'label', floatingLabel('lo')] }, signal);
  }

  /** Ends keepalived, and removes the address, which a killed keepalived leaves behind. */
  async remove(signal: AbortSignal): Promise<void> {
    await this.#parts.host.instance(this.#address).stop(signal);
    const args = [
      '-4',
      'address',
      'flush',
      'to',
      `${this.#address}/32`,
      'label',
      floatingLabel('*'),
    ];
    await this.#output({ program: 'ip', args }, signal);
    await this.#setChain('', signal);
  }

  /** Replaces the address's nftables table by one with this chain, or by none. */
  async #setChain(chain: string, signal: AbortSignal): Promise<void> {
    const table = this.#table;
    const added = chain === '' ? '' : `${table} { chain main { ${chain}; }; }\n`;
    const input = `add ${table}\ndelete ${table}\n${added}`;
    await this.#output({ program: 'nft', args: ['-f', '-'], input }, signal);
  }

  async #output(command: Command, signal: AbortSignal): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#parts.commands.run(command, signal);
    if (exitCode === 0) return stdout;
    throw new ShoalError('unavailable', `${command.program} failed: ${stderr.split('\n')[0]}`);
  }
}

/** Removes all of a node's floating addresses, except those in `kept`. */
export async function removeAddresses(
  parts: ToolParts,
  kept: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  for (const address of parts.host.instanceAddresses())
    if (!kept.includes(address)) await new AddressTools(parts, address).remove(signal);
}
