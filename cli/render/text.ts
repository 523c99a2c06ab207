import { compareText } from '../../common/pure/text/text.ts';

/**
 * Escapes control characters, so that a name or error from a container cannot control the terminal
 * or break a line. Line feeds and tabs become spaces.
 */
export function printable(text: string): string {
  return text.replace(/[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu, showControl);
}

function showControl(character: string): string {
  if (character === '\n' || character === '\r' || character === '\t') return ' ';
  const code = character.charCodeAt(0);
  return `\\u${code.toString(16).padStart(4, '0')}`;
}

/**
 * Sanitizes container output for a terminal. Colours, tabs and line feeds are kept; sequences that
 * could move the cursor, query the terminal or set its title are escaped. Colours are reset at the
 * end.
 */
export function printableLog(text: string): string {
  // oxlint-disable-next-line no-control-regex
  const parts = text.replaceAll('\r\n', '\n').split(/(\u001b\[[0-9;:]*m|[\n\t])/);
  const shown = parts.map((part, index) => (index % 2 === 1 ? part : printable(part))).join('');
  if (!shown.includes('\u001b')) return shown;
  const reset = '\u001b[0m';
  return shown.endsWith('\n') ? `${shown.slice(0, -1)}${reset}\n` : shown + reset;
}

/**
 * The image as Docker's tables show it: without the digest if there is a tag too, and without the default registry.
 * An image that has no tag is shown as it was given.
 */
export function familiarImage(image: string): string {
  const match = /^(.+?):([\w][\w.-]{0,127})(?:@[\w+.-]+:[0-9a-fA-F]{32,})?$/.exec(image);
  const name = match?.[1];
  const tag = match?.[2];
  if (name === undefined || tag === undefined || name.includes('@')) return image;
  return `${name.replace(/^docker\.io\//, '').replace(/^library\/(?=[^/]+$)/, '')}:${tag}`;
}

/**
 * Compares names in natural order, so that `web.2` comes before `web.10`.
 * @returns a negative number, 0 or a positive number, as `Array.sort` expects.
 */
export function compareNatural(left: string, right: string): number {
  const leftParts = splitNumbers(left);
  const rightParts = splitNumbers(right);
  const shared = Math.min(leftParts.length, rightParts.length);
  for (let index = 0; index < shared; index += 1) {
    const order = compareParts(leftParts[index] ?? '', rightParts[index] ?? '');
    if (order !== 0) return order;
  }
  return leftParts.length - rightParts.length || compareText(left, right);
}

function splitNumbers(text: string): readonly string[] {
  return text.match(/\d+|\D+/g) ?? [];
}

function compareParts(left: string, right: string): number {
  const areNumbers = /^\d/.test(left) && /^\d/.test(right);
  if (!areNumbers) return compareText(left, right);
  const leftNumber = left.replace(/^0+(?=\d)/, '');
  const rightNumber = right.replace(/^0+(?=\d)/, '');
  return leftNumber.length - rightNumber.length || compareText(leftNumber, rightNumber);
}

/** The entries of a map such as labels, sorted by key. */
export function sortedPairs(map: unknown): readonly (readonly [key: string, value: string])[] {
  if (typeof map !== 'object' || map === null) return [];
  const pairs = Object.entries(map).map(([key, value]) => [key, String(value)] as const);
  return pairs.toSorted(([left], [right]) => (left < right ? -1 : 1));
}

/** Makes each line printable, and ends it with a newline. */
export function printableLines(lines: readonly string[]): string {
  return lines.map((line) => `${printable(line)}\n`).join('');
}
