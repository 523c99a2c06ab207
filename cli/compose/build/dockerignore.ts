import { ShoalError } from '../../../common/pure/errors.ts';
import { cleanPath } from '../load/posix-path.ts';

interface Rule {
  readonly text: string;
  readonly isException: boolean;
  readonly pattern: RegExp;
}

/** The rules of a `.dockerignore` file. Paths are relative to the build context, as `src/main.ts`. */
export class IgnoreRules {
  readonly #rules: readonly Rule[];

  /** @throws ShoalError `invalidArgument` for a malformed pattern */
  constructor(text: string) {
    this.#rules = text
      .replace(/^\uFEFF/, '')
      .split('\n')
      .filter((line) => !line.startsWith('#') && line.trim() !== '')
      .map((line) => parseRule(line.trim()));
  }

  /** The last rule that matches the path or one of its parents decides. */
  ignores(path: string): boolean {
    const parts = path.split('/');
    const paths = parts.map((_, index) => parts.slice(0, index + 1).join('/'));
    const rule = this.#rules.findLast(({ pattern }) => paths.some((one) => pattern.test(one)));
    return rule?.isException === false;
  }

  /** True if an exception with a wildcard may match in an ignored directory. Only BuildKit then searches it. */
  hasPatternIn(directory: string): boolean {
    return this.#rules.some(({ text, isException }) => {
      const start = /^[^*?[\\]*(?=[*?[\\])/.exec(text)?.[0];
      return (
        isException && start !== undefined && /\/|\*\*/.test(text) && directory.startsWith(start)
      );
    });
  }

  /** True if an ignored directory must be searched all the same. Like Docker, this compares the exceptions as plain text. */
  hasExceptionIn(directory: string): boolean {
    return this.#rules.some(
      ({ text, isException }) => isException && `${text}/`.startsWith(`${directory}/`),
    );
  }
}

const wildcards: Readonly<Record<string, string>> = { '*': '[^/]*', '?': '[^/]' };

function parseRule(line: string): Rule {
  const isException = line.startsWith('!');
  const given = isException ? line.slice(1).trim() : line;
  const malformed = new ShoalError('invalidArgument', `the pattern "${line}" is malformed`);
  if (given === '') throw malformed;
  const text = cleanPath(given).replace(/^\/(?=.)/, '');
  // A leading `**` before plain text matches any start of a name.
  const isSuffix = /^\*\*[^/*?[\]\\][^*?[\]\\]*$/.test(text);
  const source = text.replaceAll(/\*\*\/?|\[(?:\\.|[^\]\\])+\]|\\.|./gsu, (token, at: number) => {
    if (token.startsWith('**'))
      return isSuffix || at + token.length === text.length ? '.*' : '(?:.*/)?';
    if (token === '[' || token === '\\') throw malformed;
    if (token.startsWith('['))
      return token.replaceAll(/\\(.)/gsu, (_, one: string) => RegExp.escape(one));
    return wildcards[token] ?? RegExp.escape(token.replace(/^\\/, ''));
  });
  try {
    return { text, isException, pattern: new RegExp(`^${source}$`, 'su') };
  } catch {
    throw malformed;
  }
}
