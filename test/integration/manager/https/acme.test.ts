// ACME orders against Pebble, which validates them over HTTP against the table of node n2.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';

import { X509Signer } from '../../../../manager/ca/signer/x509-signer.ts';
import { nodeHttpsPlatform } from '../../../../manager/https/platform/node-https-platform.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { HttpsRig, until } from '../../../lib/manager/https-rig.ts';
import { Pebble } from '../../../lib/peers/pebble.ts';
import { certificateRetryFirstMs } from '../../../../manager/https/schedule.ts';
import { acmeChallengeMs } from '../../../../manager/https/challenge-barrier.ts';

const platform = nodeHttpsPlatform(new X509Signer());
const dayMs = 86_400_000;
let pebble: Pebble;
let rig: HttpsRig;
let paths: string[];
let isAnswering: boolean;
/** The URLs and payloads of the requests to Pebble that were answered with a success. */
let sent: { url: string; payload: string }[];

const server = createServer(({ headers, url = '' }, response) => {
  paths.push(url);
  const body = rig.node('n2').table.challengeResponse(headers.host.split(':')[0], url);
  response.writeHead(body !== undefined && isAnswering ? 200 : 404).end(body);
});

async function record(request, signal) {
  const response = await platform.request(request, signal);
  const payload = Buffer.from(JSON.parse(request.body ?? '{}').payload ?? '', 'base64url');
  if (response.status < 300) sent.push({ url: request.url, payload: payload.toString() });
  return response;
}

const count = (path) => sent.filter(({ url }) => url.includes(path)).length;
const failure = () => until(() => rig.status('shop.test').Error);

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  pebble = await Pebble.start({ target: { address: '127.0.0.1', port: server.address().port } });
});
afterAll(async () => {
  server.close();
  await pebble[Symbol.asyncDispose]();
});
beforeEach(async () => {
  [rig, paths, sent, isAnswering] = [new HttpsRig(), [], [], true];
  rig.request = record;
  await rig.configure({ directory: pebble.directory, trustedCaPem: pebble.serverPem });
  await rig.create('shop', 'shop.test', 'auto');
});
afterEach(() => rig[Symbol.asyncDispose]());

test('gets a certificate for each host, and withdraws the challenges', async () => {
  const long = `${'a'.repeat(60)}.shop.test`;
  await rig.update('shop', `shop.test,${long}`, 'auto');
  await rig.lead();
  for (const host of ['shop.test', long]) {
    const chain = (await rig.served(host)).split(/(?=-----BEGIN)/);
    const [leaf, middle] = chain.map((pem) => new X509Certificate(pem));
    expect(leaf.subjectAltName).toBe(`DNS:${host}`);
    expect(leaf.verify(middle.publicKey)).toBe(true);
    expect(middle.verify(new X509Certificate(pebble.rootPem).publicKey)).toBe(true);
    expect(
      paths.flatMap((path) => rig.node('n2').table.challengeResponse(host, path) ?? []),
    ).toEqual([]);
  }
  expect(rig.status('shop.test')).toMatchObject({ State: 'valid', Issuer: pebble.directory });
});

test.each(['/authZ/', '/chalZ/', '/finalize-order/', '/certZ/'])(
  'a new leader completes the same order after a request to %s',
  async (path) => {
    const died = Promise.withResolvers<void>();
    rig.request = async (request, signal) => {
      const response = await record(request, signal);
      if (count(path) === 0) return response;
      rig.request = record;
      died.resolve();
      await once(signal, 'abort');
      throw signal.reason;
    };
    await rig.lead();
    await died.promise;
    await rig.lead();
    await rig.served('shop.test');
    expect([count('/order-plz'), count('/chalZ/'), count('/finalize-order/')]).toEqual([1, 1, 1]);
  },
);

test('asks for validation only when every node answers the challenge', async () => {
  rig.node('n1').isListening = false;
  let asked = 0;
  const { calls } = rig.node('n1');
  const channel = calls.channel.bind(calls);
  calls.channel = (peer) => {
    asked += 1;
    return channel(peer);
  };
  await rig.lead();
  await until(() => asked > 1);
  expect(count('/chalZ/')).toBe(0);
  rig.node('n1').isListening = true;
  await rig.served('shop.test');
});

test('keeps the reason of a failed validation, names a silent node, and recovers', async () => {
  [isAnswering, rig.node('n1').isListening] = [false, false];
  await rig.lead();
  await until(() => rig.proposer.requests.some(({ reason }) => reason.includes('challenge')));
  rig.skip(acmeChallengeMs);
  expect(await failure()).toMatch(
    /^the CA rejected the order: unauthorized: .*404.*challenge: n1\)$/,
  );
  [isAnswering, rig.node('n1').isListening] = [true, true];
  await rig.lead(certificateRetryFirstMs);
  await rig.served('shop.test');
  expect(rig.status('shop.test')).not.toHaveProperty('Error');
  expect(count('/order-plz')).toBe(2);
});

test('keeps the order while the CA is unreachable', async () => {
  rig.request = (request, signal) =>
    request.url.includes('/finalize')
      ? Promise.reject(new Error('reset'))
      : record(request, signal);
  await rig.lead();
  expect(await failure()).toMatch(/^cannot reach .*: reset$/);
  rig.request = record;
  await rig.lead(certificateRetryFirstMs);
  await rig.served('shop.test');
  expect(count('/order-plz')).toBe(1);
});

test('does not trust the ACME server without its CA', async () => {
  await rig.configure({ trustedCaPem: '' });
  await rig.lead();
  expect(await failure()).toMatch(/^cannot reach .*certificate/);
});

test('reuses a certificate after a redeployment, and renews it when it is due', async () => {
  await rig.lead();
  const first = await rig.served('shop.test');
  await rig.api.removeService(context, 'shop');
  await until(() => rig.node('n1').table.certificateFor('shop.test') === undefined);
  await rig.create('shop', 'shop.test', 'auto');
  expect(await rig.served('shop.test')).toBe(first);
  await rig.configure({ contact: 'me@shop.test' });
  await rig.lead(61 * dayMs);
  await rig.served('shop.test', first);
  expect(sent.find(({ url }) => url.includes('/my-account/')).payload).toContain('me@shop.test');
  // Pebble's clock has not moved, so to this leader the new certificate is due as well.
  expect(rig.status('shop.test')).toMatchObject({
    Failures: 1,
    Error: expect.stringContaining('clock'),
  });
  expect(count('/order-plz')).toBe(2);
});

test('drops the order and its challenge when the route goes', async () => {
  rig.node('n1').isListening = false;
  await rig.lead();
  await until(() => rig.proposer.requests.some(({ reason }) => reason.includes('challenge')));
  await rig.api.removeService(context, 'shop');
  await until(() => rig.rowIds.join() === 'acme-account');
  expect(count('/chalZ/')).toBe(0);
});
