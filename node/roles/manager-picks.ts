import type { Random } from '../../common/pure/random.ts';
import type { KnownManager } from './identity.ts';

/**
 * Lists every address at which each manager may be found.
 * @param at addresses (host:port) of unknown managers; the TLS handshake verifies the node id
 */
export function possibleManagers(
  managers: readonly KnownManager[],
  at: readonly string[],
): readonly KnownManager[] {
  return [...managers, ...managers.flatMap((one) => at.map((address) => ({ ...one, address })))];
}

/** Picks the next manager to try at random, to spread load. Every manager is tried once before any is repeated. */
export class ManagerPicks {
  readonly #random: Random;
  readonly #tried = new Set<string>();
  #last = '';

  constructor(random: Random) {
    this.#random = random;
  }

  /** Returns the next manager to try; undefined if `managers` is empty. */
  next(managers: readonly KnownManager[]): KnownManager | undefined {
    const fresh = managers.filter((manager) => !this.#tried.has(nameOf(manager)));
    if (fresh.length === 0) this.#tried.clear();
    const others = managers.filter((manager) => nameOf(manager) !== this.#last);
    const [choice = []] = [fresh, others, managers].filter(({ length }) => length > 0);
    if (choice.length === 0) return undefined;
    const pick = choice[this.#random.below(choice.length)];
    this.#last = pick === undefined ? '' : nameOf(pick);
    this.#tried.add(this.#last);
    return pick;
  }
}

function nameOf({ nodeId, address }: KnownManager): string {
  return `${nodeId} ${address}`;
}
