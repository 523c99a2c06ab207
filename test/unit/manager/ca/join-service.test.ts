// Tests node joins and certificate renewals over an in-process store and a recording signer: which
// node and role a key gets, and every reason for refusal.
import { beforeEach, describe, expect, test } from 'vitest';
import { floorLevel } from '../../../../common/pure/cluster/feature-levels.ts';
import type { PeerIdentity } from '../../../../common/ports/identity.ts';
import { isShoalError, ShoalError } from '../../../../common/pure/errors.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { asId } from '../../../../common/pure/ids.ts';
import { JoinService } from '../../../../manager/ca/join-service.ts';
import type { CertificateTemplate, NodeSigner } from '../../../../manager/ca/port.ts';
import { planRole, renumber } from '../../../../manager/membership/roles.ts';
import type { SetOutcome } from '../../../../manager/proposer/port.ts';
import { createOp, deleteOp, homeOf, putOp } from '../../../../manager/store/ops.ts';
import { raftIdSpace, removedRaftIds } from '../../../../manager/store/raft-ids.ts';
import { newClaim } from '../../../../proto/gen/changeset.ts';
import {
  newJoinRequest,
  newMoveRequest,
  newRenewRequest,
  type JoinRequest,
  type JoinResponse,
  type RenewRequest,
} from '../../../../proto/gen/managers.ts';
import {
  newAuthority,
  newAuthorityKeys,
  newCluster,
  newClusterLifecycle,
  newNodeDescription,
  newNodeLifecycle,
  Table,
} from '../../../../proto/gen/objects.ts';
import { newNodeSpec, NodeAvailability, NodeRole } from '../../../../proto/gen/specs.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { nodeId, StoreProposer } from '../../../lib/manager/store-proposer.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { markRehearsal } from '../../../lib/manager/rehearsal.ts';
import { FailedJoinDecider } from '../../../../manager/ca/failed-joins.ts';
import { emptyConfState } from '../../../../manager/raft/snapshot.ts';

const digest = 'd'.repeat(50);
const workerToken = `SWMTKN-1-${digest}-${'w'.repeat(25)}`;
const managerToken = `SWMTKN-1-${digest}-${'m'.repeat(25)}`;
const { signal } = new AbortController();
/** The DER prefix of a P-256 SubjectPublicKeyInfo, which precedes the key's curve point. */
const keyHead = '3059301306072a8648ce3d020106082a8648ce3d03010703420004';

function keyOf(fill: number): Uint8Array {
  return Uint8Array.from(Buffer.concat([Buffer.from(keyHead, 'hex'), Buffer.alloc(64, fill)]));
}

/**
 * A fake signer: its digest differs for different bytes, and its certificates record what it was
 * asked to sign.
 */
class WritingSigner implements NodeSigner {
  readonly signed: { readonly template: CertificateTemplate; readonly key: Uint8Array }[] = [];

  nextRoot(): Promise<never> {
    return Promise.reject(new Error('a join makes no root'));
  }

  sign(template: CertificateTemplate, key: Uint8Array): Promise<Uint8Array> {
    this.signed.push({ template, key });
    return Promise.resolve(new TextEncoder().encode(template.subject.commonName));
  }

  isPublicKey(spki: Uint8Array): Promise<boolean> {
    return Promise.resolve(spki.at(-1) !== 0);
  }

  sha256(bytes: Uint8Array): Uint8Array {
    return bytes.slice(-32);
  }

  verifyProof(): never {
    throw new Error('a join needs no proof');
  }
}

let proposer: StoreProposer;
let signer: WritingSigner;
let joining: JoinService;
let raftIds: number[];
let clock: VirtualClock;
/** The addresses that managers announced, recorded before they are written to the store. */
let noted: string[];

beforeEach(() => {
  proposer = new StoreProposer();
  signer = new WritingSigner();
  raftIds = [];
  noted = [];
  clock = new VirtualClock();
  let nodes = 0;
  let drawn = 100;
  joining = new JoinService({
    proposer,
    signer,
    clock,
    entropy: { bytes: (length) => new Uint8Array(length) },
    newSetId: proposer.newSetId,
    newNodeId: () => nodeId(`node-${(nodes += 1)}`),
    newRaftId: () => raftIds.shift() ?? (drawn += 1),
    renumber: (row, fresh) => renumber(row, proposer.view.clusterId(), fresh),
    managers: () => [],
    moved: (id, address) => {
      noted.push(`${id} ${address}`);
    },
  });
  proposer.fixture.change({ ops: [clusterOp(), authorityOp(workerToken, managerToken)] });
});

function clusterOp(): ReturnType<typeof createOp> {
  const lifecycle = newClusterLifecycle({ trustRootPem: 'root', founderRaftId: 7, incarnation: 3 });
  return createOp({ kind: 'cluster', value: newCluster({ id: 'c', lifecycle }) });
}

function authorityOp(
  workerJoinToken: string,
  managerJoinToken: string,
): ReturnType<typeof createOp> {
  const keys = newAuthorityKeys({ workerJoinToken, managerJoinToken });
  return createOp({ kind: 'authority', value: newAuthority({ id: 'c', keys }) });
}

function peer(fields: Partial<PeerIdentity> = {}): PeerIdentity {
  return {
    nodeId: nodeId(''),
    clusterId: asId<'cluster'>(''),
    role: 'anyone',
    host: '10.0.0.9',
    ...fields,
  };
}

function join(fields: Partial<JoinRequest> = {}, from = peer()): Promise<JoinResponse> {
  const request = newJoinRequest({
    token: workerToken,
    publicKey: keyOf(1),
    levelMax: floorLevel,
    ...fields,
  });
  return joining.join(request, from, signal);
}

function renew(id: string, fields: Partial<RenewRequest> = {}): Promise<JoinResponse> {
  const request = newRenewRequest({ publicKey: keyOf(2), ...fields });
  return joining.renew(request, peer({ nodeId: nodeId(id) }), signal);
}

/** The code with which a call fails, and the field that it names. */
async function failure(call: Promise<unknown>): Promise<unknown> {
  try {
    await call;
    return 'none';
  } catch (error) {
    if (!isShoalError(error)) throw error;
    const { field } = error.fields;
    return field === undefined ? error.code : `${error.code} ${String(field)}`;
  }
}

function lifecycleOf(id: string): ReturnType<typeof newNodeLifecycle> | undefined {
  return proposer.view.node(nodeId(id))?.lifecycle;
}

const dropped = (reason: 'notLeader' | 'tooBusy' | 'diskFull' | 'stopping'): SetOutcome => ({
  kind: 'dropped',
  reason,
});
const moved: SetOutcome = { kind: 'refused', refusal: { kind: 'missing', table: 0, key: '' } };

test('a rehearsal admits no node with an address of the original', async () => {
  markRehearsal(proposer.fixture, { originalAddresses: ['10.0.0.5'] });
  await expect(join({ address: '10.0.0.5' })).rejects.toThrow('a rehearsal cannot use it');
  const { nodeId: id } = await join();
  await expect(renew(id, { address: '10.0.0.5', port: 2377 })).rejects.toThrow('a rehearsal');
});

describe('the token', () => {
  test('of a worker makes a worker, whatever else is asked for', async () => {
    const joined = await join({ port: 2377, availability: NodeAvailability.drain });
    expect(joined).toMatchObject({ nodeId: 'node-1', role: NodeRole.worker, raftId: 0 });
    expect(joined).toMatchObject({ trustRootPem: 'root', founderRaftId: 7, incarnation: 3 });
    const row = proposer.view.node(nodeId('node-1'));
    expect(row?.spec.availability).toBe(NodeAvailability.drain);
    expect(row?.status.address).toBe('10.0.0.9');
    expect(row?.lifecycle).toEqual(newNodeLifecycle({ role: NodeRole.worker }));
    expect(signer.signed[0]?.template).toMatchObject({
      subject: { commonName: 'node-1', organizationalUnit: 'swarm-worker', organization: 'c' },
      dnsNames: ['swarm-worker', 'node-1'],
    });
  });

  test('of a manager makes a manager with a raft id that is claimed for it', async () => {
    const joined = await join({ token: managerToken, address: '10.0.0.5', port: 4000 });
    expect(joined).toMatchObject({ role: NodeRole.manager, raftId: 101, address: '10.0.0.5' });
    expect(lifecycleOf('node-1')).toEqual(
      newNodeLifecycle({
        role: NodeRole.manager,
        raftId: 101,
        managerAddress: '10.0.0.5:4000',
      }),
    );
    expect(proposer.view.claimOwner(raftIdSpace, '101')).toBe('node-1');
    expect(signer.signed[0]?.template.dnsNames).toContain('raft-000000000065');
  });

  test.each([
    ['', 'nothing'],
    [managerToken.slice(0, -1), 'cut'],
    [`${managerToken}m`, 'too long'],
    [managerToken.toUpperCase(), 'in capitals'],
    [` ${managerToken}`, 'after a space'],
    [managerToken.replace('-1-', '-2-'), 'of another version'],
    [`${managerToken}\0`, 'with an end of its own'],
    [`SWMTKN-1-${digest}-${'x'.repeat(25)}`, 'with another secret'],
    [`SWMTKN-1-${'e'.repeat(50)}-${'m'.repeat(25)}`, 'with the digest of another root'],
    ['m'.repeat(25), 'without what stands before the secret'],
  ])('%j lets nobody in: %s', async (token) => {
    expect(await failure(join({ token }))).toBe('unauthenticated');
    expect([proposer.requests, signer.signed]).toEqual([[], []]);
  });

  test('that the cluster does not have lets nobody in', async () => {
    const keys = newAuthorityKeys({ workerJoinToken: workerToken });
    proposer.fixture.change({ ops: [putValue('c', { kind: 'authorityKeys', value: keys })] });
    expect(await failure(join({ token: '' }))).toBe('unauthenticated');
  });

  test('waits for a leader, and says that there is none before the node loses patience', async () => {
    proposer.barrier = (signal) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener('abort', () => {
          reject(signal.reason as Error);
        });
      });
    const refused = join();
    await clock.advance(limits.joinLeaderMs - 1);
    let isRefused = false;
    refused.catch(() => (isRefused = true));
    await clock.settle();
    expect(isRefused).toBe(false);
    await clock.advance(1);
    await expect(refused).rejects.toMatchObject({
      code: 'lostQuorum',
      message: 'the swarm does not have a leader: more than half of its managers have to be online',
    });
  });

  test('is not asked for where the cluster is not known yet', async () => {
    proposer.fixture.change({ ops: [deleteOp(Table.authorities, 'c')] });
    expect(await failure(join())).toBe('unavailable');
    expect(() => joining.root()).toThrow(/does not know the cluster yet/);
  });
});

describe('a key', () => {
  test('that comes again is the same node, in the role that it has, whatever the token', async () => {
    await join({ publicKey: keyOf(1) });
    const again = await join({ publicKey: keyOf(1), token: managerToken, address: '10.0.0.5' });
    expect(again).toMatchObject({ nodeId: 'node-1', role: NodeRole.worker, raftId: 0 });
    await join({ publicKey: keyOf(3), token: managerToken });
    const worker = await join({ publicKey: keyOf(3) });
    expect(worker).toMatchObject({ role: NodeRole.manager, raftId: 101 });
    expect(proposer.view.nodes()).toHaveLength(2);
  });

  test('that comes twice at once is one node', async () => {
    const first = proposer.holdOnce();
    const second = proposer.holdOnce();
    const calls = Promise.all([join({ token: managerToken }), join({ token: managerToken })]);
    second();
    first();
    const [one, two] = await calls;
    expect(one.nodeId).toBe(two.nodeId);
    expect(one.raftId).toBe(two.raftId);
    expect(proposer.view.nodes()).toHaveLength(1);
  });

  test('of a node that was removed, with its claims, is another node', async () => {
    await join();
    const claims = proposer.view
      .claimsOf('node-1')
      .map(({ space, key }) => newClaim({ space, key, owner: 'node-1', giveBack: true }));
    proposer.fixture.change({ ops: [deleteOp(Table.nodes, 'node-1')], claims });
    expect((await join()).nodeId).toBe('node-2');
  });

  const p384 = Uint8Array.from(
    Buffer.from(`3076301006072a8648ce3d020106052b81040022036200${'04'.padEnd(194, '1')}`, 'hex'),
  );
  const compressed = Uint8Array.from(
    Buffer.from(
      `3039301306072a8648ce3d020106082a8648ce3d030107032200${'02'.padEnd(66, '1')}`,
      'hex',
    ),
  );
  test.each([
    ['nothing', new Uint8Array()],
    ['cut', keyOf(1).slice(0, -1)],
    ['extended', Uint8Array.from([...keyOf(1), 0])],
    ['on P-384', p384],
    ['a compressed point', compressed],
    [
      'RSA',
      Uint8Array.from(
        Buffer.from('30820122300d06092a864886f70d0101010500'.padEnd(588, '0'), 'hex'),
      ),
    ],
    ['of the right length, and something else', new Uint8Array(keyOf(1).length)],
    ['of a megabyte', Uint8Array.from([...keyOf(1), ...new Uint8Array(1_000_000)])],
    ['a point beside the curve', keyOf(0)],
  ])('is refused: %s', async (_, publicKey) => {
    expect(await failure(join({ publicKey }))).toBe('invalidArgument publicKey');
    expect([proposer.requests, signer.signed]).toEqual([[], []]);
    await join({ token: managerToken });
    const { length } = proposer.requests;
    const asked = { publicKey, address: '10.0.0.77', logLost: true };
    expect(await failure(renew('node-1', asked))).toBe('invalidArgument publicKey');
    expect(proposer.requests).toHaveLength(length);
    expect(signer.signed).toHaveLength(1);
  });

  test('of another node that asks is no way to be that node, or to take its key away', async () => {
    await join({ token: managerToken });
    await join({ publicKey: keyOf(3) });
    const { length } = proposer.requests;
    expect(await failure(join({ token: `${workerToken}x` }))).toBe('unauthenticated');
    expect(await renew('node-2', { publicKey: keyOf(1) })).toMatchObject({
      nodeId: 'node-2',
      role: NodeRole.worker,
    });
    expect(signer.signed.at(-1)?.template.subject).toMatchObject({
      commonName: 'node-2',
      organizationalUnit: 'swarm-worker',
    });
    expect(proposer.requests).toHaveLength(length);
    expect((await join()).nodeId).toBe('node-1');
  });
});

describe('where a node is', () => {
  test('is where it comes from unless it says so', async () => {
    await join({ token: managerToken }, peer({ host: '2001:db8::9' }));
    expect(lifecycleOf('node-1')?.managerAddress).toBe('[2001:db8::9]:2377');
    await join({ publicKey: keyOf(3), token: managerToken, address: '10.0.0.5' });
    expect(lifecycleOf('node-2')?.managerAddress).toBe('10.0.0.5:2377');
  });

  test.each([
    ['127.0.0.1', '127.0.0.12'],
    ['::1', '127.0.0.1'],
    ['169.254.10.1', '169.254.10.1'],
    ['fe80::5', 'fe80::5'],
  ])(
    'is %s where it comes from %s, and not where it comes from elsewhere',
    async (address, host) => {
      const asked = { token: managerToken, address };
      for (const elsewhere of ['10.0.0.9', '2001:db8::9'])
        expect(await failure(join(asked, peer({ host: elsewhere })))).toBe(
          'invalidArgument AdvertiseAddr',
        );
      expect([proposer.requests, signer.signed]).toEqual([[], []]);
      expect((await join(asked, peer({ host }))).address).toBe(address);
    },
  );

  test('is never the metadata service of the machine that its managers run on', async () => {
    const asked = { token: managerToken, address: '169.254.169.254' };
    for (const host of ['10.0.0.9', '127.0.0.1'])
      expect(await failure(join(asked, peer({ host })))).toBe('invalidArgument AdvertiseAddr');
    expect(proposer.requests).toEqual([]);
  });

  test.each(['0.0.0.0', '::', 'host.example', 'cafe', '10.0.0.5:2377'])(
    'is not %j',
    async (address) => {
      expect(await failure(join({ address }))).toBe('invalidArgument AdvertiseAddr');
    },
  );

  test('has to be said where nobody knows', async () => {
    const { host: _, ...nowhere } = peer();
    expect(await failure(join({}, nowhere))).toBe('invalidArgument AdvertiseAddr');
  });

  test('leaves a port for consensus', async () => {
    const asked = { token: managerToken, port: 65_535 };
    expect(await failure(join(asked))).toBe('invalidArgument ListenAddr');
    expect((await join({ ...asked, token: workerToken })).nodeId).toBe('node-1');
  });
});

test('an availability that this version does not know is refused', async () => {
  const availability = 9 as NodeAvailability;
  expect(await failure(join({ availability }))).toBe('invalidArgument availability');
});

describe('a join whose change', () => {
  test.each([
    [{ kind: 'unknown' } as const, 'unknownOutcome'],
    [dropped('notLeader'), 'lostQuorum'],
    [dropped('stopping'), 'lostQuorum'],
    [dropped('tooBusy'), 'tooBusy'],
    [dropped('diskFull'), 'tooBusy'],
  ])('ends as %j fails as %s', async (outcome, code) => {
    proposer.answerOnce(outcome);
    expect(await failure(join())).toBe(code);
    expect(signer.signed).toEqual([]);
  });

  test('is refused as the store had moved on is decided again, but not for ever', async () => {
    proposer.answerOnce(moved);
    expect((await join()).nodeId).toBe('node-2');
    for (let at = 0; at < 8; at += 1) proposer.answerOnce(moved);
    expect(await failure(join({ publicKey: keyOf(5) }))).toBe('conflict');
  });

  test('draws a raft id that somebody has takes another', async () => {
    await join({ token: managerToken });
    raftIds = [101];
    const joined = await join({ token: managerToken, publicKey: keyOf(3) });
    expect(joined.raftId).toBe(102);
  });
});

describe('a node that moves', () => {
  function move(id: string, address: string, port = 2377): Promise<void> {
    return joining.move(newMoveRequest({ address, port }), peer({ nodeId: nodeId(id) }), signal);
  }

  test('is at its new address, with its manager if it has one; nobody else is', async () => {
    await join({ token: managerToken });
    await join({ publicKey: keyOf(3) });
    await move('node-1', '10.0.0.77', 5000);
    await move('node-2', '::ffff:10.0.0.78', 5000);
    const rows = proposer.view.nodes();
    expect(rows.map(({ status }) => status.address)).toEqual(['10.0.0.77', '10.0.0.78']);
    expect(lifecycleOf('node-1')).toMatchObject({ managerAddress: '10.0.0.77:5000', raftId: 101 });
    expect(lifecycleOf('node-2')).toEqual(newNodeLifecycle({ role: NodeRole.worker }));
    expect(proposer.requests.at(-1)?.actor).toEqual({ kind: 'node', nodeId: 'node-2' });
  });

  test('costs nothing where the cluster has it right', async () => {
    await join({ token: managerToken });
    const before = proposer.requests.length;
    await move('node-1', '10.0.0.9');
    expect(proposer.requests).toHaveLength(before);
  });

  test('keeps what is written of it meanwhile', async () => {
    await join({ token: managerToken });
    proposer.answerOnce((set) => {
      const lifecycle = newNodeLifecycle({ role: NodeRole.worker });
      const value = { kind: 'nodeLifecycle', value: lifecycle } as const;
      proposer.fixture.change({ ops: [putValue('node-1', value)] });
      return proposer.commit(set);
    });
    await move('node-1', '10.0.0.77');
    expect(lifecycleOf('node-1')).toEqual(newNodeLifecycle({ role: NodeRole.worker }));
    expect(proposer.view.node(nodeId('node-1'))?.status.address).toBe('10.0.0.77');
  });

  test('is noted though nobody leads, if it is a manager', async () => {
    await join({ token: managerToken });
    await join({ publicKey: keyOf(3) });
    proposer.barrier = () => Promise.reject(new ShoalError('lostQuorum', 'nobody leads'));
    expect(await failure(move('node-1', '10.0.0.77', 5000))).toBe('lostQuorum');
    expect(await failure(move('node-2', '10.0.0.78', 5000))).toBe('lostQuorum');
    expect(noted).toEqual(['node-1 10.0.0.77:5000']);
  });

  test.each([
    '',
    '0.0.0.0',
    '224.0.0.1',
    'manager.example',
    'unix:/run/x',
    '10.0.0.5:80',
    '127.0.0.1',
    '169.254.169.254',
  ])('is not at %j', async (address) => {
    await join({ token: managerToken });
    expect(await failure(move('node-1', address))).toBe('invalidArgument AdvertiseAddr');
    expect(await failure(move('node-1', '10.0.0.5', 65_535))).toBe('invalidArgument ListenAddr');
    expect(noted).toEqual([]);
    expect(lifecycleOf('node-1')?.managerAddress).toBe('10.0.0.9:2377');
  });

  test('is told when it was removed', async () => {
    expect(await failure(move('nobody', '10.0.0.5'))).toBe('notFound');
    expect(noted).toEqual([]);
  });
});

describe('a node that renews', () => {
  test('has its own key signed, for the role that it has now', async () => {
    await join();
    const lifecycle = newNodeLifecycle({ role: NodeRole.manager, raftId: 55 });
    proposer.fixture.change({
      ops: [putValue('node-1', { kind: 'nodeLifecycle', value: lifecycle })],
    });
    const renewed = await renew('node-1');
    expect(renewed).toMatchObject({ nodeId: 'node-1', role: NodeRole.manager, raftId: 55 });
    expect(signer.signed.at(-1)?.key).toEqual(keyOf(2));
    expect(signer.signed.at(-1)?.template.subject.commonName).toBe('node-1');
  });

  test('is where it says, if it is a manager', async () => {
    await join({ token: managerToken });
    await renew('node-1', { address: '10.0.0.77', port: 5000 });
    expect(lifecycleOf('node-1')).toMatchObject({ managerAddress: '10.0.0.77:5000', raftId: 101 });
    const before = proposer.requests.length;
    await renew('node-1', { address: '10.0.0.77', port: 5000 });
    expect(proposer.requests).toHaveLength(before);
    expect(await failure(renew('node-1', { address: '127.0.0.1', port: 5000 }))).toBe(
      'invalidArgument AdvertiseAddr',
    );
    expect(await failure(renew('node-1', { address: '0.0.0.0' }))).toBe(
      'invalidArgument AdvertiseAddr',
    );
    await join({ publicKey: keyOf(3) });
    await renew('node-2', { address: '10.0.0.78', port: 5000, logLost: true });
    expect(lifecycleOf('node-2')).toEqual(newNodeLifecycle({ role: NodeRole.worker }));
  });

  test('is told when it was removed', async () => {
    expect(await failure(renew('nobody'))).toBe('notFound');
    expect(await failure(renew('nobody', { logLost: true }))).toBe('notFound');
    expect(signer.signed).toEqual([]);
  });

  test('without its log has another raft id, and nobody ever has the old one again', async () => {
    await join({ token: managerToken });
    const renewed = await renew('node-1', { logLost: true });
    expect(renewed).toMatchObject({ nodeId: 'node-1', role: NodeRole.manager, raftId: 102 });
    expect(lifecycleOf('node-1')?.managerAddress).toBe('10.0.0.9:2377');
    expect(removedRaftIds(proposer.view)).toEqual([101]);
    raftIds = [101];
    expect((await join({ token: managerToken, publicKey: keyOf(3) })).raftId).not.toBe(101);
    raftIds = [101];
    expect((await renew('node-1', { logLost: true })).raftId).not.toBe(101);
  });

  test('without its log never has the old raft id signed again, though the store moves on', async () => {
    await join({ token: managerToken });
    proposer.answerOnce((set) => {
      const spec = newNodeSpec({ role: NodeRole.manager, name: 'renamed' });
      proposer.fixture.change({ ops: [putValue('node-1', { kind: 'nodeSpec', value: spec })] });
      return proposer.commit(set);
    });
    const renewed = await renew('node-1', { logLost: true });
    expect(renewed.raftId).toBe(103);
    expect(removedRaftIds(proposer.view)).toEqual([101]);
    const before = signer.signed.length;
    for (let at = 0; at < 8; at += 1) proposer.answerOnce(moved);
    expect(await failure(renew('node-1', { logLost: true }))).toBe('conflict');
    expect(signer.signed).toHaveLength(before);
  });

  test('elsewhere is where it says, though the store moves on', async () => {
    await join({ token: managerToken });
    proposer.answerOnce(moved);
    await renew('node-1', { address: '10.0.0.77' });
    expect(lifecycleOf('node-1')?.managerAddress).toBe('10.0.0.77:2377');
  });

  test.each([
    [{ kind: 'unknown' } as const, 'unknownOutcome'],
    [dropped('notLeader'), 'lostQuorum'],
    [dropped('tooBusy'), 'tooBusy'],
  ])('hears when its change ends as %j', async (outcome, code) => {
    await join({ token: managerToken });
    proposer.answerOnce(outcome);
    expect(await failure(renew('node-1', { logLost: true }))).toBe(code);
  });
});

describe('a node that is too old for the level of the cluster', () => {
  function raiseLevel(): void {
    const value = newClusterLifecycle({ level: floorLevel + 1 });
    proposer.fixture.change({ ops: [putValue('c', { kind: 'clusterLifecycle', value })] });
  }

  test('joins as a worker, but not as a manager', async () => {
    raiseLevel();
    await expect(join({ token: managerToken })).rejects.toThrow('upgrade the node first');
    expect(proposer.view.nodes()).toEqual([]);
    expect(await join()).toMatchObject({ role: NodeRole.worker });
    const newer = { token: managerToken, publicKey: keyOf(3), levelMax: floorLevel + 1 };
    expect(await join(newer)).toMatchObject({ role: NodeRole.manager });
  });

  test('does not join at all if it is older than the last release', async () => {
    await expect(join({ levelMax: floorLevel - 1 })).rejects.toThrow('stop the daemons of all');
    expect(proposer.view.nodes()).toEqual([]);
  });

  test('is refused when the level rises during its join', async () => {
    const submit = proposer.submit.bind(proposer);
    proposer.submit = (...call) => {
      raiseLevel();
      return submit(...call);
    };
    await expect(join({ token: managerToken })).rejects.toMatchObject({ code: 'levelTooLow' });
    expect(proposer.view.nodes()).toEqual([]);
  });

  test('does not come back as a new member', async () => {
    const { nodeId: id } = await join({ token: managerToken });
    raiseLevel();
    await expect(renew(id, { logLost: true })).rejects.toMatchObject({ code: 'levelTooLow' });
  });
});

describe('the entry of a failed join', () => {
  const connected = { description: newNodeDescription() };

  async function admit(token: string, address: string, status = {}): Promise<string> {
    const { fixture, view } = proposer;
    fixture.wallMs += 1000;
    const { nodeId: key } = await join({
      token,
      address,
      publicKey: keyOf(view.nodes().length + 1),
    });
    const value = { ...view.node(key).status, ...status };
    fixture.change({ ops: [putOp({ ...homeOf.nodeStatus, key }, { kind: 'nodeStatus', value })] });
    return key;
  }

  function decide(afterMs: number, waitedMs = 0): string[] {
    const { fixture, view } = proposer;
    const decider = new FailedJoinDecider();
    const setsAt = (nowMs) =>
      [...decider.allKeys(view)]
        .flat()
        .flatMap(
          (key) => decider.decide(view, key, { nowMs, clusterMs: view.clusterMs + afterMs }).sets,
        );
    const atOnce = setsAt(0);
    const sets = waitedMs > 0 ? setsAt(waitedMs) : atOnce;
    for (const set of sets) fixture.change(set);
    return sets.map(({ reason }) => reason);
  }

  test('is removed after its time, unlike a node that has connected and the only manager', async () => {
    const kept = [
      await admit(managerToken, '10.0.0.1'),
      await admit(workerToken, '10.0.0.2', connected),
    ];
    await admit(workerToken, '10.0.0.3');
    expect(decide(limits.failedJoinMs / 2)).toEqual([]);
    // A step of cluster time alone removes no entry.
    expect(decide(limits.failedJoinMs)).toEqual([]);
    expect(decide(limits.failedJoinMs, 60_000)).toEqual(['failed join removed']);
    expect(proposer.view.nodes().map(({ id }) => id)).toEqual(kept);
  });

  test('leaves the Raft group and goes at once when its manager has joined again', async () => {
    await admit(managerToken, '10.0.0.2');
    const joiningBehindNat = await admit(workerToken, '10.0.0.2');
    const kept = await admit(managerToken, '10.0.0.2', connected);
    expect(decide(0)).toEqual(['join given up']);
    expect(decide(0)).toEqual([]);
    proposer.fixture.change(planRole(proposer.view, emptyConfState, 1));
    expect(decide(0)).toEqual(['failed join removed']);
    expect(proposer.view.nodes().map(({ id }) => id)).toEqual([joiningBehindNat, kept]);
  });
});
