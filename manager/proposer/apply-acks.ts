import { limits } from '../../common/pure/limits.ts';
import type { ConsensusPort } from '../consensus/port.ts';

/**
 * Tells consensus what is applied here, and that as much again may come.
 *
 * Each message wakes its thread, so one that has just heard of something is told of what follows together.
 */
export class ApplyAcks {
  readonly #consensus: Pick<ConsensusPort, 'post'>;
  #index: number | undefined;
  #entries = 0;
  #bytes = 0;

  constructor(consensus: Pick<ConsensusPort, 'post'>) {
    this.#consensus = consensus;
  }

  /** True when so much of the credit is used up that consensus might have to wait for it. */
  get isDue(): boolean {
    return (
      this.#entries >= limits.consensusCreditEntries / 4 ||
      this.#bytes >= limits.consensusCreditBytes / 4
    );
  }

  /** Everything up to `index` is applied, with so much that took credit. */
  add(index: number, taken: { readonly entries: number; readonly bytes: number }): void {
    this.#index = index;
    this.#entries += taken.entries;
    this.#bytes += taken.bytes;
  }

  /** Says what was not said yet. False when that is nothing. */
  send(): boolean {
    const [index, entries, bytes] = [this.#index, this.#entries, this.#bytes];
    this.#index = undefined;
    this.#entries = 0;
    this.#bytes = 0;
    if (index !== undefined) this.#consensus.post({ kind: 'applied', index });
    if (entries > 0) this.#consensus.post({ kind: 'credit', entries, bytes });
    return index !== undefined;
  }
}
