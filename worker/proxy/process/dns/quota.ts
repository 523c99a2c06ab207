/** Bounds a resource in total and per client, so that one container cannot take all of it. */
export class Quota {
  readonly #limits: { readonly total: number; readonly perClient: number };
  readonly #byClient = new Map<string, number>();
  #total = 0;

  constructor(limits: { readonly total: number; readonly perClient: number }) {
    this.#limits = limits;
  }

  /**
   * Takes one unit for `client`. Returns false when a limit is reached; after true the caller must
   * call `release` once.
   */
  take(client: string): boolean {
    const held = this.#byClient.get(client) ?? 0;
    if (this.#total >= this.#limits.total || held >= this.#limits.perClient) return false;
    this.#total += 1;
    this.#byClient.set(client, held + 1);
    return true;
  }

  release(client: string): void {
    const held = (this.#byClient.get(client) ?? 0) - 1;
    this.#total -= 1;
    if (held > 0) this.#byClient.set(client, held);
    else this.#byClient.delete(client);
  }
}
