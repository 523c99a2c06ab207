import type { SessionOptions } from 'node:http2';
import { limits } from '../../../../common/pure/limits.ts';
import { maxHttp2Streams } from './limits.ts';

/** Bytes that a peer may send on one HTTP/2 stream before the proxy has passed them on. */
const http2StreamWindowBytes = 131_072;
/** Memory of one HTTP/2 connection beyond which it takes no new stream. */
const maxHttp2SessionBytes = 32_000_000;

/** The pseudo-headers, which `node:http2` counts as header fields. */
const pseudoHeaders = 4;

/** The limits of every HTTP/2 connection, from clients and to tasks. */
export const http2Options: SessionOptions = {
  maxHeaderListPairs: limits.httpHeaderFields + pseudoHeaders,
  maxSessionMemory: maxHttp2SessionBytes / 1_000_000,
  settings: {
    enablePush: false,
    maxConcurrentStreams: maxHttp2Streams,
    maxHeaderListSize: limits.httpHeadBytes,
    initialWindowSize: http2StreamWindowBytes,
  },
};

/** The flow-control window of a connection. It is the sum of its streams' windows, so that only they limit the flow. */
export const http2ConnectionWindowBytes: number = maxHttp2Streams * http2StreamWindowBytes;

/** The error code with which a peer declares that it did not process a stream. */
export const refusedStreamCode = 0x7;
/** The flag of a frame that ends its stream. */
export const endStreamFlag = 0x1;
