import type { ByteStream } from '../../common/ports/streams.ts';
import type { CopyLink } from '../ports/volume-copier.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { frameHeader, frameOf, FrameReader, FrameType } from './frames.ts';

/** The stream handlers of a move's two ends, and of a move within one node. */
export const MoveHandler = {
  source: 'volume-source',
  destination: 'volume-destination',
  conversion: 'volume-conversion',
} as const;

/** One pass's data in both directions. */
export interface PassLink extends CopyLink {
  /** Tells the other end that this end has finished the pass. */
  end(): Promise<void>;
  /** Discards data until the other end has finished the pass. A pending `read` may remain. */
  skipRest(): Promise<void>;
}

/** Carries the messages of `proto/moves.proto` and the data of each pass over one byte stream. */
export class MoveChannel {
  readonly #stream: Pick<ByteStream, 'read' | 'write'>;
  readonly #reader: FrameReader;

  constructor(stream: Pick<ByteStream, 'read' | 'write'>) {
    this.#stream = stream;
    this.#reader = new FrameReader(stream);
  }

  async sendMessage(message: Uint8Array): Promise<void> {
    await this.#stream.write(frameOf(FrameType.hello, message));
  }

  async nextMessage(): Promise<Uint8Array> {
    const { type, value } = await this.#reader.header();
    if (type !== FrameType.hello) throw unexpectedFrame();
    return await this.#reader.payload(value);
  }

  /** Returns the link of the pass that begins now. */
  beginPass(): PassLink {
    /** The unread bytes of the current data frame; undefined after the end frame. */
    let missing: number | undefined = 0;
    const next = async (): Promise<Uint8Array | undefined> => {
      while (missing === 0) {
        const { type, value } = await this.#reader.header();
        if (type !== FrameType.data && type !== FrameType.end) throw unexpectedFrame();
        missing = type === FrameType.data ? value : undefined;
      }
      if (missing === undefined) return undefined;
      const bytes = await this.#reader.some(missing);
      missing -= bytes.length;
      return bytes;
    };
    let latest: Promise<Uint8Array | undefined> = Promise.resolve(undefined);
    const read = (): Promise<Uint8Array | undefined> => (latest = latest.then(next));
    return {
      read,
      write: async (bytes) => {
        await this.#stream.write(frameHeader(FrameType.data, bytes.length));
        await this.#stream.write(bytes);
      },
      end: () => this.#stream.write(frameHeader(FrameType.end, 0)),
      skipRest: async () => {
        while ((await read()) !== undefined);
      },
    };
  }
}

function unexpectedFrame(): ShoalError {
  return new ShoalError('corrupt', 'the stream of the move has an unexpected frame');
}
