import { expect, test } from 'vitest';

import {
  runNotifyAdd,
  runNotifyLs,
  runNotifyUpdate,
} from '../../../../cli/commands/notify/notifiers.ts';

const url = 'https://a.test/hush';

async function add({ name = 'ops', given, urlFile }, file = '') {
  const seen = { out: '', urls: [] };
  const context = {
    api: { call: async ({ body }) => (seen.urls.push(body.URL), { SigningSecret: 'whsec_1' }) },
    out: (text) => (seen.out += text),
    readFile: async () => Buffer.from(file),
    readSecret: async () => url,
  };
  const addition = { name, url: given, flags: { type: 'json', urlFile } };
  const error = await runNotifyAdd(context, addition, new AbortController().signal).catch(
    (thrown: unknown) => (thrown as Error).message,
  );
  return { ...seen, error };
}

test.each([{ given: url }, { urlFile: '-' }, {}])(
  'notify add takes the URL with %j',
  async (source) => {
    const { urls, out } = await add(source, `\uFEFF ${url} \r\n`);
    expect(urls).toEqual([url]);
    expect(out).toContain('whsec_1');
  },
);

test.each([
  [{ name: url }, '', 'the first argument is a name'],
  [{ given: url, urlFile: 'f' }, url, 'either a URL or --url-file'],
  [{ urlFile: 'f' }, `"${url}"`, 'includes its quotes'],
])('notify add refuses %j without printing the URL', async (source, file, text) => {
  const { urls, error } = await add(source, file);
  expect(urls).toEqual([]);
  expect(error).toContain(text);
  expect(error).not.toContain('hush');
});

async function callsOf(run, flags) {
  const calls = [];
  const call = async ({ method, body }) => (calls.push({ method, body }), {});
  const context = { api: { call }, out: () => undefined, readSecret: async () => url };
  const error = await run(context, { name: 'ops', flags }, new AbortController().signal).catch(
    String,
  );
  return { calls: JSON.parse(JSON.stringify(calls)), error };
}

test.each([
  [
    { events: ['failures, recoveries', 'updates'] },
    { Events: ['failures', 'recoveries', 'updates'] },
  ],
  [
    { events: ['all'], allStacks: true },
    { Events: [], Stacks: [] },
  ],
])('notify update with %j sends only %j', async (flags, body) => {
  expect((await callsOf(runNotifyUpdate, flags)).calls).toEqual([{ method: 'POST', body }]);
});

test('notify update names a stack that does not exist', async () => {
  const notes = [];
  const call = async () => [{ Name: 'shop' }];
  const context = { api: { call }, out: () => undefined, err: (text) => notes.push(text) };
  const flags = { stack: ['shop', 'shpo', 'pr-*'] };
  await runNotifyUpdate(context, { name: 'ops', flags }, new AbortController().signal);
  expect(notes).toEqual([expect.stringContaining('no stack is named shpo')]);
});

test('notify update needs a change', async () => {
  expect((await callsOf(runNotifyUpdate, {})).error).toContain('what to change');
});

test.each([
  [{}, /QUEUED +ERROR\n/],
  [{ Stacks: ['shop'] }, /QUEUED +EVENTS +STACKS +ERROR\n.* all +shop/],
])('notify ls shows limits only if there are any: %j', async (limits, expected) => {
  const texts = [];
  const ops = { Name: 'ops', Type: 'json', Origin: url, HoldSeconds: 60, Queued: 0, Error: '' };
  const call = async () => [{ ...ops, ...limits }];
  const context = { api: { call }, out: (text) => texts.push(text) };
  await runNotifyLs(context, {}, new AbortController().signal);
  expect(texts.join('')).toMatch(expected);
});
