// The limits that several files of this folder use.

/** Task logs read concurrently for one subscription. Other tasks wait. */
export const maxLogReads = 256;
