// The limits that several files of this folder use.

/** Size of the request that opens a byte stream. */
export const maxStreamRequestBytes = 65_536;
