import type { Commands } from '../../../common/ports/commands.ts';
import { refused, type ShoalError } from '../../../common/pure/errors.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import { firewalldCalls, readZones } from '../../dataplane/firewall/firewalld.ts';
import type { Openings } from '../../dataplane/firewall/openings.ts';
import { isUfwActive, ufwCalls } from '../../dataplane/firewall/ufw.ts';
import { KernelTools } from '../kernel-tools.ts';

/** Writes Shoal's openings to ufw and firewalld; `undefined` removes them. Each call throws a `ShoalError` when a command fails. */
export class FirewallTools {
  readonly #commands: Commands;
  readonly #tools: KernelTools;

  constructor(commands: Commands) {
    this.#commands = commands;
    this.#tools = new KernelTools(commands);
  }

  async writeUfw(openings: Openings | undefined, signal: AbortSignal): Promise<void> {
    const listing = await this.#tools.iptables(['-S'], signal);
    if (openings !== undefined && !isUfwActive(listing)) return;
    const ipv6 = await this.#outputIfAny('ip6tables', ['-w', '5', '-S'], signal);
    for (const args of ufwCalls(listing, openings, ipv6)) await this.#tools.iptables(args, signal);
    for (const args of ufwCalls(ipv6, openings, listing))
      await this.#tools.output('ip6tables', ['-w', '5', ...args], signal);
  }

  /**
   * Writes the runtime configuration, and the permanent one so that a reload, a restart or a reboot leaves no gap.
   * @returns false when firewalld does not filter this network namespace
   */
  async writeFirewalld(openings: Openings | undefined, signal: AbortSignal): Promise<boolean> {
    const chain = ['list', 'chain', 'inet', 'firewalld', 'filter_FORWARD'];
    const forward = await this.#outputIfAny('nft', chain, signal);
    const isRunning =
      forward.includes('filter_FORWARD') ||
      (await this.#outputIfAny('iptables', ['-w', '5', '-S', 'FORWARD'], signal)).includes(
        'FORWARD_direct',
      );
    if (!isRunning) return false;
    const run = (...args: string[]): Promise<string> =>
      this.#tools.output('firewall-cmd', args, signal);
    const listing = await run('--list-all-zones');
    // Only firewalld 2 marks the default zone in the listing.
    const defaultZone =
      /^\S+(?= \(default)/m.exec(listing)?.[0] ?? (await run('--get-default-zone')).trim();
    const running = readZones(listing, defaultZone);
    for (const args of firewalldCalls(running, running, openings)) await run(...args);
    const permanent = readZones(await run('--permanent', '--list-all-zones'), defaultZone);
    for (const args of firewalldCalls(permanent, running, openings))
      await run('--permanent', ...args);
    if (openings !== undefined && forward.includes('filter_FORWARD_dnat')) throw strictError();
    return true;
  }

  /** The output of a program that may be missing or have nothing to list. */
  async #outputIfAny(
    program: 'nft' | 'iptables' | 'ip6tables',
    args: readonly string[],
    signal: AbortSignal,
  ): Promise<string> {
    const result = await unlessCode('notFound', this.#commands.run({ program, args }, signal));
    return result?.stdout ?? '';
  }
}

export function strictError(): ShoalError {
  return refused(
    'it rejects service names, VIPs and published ports: set StrictForwardPorts=no in /etc/firewalld/firewalld.conf and run "firewall-cmd --reload"',
  );
}
