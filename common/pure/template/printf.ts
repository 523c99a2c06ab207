/** Go's `fmt.Sprint`, `Sprintln` and `Sprintf`. Like them, these report a bad format in the output and do not fail. */
import { checkLength } from './budget.ts';
import { formatValue, joinBounded } from './format-value.ts';
import { isNil, typeName, type Value } from './value.ts';

/** Flags, width, precision, argument index and verb. `*` takes the width or the precision from an argument. */
const directivePattern =
  /%([-+# 0]*)((?:\[\d+\])?\*|\d*)(?:\.((?:\[\d+\])?\*|\d*))?(?:\[(\d+)\])?([\u00c2-\u00f4][\u0080-\u00bf]*|[^]|$)/g;
const widthMax = 1e6;

/** Go's `Sprint`: a space separates two operands unless one of them is a string. */
export function print(args: readonly Value[]): string {
  return joinBounded(args, '', (value, index) => {
    const isSpaced = index > 0 && typeof value !== 'string' && typeof args[index - 1] !== 'string';
    return (isSpaced ? ' ' : '') + formatValue(value);
  });
}

export function println(args: readonly Value[]): string {
  return `${joinBounded(args, ' ', (value) => formatValue(value))}\n`;
}

export function printf(format: string, values: readonly Value[]): string {
  const args = new Arguments(values);
  let result = '';
  let at = 0;
  for (const match of format.matchAll(directivePattern)) {
    result += format.slice(at, match.index) + expand(match, args);
    at = match.index + match[0].length;
    // Also limit the bytes read: an argument index lets one format read a long string many times,
    // even if it prints little of it.
    checkLength(Math.max(result.length, args.bytesRead));
  }
  return result + format.slice(at) + args.extra();
}

function expand(match: RegExpExecArray, args: Arguments): string {
  const [, given = '', widthText = '', precisionText, index, verb = ''] = match;
  const width = args.number(widthText);
  const precision = precisionText === undefined ? undefined : args.number(precisionText);
  const isBadPrecision = precisionText !== undefined && (precision ?? -1) < 0;
  const notes = (width === undefined ? '%!(BADWIDTH)' : '') + (isBadPrecision ? '%!(BADPREC)' : '');
  if (verb === '') return `${notes}%!(NOVERB)`;
  if (verb === '%') return `${notes}%`;
  if (index !== undefined && !args.seek(Number(index))) return `${notes}%!${verb}(BADINDEX)`;
  if (!args.hasNext) return `${notes}%!${verb}(MISSING)`;
  const flags = [...new Set(given), (width ?? 0) < 0 ? '-' : ''].join('');
  const directive = { verb, flags, width: Math.abs(width ?? 0) };
  return notes + formatValue(args.next(), isBadPrecision ? directive : { ...directive, precision });
}

/** The arguments of one `printf`, and which of them comes next. */
class Arguments {
  readonly #values: readonly Value[];
  #at = 0;
  #isReordered = false;
  bytesRead = 0;

  constructor(values: readonly Value[]) {
    this.#values = values;
  }

  get hasNext(): boolean {
    return this.#at < this.#values.length;
  }

  next(): Value {
    const value = this.#values[this.#at];
    this.#at += 1;
    if (typeof value === 'string') this.bytesRead += value.length;
    return value;
  }

  /** @param position counts from 1. @returns whether there is such an argument. */
  seek(position: number): boolean {
    this.#isReordered = true;
    if (position < 1 || position > this.#values.length) return false;
    this.#at = position - 1;
    return true;
  }

  /** A width or a precision; undefined if it is not an int of a usable size. */
  number(text: string): number | undefined {
    if (text.startsWith('[')) this.seek(Number(text.slice(1, -2)));
    const value = text.endsWith('*') ? this.next() : BigInt(text.slice(0, 20));
    const isUsable = typeof value === 'bigint' && Math.abs(Number(value)) <= widthMax;
    return isUsable ? Number(value) : undefined;
  }

  /** The note about arguments that the format did not use. */
  extra(): string {
    if (this.#isReordered || !this.hasNext) return '';
    const describe = (value: Value): string =>
      isNil(value) ? '<nil>' : `${typeName(value)}=${formatValue(value)}`;
    return `%!(EXTRA ${joinBounded(this.#values.slice(this.#at), ', ', describe)})`;
  }
}
