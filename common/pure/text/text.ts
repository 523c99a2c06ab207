/**
 * The decoder for all text that users supply: files, standard input, variables and arguments.
 * Its errors never quote the text, which may be a password.
 */
import { refuseInput } from '../errors.ts';
import { readUtf8 } from './utf8.ts';

const advice = 'save it as UTF-8';

/**
 * Decodes a text file in UTF-8. CRLF and CR become LF. Byte order marks are removed from the start
 * of every line, where concatenated files have them.
 * @throws ShoalError `invalidArgument` for any other encoding. The message is a clause to put after
 *   the file's name: `cannot read FILE: line 3 is not UTF-8; save it as UTF-8`.
 */
export function decodeText(bytes: Uint8Array): string {
  const text = decodeLossily(bytes);
  if (readUtf8(bytes) === undefined)
    refuseInput(`line ${lineOf('\uFFFD', text)} is not UTF-8; ${advice}`);
  return text;
}

/**
 * As `decodeText`, but a byte that is not UTF-8 becomes U+FFFD. This lets a comment have another
 * encoding. The caller must refuse each value that has that character.
 */
export function decodeLossily(bytes: Uint8Array): string {
  const text = withLineFeeds(new TextDecoder().decode(bytes)).replace(/(?<=^|\n)\uFEFF+/g, '');
  if (text.includes('\0'))
    refuseInput(
      `line ${lineOf('\0', text)} has a NUL byte, as UTF-16 and binary data do; ${advice}`,
    );
  // UTF-16 in an alphabet such as Cyrillic is also valid UTF-8, with a control character for each letter.
  const controls = text.replace(/[\P{Cc}\s]+/gu, '').length;
  if (controls * 3 > text.length) refuseInput(`it is UTF-16 or binary data; ${advice}`);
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

/** The number of the first line that has `character`. */
function lineOf(character: string, text: string): number {
  return text.slice(0, text.indexOf(character)).split('\n').length;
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
