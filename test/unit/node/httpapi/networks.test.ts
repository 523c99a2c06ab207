// Shows how the engine's bridges stand behind the cluster's networks in lists, inspect and prune, on managers and workers.
import { describe, expect, test } from 'vitest';

import { pruneFilter } from '../../../../node/httpapi/network-filters.ts';
import { newNodeNetwork } from '../../../../proto/gen/dispatcher.ts';
import { newNetworkSpec } from '../../../../proto/gen/specs.ts';
import { ApiFixture } from '../../../lib/api-fixture.ts';
import { fakeNetworkId } from '../../../lib/fakes/fake-cluster.ts';

const containers = { c1: { Name: 'web.1.x', IPv4Address: '10.0.0.3/24' } };

function withBridge() {
  const api = new ApiFixture();
  const bridge = { Name: 'shoal_x', Id: 'b1', Labels: { 'shoal.network.id': fakeNetworkId } };
  api.engine.json('/networks', [{ Name: 'mine', Id: 'm', Labels: null }, bridge]);
  api.engine.json('/networks/b1', { ...bridge, Containers: containers });
  return api;
}

test('a manager hides the bridge and shows its containers under the cluster network', async () => {
  const api = withBridge();
  expect((await api.ask('GET', '/networks')).json).toMatchObject([
    { Name: 'mine' },
    { Name: 'ingress' },
  ]);
  expect((await api.ask('GET', '/networks/ingress')).json).toMatchObject({
    Containers: containers,
  });
});

test('a worker shows the networks that have a bridge on it', async () => {
  const api = withBridge();
  const facts = api.control.facts();
  api.control.facts = () => ({ ...facts, controlAvailable: false });
  api.nodeNetworks = [
    newNodeNetwork({
      id: fakeNetworkId,
      name: 'front',
      subnet: '10.0.0.0/24',
      ipRange: '10.0.0.128/25',
      attachable: true,
    }),
    newNodeNetwork({ id: 'other', name: 'elsewhere' }),
  ];
  const front = {
    Name: 'front',
    Id: fakeNetworkId,
    Scope: 'swarm',
    Driver: 'overlay',
    Attachable: true,
    IPAM: { Config: [{ IPRange: '10.0.0.128/25' }] },
  };
  expect((await api.ask('GET', '/networks')).json).toMatchObject([{ Name: 'mine' }, front]);
  expect((await api.ask('GET', '/networks/front')).json).toMatchObject({
    ...front,
    Containers: containers,
  });
  expect(await api.passesThrough('GET', '/networks/elsewhere')).toBe(true);
});

test.each([
  ['GET', '/networks?filters={"scope":["swarm"]}'],
  ['GET', '/networks/front'],
  ['DELETE', '/networks/front'],
])(
  'a manager that is starting says so at %s %s, and serves local networks',
  async (method, path) => {
    const api = withBridge();
    const facts = api.control.facts();
    api.control.facts = () => ({ ...facts, controlAvailable: false, isManagerStarting: true });
    api.nodeNetworks = [newNodeNetwork({ id: 'other', name: 'front' })];
    const { status, text } = await api.ask(method, path);
    expect([status, text]).toEqual([503, expect.stringContaining('manager is not ready yet')]);
    expect(await api.passesThrough(method, '/networks/mine')).toBe(true);
  },
);

test.each([
  [{ Options: { 'com.docker.network.driver.overlay.vxlanid_list': '5000' } }, /no effect/],
  [{ Options: { 'com.docker.network.bridge.enable_icc': 'false' } }, /no effect/],
  [{ Options: { 'com.docker.network.driver.mtu': '9k' } }, /needs a number/],
  [{ Options: { encrypted: 'false' } }, /whatever its value/],
  [{ Scope: 'local' }, /scope is ignored/],
  [{ Options: { encrypted: '', 'com.docker.network.driver.mtu': '1400' } }, /^$/],
])('creating a network with %j gets the warning %s', async (fields, warning) => {
  const body = { Name: 'n', Driver: 'overlay', ...fields };
  const answer = await new ApiFixture().ask('POST', '/networks/create', { body });
  expect(answer.json.Warning).toMatch(warning);
});

test.each([
  [{ IPAM: { Driver: 'dhcp' } }, 'IPAM.Driver'],
  [{ IPAM: { Config: [{ Subnet: '10.1.0.0/24' }, { Subnet: '10.2.0.0/24' }] } }, 'more than one'],
  [{ IPAM: { Config: [{ AuxiliaryAddresses: { a: '10.1.0.9' } }] } }, 'AuxiliaryAddresses'],
  [{ ConfigFrom: { Network: 'c' } }, 'ConfigFrom'],
])('creating a network with %j is refused, not ignored', async (fields, text) => {
  const body = { Name: 'n', Driver: 'overlay', ...fields };
  const answer = await new ApiFixture().ask('POST', '/networks/create', { body });
  expect([answer.status, answer.text]).toEqual([501, expect.stringContaining(text)]);
});

test.each([
  ['old', 400, 'legacy plugin old of type NetworkDriver is not supported in swarm mode'],
  ['managed', 501, 'network plugin managed has global scope'],
])('a manager says why it refuses the global plugin %s', async (Driver, status, text) => {
  const api = new ApiFixture();
  api.engine.json('/networks/create', { message: 'This node is not a swarm manager. Use' }, 503);
  api.engine.json('/plugins/managed/json', { Name: 'managed:latest' });
  const answer = await api.ask('POST', '/networks/create', { body: { Name: 'n', Driver } });
  expect([answer.status, answer.text]).toEqual([status, expect.stringContaining(text)]);
});

describe('prune', () => {
  test.each([
    ['{}', { 'label!': ['shoal.network.id'] }],
    ['{"label!":["keep"]}', { 'label!': ['keep'] }],
    ['{"until":["1d"]}', { 'label!': ['shoal.network.id'], until: ['24h0m0s'] }],
    ['{"until":["0"]}', { 'label!': ['shoal.network.id'], until: ['0'] }],
  ])('with filters %s sends the engine %j, and names no bridge', async (filters, passed) => {
    const api = withBridge();
    api.engine.json('/networks/prune', { NetworksDeleted: ['mine', 'shoal_x'] });
    const { json } = await api.ask(
      'POST',
      `/networks/prune?filters=${encodeURIComponent(filters)}`,
    );
    expect(json).toEqual({ NetworksDeleted: ['mine'] });
    const sent = new URL(api.engine.requests.at(-1)?.path ?? '', 'http://engine');
    expect(JSON.parse(sent.searchParams.get('filters') ?? '')).toEqual(passed);
  });

  const hourMs = 3_600_000;
  const network = {
    meta: { id: 'n', version: 1, createdAtMs: 25 * hourMs, updatedAtMs: 0 },
    spec: newNetworkSpec({ labels: new Map([['keep', 'yes']]) }),
    allocation: undefined,
  };
  const isPruned = (name: string, value: string) =>
    pruneFilter(new Map([[name, [value]]]), 27 * hourMs)(
      network.spec.labels,
      network.meta.createdAtMs,
    );

  test.each([
    ['until', '1h30m', true],
    ['until', '2h30m', false],
    ['until', '1d', false],
    ['until', '90001', true],
    ['until', '1970-01-02', false],
    ['until', '1970-01-02T02:00', true],
    ['label!', 'keep=yes', false],
    ['label!', 'keep=no', true],
  ])('with %s=%s takes a network that is two hours old: %s', (name, value, expected) => {
    expect(isPruned(name, value)).toBe(expected);
  });

  test('refuses a time that it cannot read', () => {
    expect(() => isPruned('until', '1h soon')).toThrow('is not a time');
  });
});
