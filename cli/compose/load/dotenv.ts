// The format of `.env`, `env_file` and `label_file`. No error quotes a line, which may hold a secret.
import { interpolate, type Variables } from './interpolate.ts';
import { type Problems, textSize, type VariableRead } from './tree.ts';

export interface DotenvFile {
  readonly file: string;
  readonly text: string;
  /** Values are taken as they are: quotes, `#` and `$` mean nothing. */
  readonly isRaw?: boolean;
  /** `$` means nothing, and a comment may also follow a tab. */
  readonly isLiteral?: boolean;
}

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  '\\': '\\',
};

/**
 * Adds the variables of a file to `values`. A value may refer to `outer` and, where that lacks the
 * name, to `values`. A name without a value takes that of `outer`.
 * @returns the file's names, each with the variables that its value was made from
 */
export function readDotenv(
  { file, text, isRaw = false, isLiteral = false }: DotenvFile,
  values: Map<string, string>,
  { outer, problems }: { readonly outer: Variables; readonly problems: Problems },
): ReadonlyMap<string, readonly VariableRead[]> {
  const found = new Map<string, readonly VariableRead[]>();
  const variables: Variables = (name) => outer(name) ?? values.get(name);
  const scanner = new Scanner(text);
  for (scanner.skipComments(); !scanner.isAtEnd; scanner.skipComments()) {
    const { line } = scanner;
    const [, name, separator] =
      scanner.take(
        isRaw
          ? /([^\s=]+)(=|$)/my
          : /(?:export[^\S\n]+)?([\p{L}\p{N}_.[\]-]+)[^\S\n]*(?:([=:])[^\S\n]*|$)/muy,
      ) ?? [];
    if (name === undefined) {
      problems.error(
        { file, line },
        'the line must be NAME=VALUE, with no space or sign in the name',
      );
      scanner.take(/[^\n]*/y);
      continue;
    }
    const origin = { file, line, key: name };
    const reads: VariableRead[] = separator ? [] : [{ name, value: outer(name) }];
    let value: string | undefined;
    if (!separator) value = outer(name);
    else {
      const written = isRaw ? scanner.take(/[^\n]*/y)?.[0] : takeTemplate(scanner, isLiteral);
      if (written === undefined) problems.error(origin, 'the value has no closing quote');
      else if (`${name}${written}`.includes('\uFFFD'))
        problems.error(origin, 'the variable is not UTF-8; save the file as UTF-8');
      else if (isRaw || isLiteral) value = written;
      else value = interpolate(written, origin, { variables, problems, reads, isSecret: true });
    }
    // The name and the value.
    problems.count('env', origin, 2 + textSize(value));
    if (value !== undefined) values.set(name, value);
    if (value !== undefined || !values.has(name)) found.set(name, reads);
  }
  return found;
}

/** A line from which `readDotenv` and Compose read exactly `value`. */
export function dotenvLine(name: string, value: string): string {
  if (/^[\w.,:/@%+=-]*$/.test(value)) return `${name}=${value}\n`;
  if (!/['\\\p{Cc}]/u.test(value)) return `${name}='${value}'\n`;
  const escaped = value.replaceAll(/["\\$\p{Cc}]/gu, (sign) => {
    if (sign > '\x7F') return sign;
    const code = sign === '$' ? sign : Object.keys(escapes).find((key) => escapes[key] === sign);
    return `\\${code ?? sign.charCodeAt(0).toString(8).padStart(4, '0')}`;
  });
  return `${name}="${escaped}"\n`;
}

/** Takes a value and returns it as text to interpolate, unless `isLiteral`. Undefined if a quote does not end. */
function takeTemplate(scanner: Scanner, isLiteral: boolean): string | undefined {
  const dollar = isLiteral ? '$' : '$$';
  const single = scanner.take(/'([^'\\]*(?:\\[^][^'\\]*)*)'/y)?.[1];
  if (single !== undefined)
    return single.replaceAll(/\\[^]/g, unescapeQuote).replaceAll('$', () => dollar);
  const double = scanner.take(/"([^"\\]*(?:\\[^][^"\\]*)*)"/y)?.[1];
  if (double !== undefined)
    return double.replaceAll(/\\(0[0-3][0-7]{2}|[^])/g, (escape, code: string) =>
      code === '$' ? dollar : unescape(escape, code),
    );
  const rest = scanner.take(/[^\n]*/y)?.[0] ?? '';
  return /^["']/.test(rest) ? undefined : rest.split(isLiteral ? /\s#/ : ' #', 1)[0]?.trimEnd();
}

function unescapeQuote(escape: string): string {
  return escape === "\\'" ? "'" : escape;
}

function unescape(escape: string, code: string): string {
  return code.length > 1 ? String.fromCharCode(parseInt(code, 8)) : (escapes[code] ?? escape);
}

class Scanner {
  line = 1;
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#text.length;
  }

  /** Consumes what the sticky `pattern` matches at the current position. */
  take(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#at;
    const match = pattern.exec(this.#text);
    this.#at += match?.[0].length ?? 0;
    this.line += (match?.[0].split('\n').length ?? 1) - 1;
    return match;
  }

  skipComments(): void {
    this.take(/(?:\s|#[^\n]*)*/y);
  }
}
