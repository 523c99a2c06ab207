import type { NodePlan } from '../dataplane/kernel/node-plan.ts';
import { engineName, type Bridge } from './bridge-body.ts';
import { bridgeSpareMs } from './limits.ts';

/** Finds the bridges that the engine lists although their device, or its address, was deleted. */
export class LostBridges {
  /** By network id. */
  #missing = new Map<string, { bridge: Bridge; sinceMs: number; isLost: boolean }>();
  readonly #found: (bridge: Bridge) => void;

  /** @param found called once for each loss */
  constructor(found: (bridge: Bridge) => void) {
    this.#found = found;
  }

  get warnings(): readonly string[] {
    return [...this.#missing.values()].flatMap((one) => (one.isLost ? warning(one.bridge) : []));
  }

  /**
   * The engine also lists a network while it removes the device, so a loss counts only once it has lasted.
   * @param listed the bridges that the engine had before the kernel was read for `plan`
   * @returns true when another pass should follow soon
   */
  compare(listed: readonly Bridge[], plan: NodePlan, nowMs: number): boolean {
    const before = this.#missing;
    this.#missing = new Map();
    for (const bridge of listed) {
      const { id, gateway } = bridge.network;
      if (!bridge.isRouted || plan.addresses.has(gateway)) continue;
      const sinceMs = before.get(id)?.sinceMs ?? nowMs;
      const isLost = nowMs - sinceMs >= bridgeSpareMs;
      this.#missing.set(id, { bridge, sinceMs, isLost });
      if (isLost && before.get(id)?.isLost !== true) this.#found(bridge);
    }
    return this.#missing.keys().some((id) => before.get(id)?.isLost !== true);
  }
}

/** An engine that starts creates the device again, but does not attach running containers to it. */
function warning({ network }: Bridge): string {
  return `the bridge of network ${network.name} or its address was deleted, so its tasks on this node are unreachable: run "systemctl restart docker" on the node (with live-restore, first "docker stop $(docker ps -q --filter network=${engineName(network)})")`;
}
