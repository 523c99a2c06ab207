import type { SessionOptions } from 'node:http2';
import { limits } from '../../../../common/pure/limits.ts';

/** The pseudo-headers, which `node:http2` counts as header fields. */
const pseudoHeaders = 4;

/** The limits of every HTTP/2 connection, from clients and to tasks. */
export const http2Options: SessionOptions = {
  maxHeaderListPairs: limits.httpHeaderFields + pseudoHeaders,
  maxSessionMemory: limits.http2SessionBytes / 1_000_000,
  settings: {
    enablePush: false,
    maxConcurrentStreams: limits.http2Streams,
    maxHeaderListSize: limits.httpHeadBytes,
    initialWindowSize: limits.http2StreamWindowBytes,
  },
};

/** The flow-control window of a connection. It is the sum of its streams' windows, so that only they limit the flow. */
export const http2ConnectionWindowBytes: number =
  limits.http2Streams * limits.http2StreamWindowBytes;

/** The error code with which a peer declares that it did not process a stream. */
export const refusedStreamCode = 0x7;
/** The flag of a frame that ends its stream. */
export const endStreamFlag = 0x1;
