// Shows how networks are created, used by services and removed, with the control API and the allocator over one store.
import { beforeEach, describe, expect, test } from 'vitest';

import { predefinedNetworkIds } from '../../../../common/pure/net/network-kinds.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { addressCapacity } from '../../../../manager/allocator/address-source.ts';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import {
  createNetworkChange,
  removeNetworkChange,
} from '../../../../manager/controlapi/networks/network.ts';
import { assignmentOf } from '../../../../manager/agents/dispatcher/assignment.ts';
import { ReaperDecider } from '../../../../manager/orchestrator/reaper/reaper.ts';
import type { Decider } from '../../../../manager/store/decider.ts';
import { evaluateSet } from '../../../../manager/store/evaluate.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { newestLevel } from '../../../../manager/store/levels.ts';
import { encodeChangeSet, newChangeSet } from '../../../../proto/gen/changeset.ts';
import {
  newAttachment,
  newCluster,
  newClusterLifecycle,
  newNodeDescription,
  newNodeStatus,
  newTaskDesired,
  newTaskPlacement,
  newTaskStatus,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import {
  newAttachmentSpec,
  newEndpointSpec,
  newNetworkAttachmentConfig,
  newNetworkSpec,
  newPortConfig,
  type NetworkSpec,
} from '../../../../proto/gen/specs.ts';
import { admit } from '../../../lib/manager/admission.ts';
import { context, ControlRig, spec } from '../../../lib/manager/control-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';

let rig: ControlRig;

const view = () => rig.proposer.view;
const published = { endpoint: newEndpointSpec({ ports: [newPortConfig({ targetPort: 80 })] }) };

function found(addressPools: readonly string[] = []) {
  rig = new ControlRig();
  rig.ids = Array.from({ length: 20 }, (_, index) => `id${String(index)}`);
  const lifecycle = newClusterLifecycle({ level: newestLevel, addressPools });
  const value = newCluster({ id: 'cluster', lifecycle });
  rig.proposer.fixture.change({ ops: [createOp({ kind: 'cluster', value })] });
}

beforeEach(() => {
  found();
});

function addNode(id: string, address: string, ...routes: readonly string[]) {
  const hostNetworks = routes.map((subnet) => ({ subnet, description: `route ${subnet}` }));
  const description = newNodeDescription({ hostname: `host-${id}`, hostNetworks });
  rig.proposer.fixture.node(id, { status: newNodeStatus({ address, description }) });
}

function networkSpec(name: string, fields: Partial<NetworkSpec> = {}) {
  return newNetworkSpec({ name, driver: 'overlay', ...fields });
}

function create(name: string, fields: Partial<NetworkSpec> = {}) {
  return rig.api.createNetwork(context, networkSpec(name, fields));
}

async function subnetOfNew(name: string) {
  return (await rig.api.getNetwork(context, await create(name))).allocation?.subnet;
}

function on(...targets: readonly string[]) {
  const base = spec('web');
  const networks = targets.map((target) => newNetworkAttachmentConfig({ target }));
  return { ...base, task: base.task && { ...base.task, networks } };
}

/** Runs the allocator, or another decider, until it has nothing left to do. */
function allocate(decider: Decider = new Allocator()) {
  for (let round = 0; round < 3; round += 1) {
    for (const key of [...decider.allKeys(view())].flat()) {
      const { sets } = decider.decide(
        view(),
        key,
        { nowMs: 1, clusterMs: 1 },
        { spend: () => true },
      );
      for (const set of sets) {
        expect(encodeChangeSet(newChangeSet(set)).length).toBeLessThan(limits.setBytes);
        rig.proposer.fixture.change(set);
      }
    }
  }
}

/** A running task of the service, with its addresses. */
function addTask(id: string, serviceId: string) {
  rig.proposer.fixture.task(id, {
    serviceId,
    slot: 1,
    desired: newTaskDesired({ state: TaskState.running }),
    placement: newTaskPlacement({ nodeId: 'n1', placedAtMs: 1 }),
  });
  allocate();
  const task = view().task(asId<'task'>(id));
  if (task === undefined) throw new Error('no task');
  return task;
}

function endTask(id: string) {
  const value = newTaskStatus({ state: TaskState.shutdown });
  const desired = newTaskDesired({ state: TaskState.shutdown });
  rig.proposer.fixture.change({
    ops: [
      putValue(id, { kind: 'taskDesired', value: desired }),
      putValue(id, { kind: 'taskStatus', value }),
    ],
  });
  allocate();
}

function isRefused(change: Omit<Parameters<typeof evaluateSet>[1], 'minLevel'>) {
  const at = { revision: view().revision + 1, clusterMs: 1 };
  return evaluateSet(view(), { ...change, minLevel: 1 }, at).kind === 'refused';
}

describe('a new network', () => {
  test('gets a subnet high in the default pool that shadows no node, a /8 route aside', async () => {
    addNode('n1', '10.219.2.9', '10.0.0.0/8', '10.219.0.0/23');
    expect(await subnetOfNew('a')).toBe('10.219.3.0/24');
    expect(await subnetOfNew('b')).toBe('10.219.4.0/24');
  });

  test('gets a /19 if it is the ingress network, and the next network comes after that', async () => {
    await create('entry', { ingress: true });
    expect(view().networks()[0]?.allocation?.subnet).toBe('10.219.0.0/19');
    // 1,000 routes with 4,000 tasks need 5,000 addresses.
    expect(view().networks().map(addressCapacity)).toEqual([8189]);
    expect(await subnetOfNew('a')).toBe('10.219.32.0/24');
  });

  test('gets a subnet of its own among many that are created at once', async () => {
    const names = Array.from({ length: 20 }, (_, index) => `n${String(index)}`);
    expect(new Set(await Promise.all(names.map(subnetOfNew))).size).toBe(20);
  });

  test("is refused when the user's pool is used up", async () => {
    found(['10.0.0.0/23']);
    addNode('n1', '192.168.0.1', '10.0.0.2/32');
    expect(await subnetOfNew('a')).toBe('10.0.1.0/24');
    await expect(create('b')).rejects.toThrow('no free subnet is left in the address pools');
  });

  test.each<[Partial<NetworkSpec>, string, string]>([
    [{ name: 'A' }, 'nameConflict', 'network name is taken'],
    [{ name: 'Host' }, 'permissionDenied', 'predefined Host network'],
    [{ subnet: '10.5.0.128/25' }, 'invalidSpec', 'overlaps with 10.5.0.0/24 of network a'],
    [{ subnet: '10.218.1.0/24' }, 'invalidSpec', "10.218.0.0/20 of the nodes' tunnel addresses"],
    [{ subnet: '10.0.1.0/24' }, 'invalidSpec', 'shadow route 10.0.0.0/16 on node host-n1'],
    [{ subnet: '10.6.0.1/24' }, 'invalidArgument', 'it should be 10.6.0.0/24'],
    [{ subnet: '10.6.0.0/31' }, 'invalidArgument', 'too small'],
    [{ subnet: '127.1.0.0/24' }, 'invalidArgument', 'reserved range 127.0.0.0/8'],
    [
      { subnet: '10.6.0.0/24', gateway: '10.7.0.1' },
      'invalidArgument',
      "doesn't contain this address",
    ],
    [
      { subnet: '10.6.0.0/24', ipRange: '10.7.0.0/25' },
      'invalidArgument',
      "doesn't contain ip-range",
    ],
    [{ labels: new Map([['a', 'x'.repeat(4096)]]) }, 'invalidSpec', 'at most 4096'],
    [{ subnet: 'fd00::/64' }, 'notImplemented', 'IPv6'],
    [{ ipv6Enabled: true }, 'notImplemented', 'IPv6'],
    [{ driverOptions: new Map([['Encrypted', '']]) }, 'invalidSpec', 'use "encrypted"'],
    [
      { driverOptions: new Map([['encrypted', '']]), ingress: true },
      'notImplemented',
      'encrypted ingress',
    ],
  ])('with %o is refused and leaves nothing', async (fields, code, text) => {
    addNode('n1', '10.0.0.11', '10.0.0.0/16');
    allocate();
    await create('a', { subnet: '10.5.0.0/24' });
    const { revision } = view();
    await expect(create('b', fields)).rejects.toMatchObject({
      code,
      message: expect.stringContaining(text) as unknown,
    });
    expect(view().revision).toBe(revision);
  });

  test('does not take effect when an overlapping network or the tunnel pool came first', async () => {
    addNode('n1', '192.168.0.1');
    const late = (subnet: string) =>
      createNetworkChange(view(), asId<'network'>('late'), networkSpec('late', { subnet }));
    const beforeNetwork = late('10.5.0.0/16');
    await create('a', { subnet: '10.5.0.0/24' });
    expect(isRefused(beforeNetwork)).toBe(true);
    const beforePool = late('10.218.0.0/24');
    expect(isRefused(beforePool)).toBe(false);
    allocate();
    expect(isRefused(beforePool)).toBe(true);
  });

  test('gives out the addresses of its IP range only; then a task has the error', async () => {
    await create('a', { subnet: '10.5.0.0/24', ipRange: '10.5.0.64/31' });
    const id = await rig.create(on('a'));
    expect(addTask('t1', id).addresses).toMatchObject([{ address: '10.5.0.65/24' }]);
    expect(addTask('t2', id).networkError).toContain('no address is left in network a');
  });
});

describe('a service', () => {
  test('is stored with network ids, and its task is assigned overlays and node-local networks', async () => {
    const local = await create('lan', { driver: 'macvlan' });
    const overlay = await create('a', { internal: true });
    const id = await rig.create(on('lan', 'bridge', 'a'));
    expect((await rig.api.getService(context, id)).spec).toEqual(
      on(local, predefinedNetworkIds.bridge, overlay),
    );
    expect(assignmentOf(view(), addTask('t1', id))).toMatchObject({
      addresses: [{ networkId: overlay }],
      networks: [
        { id: overlay, subnet: '10.219.0.0/24', gateway: '10.219.0.1', internal: true },
        { name: 'lan', localDriver: 'macvlan', predefined: false },
        { name: 'bridge', localDriver: 'bridge', predefined: true },
      ],
    });
  });

  test.each([new Allocator(), new ReaperDecider()])(
    'with many networks and tasks gets its addresses, and the $name releases them, in sets that fit',
    async (decider) => {
      const { fixture } = rig.proposer;
      const names = Array.from({ length: 50 }, (_, index) => String(index).padStart(25, 'n'));
      rig.ids = [...names, 'web'];
      for (const name of names) await create(name);
      const serviceId = await rig.create(on(...names));
      const ids = Array.from({ length: 100 }, (_, index) => String(index).padStart(25, 't'));
      const desired = newTaskDesired({ state: TaskState.running });
      for (const [at, id] of ids.entries()) fixture.task(id, { serviceId, slot: at + 1, desired });
      allocate();
      expect(view().claimCount(`address/${names[0]}`)).toBe(101);
      const value = newTaskDesired({ state: TaskState.remove });
      fixture.change({ ops: ids.map((id) => putValue(id, { kind: 'taskDesired', value })) });
      allocate(decider);
      expect(view().claimCount(`address/${names[0]}`)).toBe(1);
    },
  );

  test.each([
    [on('a', 'A'), 'more than once'],
    [on(...Array.from({ length: 101 }, () => 'a')), 'at most 100 networks'],
    [on('host', 'a'), 'cannot be attached to other networks'],
    [{ ...on('host'), ...published }, 'cannot publish ports in ingress mode'],
  ])(
    'with too many networks, or some that exclude each other, is refused (%#)',
    async (wanted, text) => {
      await create('a');
      await expect(rig.create(wanted)).rejects.toThrow(text);
    },
  );
});

describe('removing a network', () => {
  test('is refused while a task that an update has not replaced holds an address', async () => {
    const network = await create('a');
    const id = await rig.create(on('a'));
    addTask('t1', id);
    const { meta } = await rig.api.getService(context, id);
    await rig.api.updateService(context, id, meta.version, on());
    allocate();
    expect(view().claimCount(`address/${network}`)).toBe(1);
    await expect(rig.api.removeNetwork(context, 'a')).rejects.toMatchObject({
      fields: { userKind: 'task', userId: 't1' },
    });
    endTask('t1');
    await rig.api.removeNetwork(context, 'a');
  });

  test('is refused while a container is attached', async () => {
    const networkId = await create('a', { attachable: true });
    const attached = newAttachmentSpec({ nodeId: 'n1', networkId, containerName: 'tool' });
    const value = newAttachment({ id: 'at1', spec: attached });
    rig.proposer.fixture.change({ ops: [createOp({ kind: 'attachment', value })] });
    await expect(rig.api.removeNetwork(context, 'a')).rejects.toMatchObject({
      fields: { userKind: 'container', userId: 'tool' },
    });
  });

  test('succeeds right after its service; the subnet is not reused while the task is there', async () => {
    const network = await create('a');
    const id = await rig.create(on('a'));
    addTask('t1', id);
    await rig.api.removeService(context, id);
    await rig.api.removeNetwork(context, 'a');
    expect(view().claimsOf(network)).toEqual([]);
    expect(await subnetOfNew('a')).toBe('10.219.1.0/24');
    endTask('t1');
    expect(view().claimCount(`address/${network}`)).toBe(0);
  });

  test.each([
    ['a', on('a'), 'create'],
    ['a', on('a'), 'update'],
    ['ingress', { ...on(), ...published }, 'create'],
    ['ingress', { ...on(), ...published }, 'update'],
  ])('%s and a service that joins it exclude each other (%#)', async (name, wanted, verb) => {
    for (const isRemovalFirst of [true, false]) {
      found();
      await create(name, { ingress: name === 'ingress' });
      if (verb === 'update') await rig.create(on());
      const version = view().services()[0]?.current.version ?? 0;
      const join =
        verb === 'create'
          ? admit(view(), { kind: 'create', id: 'new', spec: wanted })
          : admit(view(), { kind: 'update', ref: 'web', version, spec: wanted });
      const remove = removeNetworkChange(view(), name);
      rig.proposer.fixture.change(isRemovalFirst ? remove : join);
      expect(isRefused(isRemovalFirst ? join : remove)).toBe(true);
    }
  });
});

describe('tunnel addresses', () => {
  const addresses = () =>
    view()
      .nodes()
      .map(({ tunnel }) => tunnel?.address);

  test.each([
    [[], [], '10.218.0.1/20'],
    [[], ['10.218.0.0/24'], '10.218.16.1/20'],
    [[], ['10.0.0.0/9', '10.128.0.0/9'], '198.18.0.1/20'],
    [['172.30.0.0/16'], [], '172.30.240.1/20'],
    [['10.218.0.0/19'], [], '10.218.32.1/20'],
  ])('with pools %j and routes %j begin at %s', (pools, routes, expected) => {
    found(pools);
    addNode('n1', '192.168.0.1', ...routes);
    allocate();
    expect(addresses()).toEqual([expected]);
  });

  test('are released with the node, and its gap is not filled at once', async () => {
    for (const id of ['n1', 'n2']) addNode(id, '');
    allocate();
    await rig.api.removeNode(context, 'n1', true);
    addNode('n3', '');
    allocate();
    expect(addresses()).toEqual(['10.218.0.2/20', '10.218.0.3/20']);
    expect(view().claimCount('tunnel')).toBe(2);
  });
});
