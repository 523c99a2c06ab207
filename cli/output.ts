import { type ByteSink, exitCodes } from './commands/context.ts';

/**
 * Standard output or standard error, opened lazily. Opening a stream takes longer than most
 * commands do, and most commands need only one of the two.
 */
export class Output implements ByteSink {
  readonly #open: () => NodeJS.WriteStream;
  #stream: NodeJS.WriteStream | undefined;

  constructor(open: () => NodeJS.WriteStream) {
    this.#open = open;
  }

  get stream(): NodeJS.WriteStream {
    this.#stream ??= this.#openStream();
    return this.#stream;
  }

  get isTerminal(): boolean {
    return this.stream.isTTY;
  }

  print(text: string): void {
    if (text !== '') this.stream.write(text);
  }

  write(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve) => {
      if (this.stream.write(bytes)) resolve();
      else this.stream.once('drain', resolve);
    });
  }

  #openStream(): NodeJS.WriteStream {
    const stream = this.#open();
    // Exit quietly when the reader of a pipe closes it early, as `head` does.
    stream.on('error', () => process.exit(exitCodes.failed));
    return stream;
  }
}
