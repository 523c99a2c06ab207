import { expect, test, vi } from 'vitest';

import { runDnsSet } from '../../../cli/commands/route/dns.ts';

async function variablesOf(content: string | Buffer) {
  const call = vi.fn<() => Promise<object>>(async () => ({ Zone: 'a.test', Warnings: [] }));
  const context = {
    api: { call },
    readFile: async () => Buffer.from(content),
    variable: () => undefined,
    out: () => undefined,
  };
  const flags = { provider: 'pdns', envFile: '-' };
  await runDnsSet(context, { zone: 'a.test', flags }, new AbortController().signal);
  return call.mock.calls[0][0].body.Variables;
}

test.each([
  'A_KEY=a#b=\nA_ID=007',
  '\uFEFF# keys\r\nexport A_KEY="a#b="\r\n\r\n  A_ID = \'007\' # mine\r\n',
  'A_KEY: a#b= \rA_ID=007\r',
  Buffer.from('\uFEFFA_KEY=a#b=\r\nA_ID=007\r\n'),
])('reads the credentials of file %#', async (content) => {
  expect(await variablesOf(content)).toEqual({ A_KEY: 'a#b=', A_ID: '007' });
});

test.each([
  ['', 'no line NAME=VALUE'],
  ['hunter2\n', 'no line NAME=VALUE'],
  ['\nA_KEY="hunter2', 'line 2: the value has no closing quote'],
  ['A_KEY=a$hunter2', 'single quotes'],
  ['A_KEY=a${hunter2}', 'single quotes'],
  ['A_KEY=a$$hunter2', 'single quotes'],
  ['A_KEY=a\nhunter2', 'a name without a value'],
  ['A_KEY=“hunter2”', 'typographic quotes'],
])('refuses %j without quoting it', async (content, words) => {
  const { message } = await variablesOf(content).catch((error: unknown) => error);
  expect(message).toContain(words);
  expect(message).not.toContain('hunter2');
});

test('keeps a $ in single quotes', async () => {
  expect(await variablesOf("A_KEY='a$$b$c'")).toEqual({ A_KEY: 'a$$b$c' });
});
