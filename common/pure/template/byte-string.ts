/**
 * Go's strings are bytes: `len` and `slice` count bytes, and a secret need not be UTF-8. Inside a template every string is therefore a
 * byte string, which has one character from U+0000 to U+00FF for each byte.
 */
import { readUtf8 } from '../text/utf8.ts';

const chunkBytes = 8192;
const nonAscii = /[\u0080-\uffff]/;

export function fromBytes(bytes: Uint8Array): string {
  let result = '';
  for (let start = 0; start < bytes.length; start += chunkBytes)
    result += String.fromCharCode(...bytes.subarray(start, start + chunkBytes));
  return result;
}

export function toBytes(bytes: string): Uint8Array {
  const result = new Uint8Array(bytes.length);
  for (let index = 0; index < bytes.length; index += 1) result[index] = bytes.charCodeAt(index);
  return result;
}

/** The UTF-8 bytes of `text`. */
export function fromText(text: string): string {
  return nonAscii.test(text) ? fromBytes(new TextEncoder().encode(text)) : text;
}

/** Decodes UTF-8. A byte that is not valid there becomes U+FFFD. */
export function toText(bytes: string): string {
  if (!nonAscii.test(bytes)) return bytes;
  return decode(bytes) ?? runesOf(bytes).map(decodeRune).join('');
}

/** Splits into the encodings of single code points. An invalid byte stands alone. */
export function runesOf(bytes: string): string[] {
  const runes: string[] = [];
  for (let at = 0; at < bytes.length;) {
    const lead = bytes.charCodeAt(at);
    const size = lead < 0xc2 ? 1 : 2 + Number(lead >= 0xe0) + Number(lead >= 0xf0);
    const rune = bytes.slice(at, at + size);
    const taken = size === 1 || decode(rune) !== undefined ? rune : bytes.charAt(at);
    runes.push(taken);
    at += taken.length;
  }
  return runes;
}

/** The character that one element of `runesOf` encodes. */
export function decodeRune(rune: string): string {
  if (rune.length > 1) return decode(rune) ?? '\ufffd';
  return rune < '\u0080' ? rune : '\ufffd';
}

/** The encoding of a code point, or of U+FFFD when there is no such code point. */
export function encodeRune(code: number): string {
  const isValid = code >= 0 && code <= 0x10_ff_ff && (code < 0xd8_00 || code > 0xdf_ff);
  return fromText(String.fromCodePoint(isValid ? code : 0xff_fd));
}

function decode(bytes: string): string | undefined {
  return readUtf8(toBytes(bytes));
}
