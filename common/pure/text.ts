/**
 * The decoder for all text that users supply: files, standard input, variables and arguments.
 * Its errors never quote the text, which may be a password.
 */
import { refuseInput } from './errors.ts';
import { readUtf8 } from './utf8.ts';

const lineFeed = 0x0a;
const carriageReturn = 0x0d;
const advice = 'save it as UTF-8';

/**
 * Decodes a text file: UTF-8 or UTF-16, with or without a byte order mark. CRLF and CR become LF.
 * Byte order marks are removed from the start of every line, where concatenated files have them.
 * @throws ShoalError `invalidArgument` for any other or an ambiguous encoding. The message is a
 *   clause to put after the file's name: `cannot read FILE: line 3 is not UTF-8; save it as UTF-8`.
 */
export function decodeText(bytes: Uint8Array): string {
  const text = withLineFeeds(readUnicode(bytes)).replace(/(?<=^|\n)\uFEFF+/g, '');
  if (text.includes('\0')) {
    const line = lineAfter(text.slice(0, text.indexOf('\0')));
    refuseInput(`line ${line} has a NUL byte, as binary data or mixed encodings do; ${advice}`);
  }
  // UTF-16 in an alphabet such as Cyrillic is also valid UTF-8, with a control character for each letter.
  const controls = text.replace(/[\P{Cc}\s]+/gu, '').length;
  if (controls * 3 > text.length)
    refuseInput(`it is binary data, or UTF-16 without a byte order mark; ${advice}`);
  return text;
}

/**
 * Cleans an argument or a variable that is free text, such as a password. Removes only what
 * `$(cat FILE)` or a script with CRLF adds: a byte order mark and a final carriage return.
 * @param name the flag or variable, for the error
 * @throws ShoalError `invalidArgument` if the value was not UTF-8
 */
export function decodeValue(name: string, value: string): string {
  // Node.js has already replaced the invalid bytes, so that different values would read the same.
  if (value.includes('\uFFFD'))
    refuseInput(`${name} is not UTF-8; convert the file or the terminal that it comes from`);
  return bareValue(value);
}

/** `decodeValue` without its check, to compare a stored value with a typed one. */
export function bareValue(value: string): string {
  let end = value.length;
  while (value[end - 1] === '\r') end -= 1;
  return value.slice(0, end).replace(/^\uFEFF+/, '');
}

/**
 * Cleans a name, a path or an address: like `decodeValue`, and without the white space around it.
 * @throws ShoalError `invalidArgument` also for an invisible character, or quotes around the value
 */
export function decodeSetting(name: string, value: string): string {
  const text = decodeValue(name, value).trim();
  const hidden = /[\p{Cc}\u200B\u2028\u2029\u202A-\u202E\u2060\uFEFF]/u.exec(text)?.[0];
  if (hidden !== undefined) {
    const code = hidden.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    refuseInput(`${name} contains the invisible character U+${code}; remove it`);
  }
  if (/^["'“‘].*["'”’]$/.test(text)) refuseInput(`${name} includes its quotes; remove them`);
  return text;
}

function readUnicode(bytes: Uint8Array): string {
  const startsWith = (...mark: number[]): boolean => mark.every((byte, at) => bytes[at] === byte);
  if (startsWith(0xff, 0xfe, 0, 0) || startsWith(0, 0, 0xfe, 0xff))
    refuseInput(`it is UTF-32; ${advice}`);
  if (startsWith(0xff, 0xfe)) return readUtf16(bytes, 1);
  if (startsWith(0xfe, 0xff)) return readUtf16(bytes, 0);
  const high = ([1, 0] as const).find((index) => isUnmarkedUtf16(bytes, index));
  if (high !== undefined) return readUtf16(bytes, high);
  const text = readUtf8(bytes);
  if (text !== undefined) return text;
  refuseInput(`line ${firstInvalidLine(bytes)} is not UTF-8; ${advice}`);
}

/**
 * True if most code units are Latin-1 in this byte order, and none could be two ASCII characters,
 * as in a file that mixes UTF-8 and UTF-16.
 * @param high the index of the high byte within a code unit
 */
function isUnmarkedUtf16(bytes: Uint8Array, high: 0 | 1): boolean {
  let latin = 0;
  for (let at = 0; at + 1 < bytes.length; at += 2) {
    if (isAsciiText(bytes[at]) && isAsciiText(bytes[at + 1])) return false;
    if (bytes[at + high] === 0 && bytes[at + 1 - high] !== 0) latin += 1;
  }
  return latin * 4 > bytes.length;
}

function readUtf16(bytes: Uint8Array, high: 0 | 1): string {
  // A line that a shell has appended in UTF-8 would read as other characters.
  const endsInUtf8 = bytes.at(-1) === lineFeed && isAsciiText(bytes.at(-2));
  if (bytes.length % 2 === 1 || endsInUtf8)
    refuseInput(`it starts as UTF-16, but is truncated or ends in another encoding; ${advice}`);
  let text = '';
  for (let at = 0; at < bytes.length; at += 2)
    text += String.fromCharCode(((bytes[at + high] ?? 0) << 8) | (bytes[at + 1 - high] ?? 0));
  const invalid = text.search(/[\p{Cs}\uFFFE]/u);
  if (invalid === -1) return text;
  refuseInput(`line ${lineAfter(text.slice(0, invalid))} is not valid UTF-16; ${advice}`);
}

function isAsciiText(byte = 0): boolean {
  return (byte >= 0x20 && byte < 0x7f) || byte === lineFeed || byte === carriageReturn;
}

function firstInvalidLine(bytes: Uint8Array): number {
  let start = 0;
  for (const [at, byte] of bytes.entries()) {
    if (byte !== lineFeed && byte !== carriageReturn) continue;
    if (readUtf8(bytes.subarray(start, at)) === undefined) break;
    start = at + 1;
  }
  return lineAfter(readUtf8(bytes.subarray(0, start)) ?? '');
}

/** The number of the line in which the text after `before` starts. */
function lineAfter(before: string): number {
  return withLineFeeds(before).split('\n').length;
}

/** CR CR LF, the result of converting a file to CRLF twice, is one line ending. */
function withLineFeeds(text: string): string {
  return text.replace(/\r\r?\n|\r/g, '\n');
}

/** Compares by UTF-16 code unit, whatever the locale. */
export function compareText(left: string, right: string): number {
  if (left === right) return 0;
  return left < right ? -1 : 1;
}
