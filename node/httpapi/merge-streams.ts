import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';

/** A byte stream that yields chunks until it ends or `signal` aborts. */
export type Source = (signal: AbortSignal) => AsyncIterable<Uint8Array>;

/**
 * Merges several byte streams in arrival order, reading at most one chunk ahead from each.
 *
 * When one source ends, the merged stream ends and aborts the others. @throws a source's error
 */
export async function* mergeStreams(
  sources: readonly Source[],
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const meeting = new Meeting();
  await using group = new TaskGroup(signal);
  group.signal.addEventListener(
    'abort',
    () => {
      meeting.end(undefined);
    },
    { once: true },
  );
  for (const source of sources) {
    group.spawn('source', async (inner) => {
      await pump(source(inner), meeting);
    });
  }
  yield* meeting.pieces();
}

async function pump(source: AsyncIterable<Uint8Array>, meeting: Meeting): Promise<void> {
  try {
    for await (const piece of source) {
      if (!(await meeting.put(piece))) return;
    }
    meeting.end(undefined);
  } catch (error) {
    meeting.end({ error });
  }
}

interface Offer {
  readonly piece: Uint8Array;
  readonly taken: (isTaken: boolean) => void;
}

/**
 * A rendezvous channel between the sources and the reader. It holds at most one chunk per source.
 */
class Meeting {
  readonly #offers: Offer[] = [];
  readonly #changed = new Wakeup();
  #ended = false;
  #failure: { readonly error: unknown } | undefined;

  /**
   * Offers a chunk. Resolves to true once the reader takes it, or to false if the stream has ended.
   */
  put(piece: Uint8Array): Promise<boolean> {
    if (this.#ended) return Promise.resolve(false);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#offers.push({ piece, taken: resolve });
    this.#changed.notify();
    return promise;
  }

  /** Ends the stream. Chunks that were already offered are still delivered. */
  end(failure: { readonly error: unknown } | undefined): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#failure = failure;
    this.#changed.notify();
  }

  async *pieces(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const offer = this.#offers.shift();
        if (offer !== undefined) {
          offer.taken(true);
          yield offer.piece;
        } else if (this.#ended) break;
        else await this.#changed.next();
      }
      if (this.#failure !== undefined) throw this.#failure.error;
    } finally {
      this.#ended = true;
      for (const offer of this.#offers) offer.taken(false);
    }
  }
}
