/** The functions that every Go template has. `and` and `or` are in the evaluator, because they skip arguments. */
import { decodeRune, fromText, runesOf } from './byte-string.ts';
import { hex, isPrintable } from './literal.ts';
import { print, printf, println } from './printf.ts';
import { TemplateError } from './template-error.ts';
import { asInt, asString, isFields, isList, isNil, isTrue, typeName } from './value.ts';
import type { Functions, TemplateFunction, Value } from './value.ts';

const htmlEscapes: Readonly<Record<string, string>> = {
  '"': '&#34;',
  "'": '&#39;',
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '\0': fromText('\ufffd'),
};

export const builtins: Functions = new Map<string, TemplateFunction>([
  ['not', { arity: [1, 1], call: ([value]) => !isTrue(value) }],
  ['eq', { arity: [2, Infinity], call: ([left, ...rest]) => rest.some((r) => isEqual(left, r)) }],
  ['ne', { arity: [2, 2], call: ([left, right]) => !isEqual(left, right) }],
  ['lt', { arity: [2, 2], call: (args) => order(args) < 0 }],
  ['le', { arity: [2, 2], call: (args) => order(args) <= 0 }],
  ['gt', { arity: [2, 2], call: (args) => order(args) > 0 }],
  ['ge', { arity: [2, 2], call: (args) => order(args) >= 0 }],
  ['len', { arity: [1, 1], call: ([value]) => BigInt(lengthOf(value)) }],
  ['index', { arity: [1, Infinity], call: ([item, ...keys]) => keys.reduce(elementOf, item) }],
  ['slice', { arity: [1, 3], call: slice }],
  ['print', { arity: [0, Infinity], call: print }],
  ['println', { arity: [0, Infinity], call: println }],
  [
    'printf',
    {
      arity: [1, Infinity],
      steps: printfSteps,
      call: ([format, ...args]) => printf(asString(format), args),
    },
  ],
  ['html', { arity: [0, Infinity], call: (args) => escapeHtml(print(args)) }],
  ['js', { arity: [0, Infinity], call: (args) => runesOf(print(args)).map(escapeJs).join('') }],
  ['urlquery', { arity: [0, Infinity], call: (args) => escapeQuery(print(args)) }],
]);

/**
 * Returns the budget cost of a `printf` call. A directive of a few bytes takes as long as many
 * steps, especially for a float.
 */
function printfSteps([format]: readonly Value[]): number {
  return typeof format === 'string' ? 8 * (format.split('%').length - 1) : 0;
}

function isEqual(left: Value, right: Value): boolean {
  if (isNil(left) || isNil(right)) return isNil(left) && isNil(right);
  checkComparable(left, right);
  return left === right;
}

function order([left, right]: readonly Value[]): number {
  if (isNil(left) || isNil(right) || typeof left === 'boolean')
    throw new TemplateError('invalid type for comparison');
  checkComparable(left, right);
  return left === right ? 0 : left < right ? -1 : 1;
}

function checkComparable(left: Value, right: Value): void {
  if (typeof left !== typeof right) {
    const types = `${typeName(left)} and ${typeName(right)}`;
    throw new TemplateError(`incompatible types for comparison: ${types}`);
  }
  if (typeof left === 'object') throw new TemplateError(`non-comparable type ${typeName(left)}`);
}

function lengthOf(value: Value): number {
  if (value === undefined) return 0;
  if (typeof value === 'string' || isList(value)) return value.length;
  if (isFields(value) && value.kind !== 'struct') return value.entries.size;
  throw new TemplateError(`len of type ${typeName(value)}`);
}

/** Implements one step of `index`. A missing map key gives the empty string. */
function elementOf(item: Value, key: Value): Value {
  if (item === undefined) return '';
  if (typeof item === 'string') return BigInt(item.charCodeAt(position(key, item.length - 1)));
  if (isList(item)) return item[position(key, item.length - 1)];
  if (isFields(item) && item.kind !== 'struct') return item.entries.get(asString(key)) ?? '';
  throw new TemplateError(`can't index item of type ${typeName(item)}`);
}

function slice([item, ...bounds]: readonly Value[]): Value {
  if (typeof item !== 'string' && !isList(item))
    throw new TemplateError(`can't slice item of type ${typeName(item)}`);
  const [start = 0, end = item.length] = bounds.map((bound) => position(bound, item.length));
  if (start > end) throw new TemplateError(`invalid slice index: ${start} > ${end}`);
  return item.slice(start, end);
}

function position(value: Value, max: number): number {
  const index = asInt(value);
  if (index < 0 || index > max) throw new TemplateError(`index out of range: ${index}`);
  return index;
}

function escapeHtml(bytes: string): string {
  // oxlint-disable-next-line no-control-regex
  return bytes.replace(/["'&<>\u0000]/g, (byte) => htmlEscapes[byte] ?? byte);
}

function escapeJs(rune: string): string {
  if ('\\\'"'.includes(rune)) return `\\${rune}`;
  const character = decodeRune(rune);
  if (!'<>&='.includes(rune) && (rune === '\u007f' || isPrintable(character))) return rune;
  return `\\u${hex(character.codePointAt(0) ?? 0, 4).toUpperCase()}`;
}

function escapeQuery(bytes: string): string {
  return bytes.replace(/[^\w.~-]/g, (byte) =>
    byte === ' ' ? '+' : `%${hex(byte.charCodeAt(0), 2).toUpperCase()}`,
  );
}
