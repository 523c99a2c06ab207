import { canonicalHeader } from '../../../common/pure/routes/header-names.ts';
import type { HeaderRule } from '../../../proto/gen/specs.ts';

/** Replaces and removes header lines. It removes a name in every spelling that a CGI-style server would read as the same. */
export class HeaderEdit {
  readonly #removed: RegExp;
  readonly #added: string;

  /** Returns undefined if there is nothing to do. */
  static of(rules: readonly Pick<HeaderRule, 'name' | 'value'>[] = []): HeaderEdit | undefined {
    return rules.length === 0 ? undefined : new HeaderEdit(rules);
  }

  private constructor(rules: readonly Pick<HeaderRule, 'name' | 'value'>[]) {
    const names = rules.map(({ name }) => patternOf(name));
    this.#removed = new RegExp(`^(?:${names.join('|')}):[^\\n]*\\n`, 'gim');
    this.#added = rules.map(({ name, value }) => value && `${name}: ${value}\r\n`).join('');
  }

  /** @param lines valid header lines, each ending in CRLF */
  apply(lines: string): string {
    return this.strip(lines) + this.#added;
  }

  /** Only removes, as trailers need. */
  strip(lines: string): string {
    return lines.replace(this.#removed, '');
  }
}

/** A final `*`, which no label can have, matches any rest of a name. */
function patternOf(name: string): string {
  if (name.endsWith('*')) return `${patternOf(name.slice(0, -1))}[^:\\n]*`;
  return canonicalHeader(name).replaceAll('-', '[^a-z\\d:\\n]');
}
