/** Why a member is not listened to, though it proves to be one. */
export type AdmissionRefusal =
  /** It belongs to the group no more. */
  | 'removed'
  /** The cluster was recovered without it. */
  | 'recovered'
  /** The cluster was recovered without the member that it speaks to. */
  | 'behind';

/** Why somebody who comes as another member is not listened to, or not any more. */
export type PeerRefusal =
  | AdmissionRefusal
  /** No manager of this cluster. */
  | 'stranger'
  /** Its certificate is of another member than it says, or of the one that it speaks to. */
  | 'otherMember'
  /** A message that is not from it, or not to whom it was sent. */
  | 'foreignMessage'
  /** It speaks only versions of the protocol that are too old, or too new. */
  | 'older'
  | 'newer'
  /** It did not say who it is in time. */
  | 'silent'
  /** Its certificate has run out since it connected. */
  | 'expired'
  /** It has opened another stream. */
  | 'replaced'
  /** There are too many connections, altogether or from one address. */
  | 'total'
  | 'address';

/** What a member is told that is not listened to. */
export interface RefusalNotice {
  readonly reason: string;
  /** Of the cluster, as who refuses knows it. */
  readonly incarnation: number;
}

/**
 * Whether this member and another one belong to the same group. Each forced recovery begins another incarnation of the cluster, with one
 * member of the one before: where two meet, the later one counts, whoever has more members.
 */
export class PeerAdmission {
  readonly #removed: (incarnation: number) => void;
  #incarnation: number;
  #removedIds: ReadonlySet<number> = new Set();
  #isLeftBehind = false;

  /** @param removed hears that this member was removed, and with an `incarnation` above 0, once, that the cluster was recovered without it. */
  constructor(incarnation: number, removed: (incarnation: number) => void) {
    this.#incarnation = incarnation;
    this.#removed = removed;
  }

  /** Of the cluster that this member belongs to. */
  get incarnation(): number {
    return this.#incarnation;
  }

  /** The cluster was recovered without this member: it has nothing to say to anybody, and nobody to listen to. */
  get isLeftBehind(): boolean {
    return this.#isLeftBehind;
  }

  /** This member's own log says so, as far as it was taken in: an earlier one than is known means nothing. */
  belong(incarnation: number): void {
    this.#incarnation = Math.max(this.#incarnation, incarnation);
  }

  /** These, and no others, were removed from the group. */
  remove(raftIds: readonly number[]): void {
    this.#removedIds = new Set(raftIds);
  }

  isRemoved(raftId: number): boolean {
    return this.#removedIds.has(raftId);
  }

  /** Why the member that says so is not listened to, if it is not. A removed one has no say in what became of the cluster. */
  judge(hello: {
    readonly raftId: number;
    readonly incarnation: number;
  }): AdmissionRefusal | undefined {
    if (hello.incarnation < this.#incarnation) return 'recovered';
    if (this.isRemoved(hello.raftId)) return 'removed';
    if (hello.incarnation > this.#incarnation) this.#leaveBehind(hello.incarnation);
    return this.#isLeftBehind ? 'behind' : undefined;
  }

  /** Another member does not listen to this one. What one of an earlier incarnation says means nothing. */
  refused({ reason, incarnation }: RefusalNotice): void {
    if (incarnation > this.#incarnation) this.#leaveBehind(incarnation);
    else if (reason === 'removed' && incarnation === this.#incarnation) this.#removed(0);
  }

  #leaveBehind(incarnation: number): void {
    if (this.#isLeftBehind) return;
    this.#isLeftBehind = true;
    this.#removed(incarnation);
  }
}
