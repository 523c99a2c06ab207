import type { Receipt, WalkCluster } from './cluster.ts';
import { aftermathMs, isExcused } from './excuses.ts';

/** What the user has done to a stack since its database last answered. */
export type Event = 'down' | 'rollback';

/** Checks invariant C1 for one stack: its database has every acknowledged row, unless the user has agreed to the loss. */
export class Ledger {
  /** The database's last answer. */
  last: Receipt | undefined;
  readonly #cluster: WalkCluster;
  readonly #stack: string;
  readonly #events = new Set<Event>();
  #rows: number[] = [];
  /** `status` has said that the rows lie in a container, which any drain, failure or `down` takes away. */
  #isAtRisk = false;
  /** Each consent covers one loss. It lapses once its change is over and the database has answered. */
  #consents: { isOver: boolean }[] = [];
  /** The data that the user has last agreed to leave behind on another node. */
  #left: (Partial<Receipt> & { atMs: number }) | undefined;

  constructor(cluster: WalkCluster, stack: string) {
    this.#cluster = cluster;
    this.#stack = stack;
  }

  note(event: Event): void {
    this.#events.add(event);
  }

  /** True if the text names the volume that holds the rows, or the database of this stack. */
  isNamedIn(text: string, stack: string): boolean {
    const volume = this.last?.volume ?? '';
    if (volume !== '' && text.includes(volume)) return true;
    return stack === this.#stack && /(?:\b|_)(?:db|database)\b/.test(text);
  }

  /** @returns a function to call when the change that was agreed to can no longer take effect */
  consent(): () => void {
    const consent = { isOver: false };
    this.#consents.push(consent);
    return () => void (consent.isOver = true);
  }

  /** Inserts a row. Returns a loss that nobody has agreed to, `kept`, or undefined without an answer. */
  async insert(row: number): Promise<Loss | 'kept' | undefined> {
    const lapsed = this.#consents.filter(({ isOver }) => isOver);
    const receipt = await this.#cluster.insert(this.#stack, row);
    if (receipt === undefined) return undefined;
    if (this.#isFromLeftTask(receipt)) return undefined;
    const found = new Set(receipt.rows);
    const missing = this.#rows.filter((one) => !found.has(one));
    const facts = { hasConsent: this.#consents.length > 0, isAtRisk: this.#isAtRisk };
    const loss = missing.length > 0 && !isExcused(this.#cluster, 'C1', facts);
    const result = loss && this.last ? this.#lossOf(missing, this.last, receipt) : 'kept';
    if (missing.length > 0 && this.#consents.shift()) {
      this.#cluster.reached('a loss was agreed to');
      this.#left =
        this.last?.node === receipt.node
          ? undefined
          : { ...this.last, atMs: this.#cluster.nowMs() };
    }
    this.#consents = this.#consents.filter((one) => !lapsed.includes(one));
    this.#rows = [...this.#rows.filter((one) => found.has(one)), row];
    this.last = receipt;
    this.#events.clear();
    this.#isAtRisk = receipt.volume === '' && (this.#isAtRisk || (await this.#hasRisk()));
    return result;
  }

  #isFromLeftTask({ node, volume, container }: Receipt): boolean {
    const left = this.#left;
    if (left?.node !== node || left.volume !== volume) return false;
    // The user may have agreed to return to that data, but that takes a new container.
    if (this.#consents.length > 0 && left.container !== container) return false;
    const faults = this.#cluster
      .faultsSince(this.#cluster.nowMs() - aftermathMs)
      .filter(({ beganMs }) => beganMs < left.atMs);
    return isExcused(this.#cluster, 'C1', { isLeft: true, nodes: [node], faults });
  }

  async #hasRisk(): Promise<boolean> {
    const risks = (await this.#cluster.get('/shoal/risks')) ?? [];
    return risks.some(({ ID }) => ID.startsWith(`database-no-volume:${this.#stack}_`));
  }

  #lossOf(missing: readonly number[], before: Receipt, now: Receipt): Loss {
    const place = ({ image, volume, node }: Receipt) =>
      `${image} with ${volume || 'no volume'} on ${node}`;
    return {
      cause: this.#causeOf(before, now),
      volume: before.volume,
      detail: `${missing.length} of ${this.#rows.length} rows of ${this.#stack} are gone: ${place(before)} became ${place(now)}`,
    };
  }

  #causeOf(before: Receipt, now: Receipt): string {
    if (before.volume === '') return 'data in a container';
    if (before.volume === now.volume)
      return before.node === now.node ? 'erased' : 'the copy of another node';
    if (this.#events.has('down')) return 'another volume after down';
    if (before.image !== now.image) return 'a new image keeps its data elsewhere';
    return this.#events.has('rollback') ? 'a rollback changes the volume' : 'another volume';
  }
}

export interface Loss {
  readonly cause: string;
  /** The volume that had the rows. */
  readonly volume: string;
  readonly detail: string;
}
