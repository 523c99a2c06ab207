/**
 * Basic templates have a field, `index .Service.Labels "key"`, a quoted string or a
 * comment in each action. They include forms that Go rejects, such as `{{.Service.Labels.com.example.tier}}`, and services may use those.
 */
import { unlessThrown } from '../errors.ts';
import { fromText, toText } from './byte-string.ts';
import { isFields, type Value } from './value.ts';

/** Output of all templates in one task's container spec. */
export const maxTemplateSpecBytes = 1_048_576;

/** @returns undefined if `text` is not a basic template, or names a field that `context` lacks. */
export function expandBasic(text: string, context: Value): string | undefined {
  let result = '';
  let rest = text;
  while (result.length <= maxTemplateSpecBytes) {
    const open = rest.indexOf('{{');
    if (open < 0) return toText(result) + rest;
    const close = rest.indexOf('}}', open + 2);
    if (close < 0) return undefined;
    const action = rest.slice(open + 2, close);
    const trimsBefore = /^-\s/.test(action);
    const trimsAfter = /\s-$/.test(action);
    const expression = action.slice(trimsBefore ? 1 : 0, trimsAfter ? -1 : undefined).trim();
    const value = evaluate(expression, context);
    if (value === undefined) return undefined;
    const before = rest.slice(0, open);
    result += fromText(trimsBefore ? before.trimEnd() : before) + value;
    rest = trimsAfter ? rest.slice(close + 2).trimStart() : rest.slice(close + 2);
  }
  return undefined;
}

/** Evaluates one action of a basic template to a byte string. */
function evaluate(expression: string, context: Value): string | undefined {
  if (/^\/\*[^]*\*\/$/.test(expression)) return '';
  const label = /^\.Service\.Labels\.([^]*)$/.exec(expression)?.[1];
  if (label !== undefined) return lookUp(context, ['Service', 'Labels', label]);
  if (expression.startsWith('.')) return lookUp(context, expression.slice(1).split('.'));
  const key = unquote(/^index\s+\.Service\.Labels\s+(["`][^]*)$/.exec(expression)?.[1] ?? '');
  if (key !== undefined) return lookUp(context, ['Service', 'Labels', key]) ?? '';
  const literal = unquote(expression);
  return literal === undefined ? undefined : fromText(literal);
}

function lookUp(context: Value, path: readonly string[]): string | undefined {
  let value = context;
  for (const name of path) value = isFields(value) ? value.entries.get(fromText(name)) : undefined;
  return typeof value === 'string' ? value : undefined;
}

/** The text of a raw string, or of a string with JSON's escapes. */
function unquote(literal: string): string | undefined {
  if (/^`[^`]*`$/.test(literal)) return literal.slice(1, -1);
  if (!/^".*"$/.test(literal)) return undefined;
  return unlessThrown(() => String(JSON.parse(literal)));
}
