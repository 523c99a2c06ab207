import type { Command, Commands, Program } from '../../common/ports/commands.ts';
import { encryptedTunnelDevice, tunnelDevice } from '../../common/pure/net/data-plane.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { engineTable } from '../dataplane/kernel/engine-table.ts';
import type { Entry } from '../dataplane/kernel/entries.ts';
import {
  readDeviceEntries,
  readForwarding,
  readLinks,
  readReplyRules,
  readRoutes,
  readVxlanLinks,
  type Link,
} from '../dataplane/kernel/ip-listing.ts';
import { readCounters, readTable, type TableListing } from '../dataplane/kernel/nft-listing.ts';
import { nftTable } from '../dataplane/kernel/nft-table.ts';
import { trustRuleListing } from '../dataplane/kernel/trust-rule.ts';

/** Gets the listings that were read for another purpose. */
export interface ListingObserver {
  /** Called with each output of `iptables -S`. */
  iptablesListed(listing: string): void;
  tableListed(table: TableListing | undefined): void;
}

/** Typed calls of `ip`, `bridge`, `nft`, `iptables` and `sysctl`. Each throws a `ShoalError` with the program's message when it fails. */
export class KernelTools {
  readonly #commands: Commands;
  readonly #observer: ListingObserver | undefined;
  #showsVxlan = true;

  constructor(commands: Commands, observer?: ListingObserver) {
    this.#observer = observer;
    this.#commands = commands;
  }

  /** @param bridge lists only the ports of this bridge */
  async links(signal: AbortSignal, bridge?: string): Promise<Link[]> {
    const filter = bridge === undefined ? [] : ['master', bridge];
    try {
      if (this.#showsVxlan || bridge !== undefined)
        return readLinks(
          await this.output('ip', ['-j', '-d', 'address', 'show', ...filter], signal),
        );
    } catch (error) {
      if (!isShoalError(error) || error.fields['isFaulty'] !== true || bridge !== undefined)
        throw error;
      this.#showsVxlan = false;
    }
    return await this.#linksApart(signal);
  }

  /** The routes, neighbours and forwarding entries of the VXLAN device. */
  async tunnelEntries(signal: AbortSignal): Promise<Entry[]> {
    const show = ['show', 'dev', tunnelDevice];
    const [routes, neighbours, fdb] = await Promise.all([
      this.output('ip', ['-j', '-4', 'route', ...show, 'table', 'all'], signal),
      this.output('ip', ['-j', '-4', 'neigh', ...show, 'nud', 'permanent'], signal),
      this.output('bridge', ['-j', 'fdb', ...show], signal),
    ]);
    return [
      ...readRoutes(routes),
      ...readDeviceEntries('neighbour', neighbours),
      ...readForwarding(fdb),
    ];
  }

  async replyRules(signal: AbortSignal): Promise<Entry[]> {
    return readReplyRules(await this.output('ip', ['-j', '-d', '-4', 'rule', 'show'], signal));
  }

  /**
   * Checks that Shoal's nftables table exists by listing one small set. Listing a chain would make
   * `nft` read all elements of the table.
   */
  async hasTable(signal: AbortSignal): Promise<boolean> {
    const args = ['list', 'set', ...nftTable.split(' '), 'vxlan_port'];
    return (await this.#commands.run({ program: 'nft', args }, signal)).exitCode === 0;
  }

  /** Reads Shoal's nftables table. Returns undefined when it does not exist. */
  async table(signal: AbortSignal): Promise<TableListing | undefined> {
    const args = ['-j', 'list', 'table', ...nftTable.split(' ')];
    const { exitCode, stdout, stderr } = await this.#commands.run({ program: 'nft', args }, signal);
    if (exitCode !== 0 && !stderr.includes('No such file or directory'))
      throw commandError('nft', stderr);
    const table = exitCode === 0 ? readTable(stdout) : undefined;
    this.#observer?.tableListed(table);
    return table;
  }

  /** Lists the table of the engine's nftables backend. Returns undefined when it does not exist. */
  async engineTable(signal: AbortSignal): Promise<string | undefined> {
    const args = ['-a', '-s', 'list', 'table', ...engineTable.split(' ')];
    const { exitCode, stdout, stderr } = await this.#commands.run({ program: 'nft', args }, signal);
    if (exitCode === 0) return stdout;
    if (stderr.includes('No such file or directory')) return undefined;
    throw commandError('nft', stderr);
  }

  /** Lists PREROUTING of the iptables table `raw`. Returns undefined when that fails, as on a kernel without the table. */
  async rawRules(signal: AbortSignal): Promise<string | undefined> {
    const command: Command = { program: 'iptables', args: ['-w', '5', ...trustRuleListing] };
    const { exitCode, stdout } = await this.#commands.run(command, signal);
    return exitCode === 0 ? stdout : undefined;
  }

  /** The number of connections that the kernel has seen to each published port, by `portKey`. */
  async portConnections(signal: AbortSignal): Promise<Map<string, number>> {
    const args = ['-j', 'list', 'set', ...nftTable.split(' '), 'counted_ports'];
    return readCounters(await this.output('nft', args, signal));
  }

  /** The routes of the VXLAN device inside WireGuard. `Encryption` may have removed it since the links were listed. */
  async encryptedRoutes(signal: AbortSignal): Promise<Entry[]> {
    const args = ['-j', '-4', 'route', 'show', 'dev', encryptedTunnelDevice];
    const { exitCode, stdout, stderr } = await this.#commands.run({ program: 'ip', args }, signal);
    if (exitCode === 0) return readDeviceEntries('encrypted_route', stdout);
    if (stderr.includes('Cannot find device')) return [];
    throw commandError('ip', stderr);
  }

  /** Reads the given sysctls. Those that do not exist are omitted. */
  async sysctls(names: readonly string[], signal: AbortSignal): Promise<Map<string, string>> {
    const command: Command = { program: 'sysctl', args: ['-e', ...names] };
    const { stdout } = await this.#commands.run(command, signal);
    const lines = stdout.matchAll(/^(\S+) = (.*)$/gm);
    return new Map(lines.map(([, name = '', value = '']) => [name, value]));
  }

  async iptables(args: readonly string[], signal: AbortSignal): Promise<string> {
    const output = await this.output('iptables', ['-w', '5', ...args], signal);
    if (args.join(' ') === '-S') this.#observer?.iptablesListed(output);
    return output;
  }

  /** Runs the lines, if there are any, in one process. For `nft` they are one transaction. */
  async script(
    program: 'ip' | 'bridge' | 'nft',
    lines: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    if (lines.length === 0) return;
    const args = [program === 'nft' ? '-f' : '-batch', '-'];
    await this.#succeed({ program, args, input: `${lines.join('\n')}\n` }, signal);
  }

  /**
   * Runs a batch of `ip` commands and ignores failures. Meant for devices that can disappear with
   * their containers. @returns true if all succeeded
   */
  async bestEffort(lines: readonly string[], signal: AbortSignal): Promise<boolean> {
    if (lines.length === 0) return true;
    const input = `${lines.join('\n')}\n`;
    const command: Command = { program: 'ip', args: ['-force', '-batch', '-'], input };
    return (await this.#commands.run(command, signal)).exitCode === 0;
  }

  async output(program: Program, args: readonly string[], signal: AbortSignal): Promise<string> {
    return await this.#succeed({ program, args }, signal);
  }

  /** Asks for no details of a VXLAN device. On Linux 6.14 and later, they make the `ip` of Ubuntu 24.04 crash or print malformed JSON. */
  async #linksApart(signal: AbortSignal): Promise<Link[]> {
    const all = readLinks(await this.output('ip', ['-j', 'address', 'show'], signal));
    const tunnels = readVxlanLinks(
      await this.output('ip', ['-j', 'link', 'show', 'type', 'vxlan'], signal),
    );
    const input = all
      .filter(({ name }) => /^[\w.-]+$/.test(name) && !tunnels.some((one) => one.name === name))
      .map(({ name }) => `link show dev ${name}\n`)
      .join('');
    // The exit code is ignored, because a device may have gone with its container.
    const args = ['-j', '-d', '-force', '-batch', '-'];
    const { stdout } = await this.#commands.run({ program: 'ip', args, input }, signal);
    const detailed = [...tunnels, ...stdout.split('\n').flatMap(readLinks)];
    const byName = new Map(detailed.map((link) => [link.name, link]));
    return all.map((link) => ({ ...(byName.get(link.name) ?? link), addresses: link.addresses }));
  }

  async #succeed(command: Command, signal: AbortSignal): Promise<string> {
    const { exitCode, stdout, stderr } = await this.#commands.run(command, signal);
    if (exitCode !== 0) throw commandError(command.program, stderr);
    return stdout;
  }
}

export function commandError(program: Program, stderr: string): ShoalError {
  const message = stderr.trim().split('\n').slice(0, 2).join(': ').slice(0, 300);
  return new ShoalError('unavailable', `the ${program} command failed: ${message}`);
}
