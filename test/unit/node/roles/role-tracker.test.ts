// Shows how a node follows the cluster's view of it: manager addresses, its role, its removal and a
// lost Raft log. The managers are in memory and use real keys.
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { renewCertificate } from '../../../../node/daemon/certificates/renew-request.ts';
import { RoleTracker } from '../../../../node/roles/role-tracker.ts';
import { IdentityFile } from '../../../../node/identity/identity.ts';
import type { Identity } from '../../../../node/roles/identity.ts';
import { PersistedIdentity } from '../../../../node/identity/persisted-identity.ts';
import { newSessionMessage } from '../../../../proto/gen/dispatcher.ts';
import type { SessionMessage } from '../../../../proto/gen/dispatcher.ts';
import { newNode, newNodeLifecycle } from '../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../proto/gen/specs.ts';
import { address, FakeManagers } from '../../../lib/fakes/fake-cluster-net.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const nodeId = asId<'node'>('m1');

let clock: VirtualClock;
let managers: FakeManagers;
let disk: MemoryDisk;
let kept: PersistedIdentity;
let membership: RoleTracker;
let group: TaskGroup;
/** The calls that the tracker made on the node's roles, in order. */
let done: string[];

beforeEach(async () => {
  clock = new VirtualClock();
  managers = await FakeManagers.found(clock);
  disk = new MemoryDisk({ random: seededRandom(1) });
  done = [];
  group = new TaskGroup();
});

afterEach(async () => {
  await group[Symbol.asyncDispose]();
});

/** Creates the manager node `m1`, which has a Raft log and the peer `m2`. */
async function node(fields: Partial<Identity> = {}): Promise<void> {
  const identity: Identity = {
    nodeId,
    clusterId: asId('c'),
    role: 'manager',
    raftId: 1,
    founderRaftId: 1,
    incarnation: 1,
    hasLog: true,
    certificatePem: '',
    privateKeyPem: '',
    trustRootPem: managers.foundation.trustRootPem,
    dataKey: new Uint8Array(32),
    advertiseAddress: '10.0.0.1:2477',
    listenAddress: '0.0.0.0:2477',
    managers: [
      { nodeId, address: 'm1:2377', raftId: 1 },
      { nodeId: asId('m2'), address: 'm2:2377', raftId: 2 },
    ],
    ...fields,
  };
  kept = new PersistedIdentity(new IdentityFile(disk, '/root/node'), identity, false);
  membership = new RoleTracker({
    identity: kept,
    net: managers.open(identity),
    disk,
    paths: { raft: '/root/raft' },
    clock,
    random: seededRandom(2),
    log: new KeptLog(),
    renew: renewCertificate,
    newDataKey: () => new Uint8Array(32).fill(9),
    startManager: () => done.push('start'),
    endManager: () => {
      done.push('end');
      return Promise.resolve();
    },
    reconnect: () => done.push('reconnect'),
    degraded: (reason) => done.push(reason),
  });
}

async function writeLog(): Promise<void> {
  await disk.makeDirectory('/root/raft/wal');
  await using file = await disk.open('/root/raft/wal/1.wal', 'create');
  await file.sync();
}

function said(role: NodeRole, fields: Partial<SessionMessage> = {}): SessionMessage {
  const lifecycle = newNodeLifecycle({ role });
  return newSessionMessage({ node: newNode({ lifecycle }), clusterIncarnation: 1, ...fields });
}

/**
 * Advances virtual time in small steps until `look` is true, so that real-time work such as key
 * generation can finish.
 */
async function until(look: () => boolean): Promise<void> {
  while (!look()) await clock.advance(1);
}

function follow(): void {
  group.spawn('membership', (signal) => membership.run(signal));
}

describe('the address book', () => {
  test('is kept as it was last heard, with the incarnation', async () => {
    await node({ role: 'worker', raftId: 0, founderRaftId: 0, hasLog: false });
    const book = [address('m1', 1), address('m3', 3)];
    membership.handleSession(said(NodeRole.worker, { managers: book, clusterIncarnation: 2 }));
    expect(kept.current).toMatchObject({
      incarnation: 2,
      managers: [
        { nodeId: 'm1', address: 'm1:2377', raftId: 1 },
        { nodeId: 'm3', address: 'm3:2377', raftId: 3 },
      ],
    });
  });

  test('never takes an incarnation back: the manager of this node may not have taken in all of its log', async () => {
    await node({ incarnation: 9 });
    membership.handleSession(said(NodeRole.manager, { managers: [address('m1', 1)] }));
    expect(kept.current).toMatchObject({ managers: [{ nodeId }], incarnation: 9 });
  });

  test('is not lost to a manager that names nobody', async () => {
    await node();
    membership.handleSession(said(NodeRole.manager, { managers: [], clusterIncarnation: 9 }));
    expect(kept.current.managers).toHaveLength(2);
  });
});

describe('the outcome of a renewal', () => {
  const demoted = { role: 'worker', raftId: 0, incarnation: 1, certificatePem: 'new' } as const;

  test('changes the role without another request', async () => {
    await node();
    membership.offer({ ...kept.current, ...demoted });
    follow();
    await until(() => done.includes('reconnect'));
    expect([kept.current.role, done, managers.renewed]).toEqual([
      'worker',
      ['end', 'reconnect'],
      [],
    ]);
  });

  test('is void once the node has another certificate', async () => {
    await node();
    membership.offer('expelled');
    await kept.change({ certificatePem: 'later' });
    follow();
    await clock.advance(1000);
    expect(done).toEqual([]);
    membership.offer('expelled');
    await until(() => done.length === 2);
    expect(done).toEqual(['end', expect.stringContaining('was removed from the swarm')]);
  });
});

describe('a role that the cluster gives', () => {
  test('makes a worker a manager: a new certificate first', async () => {
    await node({ role: 'worker', raftId: 0, founderRaftId: 0, hasLog: false });
    managers.role = NodeRole.manager;
    follow();
    membership.handleSession(said(NodeRole.manager));
    await until(() => done.includes('start'));
    expect(done).toEqual(['reconnect', 'start']);
    expect(kept.current).toMatchObject({ role: 'manager', raftId: 77, hasLog: false });
    expect(kept.current.dataKey).toEqual(new Uint8Array(32).fill(9));
    expect(kept.current.certificatePem).toContain('BEGIN CERTIFICATE');
    expect(managers.renewed).toMatchObject([{ address: '10.0.0.1', port: 2477, logLost: false }]);
  });

  test.each([
    ['the log of before cannot be removed', { operation: 'remove', pathPart: 'raft' }],
    ['the identity cannot be written', { operation: 'write', pathPart: 'identity' }],
  ] as const)('is taken once the disk is well again, where %s', async (_, fault) => {
    await node();
    await kept.save();
    await writeLog();
    managers.role = NodeRole.manager;
    follow();
    disk.failOn({ ...fault, nth: 1 });
    membership.removed(0);
    await until(() => done.includes('start'));
    expect(done).toEqual(['end', 'end', 'reconnect', 'start']);
    const file = new IdentityFile(disk, '/root/node');
    expect(await file.load()).toMatchObject({ role: 'manager', raftId: 77 });
  });

  test('makes a manager a worker: its log goes', async () => {
    await node();
    await writeLog();
    follow();
    membership.handleSession(said(NodeRole.worker));
    await until(() => done.includes('reconnect'));
    expect(done).toEqual(['end', 'reconnect']);
    expect(kept.current).toMatchObject({ role: 'worker', raftId: 0, hasLog: false });
    expect(await disk.exists('/root/raft')).toBe(false);
    expect(managers.dialed).toEqual(['m2:2377']);
  });

  test('is asked for again and again while no manager answers', async () => {
    await node();
    managers.failures.set('m2:2377', new ShoalError('unavailable', 'no'));
    follow();
    membership.handleSession(said(NodeRole.worker));
    await until(() => managers.dialed.length > 0);
    managers.failures.clear();
    await until(() => done.includes('reconnect'));
    expect(kept.current.role).toBe('worker');
  });

  test('and takes back before the node has it is asked for no more', async () => {
    await node({ role: 'worker', raftId: 0, founderRaftId: 0, hasLog: false });
    managers.failures.set('m2:2377', new ShoalError('unavailable', 'no'));
    follow();
    membership.handleSession(said(NodeRole.manager));
    await until(() => managers.dialed.length > 0);
    membership.handleSession(said(NodeRole.worker));
    managers.failures.clear();
    await clock.advance(60_000);
    const asked = managers.dialed.length;
    await clock.advance(600_000);
    expect([asked, managers.dialed.length]).toEqual([1, 1]);
    expect(done).toEqual([]);
    // A later role change works normally.
    managers.role = NodeRole.manager;
    membership.handleSession(said(NodeRole.manager));
    await until(() => done.includes('start'));
    expect(kept.current.role).toBe('manager');
  });
});

describe('a node that a manager does not know', () => {
  const worker = { role: 'worker', raftId: 0, founderRaftId: 0, hasLog: false } as const;

  test('says that it was removed when the cluster has it no more', async () => {
    await node(worker);
    managers.failures.set('m2:2377', new ShoalError('notFound', 'the node was removed'));
    follow();
    membership.requestVerification();
    await until(() => done.length > 1);
    expect(done).toEqual(['end', expect.stringContaining('was removed from the swarm')]);
  });

  test('goes on when it was only that manager, or when nobody answers', async () => {
    await node(worker);
    follow();
    membership.requestVerification();
    await until(() => managers.renewed.length > 0);
    managers.failures.set('m2:2377', new ShoalError('unavailable', 'no'));
    membership.requestVerification();
    await until(() => managers.dialed.length > 1);
    await clock.advance(1000);
    expect(done).toEqual([]);
  });
});

describe('a manager that was removed from the group', () => {
  test('waits for its role to follow, and is a worker then', async () => {
    await node();
    managers.role = NodeRole.manager;
    managers.raftId = 1;
    follow();
    membership.removed(0);
    await until(() => managers.renewed.length > 0);
    managers.role = NodeRole.worker;
    await until(() => done.includes('reconnect'));
    expect(kept.current.role).toBe('worker');
    expect(done[0]).toBe('end');
  });

  test('and is in it again under another number hears that from the session of its worker', async () => {
    await node();
    await writeLog();
    managers.role = NodeRole.manager;
    follow();
    const lifecycle = newNodeLifecycle({ role: NodeRole.manager, raftId: 77 });
    const message = said(NodeRole.manager, { node: newNode({ lifecycle }) });
    membership.handleSession(message);
    await until(() => done.includes('start'));
    expect(done).toEqual(['end', 'end', 'reconnect', 'start']);
    expect(kept.current).toMatchObject({ role: 'manager', raftId: 77 });
    membership.handleSession(message);
    await clock.advance(60_000);
    expect(done).toHaveLength(4);
  });

  test('and hears of its other number while no manager answers asks, ever more slowly, until one does', async () => {
    await node();
    managers.role = NodeRole.manager;
    managers.failures.set('m2:2377', new ShoalError('lostQuorum', 'nobody leads'));
    follow();
    const lifecycle = newNodeLifecycle({ role: NodeRole.manager, raftId: 77 });
    membership.handleSession(said(NodeRole.manager, { node: newNode({ lifecycle }) }));
    const beganMs = clock.nowMs();
    await until(() => managers.dialed.length === 8);
    expect(clock.nowMs() - beganMs).toBeGreaterThan(5000);
    managers.failures.clear();
    await until(() => done.includes('start'));
    expect(kept.current).toMatchObject({ role: 'manager', raftId: 77 });
  });

  test('is told nothing by managers that do not answer, however long', async () => {
    await node();
    managers.failures.set('m2:2377', new ShoalError('lostQuorum', 'nobody leads'));
    follow();
    membership.removed(0);
    while (managers.dialed.length < 20) await clock.advance(100);
    expect(done).toEqual(['end']);
    managers.failures.clear();
    // The next leader first removes the node from the Raft group.
    managers.role = NodeRole.manager;
    managers.raftId = 1;
    await until(() => managers.renewed.length > 0);
    await clock.advance(1000);
    managers.role = NodeRole.worker;
    await until(() => done.includes('reconnect'));
    expect(kept.current.role).toBe('worker');
  });

  test('and from the cluster says so, and asks no more', async () => {
    await node();
    managers.failures.set('m2:2377', new ShoalError('notFound', 'the node was removed'));
    follow();
    membership.removed(0);
    await until(() => done.length > 2);
    expect(done.at(-1)).toBe(
      'this node was removed from the swarm: leave it with --force, then join again',
    );
    await clock.advance(60_000);
    expect(managers.dialed).toHaveLength(1);
  });
});

describe('a manager that hears of a recovery without it', () => {
  const leftBehind =
    'the swarm was recovered without this manager, which serves no more: leave it with --force, then join again';

  async function expectOut(): Promise<void> {
    expect(membership.role.kind).not.toBe('expelled');
    await until(() => done.includes(leftBehind));
    // An expelled node starts no manager, even if the daemon was about to start one.
    expect(membership.role.kind).toBe('expelled');
    await clock.advance(600_000);
    expect(done).toEqual(['end', leftBehind]);
    expect(kept.current).toMatchObject({ role: 'manager', raftId: 1, incarnation: 1 });
    // Only an operator may discard what this manager committed with the others meanwhile.
    expect(await disk.exists('/root/raft/wal/1.wal')).toBe(true);
  }

  test('from consensus ends, says what to do, and keeps its log', async () => {
    await node();
    await writeLog();
    follow();
    membership.removed(2);
    await expectOut();
    expect(managers.dialed).toEqual([]);
  });

  test('from a session of its worker does the same, whatever role it is given there', async () => {
    await node();
    await writeLog();
    follow();
    membership.handleSession(
      said(NodeRole.worker, { managers: [address('m2', 2)], clusterIncarnation: 2 }),
    );
    await expectOut();
    expect(kept.current.managers).toHaveLength(2);
  });

  test('from whoever signs its certificate does the same', async () => {
    await node();
    await writeLog();
    managers.spoil = (response) => ({ ...response, incarnation: 2 });
    follow();
    membership.removed(0);
    await until(() => managers.renewed.length > 0);
    await until(() => done.includes(leftBehind));
    expect(kept.current).toMatchObject({ role: 'manager', incarnation: 1 });
    expect(await disk.exists('/root/raft/wal/1.wal')).toBe(true);
  });
});

describe('a log', () => {
  test('that is there is used', async () => {
    await node();
    await writeLog();
    await membership.rejoinIfLogLost(group.signal);
    expect(managers.dialed).toEqual([]);
  });

  test('that was never begun is begun', async () => {
    await node({ hasLog: false });
    await membership.rejoinIfLogLost(group.signal);
    expect(managers.dialed).toEqual([]);
  });

  test('that is gone is not begun again: the node comes back under another number', async () => {
    await node();
    managers.role = NodeRole.manager;
    await membership.rejoinIfLogLost(group.signal);
    expect(managers.renewed).toMatchObject([{ logLost: true }]);
    expect(kept.current).toMatchObject({ raftId: 77, hasLog: false, nodeId });
  });

  test('that is gone is replaced although the first write of the new Raft id fails', async () => {
    await node();
    managers.role = NodeRole.manager;
    await kept.save();
    disk.failOn({ operation: 'write', pathPart: 'identity', nth: 1 });
    let outcome;
    const note = (value) => (outcome = value);
    void membership.rejoinIfLogLost(group.signal).then(note, note);
    await until(() => outcome !== undefined);
    expect(outcome).toBe(true);
    expect(await new IdentityFile(disk, '/root/node').load()).toMatchObject({ raftId: 77 });
  });

  test('that is gone with the only manager is an error that says what to do', async () => {
    await node({ managers: [{ nodeId, address: 'm1:2377', raftId: 1 }] });
    await expect(membership.rejoinIfLogLost(group.signal)).rejects.toMatchObject({
      code: 'corrupt',
      message: expect.stringContaining('restore /root/raft from a backup') as string,
    });
  });
});
