import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { setTimeout } from 'node:timers/promises';
import { afterEach, expect, test } from 'vitest';

import { X509Signer } from '../../../../manager/ca/signer/x509-signer.ts';
import { nodeHttpsPlatform } from '../../../../manager/https/platform/node-https-platform.ts';
import { certificateFindings } from '../../../../manager/reports/problems/certificates.ts';
import { newSecretSpec } from '../../../../proto/gen/specs.ts';
import { acmeResponse, FakeAcme } from '../../../lib/fakes/fake-acme.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { HttpsRig, until } from '../../../lib/manager/https-rig.ts';
import { selfSignedPem } from '../../../lib/worker/route-certificates.ts';

const dayMs = 86_400_000;
let rig: HttpsRig;
afterEach(() => rig?.[Symbol.asyncDispose]());

function windowOf(startDay: number, endDay: number, headers = {}) {
  const [start, end] = [startDay, endDay].map((day) => new Date(Date.now() + day * dayMs));
  return acmeResponse({ suggestedWindow: { start, end } }, 200, headers);
}

async function issue(fields: Partial<FakeAcme>, { byDns = false } = {}) {
  rig = new HttpsRig();
  const ca = Object.assign(await FakeAcme.serve(rig), fields);
  if (byDns) await rig.setProvider('shop.test');
  await rig.create('shop', 'shop.test', 'auto');
  await rig.lead();
  return { ca, first: await rig.served('shop.test') };
}

const daysToRenewal = () =>
  Math.round((Date.parse(rig.status('shop.test').NextAttemptAt) - rig.clock.wallMs()) / dayMs);

test('the id of a certificate is that of the example in RFC 9773', () => {
  const keyId = '69885B6B87464041E1B37B847BA0AE2CDE01C8D4';
  const args = `req -x509 -newkey ed25519 -nodes -keyout - -subj /CN=a -set_serial 0x87654321 -addext subjectKeyIdentifier=${keyId} -addext authorityKeyIdentifier=keyid:always,issuer:always`;
  const pem = execFileSync('openssl', args.split(' '), { encoding: 'utf8', stdio: 'pipe' });
  expect(nodeHttpsPlatform(new X509Signer()).renewalId(pem)).toBe(
    'aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE',
  );
});

test.each(['http-01', 'dns-01'])(
  'renews by %s in the window, and names the old certificate',
  async (type) => {
    const { ca, first } = await issue({ hint: windowOf(19.6, 20.4) }, { byDns: type === 'dns-01' });
    await until(() => daysToRenewal() === 20);
    ca.hint = windowOf(80, 81);
    await rig.lead(21 * dayMs);
    await rig.served('shop.test', first);
    expect(ca.orders).toMatchObject([{ replaces: undefined }, { type, replaces: ca.asked[0] }]);
  },
);

test.each([409, 400, 500])('orders without replaces after status %i', async (status) => {
  const { ca, first } = await issue({ hint: windowOf(59, 60), refusal: acmeResponse({}, status) });
  await rig.lead(61 * dayMs);
  await rig.served('shop.test', first);
  expect(ca.orders[1].replaces).toBeUndefined();
});

test.each([
  ['a window after the expiry', 90, 75, windowOf(100, 9000)],
  ['a window that ends before it starts', 90, 60, windowOf(2, 1)],
  ['a page of HTML', 90, 60, acmeResponse('<html>')],
  ['a server error', 90, 60, acmeResponse('', 503)],
  ['a late window', 6, 3, windowOf(5, 6)],
])('after %s, a certificate of %i days is renewed on day %i', async (_, life, day, hint) => {
  const { ca } = await issue({ hint, lifeMs: life * dayMs });
  await until(() => ca.asked.length > 0);
  await setTimeout(20);
  await until(() => daysToRenewal() === day);
  expect([ca.asked.length, rig.status('shop.test').Error]).toEqual([1, undefined]);
});

test('a CA that always asks for a renewal gets one at once, and then ever fewer', async () => {
  const { ca } = await issue({ hint: windowOf(-2, -1) });
  for (const [index, days] of [1, 2, 4, 8].entries()) {
    await until(() => daysToRenewal() === days);
    expect(ca.orders).toHaveLength(index + 2);
    await rig.lead(days * dayMs);
  }
});

test.each([
  ['7200', 7200],
  ['1', 60],
  ['99999999', 86_400],
  ['soon', 21_600],
])('after Retry-After: %s, asks again in %i s', async (header, seconds) => {
  const { ca } = await issue({ hint: windowOf(49.9, 50, { 'retry-after': header }) });
  await until(() => daysToRenewal() === 50);
  for (const [index, ms] of [(seconds - 20) * 1000, 20_000].entries()) {
    await setTimeout(20);
    rig.skip(ms);
    // Any change wakes the leader.
    await rig.configure({ retry: true });
    await setTimeout(20);
    expect(ca.asked).toHaveLength(index + 1);
  }
});

test('a six-day certificate is renewed at half its life, and is no problem while it is healthy', async () => {
  await issue({ lifeMs: 6 * dayMs });
  expect(daysToRenewal()).toBe(3);
  const own = await selfSignedPem(['own.test'], { nowMs: Date.now(), validityMs: 6 * dayMs });
  const data = new TextEncoder().encode(own.chainPem + own.keyPem);
  await rig.api.files.secret.create(context, { spec: newSecretSpec({ name: 'own' }), data });
  await rig.create('own', 'own.test', 'secret:own');
  const certificates = [rig.status('shop.test'), rig.status('own.test')];
  const problemsOn = (day) =>
    certificateFindings({
      view: rig.proposer.view,
      nowMs: Date.now() + day * dayMs,
      certificates,
    }).map(({ subject }) => subject.Name);
  expect([problemsOn(3.5), problemsOn(4.5)]).toEqual([[], ['own.test']]);
});

test('certificates recover from a clock that was a year ahead', async () => {
  await issue({});
  rig.request = () => Promise.reject(new Error('certificate has expired'));
  await rig.lead(365 * dayMs);
  await rig.create('wiki', 'wiki.test', 'internal');
  const early = await rig.served('wiki.test');
  await until(() => rig.status('shop.test').Error);
  await rig.lead(-365 * dayMs);
  const { validFromDate } = new X509Certificate(await rig.served('wiki.test', early));
  expect(validFromDate.getTime()).toBeLessThan(Date.now());
  await until(() => rig.status('shop.test').Error === undefined);
  expect(daysToRenewal()).toBe(60);
});
