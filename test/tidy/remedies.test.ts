import { expect, test } from 'vitest';

import { readText, sourceFiles } from './repository.ts';

test('a command in a message quotes its volume, which may be a host path with spaces', () => {
  const unquoted = /shoal volume (?:\w+|\$\{\w+\}) \$\{(?!shellQuote|targetArgument)/;
  const files = sourceFiles().filter((path) => !path.startsWith('test/'));
  expect(files.filter((path) => unquoted.test(readText(path)))).toEqual([]);
});
