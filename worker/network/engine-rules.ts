import type { Log } from '../../common/ports/log.ts';
import {
  acceptRuleCalls,
  acceptRuleRemovals,
  hasUserChain,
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

/** Keeps the rules that let overlay traffic through the engine's firewall, with its iptables or its nftables backend. */
export class EngineRules {
  readonly #parts: EngineRulesParts;
  #hadUserChain = false;
  #isNftables = false;

  constructor(parts: EngineRulesParts) {
    this.#parts = parts;
  }

  /** Checks the rules that a firewall reload or the engine removes, with one command. */
  async areLost(signal: AbortSignal): Promise<boolean> {
    const { tools } = this.#parts;
    if (!this.#isNftables) return acceptRuleCalls(await tools.iptables(['-S'], signal)).length > 0;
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
    if (this.#hadUserChain && !hasUserChain(listing) && !this.#isNftables)
      log.at('warn', 'the iptables rules of the Docker Engine are gone; restart the engine');
    this.#hadUserChain = hasUserChain(listing);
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
