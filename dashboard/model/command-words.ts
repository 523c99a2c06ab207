/** Splits a command line at spaces outside quotes. Nothing is expanded. @throws Error if a quote is not closed */
export function commandWords(line: string): readonly string[] {
  // Phones type curly quotes.
  const text = line.replaceAll(/[‘’]/g, "'").replaceAll(/[“”]/g, '"');
  const quoted = /"([^"]*)"|'([^']*)'/g;
  if (/["']/.test(text.replaceAll(quoted, ''))) throw new Error('the command has an open quote');
  const words = text.match(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g) ?? [];
  return words.map((word) => word.replaceAll(quoted, '$1$2'));
}
