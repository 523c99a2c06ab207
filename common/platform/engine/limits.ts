// The limits that several files of this folder use.

/** Timeout of a read-only engine request. */
export const engineAnswerMs = 60_000;
/** How long an image pull may make no progress. */
export const enginePullSilenceMs = 300_000;
