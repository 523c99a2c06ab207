import { expect, test } from 'vitest';

import { ConnectionError } from '../../../../cli/commands/context.ts';
import { warnOfMissingCertificates } from '../../../../cli/commands/stacks/sites.ts';

async function warnings(certificateAt) {
  const seen = { text: '', ms: 0 };
  const call = async () => [
    {
      Service: 'shop_web',
      Certificates: [{ Host: 'a.test', Source: 'auto', ...certificateAt(seen.ms) }],
    },
    { Service: 'shop_2_web', Certificates: [{ Host: 'b.test', Source: 'auto', State: 'pending' }] },
  ];
  const clock = { nowMs: () => seen.ms, sleep: async (ms) => (seen.ms += ms) };
  const context = { api: { call }, clock, err: (text) => (seen.text += text) };
  const plan = { Stack: 'shop', Services: [{ Name: 'web' }] };
  await warnOfMissingCertificates(context, plan, new AbortController().signal);
  return seen;
}

test.each([
  [{ State: 'pending' }, /for a.test, so .*pending.*route ls/, 5000],
  [{ State: 'pending', Error: 'choose a CA' }, /a.test.*: choose a CA\n$/, 0],
  [{ State: 'failed', Error: 'NXDOMAIN' }, /a.test.*NXDOMAIN.*--acme-retry/, 0],
  [{ State: 'expired', Source: 'secret:pem' }, /a.test.*expired.*secret/, 0],
  [{ State: 'valid', Error: 'the renewal failed' }, /^$/, 0],
])('after a deploy, the certificate %j prints %s', async (certificate, text, ms) => {
  expect(await warnings(() => certificate)).toEqual({ text: expect.stringMatching(text), ms });
});

test('a deploy waits for a quick order', async () => {
  const seen = await warnings((ms) => ({ State: ms < 1000 ? 'pending' : 'valid' }));
  expect(seen).toEqual({ text: '', ms: 1000 });
});

test('a lost connection does not fail the deploy', async () => {
  const { text } = await warnings(() => {
    throw new ConnectionError('reset');
  });
  expect(text).toContain('cannot check the certificates: reset');
});
