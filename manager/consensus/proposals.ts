import { TransientMap } from '../../common/pure/transient-map.ts';
import type { Entry, EntryId, EntryType } from '../raft/entry.ts';

/** A pending proposal: its request id, and the type and size of its log entry. */
export interface Proposal {
  readonly requestId: number;
  readonly type: EntryType;
  readonly bytes: number;
}

interface PlacedProposal extends Proposal {
  readonly term: number;
}

/** The outcome of a proposal whose log index has been committed. */
export interface SettledProposal {
  readonly requestId: number;
  /** False if a different entry was committed at that index, so the proposal is lost for good. */
  readonly isCommitted: boolean;
}

/** Tracks the proposals that this member made as leader until their outcome is known. */
export class Proposals {
  readonly #byIndex = new TransientMap<number, PlacedProposal>();
  /** Proposals that have no log index yet, by request id. */
  readonly #asked = new TransientMap<number, Proposal>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    return this.#asked.size + this.#byIndex.size;
  }

  ask(proposal: Proposal): void {
    this.#asked.set(proposal.requestId, proposal);
    this.#bytes += proposal.bytes;
  }

  /**
   * Records a proposal's log position; an undefined `place` means that Raft dropped it. Returns
   * false if the proposal was already abandoned.
   */
  place(requestId: number, place: EntryId | undefined): boolean {
    const proposal = this.#asked.get(requestId);
    if (proposal === undefined) return false;
    this.#asked.delete(requestId);
    if (place === undefined) this.#bytes -= proposal.bytes;
    else {
      const { type, bytes } = proposal;
      this.#byIndex.set(place.index, { requestId, type, bytes, term: place.term });
    }
    return true;
  }

  /**
   * Settles the proposal, if any, at the index of a committed entry. A rejected configuration
   * change shows as an empty entry at its index.
   */
  settle({ index, term, type }: Entry): SettledProposal | undefined {
    const proposal = this.#byIndex.get(index);
    if (proposal === undefined) return undefined;
    this.#byIndex.delete(index);
    this.#bytes -= proposal.bytes;
    const isCommitted = proposal.term === term && proposal.type === type;
    return { requestId: proposal.requestId, isCommitted };
  }

  /** Stops tracking all proposals and returns their request ids. They may still commit. */
  abandon(): readonly number[] {
    const placed = this.#byIndex.values().map(({ requestId }) => requestId);
    const requestIds = [...placed, ...this.#asked.keys()];
    this.#byIndex.clear();
    this.#asked.clear();
    this.#bytes = 0;
    return requestIds;
  }
}
