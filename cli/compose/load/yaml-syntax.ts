// Parses YAML with the leniency of Compose's parser, which accepts some text that the standard forbids.
import {
  type Document,
  LineCounter,
  parseAllDocuments,
  type Scalar,
  visit,
  type YAMLError,
} from 'yaml';

/** Each repair parses the file again. This bounds the characters that are parsed in all. */
const repairCharactersMax = 1_000_000;

export interface ParsedYaml {
  readonly documents: readonly Document[];
  readonly lines: LineCounter;
  readonly errors: readonly YAMLError[];
}

/** Scalars stay text, and merge keys and aliases unresolved. */
export function parseLeniently(text: string): ParsedYaml {
  const original = parse(text);
  let parsed = original;
  let current = text;
  for (let spent = 0; parsed.errors.length > 0; spent += current.length) {
    const repairs = parsed.errors.slice(0, 4).map((error) => repair(current, error));
    const repaired = repairs.find((candidate) => candidate !== undefined);
    if (repaired === undefined || spent > repairCharactersMax) return original;
    current = repaired;
    parsed = parse(current);
  }
  return parsed;
}

/** The line to correct. For a quote without its end, that is where the quote starts. */
export function lineOfError({ documents, lines }: ParsedYaml, { message, pos }: YAMLError): number {
  let [at] = pos;
  const findStart = (_: unknown, { range }: Scalar): void => {
    if (range?.[1] === pos[0]) [at] = range;
  };
  if (message.startsWith('Missing closing'))
    for (const document of documents) visit(document, { Scalar: findStart });
  return lines.linePos(at).line;
}

function parse(text: string): ParsedYaml {
  const lines = new LineCounter();
  const documents = parseAllDocuments(text, {
    schema: 'failsafe',
    lineCounter: lines,
    uniqueKeys: false,
    prettyErrors: false,
  });
  const errors = documents
    .flatMap((document) => document.errors)
    .filter(({ message }) => !message.startsWith('Comments must be separated'));
  return { documents, lines, errors };
}

/** Rewrites the text at `error` without changing its meaning or its line numbers, if Compose accepts it. */
function repair(text: string, { code, message, pos: [at] }: YAMLError): string | undefined {
  // A lone dash in brackets, as in `[cat, -]`.
  if (code === 'BLOCK_IN_FLOW' && /^-[,\]]/.test(text.slice(at, at + 2)))
    return `${text.slice(0, at)}"-"${text.slice(at + 1)}`;
  // A line in brackets or quotes that is indented no further than its key.
  if (!/sufficiently indented|^Missing closing .quote/.test(message)) return undefined;
  const skipped = text.slice(at).search(/\S/);
  const start = text.lastIndexOf('\n', at + skipped) + 1;
  if (skipped === -1 || text.slice(start, at + skipped).trim() !== '') return undefined;
  return text.slice(0, start) + ' '.repeat(16) + text.slice(start);
}
