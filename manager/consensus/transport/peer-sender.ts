import type { Client, ChannelCredentials, ClientWritableStream, StatusObject } from '@grpc/grpc-js';
import { openClient } from '../../../common/platform/grpc/open-client.ts';
import { backoffMs, jitterAround } from '../../../common/pure/backoff.ts';
import type { Random } from '../../../common/pure/random.ts';
import {
  newPeerFrame,
  type PeerAnswer,
  type PeerFrame,
  type PeerHello,
  type PeerMessage,
} from '../../../proto/gen/raft.ts';
import { toWire } from '../peer-codec.ts';
import type { Envelope } from '../peers.ts';
import type { Message } from '../../raft/message.ts';
import type { RefusalNotice } from '../peer-admission.ts';
import { messagesMethod, raftChannelOptions } from './raft-service.ts';
import { readRefusal } from './refusal.ts';

/** Messages queued for one peer, and the size of their entries. Further messages are dropped. */
export const maxPeerQueueMessages = 4096;
export const maxPeerQueueBytes = 33_554_432;
/** Frame size at which the transport stops batching Raft messages and starts another frame. */
const peerFrameBytes = 262_144;
/** How long a redundant Raft acknowledgement may wait to be sent along with another message. */
const peerEchoMs = 10;
/** Initial and maximum backoff before reconnecting to a peer. */
const peerRedialMs = 20;
const peerRedialMsMax = 1000;
/** Timeout for connecting to a peer. */
const peerDialMs = 2000;
/** How long a peer may leave repeated heartbeats or pre-votes unanswered. */
const peerSilentMs = 2000;

const redialBackoff = { firstMs: peerRedialMs, maxMs: peerRedialMsMax };

export interface PeerSenderParts {
  readonly raftId: number;
  readonly address: string;
  readonly hello: () => PeerHello;
  /** Returns the current TLS credentials, which may have been renewed since the last dial. */
  readonly credentials: () => ChannelCredentials;
  /** The DNS name expected in the peer's certificate. */
  readonly peerName: string;
  readonly random: Random;
  readonly unreachable: () => void;
  /** Called when an open stream ends without a refusal. */
  readonly lost: () => void;
  /** Called when the peer refuses this member. */
  readonly refused: (refusal: RefusalNotice) => void;
  /**
   * Interval between dials for a peer that is probably down. The default is exponential backoff.
   */
  readonly redialMs?: number;
}

/**
 * Sends Raft messages to one peer over a single gRPC stream, and reconnects whenever it ends.
 * Messages wait in a bounded queue while it connects. Those in flight when the stream ends are
 * lost.
 */
export class PeerSender {
  readonly #parts: PeerSenderParts;
  #queue: PeerMessage[] = [];
  #queueBytes = 0;
  #client: Client | undefined;
  #stream: ClientWritableStream<PeerFrame> | undefined;
  /** True once the peer has accepted the stream. */
  #isOpen = false;
  #isFull = false;
  /** Bytes of entries passed to the stream and not yet written to the socket. */
  #writingBytes = 0;
  #isPlanned = false;
  #isClosed = false;
  #openedMs = 0;
  /** Consecutive dials that failed or produced only a short-lived stream. */
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  /** Term and index of the last `MsgAppResp` sent on this stream. */
  #acknowledged: Pick<Message, 'term' | 'index'> = { term: 0, index: 0 };
  #echoTimer: NodeJS.Timeout | undefined;
  /** The first and the last of the requests since the peer's last message. */
  #asked: { readonly firstMs: number; readonly lastMs: number } | undefined;

  constructor(parts: PeerSenderParts) {
    this.#parts = parts;
    this.#dial();
  }

  get address(): string {
    return this.#parts.address;
  }

  /** True while the peer accepts messages on the stream. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** True if the stream seems to be cut. TCP's backoff would keep it silent for seconds after the network heals. */
  get isUnanswered(): boolean {
    return this.#asked !== undefined && this.#asked.lastMs - this.#asked.firstMs >= peerSilentMs;
  }

  /** Records a message from the peer. */
  heard(): void {
    this.#asked = undefined;
  }

  send(message: Envelope): void {
    const wire = toWire(message);
    if (wire === undefined || this.#isClosed) return;
    const bytes = wire.entries.reduce((sum, entry) => sum + entry.data.length, 0);
    const isTooMuch =
      this.#queue.length >= maxPeerQueueMessages || this.#queueBytes + bytes > maxPeerQueueBytes;
    if (isTooMuch || (!this.#isOpen && this.#failures > 0)) {
      this.#parts.unreachable();
      return;
    }
    if (this.#isOpen && (message.type === 'MsgHeartbeat' || message.type === 'MsgPreVote'))
      this.#noteRequest();
    this.#queue.push(wire);
    this.#queueBytes += bytes;
    if (this.#isEcho(message)) this.#planLater();
    else this.#plan();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    clearTimeout(this.#echoTimer);
    this.#stream?.cancel();
    this.#client?.close();
    this.#queue = [];
  }

  /**
   * True for a `MsgAppResp` that repeats the previous one, as the response to a commit-index update
   * does. It is delayed to share a frame, since its own would cost as much as the update.
   */
  #isEcho({ type, term, index, reject }: Message): boolean {
    if (type !== 'MsgAppResp') return false;
    const { term: lastTerm, index: lastIndex } = this.#acknowledged;
    if (reject || term !== lastTerm || index !== lastIndex) {
      this.#acknowledged = { term, index };
      return false;
    }
    return true;
  }

  /** A gap in the requests, as from a pause of this process, starts the count again. */
  #noteRequest(): void {
    const asked = this.#asked;
    const lastMs = performance.now();
    const isRepeated = asked !== undefined && lastMs - asked.lastMs < peerSilentMs;
    this.#asked = { firstMs: isRepeated ? asked.firstMs : lastMs, lastMs };
  }

  #planLater(): void {
    this.#echoTimer ??= setTimeout(() => {
      this.#flush();
    }, peerEchoMs);
  }

  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    queueMicrotask(() => {
      this.#isPlanned = false;
      this.#flush();
    });
  }

  #flush(): void {
    clearTimeout(this.#echoTimer);
    this.#echoTimer = undefined;
    while (this.#isOpen && !this.#isFull && this.#queue.length > 0) {
      const { messages, bytes } = this.#nextFrame();
      this.#write(newPeerFrame({ messages }), bytes);
    }
  }

  /**
   * Writes a frame with backpressure. The stream encodes everything buffered in one go, so the
   * buffer must stay small.
   */
  #write(frame: PeerFrame, bytes: number): void {
    const stream = this.#stream;
    this.#writingBytes += bytes;
    const hasRoom = stream?.write(frame, () => {
      if (this.#stream !== stream) return;
      this.#writingBytes -= bytes;
      if (this.#isFull) this.#resume();
    });
    this.#isFull = hasRoom === false || this.#writingBytes >= peerFrameBytes;
  }

  #resume(): void {
    this.#isFull = this.#stream?.writableNeedDrain === true || this.#writingBytes >= peerFrameBytes;
    if (!this.#isFull) this.#flush();
  }

  #nextFrame(): { readonly messages: PeerMessage[]; readonly bytes: number } {
    let bytes = 0;
    let count = 0;
    for (const { entries } of this.#queue) {
      const more = entries.reduce((sum, entry) => sum + entry.data.length, 0);
      if (count > 0 && bytes + more > peerFrameBytes) break;
      bytes += more;
      count += 1;
    }
    this.#queueBytes -= bytes;
    return { messages: this.#queue.splice(0, count), bytes };
  }

  #dial(): void {
    const { address, credentials, hello, peerName } = this.#parts;
    const client = openClient(address, credentials(), {
      ...raftChannelOptions,
      'grpc.ssl_target_name_override': peerName,
    });
    const { path, requestSerialize, responseDeserialize } = messagesMethod;
    const stream = client.makeClientStreamRequest<PeerFrame, PeerAnswer>(
      path,
      requestSerialize,
      responseDeserialize,
      () => undefined,
    );
    this.#client = client;
    this.#stream = stream;
    this.#isFull = false;
    this.#writingBytes = 0;
    this.#acknowledged = { term: 0, index: 0 };
    const deadline = setTimeout(() => {
      stream.cancel();
    }, peerDialMs);
    stream.on('metadata', () => {
      clearTimeout(deadline);
      this.#opened();
    });
    stream.on('drain', () => {
      this.#resume();
    });
    // The `status` event always follows and carries the error.
    stream.on('error', () => undefined);
    stream.on('status', (ended) => {
      clearTimeout(deadline);
      client.close();
      if (this.#stream === stream) this.#ended(ended);
    });
    stream.write(newPeerFrame({ hello: hello() }));
  }

  #opened(): void {
    this.#isOpen = true;
    this.#openedMs = performance.now();
    this.#plan();
  }

  #ended(ended: StatusObject): void {
    const { unreachable, lost, refused, random, redialMs } = this.#parts;
    const wasOpen = this.#isOpen;
    // Back off after a short-lived stream: the peer probably rejected it, and would do so again.
    const hasLasted = wasOpen && performance.now() - this.#openedMs > peerRedialMsMax;
    const waitMs = hasLasted
      ? 0
      : jitterAround(redialMs ?? backoffMs(redialBackoff, this.#failures), random);
    this.#isOpen = false;
    this.#stream = undefined;
    this.#failures = hasLasted ? 0 : this.#failures + 1;
    if (this.#isClosed) return;
    if (this.#failures > 0) this.#drop();
    this.#timer = setTimeout(() => {
      this.#dial();
    }, waitMs);
    unreachable();
    const refusal = readRefusal(ended);
    if (refusal !== undefined) refused(refusal);
    else if (wasOpen) lost();
  }

  /** Discards the queued messages, because the peer is unreachable. */
  #drop(): void {
    this.#queue = [];
    this.#queueBytes = 0;
  }
}
