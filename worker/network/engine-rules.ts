import type { Log } from '../../common/ports/log.ts';
import {
  acceptRuleCalls,
  acceptRuleRemovals,
  jumpsToEngine,
} from '../dataplane/kernel/accept-rule.ts';
import {
  engineTableLines,
  engineTableRemovals,
  untrustingBridges,
} from '../dataplane/kernel/engine-table.ts';
import { trustRuleCalls, trustRuleRemovals } from '../dataplane/kernel/trust-rule.ts';
import type { KernelTools } from './kernel-tools.ts';
import type { CountRepairs } from './metrics.ts';

export interface EngineRulesParts {
  readonly tools: KernelTools;
  readonly log: Log;
  /** Called after each `place` with the device names from `untrustingBridges`. */
  readonly foundUntrusting?: ((bridges: readonly string[]) => void) | undefined;
}

export const flushedRules =
  'the iptables rules of the Docker Engine are gone, so containers cannot reach the internet and new tasks can fail: run "systemctl restart docker" on the node';

/** Keeps the rules that let overlay traffic through the engine's firewall, with its iptables or its nftables backend. */
export class EngineRules {
  readonly #parts: EngineRulesParts;
  #hadRules = false;
  #areFlushed = false;
  #isNftables = false;

  constructor(parts: EngineRulesParts) {
    this.#parts = parts;
  }

  /** True if the engine's own rules have disappeared. Only its restart brings them back. */
  get areFlushed(): boolean {
    return this.#areFlushed;
  }

  /** Checks the rules that a firewall reload or the engine removes. */
  async areLost(signal: AbortSignal): Promise<boolean> {
    const { tools } = this.#parts;
    // The host's firewall follows this listing, with either backend.
    const listing = await tools.iptables(['-S'], signal);
    if (!this.#isNftables) {
      if (jumpsToEngine(listing)) this.#areFlushed = false;
      return acceptRuleCalls(listing).length > 0;
    }
    const table = await tools.engineTable(signal);
    return table === undefined || engineTableLines(table).length > 0;
  }

  /** Adds the missing rules. The backend is read from the kernel, so this also works while the engine is down. */
  async place(count: CountRepairs, signal: AbortSignal): Promise<void> {
    const { tools, log, foundUntrusting } = this.#parts;
    const listing = await tools.iptables(['-S'], signal);
    const isIptables = jumpsToEngine(listing);
    const table = isIptables ? undefined : await tools.engineTable(signal);
    this.#isNftables = table !== undefined;
    const areFlushed = this.#hadRules && !isIptables && !this.#isNftables;
    if (areFlushed && !this.#areFlushed)
      log.at('warn', 'the iptables rules of the Docker Engine are gone; restart the engine');
    this.#areFlushed = areFlushed;
    this.#hadRules ||= isIptables;
    const raw = isIptables ? await tools.rawRules(signal) : undefined;
    // A switch to nftables leaves DOCKER-USER behind, and often a FORWARD chain that drops by default.
    const calls = [...acceptRuleCalls(listing), ...(raw === undefined ? [] : trustRuleCalls(raw))];
    for (const args of calls) await tools.iptables(args, signal);
    count('iptables', calls.length);
    const lines = engineTableLines(table ?? '');
    await tools.script('nft', lines, signal);
    count('nft', lines.length);
    foundUntrusting?.(untrustingBridges(table ?? ''));
  }
}

/** Removes the rules of `EngineRules` from both backends. */
export async function removeEngineRules(tools: KernelTools, signal: AbortSignal): Promise<void> {
  const calls = [
    ...acceptRuleRemovals(await tools.iptables(['-S'], signal)),
    ...trustRuleRemovals((await tools.rawRules(signal)) ?? ''),
  ];
  for (const args of calls) await tools.iptables(args, signal);
  await tools.script('nft', engineTableRemovals((await tools.engineTable(signal)) ?? ''), signal);
}
