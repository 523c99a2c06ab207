import type { Commands } from '../../common/ports/commands.ts';
import { commandError } from './kernel-tools.ts';

/** Reads and deletes the kernel's connection tracking entries. Addresses must be validated. */
export class Flows {
  readonly #commands: Commands;

  constructor(commands: Commands) {
    this.#commands = commands;
  }

  /** True while a TCP connection to `address` is established. @throws ShoalError */
  async hasConnections(address: string, signal: AbortSignal): Promise<boolean> {
    const filter = ['-p', 'tcp', '--state', 'ESTABLISHED', '--reply-src', address];
    return (await this.#list(filter, signal)).trim() !== '';
  }

  /** Deletes the UDP flows from a VIP to some backends, so that their next packet is balanced again. @throws ShoalError */
  async deleteUdp(vip: string, backends: Iterable<string>, signal: AbortSignal): Promise<void> {
    const filter = ['-p', 'udp', '--orig-dst', vip];
    const listing = await this.#list(filter, signal);
    for (const backend of backends) {
      if (!listing.includes(` src=${backend} `)) continue;
      // The exit code is 1 when the flows have expired meanwhile.
      const args = ['-D', ...filter, '--reply-src', backend];
      await this.#commands.run({ program: 'conntrack', args }, signal);
    }
  }

  async #list(filter: readonly string[], signal: AbortSignal): Promise<string> {
    const args = ['-L', ...filter];
    const result = await this.#commands.run({ program: 'conntrack', args }, signal);
    if (result.exitCode !== 0) throw commandError('conntrack', result.stderr);
    return result.stdout;
  }
}
