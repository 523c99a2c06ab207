/** A Raft member's id, from 1 to `memberIdMax`. It is never reused for another member. */
export type MemberId = number;

/**
 * The highest member id. 48 bits keep ids exact as numbers and leave room for the two local thread
 * ids.
 */
export const memberIdMax: MemberId = 2 ** 48 - 1;

/** The id that means no member: an unknown leader, or no vote cast. */
export const none: MemberId = 0;

/**
 * Pseudo-id of the log writer: the recipient of `MsgStorageAppend` and the sender of its response.
 */
export const appendThread: MemberId = Number.MAX_SAFE_INTEGER;

/**
 * Pseudo-id of the state machine: the recipient of `MsgStorageApply` and the sender of its
 * response.
 */
export const applyThread: MemberId = Number.MAX_SAFE_INTEGER - 1;

export function isLocalThread(id: MemberId): boolean {
  return id === appendThread || id === applyThread;
}

export function isMemberId(id: number): boolean {
  return Number.isSafeInteger(id) && id > 0 && id <= memberIdMax;
}

/** Returns member ids as a new array in ascending order. */
export function sortedIds(ids: Iterable<MemberId>): MemberId[] {
  return [...ids].sort((a, b) => a - b);
}
