// The limits that several files of this folder use.

/** Concurrent streams of one HTTP/2 connection. */
export const maxHttp2Streams = 100;
