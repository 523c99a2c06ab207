import type { ByteStream } from '../../common/ports/streams.ts';
import type { ApiRole } from '../../common/pure/access/api-roles.ts';
import type { StackScope } from '../../common/pure/access/stack-scope.ts';
import type { Actor, PeerIdentity } from '../../common/ports/identity.ts';
import type { RequestTarget } from './target.ts';

/** HTTP headers with lower-case names. The values of a repeated header are joined. */
export type Headers = ReadonlyMap<string, string>;

/** An HTTP request, independent of the server implementation. */
export interface Request extends RequestTarget {
  readonly method: string;
  readonly headers: Headers;
  /**
   * Reads the body, at most once. Resolves to undefined if it exceeds `bytesMax`. May never settle
   * after `signal` aborts.
   */
  readonly body: (bytesMax: number) => Promise<Uint8Array | undefined>;
  /** Streams the body instead, with backpressure. Whatever the reader leaves is discarded. */
  readonly pieces?: () => AsyncIterable<Uint8Array>;
  /** Tells the client that the request is still being worked on. */
  readonly keepWaiting?: () => void;
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
}

export interface Response {
  readonly status: number;
  readonly headers: Headers;
  /** The whole body, or a stream whose chunks are flushed as they arrive. */
  readonly body: string | Uint8Array | AsyncIterable<Uint8Array>;
  /** Makes the connection a raw stream: `body` goes to the client, and the client's bytes go here. */
  readonly input?: RawInput;
}

export type RawInput = Pick<ByteStream, 'write' | 'end' | 'close'>;

/** The sender of a request: always an actor, and a peer identity if the connection has one. */
export interface Caller {
  readonly actor: Actor;
  /** `admin` on the unix socket; the token's role on the remote API. */
  readonly role: ApiRole;
  /** Set for a stack token. */
  readonly scope?: StackScope | undefined;
  readonly peer: PeerIdentity | undefined;
  readonly traceId: string;
  /** The daemon makes this exec itself, to end the process of a terminal that the caller has closed. */
  readonly isHangUp?: true;
}

/** Handles an API request. Returning undefined passes the request through to the engine. */
export type Handler = (request: Request, caller: Caller) => Promise<Response | undefined>;
