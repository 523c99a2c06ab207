import { type ByteSink, CliError, exitCodes } from '../commands/context.ts';
import { writeFailure } from './private-file.ts';
import { at } from '../render/json-fields.ts';
import { printableLog } from '../render/text.ts';

const fs = process.getBuiltinModule('node:fs');

/**
 * Standard output or standard error, opened lazily. Opening a stream takes longer than most
 * commands do, and most commands need only one of the two.
 *
 * Files and devices are written directly: Node's stream ignores a short write to a file, and
 * discards everything that goes to a block device.
 */
export class Output implements ByteSink {
  readonly #fd: 1 | 2;
  #stream: NodeJS.WriteStream | undefined;
  #isFile: boolean | undefined;
  #failure: CliError | undefined;

  constructor(fd: 1 | 2) {
    this.#fd = fd;
  }

  get stream(): NodeJS.WriteStream {
    this.#stream ??= this.#openStream();
    return this.#stream;
  }

  get isTerminal(): boolean {
    return this.stream.isTTY;
  }

  /** The first write that failed. The command has then failed, even if it caught the error. */
  get failure(): CliError | undefined {
    return this.#failure;
  }

  /**
   * Writes text. A terminal gets control characters as `\u009b`, which is also valid in JSON.
   * @throws CliError if a file or device does not take all of it
   */
  print(text: string): void {
    if (text === '') return;
    if (this.#writesToFile()) this.#writeToFile(Buffer.from(text));
    else this.stream.write(this.isTerminal ? printableLog(text) : text);
  }

  async write(bytes: Uint8Array): Promise<void> {
    if (this.#writesToFile()) this.#writeToFile(bytes);
    else if (!this.stream.write(bytes))
      await new Promise((resolve) => this.stream.once('drain', resolve));
  }

  #writesToFile(): boolean {
    if (this.#isFile === undefined) {
      const stats = fs.fstatSync(this.#fd);
      const isTerminal = stats.isCharacterDevice() && this.isTerminal;
      this.#isFile = !stats.isFIFO() && !stats.isSocket() && !isTerminal;
    }
    return this.#isFile;
  }

  #writeToFile(bytes: Uint8Array): void {
    try {
      // After a short write, the next one fails with the cause.
      for (let done = 0; done < bytes.length;) done += fs.writeSync(this.#fd, bytes, done);
    } catch (error) {
      this.#failure ??= this.#errorOf(error);
      throw this.#failure;
    }
  }

  #errorOf(error: unknown): CliError {
    const name = this.#fd === 1 ? 'standard output' : 'standard error';
    return new CliError(`cannot write to ${name}: ${writeFailure(error)}`, undefined, error);
  }

  #openStream(): NodeJS.WriteStream {
    const stream = this.#fd === 1 ? process.stdout : process.stderr;
    stream.on('error', (error) => {
      // Exit quietly when the reader of a pipe closes it early, as `head` does.
      if (this.#fd === 1 && at(error, 'code') !== 'EPIPE')
        process.stderr.write(`${this.#errorOf(error).message}\n`);
      process.exit(exitCodes.failed);
    });
    return stream;
  }
}
