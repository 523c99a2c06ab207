/** Shows that `--env-file` reads files as editors save them, and that its errors name the line without quoting it. */
import { expect, test } from 'vitest';

import { parseEnvFile as parseText } from '../../../../../cli/commands/service/spec/env-file.ts';
import { decodeText } from '../../../../../common/pure/text/text.ts';

const parseEnvFile = (path: string, bytes: Uint8Array) => parseText(path, decodeText(bytes));

const clean = '# database\nHOST=db\n\n  GREETING=grüß dich#1\nQUERY=a="b"\nEMPTY=\nBARE\n';
const words = ['HOST=db', 'GREETING=grüß dich#1', 'QUERY=a="b"', 'EMPTY=', 'BARE'];
const windows = `\uFEFF${clean.replaceAll('\n', '\r\n')}`;

test.each([
  ['LF', Buffer.from(clean)],
  ['no final line feed', Buffer.from(clean.trimEnd())],
  ['CR', Buffer.from(clean.replaceAll('\n', '\r'))],
  ['a BOM and CRLF', Buffer.from(windows)],
  ['a BOM in the middle', Buffer.from(clean.replace('EMPTY', '\uFEFFEMPTY'))],
  ['spaces on empty lines and after a bare name', Buffer.from(`${clean.trimEnd()} \n \t\n`)],
])('a file with %s gives the same variables', (_, bytes) => {
  expect(parseEnvFile('app.env', bytes)).toEqual({ words, warnings: [] });
});

test.each([
  ['B=2 ', 'the white space at the end of the line'],
  ['B="2"', 'its quotes'],
  ['B=2 # two', 'the "#" and the text after it'],
])('the value of %j is kept as Docker keeps it, with a warning', (line, kept) => {
  expect(parseEnvFile('app.env', Buffer.from(`A=1\n${line}\n`))).toEqual({
    words: ['A=1', line],
    warnings: [`--env-file app.env, line 2: the value includes ${kept}`],
  });
});

test('an empty file causes a warning', () => {
  const warnings = ['--env-file app.env has no variables'];
  expect(parseEnvFile('app.env', new Uint8Array(0))).toEqual({ words: [], warnings });
});

test.each([
  ['=hunter2', 'there is no name before "="; write NAME=VALUE'],
  ['KEY = hunter2', 'the name contains white space; write NAME=VALUE'],
  ['KEY: hunter2', 'the name contains white space; write NAME=VALUE'],
  ['export KEY=hunter2', 'remove "export"; write NAME=VALUE'],
])('the line %j is refused', (line, reason) => {
  expect(() => parseEnvFile('app.env', Buffer.from(`A=1\r\n\r\n${line}`, 'latin1'))).toThrow(
    expect.objectContaining({ message: `--env-file app.env, line 3: ${reason}`, exitCode: 2 }),
  );
});
