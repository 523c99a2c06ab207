// The limits that several files of this folder use.

/** Size of one chunk of a snapshot transfer, and the timeout for the next chunk. */
export const peerPieceBytes = 262_144;
export const peerPieceMs = 10_000;
