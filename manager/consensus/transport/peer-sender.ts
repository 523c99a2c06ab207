import type { Client, ChannelCredentials, ClientWritableStream, StatusObject } from '@grpc/grpc-js';
import { openClient } from '../../../common/platform/grpc/open-client.ts';
import { limits } from '../../../common/pure/limits.ts';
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

export interface PeerSenderParts {
  readonly raftId: number;
  readonly address: string;
  readonly hello: () => PeerHello;
  /** Those of now: they may have been renewed since the last dial. */
  readonly credentials: () => ChannelCredentials;
  /** Name in the other side's certificate. */
  readonly peerName: string;
  readonly random: Random;
  readonly unreachable: () => void;
  /** The stream was open, and ended without a reason. */
  readonly lost: () => void;
  /** The other side does not listen to this member. */
  readonly refused: (refusal: RefusalNotice) => void;
  /** Wait between dials, in milliseconds, for one that is likely to be away; soon after a connection was lost, then less often, when absent. */
  readonly redialMs?: number;
}

/**
 * Messages to one other member: one stream, opened anew whenever it ends. What is sent while there is none waits, within limits; what was
 * under way when it ended is lost.
 */
export class PeerSender {
  readonly #parts: PeerSenderParts;
  #queue: PeerMessage[] = [];
  #queueBytes = 0;
  #client: Client | undefined;
  #stream: ClientWritableStream<PeerFrame> | undefined;
  /** The other side has taken the stream. */
  #isOpen = false;
  #isFull = false;
  /** Bytes of entries that the stream has not written yet. */
  #writingBytes = 0;
  #isPlanned = false;
  #isClosed = false;
  #openedMs = 0;
  /** Dials that failed, or led to a stream that ended soon, since the last one that lasted. */
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  /** The last acknowledgement on this stream. */
  #acknowledged: Pick<Message, 'term' | 'index'> = { term: 0, index: 0 };
  #echoTimer: NodeJS.Timeout | undefined;

  constructor(parts: PeerSenderParts) {
    this.#parts = parts;
    this.#dial();
  }

  get address(): string {
    return this.#parts.address;
  }

  /** True while the other side takes messages. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  send(message: Envelope): void {
    const wire = toWire(message);
    if (wire === undefined || this.#isClosed) return;
    const bytes = wire.entries.reduce((sum, entry) => sum + entry.data.length, 0);
    const isTooMuch =
      this.#queue.length >= limits.peerQueueMessages ||
      this.#queueBytes + bytes > limits.peerQueueBytes;
    if (isTooMuch || (!this.#isOpen && this.#failures > 0)) {
      this.#parts.unreachable();
      return;
    }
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

  /** Acknowledges what was acknowledged before on this stream: the answer to news of a commit. A frame of its own would cost as much as that. */
  #isEcho({ type, term, index, reject }: Message): boolean {
    if (type !== 'MsgAppResp') return false;
    const { term: lastTerm, index: lastIndex } = this.#acknowledged;
    if (reject || term !== lastTerm || index !== lastIndex) {
      this.#acknowledged = { term, index };
      return false;
    }
    return true;
  }

  #planLater(): void {
    this.#echoTimer ??= setTimeout(() => {
      this.#flush();
    }, limits.peerEchoMs);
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

  /** The stream encodes all that waits in it at one go, so not much may wait there. */
  #write(frame: PeerFrame, bytes: number): void {
    const stream = this.#stream;
    this.#writingBytes += bytes;
    const hasRoom = stream?.write(frame, () => {
      if (this.#stream !== stream) return;
      this.#writingBytes -= bytes;
      if (this.#isFull) this.#goOn();
    });
    this.#isFull = hasRoom === false || this.#writingBytes >= limits.peerFrameBytes;
  }

  #goOn(): void {
    this.#isFull =
      this.#stream?.writableNeedDrain === true || this.#writingBytes >= limits.peerFrameBytes;
    if (!this.#isFull) this.#flush();
  }

  #nextFrame(): { readonly messages: PeerMessage[]; readonly bytes: number } {
    let bytes = 0;
    let count = 0;
    for (const { entries } of this.#queue) {
      const more = entries.reduce((sum, entry) => sum + entry.data.length, 0);
      if (count > 0 && bytes + more > limits.peerFrameBytes) break;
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
    }, limits.peerDialMs);
    stream.on('metadata', () => {
      clearTimeout(deadline);
      this.#opened();
    });
    stream.on('drain', () => {
      this.#goOn();
    });
    // What went wrong is in the status, which comes in any case.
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
    // A stream that ends soon again was not to the other side's liking: dialled at once, it would go on like this.
    const hasLasted = wasOpen && performance.now() - this.#openedMs > limits.peerRedialMsMax;
    const waitMs = hasLasted ? 0 : (redialMs ?? this.#backoffMs()) * (0.5 + random.unit());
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

  #backoffMs(): number {
    return Math.min(limits.peerRedialMs * 2 ** this.#failures, limits.peerRedialMsMax);
  }

  /** Nobody is there to take it. */
  #drop(): void {
    this.#queue = [];
    this.#queueBytes = 0;
  }
}
