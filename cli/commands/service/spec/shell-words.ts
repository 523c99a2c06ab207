import { usageError } from '../../context.ts';

/** Splits a command line into words as a shell would, without running or expanding anything. For `--entrypoint`. */
export function splitWords(flag: string, text: string): readonly string[] {
  const words: string[] = [];
  const pattern = /\s*((?:'[^']*'|"(?:\\[^]|[^"\\])*"|\\[^]|[^\s'"\\])+)|\s+$/y;
  while (pattern.lastIndex < text.length) {
    const match = pattern.exec(text);
    if (match === null)
      throw usageError(`${flag} "${text}" has a quote or backslash without its end`);
    if (match[1] !== undefined) words.push(unquote(match[1]));
  }
  return words;
}

function unquote(word: string): string {
  return word.replaceAll(
    /'([^']*)'|"((?:\\[^]|[^"\\])*)"|\\([^])/g,
    (_, single: string | undefined, double: string | undefined, escaped: string | undefined) =>
      single ?? double?.replaceAll(/\\(["\\$`\n])/g, '$1') ?? escaped ?? '',
  );
}

/**
 * Parses `key=value` arguments into an object. An argument without `=` has an empty value, and the
 * last value of a repeated key wins.
 */
export function parsePairs(
  flag: string,
  words: readonly string[],
): Readonly<Record<string, string>> {
  const pairs = words.map((word) => {
    const equals = word.indexOf('=');
    const key = equals === -1 ? word : word.slice(0, equals);
    if (key === '') throw usageError(`${flag} "${word}" has no key; give KEY=VALUE`);
    return [key, equals === -1 ? '' : word.slice(equals + 1)] as const;
  });
  return Object.fromEntries(pairs);
}

/**
 * Parses `--env` arguments. As in the Docker CLI, a bare `NAME` takes its value from the
 * environment and is dropped if it is unset. A repeated name keeps its first position and its last
 * value.
 */
export function parseEnv(
  words: readonly string[],
  variable: (name: string) => string | undefined,
): readonly string[] {
  const values = new Map<string, string>();
  for (const word of words) {
    const equals = word.indexOf('=');
    const name = equals === -1 ? word : word.slice(0, equals);
    if (name === '') throw usageError(`--env "${word}" has no name; give NAME=VALUE`);
    const value = equals === -1 ? variable(name) : word.slice(equals + 1);
    if (value !== undefined) values.set(name, value);
  }
  return [...values].map(([name, value]) => `${name}=${value}`);
}
