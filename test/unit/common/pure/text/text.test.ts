/** Shows that text reads the same however it was saved, and that another encoding is refused with its cause. */
import { expect, test } from 'vitest';

import { decodeSetting, decodeText, decodeValue } from '../../../../../common/pure/text/text.ts';

const clean = 'user: grüß 5 € 🐟\n\n  password: пароль \n';
const windows = clean.replaceAll('\n', '\r\n');
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
const refusal = (message: string): unknown =>
  expect.objectContaining({ code: 'invalidArgument', message: expect.stringContaining(message) });

test.each([
  ['LF', Buffer.from(clean)],
  ['CR', Buffer.from(clean.replaceAll('\n', '\r'))],
  ['CR CR LF', Buffer.from(clean.replaceAll('\n', '\r\r\n'))],
  ['a BOM and CRLF', Buffer.from(`\uFEFF${windows}`)],
  ['the BOM of a second file', Buffer.from(clean.replace('\n', '\n\uFEFF'))],
])('a file with %s reads like a clean one', (_, bytes) => {
  expect(decodeText(bytes)).toBe(clean);
});

test.each(['', 'x', '密码\n', 'PS1=\u001B[1m$\t\n'])(
  '%j is read with and without a BOM',
  (text) => {
    for (const bytes of [Buffer.from(text), Buffer.from(`\uFEFF${text}`)])
      expect(decodeText(bytes)).toBe(text);
  },
);

test.each([
  ['Latin-1', Buffer.from('a\r\n\rgrüß\nb', 'latin1'), 'line 3 is not UTF-8'],
  ['UTF-16', utf16(`\uFEFF${windows}`), 'line 1 has a NUL byte, as UTF-16'],
  ['a final NUL', Buffer.from('abc\0'), 'line 1 has a NUL byte'],
  ['Cyrillic UTF-16 without a BOM', utf16('пароль'), 'it is UTF-16 or binary data'],
  ['UTF-8, then UTF-16', Buffer.from([...Buffer.from('A=1\n'), ...utf16(windows)]), 'line 2'],
])('%s is refused', (_, bytes, cause) => {
  expect(() => decodeText(bytes)).toThrow(refusal(cause));
});

test('a value loses a BOM and a final CR, and a setting also the white space around it', () => {
  expect(decodeValue('X', '\uFEFF a\r\nb \r')).toBe(' a\r\nb ');
  expect(decodeSetting('X', '\uFEFF /srv/my data\u00A0\r\n')).toBe('/srv/my data');
});

test.each([
  ['/srv/gr\uFFFD', 'X is not UTF-8'],
  ['/srv\r/shoal', 'X contains the invisible character U+000D'],
  ['/srv\u200B', 'X contains the invisible character U+200B'],
  ['"/srv"\r', 'X includes its quotes'],
])('the setting %j is refused', (value, cause) => {
  expect(() => decodeSetting('X', value)).toThrow(refusal(cause));
});
