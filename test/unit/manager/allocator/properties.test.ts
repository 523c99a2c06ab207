// Shows that no address or port is ever given out twice, that network, gateway and broadcast addresses stay free, and that
// all addresses of a subnet can be used.
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { asId } from '../../../../common/pure/ids.ts';
import { Allocator } from '../../../../manager/allocator/allocator.ts';
import { AllocationIndex } from '../../../../manager/allocator/allocation-index.ts';
import { inOrder } from '../../../../manager/allocator/unallocated-tasks.ts';
import { RestartDecider } from '../../../../manager/orchestrator/restart/restart.ts';
import { ReplicatedDecider } from '../../../../manager/orchestrator/replicated/replicated.ts';
import { createOp, deleteOp, take } from '../../../../manager/store/ops.ts';
import { isOver, isTerminal } from '../../../../manager/store/task-state.ts';
import {
  newNetwork,
  newNetworkAllocation,
  Table,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { newNetworkSpec, PortProtocol } from '../../../../proto/gen/specs.ts';
import { buildIndex } from '../../../../manager/store/decider.ts';
import { DeciderRig } from '../../../lib/deciders/decider-rig.ts';
import { parseServiceSpec } from '../../../lib/deciders/decider-words.ts';

function newRig(subnet: string): DeciderRig {
  const rig = new DeciderRig();
  const value = newNetwork({
    id: 'ingress',
    spec: newNetworkSpec({ name: 'ingress', ingress: true }),
    network: newNetworkAllocation({ subnet, gateway: '10.0.0.1', vni: 4096 }),
  });
  rig.fixture.change({ ops: [createOp({ kind: 'network', value })] });
  return rig;
}

function addService(rig: DeciderRig, id: string, options: Readonly<Record<string, string>>): void {
  rig.service(id, parseServiceSpec(new Map(Object.entries(options))));
}

function liveAddresses(rig: DeciderRig): string[] {
  return [...rig.view.tasks()]
    .filter((task) => !isOver(task))
    .flatMap((task) => task.addresses.map(({ address }) => address));
}

describe('addresses', () => {
  test('are each held by one task while tasks come and go, whatever the budget', async () => {
    const steps = fc.array(fc.record({ fail: fc.nat(), replicas: fc.nat({ max: 20 }) }), {
      maxLength: 15,
    });
    await fc.assert(
      fc.property(steps, fc.constantFrom(1, 1000), (histories, rows) => {
        const rig = newRig('10.0.0.0/28');
        addService(rig, 'web', { replicas: '5', ports: '8080:80' });
        for (const { fail, replicas } of histories) {
          rig.scale('web', replicas);
          rig.settle(new ReplicatedDecider(), 'service/web');
          rig.settle(new Allocator(), 'service/web', rows);
          const tasks = rig.tasks('web');
          const failing = tasks[fail % Math.max(1, tasks.length)];
          if (failing !== undefined && !isTerminal(failing)) rig.report(failing, TaskState.failed);
          rig.advance(60_000);
          rig.converge([new RestartDecider()]);
          rig.settle(new Allocator(), 'service/web', rows);
          const held = liveAddresses(rig);
          expect(new Set(held).size).toBe(held.length);
          const reserved = ['10.0.0.0/28', '10.0.0.1/28', '10.0.0.15/28'];
          expect(held.filter((address) => reserved.includes(address))).toEqual([]);
          expect(rig.view.claimCount('address/ingress')).toBe(held.length + 1);
        }
      }),
      { numRuns: 60 },
    );
  });

  test('all of a subnet are given out before there is none left', () => {
    const rig = newRig('10.0.0.0/26');
    addService(rig, 'web', { replicas: '70', ports: '8080:80' });
    rig.settle(new ReplicatedDecider(), 'service/web');
    rig.settle(new Allocator(), 'service/web');
    expect(liveAddresses(rig)).toHaveLength(64 - 3 - 1);
  });

  test('of a large subnet are found at once', () => {
    const rig = newRig('10.0.0.0/16');
    addService(rig, 'web', { replicas: '1500', ports: '8080:80' });
    rig.settle(new ReplicatedDecider(), 'service/web');
    rig.settle(new Allocator(), 'service/web');
    expect(new Set(liveAddresses(rig)).size).toBe(1500);
  });
});

describe('dynamic ports', () => {
  test('are each given to one service and kept across updates of it', () => {
    const rig = newRig('10.0.0.0/16');
    for (let index = 0; index < 20; index += 1) {
      addService(rig, `s${index}`, { replicas: '0', ports: '0:80,0:81/udp' });
      rig.settle(new Allocator(), `service/s${index}`);
    }
    const ports = rig.view.services().map((row) => row.endpoint?.ports[0]?.publishedPort);
    expect(new Set(ports).size).toBe(20);
    rig.scale('s7', 3);
    rig.settle(new Allocator(), 'service/s7');
    expect(rig.view.services().map((row) => row.endpoint?.ports[0]?.publishedPort)).toEqual(ports);
  });

  test('run out with an error', () => {
    const rig = newRig('10.0.0.0/16');
    for (let port = 30_000; port <= 32_767; port += 1) {
      rig.fixture.change({ claims: [take('port/tcp', String(port), 'somebody')] });
    }
    addService(rig, 'web', { replicas: '1', ports: '0:80' });
    rig.settle(new Allocator(), 'service/web');
    const error = rig.view.service(asId<'service'>('web'))?.endpoint?.error;
    expect(error).toBe('no port is left in the dynamic range 30000-32767 (tcp)');
  });
});

describe('the index', () => {
  test('follows the view as if it were rebuilt', () => {
    const rig = newRig('10.0.0.0/28');
    const followed = new AllocationIndex();
    buildIndex(followed, rig.view);
    const watcher = rig.fixture.store.watch(undefined, () => undefined);
    addService(rig, 'web', { replicas: '16', ports: '8080:80' });
    rig.settle(new ReplicatedDecider(), 'service/web');
    rig.settle(new Allocator(), 'service/web');
    for (const task of rig.tasks('web').slice(0, 3)) rig.report(task, TaskState.failed);
    addService(rig, 'other', { replicas: '1', ports: '8080:80' });
    rig.settle(new Allocator(), 'service/other');
    const taken = watcher.take();
    if (taken.kind === 'events') for (const event of taken.events) followed.follow(event);
    const fresh = AllocationIndex.of(rig.view);
    const waitingIn = (index: AllocationIndex): readonly string[] =>
      [...inOrder(index.waitingOf('web'), () => false)].map(({ id }) => id);
    expect(waitingIn(followed)).not.toEqual([]);
    expect(waitingIn(followed)).toEqual(waitingIn(fresh));
    expect([...followed.ended.releasable].toSorted()).toEqual(
      [...fresh.ended.releasable].toSorted(),
    );
    expect(followed.lastGiven('ingress')).toBe(fresh.lastGiven('ingress'));
    expect([...followed.refusedServices]).toEqual(['other']);
    expect([...fresh.refusedServices]).toEqual(['other']);
    followed.follow({ table: Table.networks, kind: 'delete', key: 'ingress' });
    expect(followed.lastGiven('ingress')).toBeUndefined();
  });

  test('knows a host port as long as some service names it', () => {
    const rig = newRig('10.0.0.0/28');
    const followed = new AllocationIndex();
    buildIndex(followed, rig.view);
    const watcher = rig.fixture.store.watch(undefined, () => undefined);
    const isKnown = (): boolean => {
      const taken = watcher.take();
      if (taken.kind === 'events') for (const event of taken.events) followed.follow(event);
      return followed.hostPorts.has(PortProtocol.tcp, 30_000);
    };
    addService(rig, 'one', { ports: 'host:30000:80' });
    addService(rig, 'two', { ports: 'host:30000:80,host:30001:81' });
    expect(isKnown()).toBe(true);
    rig.fixture.change({ ops: [deleteOp(Table.services, 'one')] });
    expect(isKnown()).toBe(true);
    rig.update('two', parseServiceSpec(new Map([['ports', 'host:30001:81']])));
    expect(isKnown()).toBe(false);
  });
});
