import type { Clock } from '../../common/ports/clock.ts';
import type { ByteStream, NodeConnection } from '../../common/ports/streams.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import {
  closeFrame,
  closeReason,
  frameHeader,
  frameOf,
  FrameReader,
  FrameType,
  cutOff,
} from './frames.ts';

/** Unread bytes in one direction of a byte stream. */
export const streamWindowBytes = 2_097_152;

/** Each data frame uses this much of the window besides its bytes, which bounds the number of tiny frames. */
const frameCost = 256;
const frameBytesMax = 262_144;
/** A smaller frame is copied into one write; a larger one is written after its header. */
const copiedBytesMax = 8192;

/**
 * One end of a stream over a connection. The two ends grant each other credit, so each always reads
 * its connection, and notices an error or a silent peer even while its reader stalls. Managers in
 * between only copy bytes.
 */
export class FramedStream implements ByteStream {
  readonly #connection: NodeConnection;
  readonly #closed = new AbortController();
  readonly #disconnected = new AbortController();
  readonly #changed = new Wakeup();
  readonly #received: { readonly bytes: Uint8Array; readonly cost: number }[] = [];
  #sendCredit: number = streamWindowBytes;
  #receiveCredit: number = streamWindowBytes;
  /** Credit for bytes that were read, not yet granted. */
  #owedCredit = 0;
  /** Bytes that the connection has not taken yet. The other end can grant credit without reading them. */
  #queuedBytes = 0;
  #silentMs = 0;
  #isAccepted = false;
  #hasSentEnd = false;
  #hasReceivedEnd = false;
  /** True once received bytes were dropped. A reader must then not see a clean end. */
  #hasDropped = false;

  /**
   * @param clock times the pings. Without it neither end may expect any, and the connection must notice a lost peer itself.
   * @param signal closes the stream with its reason
   * @param isPeerUp while it returns true, the other end may be silent for `limits.nodeGraceMs`
   */
  constructor(
    connection: NodeConnection,
    clock: Clock | undefined,
    signal: AbortSignal,
    isPeerUp?: () => boolean,
  ) {
    this.#connection = connection;
    const onAbort = (): void => {
      this.close(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    const loops = [this.#receive()];
    if (clock === undefined) this.#grantCredit();
    else loops.push(this.#keepAlive(clock, isPeerUp));
    void Promise.race(loops).catch((error: unknown) => {
      signal.removeEventListener('abort', onAbort);
      this.#stop(error);
      this.#disconnected.abort(error);
      connection.close();
    });
    if (signal.aborted) onAbort();
  }

  get signal(): AbortSignal {
    return this.#closed.signal;
  }

  /** Resolves once the other end has accepted the stream. @throws ShoalError its refusal */
  async accepted(): Promise<void> {
    while (!this.#isAccepted) await this.#nextChange();
  }

  async read(): Promise<Uint8Array | undefined> {
    for (;;) {
      const next = this.#received.shift();
      if (next !== undefined) {
        this.#owedCredit += next.cost;
        if (this.#owedCredit >= streamWindowBytes / 4) this.#grantCredit();
        return next.bytes;
      }
      if (this.#hasReceivedEnd && !this.#hasDropped) return undefined;
      await this.#nextChange();
    }
  }

  async write(bytes: Uint8Array): Promise<void> {
    for (let offset = 0; offset < bytes.length; offset += frameBytesMax) {
      const part = bytes.subarray(offset, offset + frameBytesMax);
      while (this.#sendCredit < part.length + frameCost || this.#isBackedUp())
        await this.#nextChange();
      this.signal.throwIfAborted();
      this.#sendCredit -= part.length + frameCost;
      if (part.length <= copiedBytesMax) this.#send(frameOf(FrameType.data, part));
      else this.#send(frameHeader(FrameType.data, part.length), part);
    }
  }

  end(): void {
    if (!this.#hasSentEnd) this.#send(frameHeader(FrameType.end, 0));
    this.#hasSentEnd = true;
  }

  /** The connection stays open until the other end has received everything and closes it. */
  close(error?: unknown): void {
    this.#send(closeFrame(error));
    this.#stop(error ?? new ShoalError('cancelled', 'the stream is closed'));
    this.#hasDropped ||= this.#received.length > 0;
    this.#received.length = 0;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #nextChange(): Promise<void> {
    this.signal.throwIfAborted();
    await this.#changed.next();
  }

  #isBackedUp(): boolean {
    return this.#queuedBytes > streamWindowBytes;
  }

  /** Does not wait for the connection: `write` bounds what is queued there. */
  #send(...parts: readonly Uint8Array[]): void {
    if (!this.signal.aborted) for (const part of parts) void this.#queue(part);
  }

  async #queue(bytes: Uint8Array): Promise<void> {
    const { length } = bytes;
    this.#queuedBytes += length;
    await this.#connection.write(bytes);
    if (this.#isBackedUp()) this.#changed.notify();
    this.#queuedBytes -= length;
  }

  #grantCredit(): void {
    this.#send(frameHeader(FrameType.credit, this.#owedCredit));
    this.#receiveCredit += this.#owedCredit;
    this.#owedCredit = 0;
  }

  #stop(reason: unknown): void {
    this.#closed.abort(reason);
    this.#changed.notify();
  }

  /** Counts ticks and not time, so that a pause of this process is not blamed on the other end. */
  async #keepAlive(clock: Clock, isPeerUp: (() => boolean) | undefined): Promise<never> {
    const mayWait = (): boolean =>
      this.#silentMs < limits.streamSilenceMs ||
      (this.#silentMs < limits.nodeGraceMs && isPeerUp?.() === true);
    for (; mayWait(); this.#silentMs += limits.streamPingMs) {
      this.#grantCredit();
      await clock.sleep(limits.streamPingMs, this.#disconnected.signal);
    }
    throw cutOff('the other end stopped responding');
  }

  async #receive(): Promise<never> {
    const reader = new FrameReader(this.#connection);
    for (;;) {
      const { type, value } = await reader.header();
      if (type === FrameType.close) throw closeReason(await reader.payload(value));
      this.#silentMs = 0;
      this.#isAccepted = true;
      if (type === FrameType.data) await this.#receiveData(reader, value);
      else if (type === FrameType.credit) this.#sendCredit += value;
      else if (type === FrameType.end) this.#hasReceivedEnd = true;
      else throw new ShoalError('corrupt', 'the stream has a frame of an unknown type');
      this.#changed.notify();
    }
  }

  async #receiveData(reader: FrameReader, length: number): Promise<void> {
    this.#receiveCredit -= length + frameCost;
    if (this.#receiveCredit < 0)
      throw new ShoalError('limitExceeded', 'the other end sent more than its window');
    for (let missing = length; missing > 0;) {
      const bytes = await reader.some(missing);
      missing -= bytes.length;
      this.#silentMs = 0;
      const cost = bytes.length + (missing === 0 ? frameCost : 0);
      if (this.signal.aborted) this.#hasDropped = true;
      else this.#received.push({ bytes, cost });
      this.#changed.notify();
    }
  }
}
