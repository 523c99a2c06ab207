// Parses YAML with the leniency of Compose's parser, which accepts some text that the standard forbids.
import {
  Composer,
  type CST,
  type Document,
  Lexer,
  LineCounter,
  Parser,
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

/** Sees each token and its depth before any recursion does, and throws to end the parsing. */
type TokenCheck = (token: string, depth: number, isRepair?: boolean) => void;

/** Scalars stay text, and merge keys and aliases unresolved. */
export function parseLeniently(text: string, check: TokenCheck): ParsedYaml {
  const original = parse(text, check);
  let parsed = original;
  let current = text;
  for (let spent = 0; parsed.errors.length > 0; spent += current.length) {
    const repairs = parsed.errors.slice(0, 4).map((error) => repair(current, error));
    const repaired = repairs.find((candidate) => candidate !== undefined);
    if (repaired === undefined || spent > repairCharactersMax) return original;
    current = repaired;
    parsed = parse(current, (token, depth) => check(token, depth, true));
  }
  return parsed;
}

/** Says what to correct, and in which line. */
export function describeError(
  parsed: ParsedYaml,
  error: YAMLError,
  text: string,
): { line: number; message: string } {
  const line = lineOfError(parsed, error);
  const written = text.split('\n', line).at(-1) ?? '';
  // Some messages end with a quotation, which may be a secret.
  let cause = error.message.replace(/: "[^]*/, '');
  if (written.includes('\u00A0')) cause = 'the line has a no-break space; type a plain one';
  else if (written.startsWith('```')) cause = 'remove the ``` lines of Markdown';
  else if (/implicit (?:map )?keys|compact mappings/i.test(cause))
    cause =
      'expected KEY: VALUE; check the indentation here and in the next line, and the space after the colon';
  return { line, message: `invalid YAML: ${cause}` };
}

/** For a quote without its end, the line where the quote starts. */
function lineOfError({ documents, lines }: ParsedYaml, { message, pos }: YAMLError): number {
  let [at] = pos;
  const findStart = (_: unknown, { range }: Scalar): void => {
    if (range?.[1] === pos[0]) [at] = range;
  };
  if (message.startsWith('Missing closing'))
    for (const document of documents) visit(document, { Scalar: findStart });
  return lines.linePos(at).line;
}

function parse(text: string, check: TokenCheck): ParsedYaml {
  const lines = new LineCounter();
  lines.addNewLine(0);
  const parser = new Parser(lines.addNewLine);
  const syntax: CST.Token[] = [];
  for (const token of new Lexer().lex(text)) {
    syntax.push(...parser.next(token));
    // The stack also holds the document and a scalar.
    check(token, parser.stack.length - 2);
  }
  const composer = new Composer({ schema: 'failsafe', uniqueKeys: false });
  const documents = [...composer.compose([...syntax, ...parser.end()])];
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
