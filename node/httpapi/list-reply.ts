import type { Clock } from '../../common/ports/clock.ts';
import type { RowList } from '../../proto/ports/cluster-api.ts';
import type { Response } from './http.ts';
import { encodeText, streamReply, textReply } from './reply.ts';
import { maxApiListSliceRows } from './limits.ts';

/** Slices of list responses encoded in one event-loop iteration, across all clients. */
const maxApiListRenders = 4;

/**
 * Writes list responses as JSON. A short list is sent whole. A long list is encoded in chunks, each
 * after the client has read the previous one.
 *
 * At most `maxApiListRenders` chunks are encoded per event-loop iteration, across all clients.
 * The other requests wait without buffering text.
 */
export class ListReplies {
  readonly #clock: Clock;
  readonly #waiting: (() => void)[] = [];
  #rendering = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Builds the response for a list.
   * @param render encodes one row as JSON
   * @param signal aborts when the client disconnects
   * @param sliceRows rows per chunk
   */
  reply<Row>(
    rows: RowList<Row>,
    render: (row: Row) => string,
    signal: AbortSignal,
    sliceRows: number = maxApiListSliceRows,
  ): Response {
    if (rows.length <= sliceRows)
      return textReply(200, `[${rows.map((row) => render(row)).join(',')}]`);
    return streamReply(this.#slices(rows, render, signal, sliceRows));
  }

  async *#slices<Row>(
    rows: RowList<Row>,
    render: (row: Row) => string,
    signal: AbortSignal,
    sliceRows: number,
  ): AsyncGenerator<Uint8Array> {
    for (let start = 0; start < rows.length; start += sliceRows) {
      yield await this.#inTurn(signal, () => {
        const slice = rows.slice(start, start + sliceRows);
        return encodeText(`${start === 0 ? '[' : ','}${slice.map(render).join(',')}`);
      });
    }
    yield encodeText(']');
  }

  /** Waits for a free render permit, yields to the event loop, then calls `render`. */
  async #inTurn<Value>(signal: AbortSignal, render: () => Value): Promise<Value> {
    while (this.#rendering >= maxApiListRenders) {
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve);
      });
    }
    this.#rendering += 1;
    try {
      await this.#clock.sleep(0, signal);
      return render();
    } finally {
      this.#rendering -= 1;
      this.#waiting.shift()?.();
    }
  }
}
