// The limits that several files of this folder use.

/** Manager addresses that a node may be given to join or reconnect. */
export const maxJoinRemotes = 64;
