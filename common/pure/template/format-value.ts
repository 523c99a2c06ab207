/** Formats one value as a verb of Go's `fmt` does. */
import { checkLength } from './budget.ts';
import { encodeRune, runesOf } from './byte-string.ts';
import { formatFloat } from './format-float.ts';
import { hex, quote } from './literal.ts';
import { isList, isNil, typeName, type Fields, type Value } from './value.ts';

/** `%-8.3s` has the flags `-`, the width 8, the precision 3 and the verb `s`. */
export interface Directive {
  readonly verb: string;
  readonly flags: string;
  readonly width?: number | undefined;
  readonly precision?: number | undefined;
}

const plain: Directive = { verb: 'v', flags: '' };

/** The base of each verb for integers, and the prefix that the flag `#` adds. */
const bases: ReadonlyMap<string, readonly [number, string]> = new Map([
  ['v', [10, '']],
  ['d', [10, '']],
  ['b', [2, '0b']],
  ['o', [8, '0']],
  ['O', [8, '0o']],
  ['x', [16, '0x']],
  ['X', [16, '0x']],
]);

export function formatValue(value: Value, directive: Directive = plain): string {
  const { verb } = directive;
  if (verb === 'T') return pad(typeName(value), directive);
  if (isNil(value)) return verb === 'v' ? pad('<nil>', directive) : `%!${verb}(<nil>)`;
  if (typeof value === 'object') return formatCollection(value, directive);
  return (
    formatScalar(value, directive) ??
    `%!${verb}(${typeName(value)}=${formatValue(value, { ...directive, verb: 'v' })})`
  );
}

/** Joins strings that are made one by one, and stops as soon as the result is too long. */
export function joinBounded<Item>(
  items: Iterable<Item>,
  separator: string,
  format: (item: Item, index: number) => string,
): string {
  let result = '';
  let index = 0;
  for (const item of items) {
    result += (index === 0 ? '' : separator) + format(item, index);
    checkLength(result.length);
    index += 1;
  }
  return result;
}

function formatCollection(value: readonly Value[] | Fields, directive: Directive): string {
  const format = (element: Value): string => formatValue(element, directive);
  if (isList(value)) return `[${joinBounded(value, ' ', format)}]`;
  if (value.kind !== 'struct')
    return `map[${joinBounded(value.entries, ' ', (entry) => entry.map(format).join(':'))}]`;
  const hasNames = directive.verb === 'v' && directive.flags.includes('+');
  const field = ([name, element]: readonly [string, Value]): string =>
    (hasNames ? `${name}:` : '') + format(element);
  return `{${joinBounded(value.entries, ' ', field)}}`;
}

/** Formats a scalar; undefined if the verb does not fit its type. */
function formatScalar(
  value: string | bigint | number | boolean,
  directive: Directive,
): string | undefined {
  const { verb, precision } = directive;
  if (typeof value === 'string') return formatString(value, directive);
  if (typeof value === 'bigint') return formatInt(value, directive);
  if (typeof value === 'boolean')
    return verb === 'v' || verb === 't' ? pad(String(value), directive) : undefined;
  if (!/^[veEfFgG]$/.test(verb)) return undefined;
  const digits = formatFloat(Math.abs(value), verb.toLowerCase(), precision);
  const sign = signOf(value < 0 || Object.is(value, -0), directive);
  return pad(sign + inCaseOf(verb, digits.padStart(zeroWidth(directive, sign), '0')), directive);
}

function formatString(whole: string, directive: Directive): string | undefined {
  const { verb, flags, precision } = directive;
  if (verb === 'x' || verb === 'X') {
    const prefix = flags.includes('#') && whole !== '' ? '0x' : '';
    const pairs = whole
      .slice(0, precision)
      .split('')
      .map((byte) => hex(byte.charCodeAt(0), 2));
    const digits = prefix + pairs.join(flags.includes(' ') ? ` ${prefix}` : '');
    return pad(inCaseOf(verb, digits), directive);
  }
  const bytes = precision === undefined ? whole : firstRunes(whole, precision);
  if (verb === 'v' && flags.includes('#')) return pad(quote(bytes), directive);
  if (verb === 'v' || verb === 's') return pad(bytes, directive);
  if (verb !== 'q') return undefined;
  const isRaw = flags.includes('#') && /^[\t -_a-~\u0080-\u00ff]*$/.test(bytes);
  return pad(isRaw ? `\`${bytes}\`` : quote(bytes, '"', flags.includes('+')), directive);
}

/**
 * Returns the first `count` code points. It reads at most four bytes for each, because the budget
 * counts only the result.
 */
function firstRunes(bytes: string, count: number): string {
  return runesOf(bytes.slice(0, count * 4))
    .slice(0, count)
    .join('');
}

function formatInt(value: bigint, directive: Directive): string | undefined {
  const { verb, flags, precision } = directive;
  if (verb === 'c') return pad(encodeRune(Number(value)), directive);
  if (verb === 'q')
    return pad(quote(encodeRune(Number(value)), "'", flags.includes('+')), directive);
  if (verb === 'U') return pad(`U+${hex(Number(value), 4).toUpperCase()}`, directive);
  const [base, prefix = ''] = bases.get(verb) ?? [];
  if (base === undefined) return undefined;
  const sign = signOf(value < 0n, directive);
  const size = precision === 0 && value === 0n ? '' : (value < 0n ? -value : value).toString(base);
  const digits = size.padStart(precision ?? zeroWidth(directive, sign), '0');
  const hasPrefix = verb === 'O' || (flags.includes('#') && !(verb === 'o' && digits[0] === '0'));
  const text = sign + (hasPrefix ? prefix : '') + digits;
  return pad(verb === 'X' ? text.toUpperCase() : text, directive, ' ');
}

function signOf(isNegative: boolean, { verb, flags }: Directive): string {
  if (isNegative) return '-';
  if (flags.includes('+') && verb !== 'v') return '+';
  return flags.includes(' ') ? ' ' : '';
}

function inCaseOf(verb: string, digits: string): string {
  return verb < 'a' ? digits.toUpperCase() : digits;
}

/** The number of digits that the flag `0` asks for. */
function zeroWidth({ flags, width = 0 }: Directive, sign: string): number {
  return flags.includes('0') && !flags.includes('-') ? width - sign.length : 0;
}

/** Pads to the directive's width, which counts code points. */
function pad(bytes: string, { flags, width = 0 }: Directive, filler?: string): string {
  if (width === 0) return bytes;
  const missing = Math.max(width - runesOf(bytes).length, 0);
  if (flags.includes('-')) return bytes + ' '.repeat(missing);
  return (filler ?? (flags.includes('0') ? '0' : ' ')).repeat(missing) + bytes;
}
