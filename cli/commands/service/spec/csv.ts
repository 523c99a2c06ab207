import { usageError } from '../../context.ts';

/**
 * Parses Docker's long flag syntax, `key=value,flag,"key=a,b"`. A double-quoted field may contain
 * commas, and `""` inside it is one quote. Keys are lower-cased; a field without `=` has the value
 * `undefined`.
 * @param flag the flag's name, for error messages.
 */
export function parseFields(flag: string, text: string): ReadonlyMap<string, string | undefined> {
  const fields = new Map<string, string | undefined>();
  for (const [key, value] of listFields(flag, text)) {
    if (fields.has(key)) throw usageError(`${flag} "${text}" gives "${key}" twice`);
    fields.set(key, value);
  }
  return fields;
}

/** Like `parseFields`, for long forms in which a key may repeat. */
export function listFields(
  flag: string,
  text: string,
): readonly (readonly [key: string, value: string | undefined])[] {
  return splitFields(flag, text).map((part) => {
    const equals = part.indexOf('=');
    const key = (equals === -1 ? part : part.slice(0, equals)).trim().toLowerCase();
    if (key === '') throw usageError(`${flag} "${text}" has an empty field`);
    return [key, equals === -1 ? undefined : part.slice(equals + 1).trim()];
  });
}

function splitFields(flag: string, text: string): readonly string[] {
  const parts: string[] = [];
  const pattern = /(?:"((?:[^"]|"")*)"|([^",]*))(,|$)/y;
  for (let rest = text; ;) {
    pattern.lastIndex = text.length - rest.length;
    const match = pattern.exec(text);
    if (match === null) throw usageError(`${flag} "${text}" has a quote in the wrong place`);
    parts.push(match[1]?.replaceAll('""', '"') ?? match[2] ?? '');
    if (match[3] === '') return parts;
    rest = text.slice(pattern.lastIndex);
  }
}
