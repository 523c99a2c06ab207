// The limits that several files of this folder use.

/**
 * Interval at which the API checks whether a client that half-closed a raw stream has
 * disconnected.
 */
export const apiGoneClientMs = 1000;
