import { humanBytes } from '../../../../common/pure/byte-size.ts';
import { printable } from '../../../render/text.ts';
import type { CommandContext, ProgressScreen } from '../../context.ts';

const drawEveryMs = 200;
const printEveryMs = 5000;

/** Shows on standard error how many bytes have passed. */
export class TransferProgress implements Disposable {
  bytes = 0;
  readonly #context: CommandContext;
  #screen: ProgressScreen | undefined;

  constructor(context: CommandContext) {
    this.#context = context;
  }

  /** @param total an estimate, or 0 */
  async *count(
    label: string,
    total: number,
    chunks: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const { clock, err, openScreen } = this.#context;
    this.#screen = openScreen();
    let shownMs = clock.nowMs();
    for await (const chunk of chunks) {
      this.bytes += chunk.length;
      if (clock.nowMs() - shownMs >= (this.#screen ? drawEveryMs : printEveryMs)) {
        shownMs = clock.nowMs();
        const of = total >= this.bytes ? ` of ${humanBytes(total)}` : '';
        const line = printable(`${label}, ${humanBytes(this.bytes)}${of}`);
        if (this.#screen) this.#screen.draw([line]);
        else err(`${line}\n`);
      }
      yield chunk;
    }
    this[Symbol.dispose]();
  }

  [Symbol.dispose](): void {
    this.#screen?.draw([]);
    this.#screen?.done();
    this.#screen = undefined;
  }
}
