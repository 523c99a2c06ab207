// The limits that several files of this folder use.

/** How long the control loop runs deciders before it yields to the event loop. */
export const loopSliceMs = 2;
/** Initial and maximum backoff before a scope is reconciled again after a rejected change set. */
export const loopRetryMs = 20;
export const loopRetryMsMax = 5000;
