import { printable } from '../../render/text.ts';

const keptCharacters = 65_536;
/** A shorter value, such as `1`, is hidden only where it is a whole word. */
const shortValue = 4;

/** The end of a build's output, without the values of its arguments and secrets. */
export class BuildOutput {
  readonly #hidden: RegExp | undefined;
  #text = '';

  constructor(values: readonly string[]) {
    const patterns = values
      .flatMap((value) => value.split('\n').map((line) => line.trim()))
      .filter((value) => value !== '')
      .toSorted((left, right) => right.length - left.length)
      .map((value) => {
        const plain = value.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
        return value.length < shortValue ? String.raw`(?<![\w/.#:])${plain}(?![\w/.])` : plain;
      });
    this.#hidden = patterns.length === 0 ? undefined : new RegExp(patterns.join('|'), 'g');
  }

  add(text: string): void {
    this.#text += text;
    if (this.#text.length > 2 * keptCharacters)
      this.#text = this.#text.slice(-keptCharacters).replace(/^.*/, '');
  }

  /** The last complete lines. An incomplete one could end with the start of a value. */
  lastLines(count: number): string[] {
    // oxlint-disable-next-line no-control-regex -- the classic builder colours standard error
    const text = this.#text.replaceAll(/\u001B\[[\d;]*[A-Za-z]/g, '');
    return (this.#hidden ? text.replaceAll(this.#hidden, '***') : text)
      .split(/[\r\n]/)
      .slice(0, -1)
      .filter((line) => line.trim() !== '')
      .slice(-count)
      .map((line) => printable(line.replaceAll('\t', ' ')));
  }
}
