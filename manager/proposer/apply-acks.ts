import { limits } from '../../common/pure/limits.ts';
import type { ConsensusPort } from '../consensus/port.ts';

/**
 * Acknowledges the applied index to the consensus thread and returns flow-control credit for the
 * applied entries.
 *
 * Each message wakes that thread, so acknowledgements that follow each other closely are coalesced.
 */
export class ApplyAcks {
  readonly #consensus: Pick<ConsensusPort, 'post'>;
  #index: number | undefined;
  #entries = 0;
  #bytes = 0;

  constructor(consensus: Pick<ConsensusPort, 'post'>) {
    this.#consensus = consensus;
  }

  /**
   * True when a quarter of the flow-control credit is unreturned, so further delay could stall the
   * consensus thread.
   */
  get isDue(): boolean {
    return (
      this.#entries >= limits.consensusCreditEntries / 4 ||
      this.#bytes >= limits.consensusCreditBytes / 4
    );
  }

  /**
   * Records that the log is applied up to `index`, and the flow-control credit that those entries
   * used.
   */
  add(index: number, taken: { readonly entries: number; readonly bytes: number }): void {
    this.#index = index;
    this.#entries += taken.entries;
    this.#bytes += taken.bytes;
  }

  /** Sends the pending acknowledgement and credit. Returns false if there was none. */
  send(): boolean {
    const index = this.#index;
    const entries = this.#entries;
    const bytes = this.#bytes;
    this.#index = undefined;
    this.#entries = 0;
    this.#bytes = 0;
    if (index !== undefined) this.#consensus.post({ kind: 'applied', index });
    if (entries > 0) this.#consensus.post({ kind: 'credit', entries, bytes });
    return index !== undefined;
  }
}
