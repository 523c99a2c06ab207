// Reads a page of the manual as steps that a test can follow.

export type PageStep =
  /** A line of a `console` block that begins with `$`, and the output below it. */
  | { readonly kind: 'command'; readonly command: string; readonly shown: string }
  /** A block with `title=FILE`. */
  | { readonly kind: 'file'; readonly name: string; readonly text: string }
  /** A `diff` block with `title=FILE`. */
  | { readonly kind: 'edit'; readonly name: string; readonly from: string; readonly to: string }
  /** `<!-- test: ACTION -->`, for what the reader does away from the keyboard. */
  | { readonly kind: 'action'; readonly action: string };

const stepPattern = /^```(\w+)(?: title=(\S+))?\n([^]*?)^```$|^<!-- test: (.+) -->$/gm;

export function stepsOf(markdown: string): PageStep[] {
  return [...markdown.matchAll(stepPattern)].flatMap((match): PageStep[] => {
    const [, language, name, text = '', action] = match;
    if (action) return [{ kind: 'action', action }];
    if (language === 'console') return text.split(/^\$ /m).slice(1).map(commandOf);
    if (!name) throw new Error(`this block needs title=FILE:\n${text}`);
    if (language !== 'diff') return [{ kind: 'file', name, text }];
    const without = (lines: RegExp): string => text.replaceAll(lines, '').replaceAll(/^./gm, '');
    return [{ kind: 'edit', name, from: without(/^\+.*\n/gm), to: without(/^-.*\n/gm) }];
  });
}

function commandOf(text: string): PageStep {
  const end = text.indexOf('\n');
  return { kind: 'command', command: text.slice(0, end), shown: text.slice(end + 1) };
}

/** What differs from run to run: times, durations, sizes, ids and the engine's version. */
const varying = [
  // A phase of a deploy is left out if it is short enough.
  /(?<=^the deploy took ).*/gm,
  /(?<=^Engine {4})\d.*/gm,
  /\b[\da-z]{25}\b/g,
  /\d{4}-\d\d-\d\d(?:T[\d:.]+Z| [\d:]{8})?/g,
  /\b(?:\d+|about an?|less than a) (?:second|minute|hour)s?\b/gi,
  /\b\d[\d.]* ?(?:ms|s|min|[kKMG]?i?B)\b/g,
  /\b[\da-f]{8,}\b/g,
];

function linesOf(text: string): string[] {
  return varying
    .reduce((sum, pattern) => sum.replaceAll(pattern, '*'), text)
    .split('\n')
    .map((line) => line.trim().replaceAll(/\s+/g, ' '))
    .filter((line) => line !== '');
}

/** Whether a command has printed what the page shows. A line `...` stands for any number of lines. */
export function isAsShown(printed: string, shown: string): boolean {
  const pattern = linesOf(shown).map((line) =>
    line === '...' ? '(?:.*\n)*' : `${RegExp.escape(line)}\n`,
  );
  return new RegExp(`^${pattern.join('')}$`).test([...linesOf(printed), ''].join('\n'));
}
