import type { TemplateBudget } from './budget.ts';
import { TemplateError } from './template-error.ts';

export interface Token {
  /** A `symbol` is one of `{{ }} ( ) | , = :=`. */
  readonly kind: 'text' | 'symbol' | 'field' | 'variable' | 'word' | 'number' | 'quoted' | 'eof';
  readonly text: string;
  readonly offset: number;
  /** True if white space precedes the token: `.a .b` are two operands, and `.a.b` is one. */
  readonly isSpaced: boolean;
}

const spaces = ' \t\r\n';

/** The tokens inside an action other than quoted ones, in the order in which they are tried. Bytes above ASCII count as letters. */
const patterns: readonly (readonly [Token['kind'], RegExp])[] = [
  ['symbol', /:=|[()|,=]/y],
  ['number', /(?:[+-]|\.?\d)(?:[eEpP][+-]|[\w.])*/y],
  ['field', /\.[\w\u0080-\u00ff]*/y],
  ['variable', /\$[\w\u0080-\u00ff]*/y],
  ['word', /[\w\u0080-\u00ff]+/y],
];

/** Splits a template into tokens. Comments, and the white space that trim markers remove, are left out. @throws TemplateError */
export function tokenize(source: string, budget: TemplateBudget): readonly Token[] {
  const tokens: Token[] = [];
  const push = (token: Token): void => {
    budget.spend(1);
    tokens.push(token);
  };
  let at = 0;
  while (at < source.length) {
    const found = source.indexOf('{{', at);
    const open = found < 0 ? source.length : found;
    const trims = source[open + 2] === '-' && isSpace(source[open + 3]);
    let end = open;
    if (trims) while (end > at && isSpace(source[end - 1])) end -= 1;
    if (end > at) push({ kind: 'text', text: source.slice(at, end), offset: at, isSpaced: false });
    if (found < 0) break;
    const start = open + (trims ? 4 : 2);
    at = source.startsWith('/*', start)
      ? skipComment(source, start)
      : readAction(source, start, push);
  }
  push({ kind: 'eof', text: '', offset: source.length, isSpaced: false });
  return tokens;
}

function isSpace(character: string | undefined): boolean {
  return character !== undefined && spaces.includes(character);
}

/** If an action closes at `at`, the offset at which the text after it begins. */
function afterClose(source: string, at: number): number | undefined {
  if (source.startsWith('}}', at)) return at + 2;
  if (!isSpace(source[at]) || !source.startsWith('-}}', at + 1)) return undefined;
  let next = at + 4;
  while (isSpace(source[next])) next += 1;
  return next;
}

function skipComment(source: string, start: number): number {
  const end = source.indexOf('*/', start + 2);
  if (end < 0) throw new TemplateError('unclosed comment', start);
  const next = afterClose(source, end + 2);
  if (next === undefined) throw new TemplateError('comment ends before closing delimiter', start);
  return next;
}

function readAction(source: string, start: number, push: (token: Token) => void): number {
  push({ kind: 'symbol', text: '{{', offset: start, isSpaced: false });
  for (let at = start; at < source.length;) {
    const next = afterClose(source, at);
    if (next !== undefined) {
      push({ kind: 'symbol', text: '}}', offset: at, isSpaced: false });
      return next;
    }
    if (isSpace(source[at])) {
      at += 1;
      continue;
    }
    const [kind, text] = readToken(source, at);
    push({ kind, text, offset: at, isSpaced: isSpace(source[at - 1]) });
    at += text.length;
  }
  throw new TemplateError('unclosed action', start);
}

function readToken(source: string, at: number): readonly [Token['kind'], string] {
  const first = source.charAt(at);
  if ('"\'`'.includes(first)) return ['quoted', source.slice(at, quotedEnd(source, at))];
  for (const [kind, pattern] of patterns) {
    pattern.lastIndex = at;
    const text = pattern.exec(source)?.[0];
    if (text !== undefined) return [kind, text];
  }
  throw new TemplateError(`unexpected ${JSON.stringify(first)} in action`, at);
}

function quotedEnd(source: string, start: number): number {
  const delimiter = source[start];
  const isRaw = delimiter === '`';
  for (let at = start + 1; at < source.length && (isRaw || source[at] !== '\n'); at += 1) {
    if (source[at] === delimiter) return at + 1;
    if (!isRaw && source[at] === '\\') at += 1;
  }
  throw new TemplateError('unterminated quoted string', start);
}
