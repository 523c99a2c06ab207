// Shows that a node can try again after a join or restore fails together with its disk. The
// managers are in memory, and no roles are started.
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

import { NodeClock } from '../../../../common/platform/clock.ts';
import { NodeEntropy } from '../../../../common/platform/entropy.ts';
import type { Clock } from '../../../../common/ports/clock.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { DiskWatch } from '../../../../node/daemon/disk-watch.ts';
import { Node } from '../../../../node/daemon/node.ts';
import { requireWholeLog } from '../../../../node/daemon/recovery.ts';
import { planRestore } from '../../../../node/daemon/restoring.ts';
import { IdentityFile } from '../../../../node/identity/identity.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { Proxy } from '../../../../worker/proxy/proxy.ts';
import { FakeManagers } from '../../../lib/fakes/fake-cluster-net.ts';
import { FakeEngine } from '../../../lib/fakes/engine/fake-engine.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDatagrams } from '../../../lib/fakes/memory-datagrams.ts';
import { memoryHttpPlatform } from '../../../lib/fakes/memory-http-platform.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { MemoryNetwork } from '../../../lib/fakes/memory-net.ts';
import { freePort } from '../../../lib/sockets.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const paths = { node: '/root/node', raft: '/root/raft', worker: '/root/worker', proxy: '/proxy' };

async function newNode(
  disk: MemoryDisk,
  managers: FakeManagers,
  clock: Clock = new VirtualClock(),
): Promise<Node> {
  const random = seededRandom(1);
  const log = new KeptLog();
  await disk.makeDirectory('/root');
  const node = new Node({
    version: '0.0.0',
    hostname: 'n1',
    advertise: '',
    defaultAdvertise: '',
    defaultEncryption: 'auto',
    managersAt: [],
    interfaces: () => ({}),
    paths,
    disk,
    room: new DiskWatch({ disk, clock, log, path: '/root' }),
    engine: new FakeEngine({ clock, random, hostname: 'n1' }),
    commands: new FakeKernel(),
    publishedPorts: new Proxy({
      http: memoryHttpPlatform(),
      net: new MemoryNetwork({ clock }).host('n1'),
      datagrams: new MemoryDatagrams(),
      clock,
      random,
      log,
    }),
    serviceNames: { namesSink: () => ({ apply: () => Promise.resolve() }) },
    nets: managers,
    clock,
    random,
    entropy: { bytes: (length) => new Uint8Array(length).fill(7) },
    log,
    failed: (error) => {
      throw error;
    },
  });
  await node.open();
  return node;
}

test.each([
  [
    'before anything is written',
    [
      { operation: 'makeDirectory', nth: 1 },
      { operation: 'makeDirectory', nth: 1 },
    ],
  ],
  [
    'when it was taken in',
    [
      { operation: 'remove', pathPart: 'unfinished', nth: 1 },
      // Fail the second removal, because the first is of a file that does not exist yet.
      { operation: 'remove', pathPart: 'identity.json', nth: 2 },
    ],
  ],
] as const)('a join that fails %s, and cannot be cleaned up, is tried again', async (_, faults) => {
  const disk = new MemoryDisk({ random: seededRandom(1) });
  const managers = await FakeManagers.found(new VirtualClock());
  await using node = await newNode(disk, managers);
  const port = await freePort();
  const context = {
    actor: { kind: 'user', name: 'test' },
    traceId: 'trace',
    signal: new AbortController().signal,
  } as const;
  const join = (): Promise<void> =>
    node.join(context, {
      // The node also needs the next port, which on 127.0.0.1 any client might be using.
      listenAddress: `127.0.8.1:${String(port)}`,
      advertiseAddress: '',
      dataPathAddress: '',
      remoteAddresses: ['m1:2377'],
      token: managers.foundation.keys.workerJoinToken,
      availability: NodeAvailability.active,
    });
  for (const fault of faults) disk.failOn(fault);
  await expect(join()).rejects.toMatchObject({ code: 'storageFailed' });
  expect(node.facts()).toMatchObject({ swarmState: 'inactive', nodeId: '' });
  managers.spoil = () => Promise.reject(new ShoalError('unavailable', 'no'));
  await expect(join()).rejects.toMatchObject({ code: 'unavailable' });
  await expect(join()).rejects.toMatchObject({ code: 'unavailable' });
  // The managers know a node by its key, so they have made one entry.
  expect(new Set(managers.joined.map(({ publicKey }) => String(publicKey))).size).toBe(1);
  expect(node.facts().swarmState).toBe('inactive');
  expect(await disk.exists(paths.node)).toBe(false);
});

/** Reads the golden backup of format version 1. */
function goldenBackup(): Uint8Array {
  const cwd = new URL('../../../testdata/backup', import.meta.url);
  return execFileSync('age', ['-d', '-i', 'key.txt', 'format-1.age'], { cwd });
}

const restoreRequest = (port: number) => ({
  backup: goldenBackup(),
  listenAddress: `127.0.8.2:${port}`,
  advertiseAddress: '',
  dataPathAddress: '',
  availability: NodeAvailability.active,
});

test('a backup of format 1 restores with its objects', async () => {
  const parts = {
    random: seededRandom(1),
    entropy: new NodeEntropy(),
    clock: new NodeClock(),
    interfaces: () => ({}),
  };
  const { store } = await planRestore(parts, restoreRequest(2377), new AbortController().signal);
  const { view } = store;
  expect(view.services().map(({ current }) => current.spec.name)).toEqual(['web']);
  expect(view.tasksOfService(view.services()[0].id)).toHaveLength(1);
  const names = (table) => [...view.rows(table)].map(({ spec }) => String(spec.name)).toSorted();
  expect([Table.secrets, Table.configs, Table.networks].map(names)).toEqual([
    ['db'],
    ['site'],
    ['back', 'ingress'],
  ]);
});

test('a power cut at any step of a restore leaves an empty node or the whole swarm', async () => {
  const request = restoreRequest(await freePort());
  const context = { signal: new AbortController().signal };
  const states: string[] = [];
  // Each round cuts the power one write later. The last one reaches the roles, which this network keeps from starting.
  const nets = {
    open: () => {
      throw new ShoalError('cancelled', 'the roles start');
    },
  };
  for (let step = 1, isLast = false; !isLast; step += 1) {
    const disk = new MemoryDisk({ random: seededRandom(step) });
    const node = await newNode(disk, nets, new NodeClock());
    await disk.syncDirectory('/');
    disk.stopAt(disk.mutations + step);
    const restoring = node.restore(context, request).catch(String);
    isLast = (await Promise.race([restoring, disk.stopped])) !== undefined;
    const after = disk.crash();
    const { swarmState } = (await newNode(after, nets)).facts();
    states.push(swarmState);
    const identity = await new IdentityFile(after, paths.node).load();
    expect(await after.exists(paths.raft)).toBe(swarmState === 'pending');
    if (swarmState === 'pending')
      await requireWholeLog(identity, { disk: after, entropy: new NodeEntropy(), paths });
  }
  expect([...new Set(states), states.at(-1)]).toEqual(['inactive', 'pending', 'pending']);
});
