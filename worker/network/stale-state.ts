import type { Clock } from '../../common/ports/clock.ts';
import type { Commands } from '../../common/ports/commands.ts';
import type { Log } from '../../common/ports/log.ts';
import { errorOf } from '../../common/run/failures.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { Change } from '../dataplane/kernel/entries.ts';
import { addressWithin, type NodePlan } from '../dataplane/kernel/node-plan.ts';
import { Flows } from './flows.ts';
import { StaleFlows, type EntryValue } from './stale-flows.ts';
import { networkRulesCheckMs } from './limits.ts';

export interface StaleStateParts {
  readonly commands: Commands;
  readonly clock: Clock;
  readonly log: Log;
  readonly value: EntryValue;
  /** The process ids of the containers that run on a network's bridge, by address. */
  readonly containerPids: (
    networkId: string,
    signal: AbortSignal,
  ) => Promise<ReadonlyMap<string, number>>;
}

/** Removes, in the background, what a change leaves stale: flows to removed backends, and containers' ARP entries for moved addresses. */
export class StaleState {
  readonly #parts: StaleStateParts;
  readonly #pending = new Wakeup();
  readonly #flows: StaleFlows;
  /** Addresses that moved from a local container to another node, by network id. */
  readonly #moved = new Map<string, Set<string>>();
  /** Addresses that local containers had, by network id. Their neighbours may still have their MAC addresses. */
  readonly #formerLocals = new Map<string, Set<string>>();
  #lastError = '';

  constructor(parts: StaleStateParts) {
    this.#parts = parts;
    this.#flows = new StaleFlows(new Flows(parts.commands), parts.value);
  }

  note(changes: readonly Change[], plan: NodePlan): void {
    this.#flows.note(changes, plan);
    for (const id of this.#formerLocals.keys())
      if (!plan.networks.has(id)) this.#formerLocals.delete(id);
    for (const { collection, key, after } of changes) {
      if (collection !== 'self' || after !== undefined) continue;
      const address = firstOf(key);
      const found = plan.networks.entries().find(([, network]) => addressWithin(network, address));
      if (found?.[1].isIngress === false) add(this.#formerLocals, found[0], address);
    }
    for (const { collection, key, after } of changes) {
      if ((collection !== 'route' && collection !== 'encrypted_route') || after === undefined)
        continue;
      for (const [id, addresses] of this.#formerLocals)
        if (addresses.delete(key)) add(this.#moved, id, key);
    }
    if (this.#flows.isDue || this.#moved.size > 0) this.#pending.notify();
  }

  async run(signal: AbortSignal): Promise<void> {
    const retry = { clock: this.#parts.clock, durationMs: networkRulesCheckMs, signal };
    while (!signal.aborted) {
      if (this.#flows.isDue) await this.#pending.waitUpTo(retry);
      else await this.#pending.wait(signal);
      await this.#attempt(this.#flows.delete(signal));
      for (const [networkId, addresses] of this.#moved) {
        this.#moved.delete(networkId);
        await this.#attempt(this.#flushArp(networkId, addresses, signal));
      }
    }
  }

  async #flushArp(networkId: string, addresses: Set<string>, signal: AbortSignal): Promise<void> {
    const { commands, containerPids } = this.#parts;
    const input = [...addresses].map((address) => `neigh flush to ${address}\n`).join('');
    for (const [, pid] of await containerPids(networkId, signal)) {
      // This fails for a container that has already exited, which needs no ARP flush.
      const args = [`--net=/proc/${pid}/ns/net`, 'ip', '-force', '-batch', '-'];
      await commands.run({ program: 'nsenter', args, input }, signal);
    }
  }

  /** Logs a failure, unless it repeats the last one. */
  async #attempt(work: Promise<void>): Promise<void> {
    const error = await errorOf(work);
    if (error === undefined) return;
    if (error.message !== this.#lastError)
      this.#parts.log.at('warn', 'cannot remove stale flows or ARP entries', { error });
    this.#lastError = error.message;
  }
}

/** The first part of a concatenated key. */
function firstOf(key: string): string {
  return key.split(' ')[0] ?? '';
}

function add(groups: Map<string, Set<string>>, key: string, value: string): void {
  groups.set(key, (groups.get(key) ?? new Set<string>()).add(value));
}
