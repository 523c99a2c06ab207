import { utf8Length } from '../../../common/pure/text/utf8.ts';

/** Makes one line of at most `bytesMax` bytes of UTF-8, without control characters and bidirectional overrides. */
export function clipped(text: string, bytesMax: number): string {
  const line = text
    .slice(0, bytesMax + 1)
    .toWellFormed()
    .replaceAll(/[\p{Cc}\u2028\u2029\u202A-\u202E\u2066-\u2069]/gu, ' ');
  if (utf8Length(line) <= bytesMax) return line;
  let kept = '';
  let bytes = utf8Length('…');
  for (const character of line) {
    bytes += utf8Length(character);
    if (bytes > bytesMax) break;
    kept += character;
  }
  return `${kept}…`;
}
