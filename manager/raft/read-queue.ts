import { none, type MemberId } from './member.ts';
import type { AckedIndex } from './quorum/majority.ts';

/** A ReadIndex request: a member asks for an index that covers everything committed so far. */
export interface ReadRequest {
  /** The requesting member; `none` means this member. */
  readonly from: MemberId;
  /** The requester's id for the request, echoed in the response. */
  readonly context: number;
}

/** A completed ReadIndex request. The read may be served once the log is applied up to `index`. */
export interface ReadState {
  readonly index: number;
  readonly context: number;
}

export interface WaitingRead {
  readonly request: ReadRequest;
  /** The leader's commit index when the request arrived. */
  readonly index: number;
}

/**
 * ReadIndex requests that wait for a quorum to confirm that this member is still the leader
 * (thesis, §6.4).
 *
 * Requests get consecutive positions. Each heartbeat carries the latest position and its response
 * echoes it, so a quorum of responses confirms all requests up to there. A leader never reuses a
 * position, so a response to an old heartbeat cannot confirm a later read.
 */
export class ReadQueue {
  #waiting: WaitingRead[] = [];
  /** Position of the most recent read request; 0 before the first. */
  #lastPosition = 0;
  #acked = new Map<MemberId, number>();

  /** The read position for the next heartbeat to carry; 0 if no read is pending. */
  get position(): number {
    return this.#waiting.length === 0 ? 0 : this.#lastPosition;
  }

  add(request: ReadRequest, commit: number): void {
    this.#lastPosition += 1;
    this.#waiting.push({ request, index: commit });
  }

  /** Records that member `id` responded to a heartbeat that carried `position`. */
  ack(id: MemberId, position: number): void {
    if (position > this.#lastPosition) return;
    this.#acked.set(id, Math.max(position, this.#acked.get(id) ?? 0));
  }

  readonly acked: AckedIndex = (id) => this.#acked.get(id);

  /** Removes and returns the read requests up to `position`, in order of arrival. */
  releaseUpTo(position: number): readonly (ReadState & { readonly from: MemberId })[] {
    const firstPosition = this.#lastPosition - this.#waiting.length + 1;
    const count = Math.max(0, Math.min(position, this.#lastPosition) - firstPosition + 1);
    const released = this.#waiting.slice(0, count);
    if (count > 0) this.#waiting = this.#waiting.slice(count);
    return released.map(({ request, index }) => ({
      from: request.from,
      context: request.context,
      index,
    }));
  }

  /** The queue's full state, for state-space search in tests. */
  get explored(): {
    readonly waiting: readonly WaitingRead[];
    readonly lastPosition: number;
    readonly acked: ReadonlyMap<MemberId, number>;
  } {
    return { waiting: this.#waiting, lastPosition: this.#lastPosition, acked: this.#acked };
  }

  get size(): number {
    return this.#waiting.length;
  }

  clone(): ReadQueue {
    const copy = new ReadQueue();
    copy.#waiting = [...this.#waiting];
    copy.#lastPosition = this.#lastPosition;
    copy.#acked = new Map(this.#acked);
    return copy;
  }
}

export function isFromSelf(request: ReadRequest, self: MemberId): boolean {
  return request.from === none || request.from === self;
}
