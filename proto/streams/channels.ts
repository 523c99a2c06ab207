import type { NodeConnection } from '../../common/ports/streams.ts';
import { concatBytes } from '../../common/pure/text/bytes.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { FrameReader } from './frames.ts';

const headerBytes = 8;

interface Inbox {
  readonly pieces: Uint8Array[];
  readonly changed: Wakeup;
}

/**
 * Multiplexes connections over one. A packet is a channel's number and a length, each 32 bits and big-endian, and that many bytes.
 * A new highest number opens a channel, and the length 0 closes it. Only one end opens channels.
 *
 * Channels have no flow control, so each must be read all the time, as a `FramedStream` does.
 */
export class Channels {
  readonly #connection: NodeConnection;
  readonly #inboxes = new Map<number, Inbox>();
  #lastNumber = 0;
  #isClosed = false;
  /** Writes take turns, so that a stalled connection has one waiter and not thousands. */
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(connection: NodeConnection) {
    this.#connection = connection;
  }

  /** The other end learns of the channel with its first bytes, which must be written before the next `open`. */
  open(): NodeConnection {
    return this.#add(this.#lastNumber + 1);
  }

  /** Delivers packets until the connection ends, and then closes every channel. Never rejects. */
  async run(accept?: (channel: NodeConnection) => void): Promise<void> {
    await this.#receive(accept).catch(() => undefined);
    this.#isClosed = true;
    this.#connection.close();
    for (const number of this.#inboxes.keys()) this.#remove(number);
  }

  async #receive(accept: ((channel: NodeConnection) => void) | undefined): Promise<never> {
    const reader = new FrameReader(this.#connection);
    for (;;) {
      const header = new DataView((await reader.payload(headerBytes)).buffer);
      const number = header.getUint32(0);
      const length = header.getUint32(4);
      if (length === 0) this.#remove(number);
      else if (number > this.#lastNumber) accept?.(this.#add(number));
      for (let missing = length; missing > 0;) {
        const piece = await reader.some(missing);
        missing -= piece.length;
        const inbox = this.#inboxes.get(number);
        inbox?.pieces.push(piece);
        inbox?.changed.notify();
      }
    }
  }

  #add(number: number): NodeConnection {
    const inbox: Inbox = { pieces: [], changed: new Wakeup() };
    const isOpen = (): boolean => this.#inboxes.has(number);
    this.#lastNumber = number;
    if (!this.#isClosed) this.#inboxes.set(number, inbox);
    return {
      read: async () => {
        while (inbox.pieces.length === 0 && isOpen()) await inbox.changed.next();
        return inbox.pieces.shift();
      },
      write: async (bytes) => {
        if (isOpen() && bytes.length > 0) await this.#send(number, bytes);
      },
      close: () => {
        if (isOpen()) void this.#send(number, new Uint8Array());
        this.#remove(number);
      },
    };
  }

  #send(number: number, bytes: Uint8Array): Promise<void> {
    const header = new DataView(new ArrayBuffer(headerBytes));
    header.setUint32(0, number);
    header.setUint32(4, bytes.length);
    const packet = concatBytes([new Uint8Array(header.buffer), bytes]);
    return (this.#lastWrite = this.#lastWrite.then(() => this.#connection.write(packet)));
  }

  #remove(number: number): void {
    this.#inboxes.get(number)?.changed.notify();
    this.#inboxes.delete(number);
  }
}
