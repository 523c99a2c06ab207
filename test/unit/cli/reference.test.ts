/** Shows that docs/reference/cli.md matches the command line; `vitest -u` rewrites the page. */
import { expect, test } from 'vitest';

import { buildProgram } from '../../../cli/program.ts';
import { exitCodes } from '../../../cli/commands/context.ts';
import { renderReference } from '../../lib/cli/cli-reference.ts';

const ignore = (): void => undefined;
const program = buildProgram({ out: ignore, err: ignore, run: () => Promise.resolve() });

test('docs/reference/cli.md names every verb and every option', async () => {
  const page = renderReference(program.describe());
  expect(page).toContain('## shoal service rollback');
  await expect(page).toMatchFileSnapshot(
    new URL('../../../docs/reference/cli.md', import.meta.url).pathname,
  );
});

test('every exit code is explained', () => {
  const page = renderReference(program.describe());
  for (const code of Object.values(exitCodes)) expect(page).toContain(`\n| ${String(code)} | `);
});

test('a verb whose options are made late has them in its help', async () => {
  let help = '';
  const shown = buildProgram({
    out: (text) => (help += text),
    err: ignore,
    run: () => Promise.resolve(),
  });
  expect(await shown.run(['service', 'update', '--help'])).toBe(0);
  expect(help).toContain('--update-failure-action');
  help = '';
  expect(await shown.run(['service', 'help', 'create'])).toBe(0);
  expect(help).toContain('--publish');
});

test('help lists every command under a heading of its group', async () => {
  let help = '';
  const shown = buildProgram({
    out: (text) => (help += text),
    err: ignore,
    run: () => Promise.resolve(),
  });
  expect(await shown.run(['--help'])).toBe(0);
  expect(help).toMatch(/^Images:\n {2}push .*\n(?: {3}.*\n)* {2}image /m);
  // Commander puts a command without a group under this heading.
  expect(help).not.toContain('Commands:');
});

test.each([
  ['--help', 'for data, see "shoal volume backup"'],
  ['backup --help', 'but no volumes'],
  ['route --help', 'GET /.well-known/shoal/health'],
  ['restore --help', 'AWS_SECRET_ACCESS_KEY'],
  ['volume repository set --help', 'AWS_SECRET_ACCESS_KEY'],
])('%s says: %s', async (line, text) => {
  let help = '';
  const shown = buildProgram({
    out: (part) => (help += part),
    err: ignore,
    run: () => Promise.resolve(),
  });
  await shown.run(line.split(' '));
  expect(help.replaceAll(/\s+/g, ' ')).toContain(text);
});
