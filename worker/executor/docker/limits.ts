// The limits that several files of this folder use.

/** How long the executor caches that an image is present, and the size of that cache. */
export const engineImageSeenMs = 5000;
export const maxEngineImagesSeen = 1024;
