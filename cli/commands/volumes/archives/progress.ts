import type { CommandContext } from '../../context.ts';
import { withBytes } from '../../../../common/pure/text/progress-text.ts';
import { liveLines } from '../../live-lines.ts';

/** Shows on standard error how many bytes have passed. */
export class TransferProgress implements Disposable {
  bytes = 0;
  readonly #context: CommandContext;
  #lines: Disposable | undefined;

  constructor(context: CommandContext) {
    this.#context = context;
  }

  /** @param total an estimate, or 0 */
  async *count(
    label: string,
    total: number,
    chunks: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    this.#lines = liveLines(this.#context, () => [withBytes(label, this.bytes, total)]);
    for await (const chunk of chunks) {
      this.bytes += chunk.length;
      yield chunk;
    }
    this[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    this.#lines?.[Symbol.dispose]();
    this.#lines = undefined;
  }
}
