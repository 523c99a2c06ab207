// The limits that several files of this folder use.

/** Task logs read concurrently for one subscription. Other tasks wait. */
export const maxLogReads = 256;

/** How long a node may be unavailable before readers are notified, or silent before they stop waiting for its history. */
export const logNodeMs = 5000;
