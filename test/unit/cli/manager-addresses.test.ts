import { expect, test } from 'vitest';

import { parseKnown } from '../../../cli/platform/known-managers.ts';
import { addressWaves, certificateNames } from '../../../cli/platform/manager-addresses.ts';

const second = { ID: 'n2', Hostname: 'two', Addr: '10.0.0.2', PublicAddrs: ['203.0.113.2'] };

function sourcesOf(host: string, { manager = second, recorded = {}, ca = '' } = {}) {
  return {
    endpoint: { context: 'prod', host, ca },
    known: parseKnown({
      managers: [{ ID: 'n1', Addr: '10.0.0.1' }, manager],
      reached: { n1: host },
    }),
    recorded: new Map(Object.entries(recorded)),
  };
}

const others = (host: string, options?: object) =>
  addressWaves(sourcesOf(host, options), host).slice(1);

test("a learnt address has the context's user, port and socket, and the public one comes first", () => {
  expect(others('ssh://me@one:2222/run/s.sock')).toEqual([
    ['ssh://me@203.0.113.2:2222/run/s.sock'],
    ['ssh://me@10.0.0.2:2222/run/s.sock', 'ssh://me@two:2222/run/s.sock'],
  ]);
});

test('a recorded destination comes first, and keeps its user only in the recorded context', () => {
  const recorded = { n1: 'root@one', n2: 'admin@gate:2202' };
  expect(others('ssh://root@one', { recorded })[0]).toEqual(['ssh://admin@gate:2202']);
  expect(others('ssh://me@one', { recorded })[0]).toEqual(['ssh://me@gate:2202']);
});

test.each(['-oProxyCommand=x', 'root@two', 'two/socket', 'a b', '$(id)', '127.0.0.1', ''])(
  'the cluster cannot make %j an address',
  (text) => {
    expect(
      others('ssh://one', {
        manager: { ID: 'n2', Hostname: text, Addr: text, PublicAddrs: [text] },
      }),
    ).toEqual([]);
  },
);

test("only the context's own CA may certify a learnt address", () => {
  const names = (ca: string) =>
    certificateNames(sourcesOf('tcp://one:2376', { ca }), 'tcp://203.0.113.2:2376');
  expect(names('')).toEqual(['one']);
  expect(names('PEM')).toEqual(['one', '203.0.113.2', '10.0.0.2']);
});
