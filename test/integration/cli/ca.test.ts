// What the real command sends for the CA's settings, and how it refuses bad flags.
import { afterEach, beforeEach, expect, test } from 'vitest';

import { FakeDaemon } from '../../lib/fakes/fake-daemon.ts';
import { runShoal } from './lib/run.ts';

let daemon: FakeDaemon;

beforeEach(async () => {
  daemon = await FakeDaemon.start();
  const Spec = { Name: 'default', Labels: { site: 'north' }, CAConfig: { ForceRotate: 3 } };
  daemon
    .answer('GET /swarm', {
      json: { Version: { Index: 7 }, Spec, TLSInfo: { TrustRoot: 'PEM\n' } },
    })
    .answer('POST /swarm/update', { json: {} });
});

afterEach(async () => {
  await daemon[Symbol.asyncDispose]();
});

const shoal = (line: string) => runShoal(daemon.host, line.split(' '), '');

test('settings change nothing else, and start no rotation', async () => {
  expect(await shoal('ca')).toMatchObject({ code: 0, out: 'PEM\n' });
  expect(await shoal('ca --cert-expiry 8760h --renew-expired forbid')).toMatchObject({ code: 0 });
  expect(daemon.requests.at(-1).body).toEqual({
    Name: 'default',
    Labels: { site: 'north', 'shoal.ca.renew-expired': 'false' },
    CAConfig: { ForceRotate: 3, NodeCertExpiry: 8760 * 3600e9 },
  });
});

test.each([
  ['ca --ca-cert a --ca-key b', 'need --rotate'],
  ['ca --rotate --ca-cert a', 'give both --ca-cert and --ca-key'],
  ['ca --rotate --ca-cert /nowhere --ca-key b', 'cannot read the file of --ca-cert: no such file'],
  ['ca --cert-expiry 30x', '"30x" is not a duration'],
])('%s is refused before the daemon is asked', async (line, reason) => {
  expect(await shoal(line)).toMatchObject({ code: 2, err: expect.stringContaining(reason) });
  expect(daemon.requests).toEqual([]);
});
