import { expect, test } from 'vitest';

import { commandWords } from '../../../dashboard/model/command-words.ts';

test.each([
  ['', []],
  ['\uFEFF psql  -U app\r\n', ['psql', '-U', 'app']],
  [`sh -c 'echo "$A"' --name="a b" ''`, ['sh', '-c', 'echo "$A"', '--name=a b', '']],
  ['echo “a b”', ['echo', 'a b']],
])('splits %j', (line, words) => {
  expect(commandWords(line)).toEqual(words);
});

test('refuses an open quote', () => {
  expect(() => commandWords('echo "a')).toThrow('open quote');
});
