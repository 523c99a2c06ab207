// The limits that several files of this folder use.

/** Delay after the first failed attempt to get a certificate. It doubles with each further one. Let's Encrypt allows five an hour. */
export const certificateRetryFirstMs = 120_000;
