// Floating addresses on the managers and in the CLI, over nodes that report what the test says.
import { expect, test } from 'vitest';

import { runAddressAdd } from '../../../cli/commands/address/addresses.ts';
import { takeOver } from '../../../manager/backups/cluster-restore/takeover.ts';
import { AddressControl } from '../../../manager/controlapi/cluster/address-control.ts';
import { addressFindings } from '../../../manager/reports/problems/addresses.ts';
import { floatingGroups, isSameMember } from '../../../manager/specs/nodes/floating.ts';
import { newAddressCheck } from '../../../proto/gen/floating.ts';
import { newFloatingReport, newPortProbe, NodeState } from '../../../proto/gen/objects.ts';
import { context } from '../../lib/manager/control-rig.ts';
import { markRehearsal } from '../../lib/manager/rehearsal.ts';
import { ReleasesRig } from '../../lib/manager/releases-rig.ts';
import { StoreProposer } from '../../lib/manager/store-proposer.ts';

const address = '192.168.1.50';
const held = { heldSinceMs: 1 };

function setUp(check = {}) {
  const rig = new ReleasesRig();
  rig.nodeDescription('n1', { dataPathAddress: '192.168.1.1' });
  const proposer = new StoreProposer(rig.fixture);
  let nowMs = 100_000;
  const newSetId = () => `address-${proposer.newSetId()}`;
  const channelTo = () => ({ unary: async () => newAddressCheck(check) });
  const control = new AddressControl({ proposer, newSetId, wallMs: () => nowMs, channelTo });
  const report = (id, fields = {}) =>
    rig.nodeDescription(id, {
      floating: [
        newFloatingReport({ address, source: `192.168.1.${id[1]}`, running: true, ...fields }),
      ],
    });
  const add = async (Address = address) => {
    let output = '';
    const print = (text) => (output += text);
    const call = ({ method }) =>
      method === 'GET' ? control.list(context) : control.add(context, Address, false);
    const clock = { nowMs: () => nowMs, sleep: async (ms) => (nowMs += ms) };
    await runAddressAdd(
      { out: print, err: print, clock, api: { call } },
      { Address },
      context.signal,
    );
    return output;
  };
  const problems = () =>
    addressFindings({ view: rig.view, nowMs })
      .map(({ kind, cause, remedy }) => `${kind}: ${cause}; ${remedy}`)
      .join();
  report('n1', held);
  report('n2');
  return { rig, proposer, control, report, add, problems };
}

test.each([
  ['192.168.1.50/24', {}, 'not an IPv4 address'],
  ['2001:db8::1', {}, 'not an IPv4 address'],
  [`${address}\n`, {}, 'not an IPv4 address'],
  ['224.0.0.18', {}, 'reserved range'],
  ['192.168.1.1', {}, 'an address of node n1'],
  [address, { refusal: 'taken' }, 'is not free (n1, n2: taken)'],
  [address, { obstacle: 'no keepalived' }, '(n1, n2: no keepalived)'],
])('%j is refused: %j', async (ip, check, cause) => {
  const { add, proposer } = setUp(check);
  await expect(add(ip)).rejects.toThrow(cause);
  expect(proposer.requests).toEqual([]);
});

test("add avoids the hosts' router ids and is idempotent", async () => {
  const { rig, add, proposer, problems } = setUp({ routerIds: Uint8Array.of(254) });
  await add();
  expect(await add()).toBe(`${address} on n1 (standby: n2)\n`);
  expect(proposer.requests).toHaveLength(1);
  expect(floatingGroups(rig.view)).toMatchObject([{ routerId: 253 }]);
  expect(problems()).toBe('');
});

test.each([
  ['n1', { error: 'it broke' }, /no node holds .*n1: it broke/],
  ['n2', held, /has 2 holders/],
  ['n1', { ...held, rival: 'aa:bb' }, /another machine \(aa:bb\)/],
  ['n1', { ...held, programError: 'exit code 3' }, /provider: exit code 3/],
  ['n2', { error: 'no VRRP' }, /only n1 can hold .*n2: no VRRP/],
])('add fails, and status has a problem, when %s reports %j', async (id, fields, cause) => {
  const { add, report, problems } = setUp();
  report(id, fields);
  await expect(add()).rejects.toThrow(cause);
  expect(problems()).toMatch(cause);
});

test('a single candidate is not called safe', async () => {
  const { rig, add, problems } = setUp();
  rig.nodeState('n2', NodeState.nodeDown);
  expect(await add()).toMatch(/Warning: only n1 .*n2: it is down/);
  expect(problems()).toContain('address-at-risk');
});

test.each([
  ['n1', { ...held, error: 'ip failed' }, /n1 holds .*, but ip failed/],
  ['n1', { ...held, fault: 'no proxy' }, /n1 holds .*, but no proxy/],
  ['n2', { fault: 'no proxy' }, /n2 cannot take over .*: no proxy/],
])('add and status warn when %s reports %j', async (id, fields, cause) => {
  const { add, report, problems } = setUp();
  report('n2', { fault: fields.fault ?? '' });
  report(id, fields);
  expect(await add()).toMatch(cause);
  expect(problems()).toMatch(cause);
});

const saw = (nodeId, answers) => ({ probes: [newPortProbe({ nodeId, port: 80, answers })] });

test.each([
  [false, true, /^address-failing: n1 holds .*TCP port 80.*firewall of n1/],
  [true, false, /^address-at-risk: n2 stands by .*TCP port 80.*firewall of n2/],
  [false, false, /^$/],
  [true, true, /^$/],
])('a route port answers on the holder: %s, on the standby: %s', async (first, second, text) => {
  const { rig, add, report, problems } = setUp();
  await add();
  report('n1', { ...held, ...saw('n2', second) });
  report('n2', saw('n1', first));
  expect(problems()).toMatch(text);
  rig.nodeState('n2', NodeState.nodeDown);
  expect(problems()).not.toContain('TCP');
});

test('a node without keepalived is a problem of its own', async () => {
  const { add, report, problems } = setUp();
  await add();
  report('n2', { source: '', error: 'keepalived is not installed' });
  expect(problems()).toMatch(/n2 cannot take over .*not installed; run "shoal cluster up /);
});

test('the holder learns that a standby is down', async () => {
  const { rig, add } = setUp();
  await add();
  const before = rig.view.node('n2');
  rig.nodeState('n2', NodeState.nodeDown);
  expect(isSameMember(before, rig.view.node('n2'))).toBe(false);
  expect(floatingGroups(rig.view)[0].members).toMatchObject([{ down: false }, { down: true }]);
});

test('a dead holder is no second holder, and stays a member', async () => {
  const { rig, add, report, problems } = setUp();
  await add();
  report('n2', { heldSinceMs: 100_000 });
  expect(problems()).toBe('');
  rig.nodeState('n1', NodeState.nodeDown);
  expect(floatingGroups(rig.view)[0].members).toMatchObject([{ holds: false }, { holds: true }]);
});

/** A cluster with a floating address, restored on the new node n9. */
async function restored() {
  const { rig, add, report } = setUp();
  await add();
  let sets = 0;
  const self = {
    nodeId: 'n9',
    raftId: 9,
    managerAddress: '',
    nodeAddress: '',
    availability: 0,
    incarnation: 2,
    wallMs: 1,
    newSetId: () => `restore-${(sets += 1)}`,
  };
  const apply = ({ data }) => ({ results: rig.fixture.applyBytes(data) });
  const store = { view: rig.view, state: rig.fixture.store.state, applied: {}, apply };
  takeOver({ store, cluster: rig.view.cluster() }, self);
  rig.nodeDescription('n9', rig.view.node('n2').status.description);
  report('n9');
  const members = () => floatingGroups(rig.view)[0].members.map(({ nodeId }) => nodeId);
  return { rig, add, members };
}

test('a rehearsal never takes the address, even when it is added again', async () => {
  const { rig, add, members } = await restored();
  markRehearsal(rig.fixture);
  await expect(add()).rejects.toThrow('belongs to the original of this rehearsal');
  expect(members()).not.toContain('n9');
});

test('after a restore, a new node is no member until the address is added again', async () => {
  const { add, members } = await restored();
  expect(members()).toEqual(['n1', 'n2']);
  await add();
  expect(members()).toEqual(['n1', 'n2', 'n9']);
});

const publishing = (mode) => ({
  db: { ports: [{ host_ip: address, published: '81', target: 80, mode }] },
});

test('a port on the address is accepted in ingress mode, and refused in host mode', async () => {
  const { rig, add } = setUp();
  await add();
  expect(await rig.plan(publishing('ingress'))).toMatchObject({ Errors: [], Warnings: [] });
  expect((await rig.plan(publishing('host'))).Errors[0].Message).toContain('in ingress mode');
});

test('the address of a host-mode port cannot be added', async () => {
  const { rig, add } = setUp();
  await rig.deploy(publishing('host'));
  await expect(add()).rejects.toThrow(/db has a port on .*in ingress mode/);
});
