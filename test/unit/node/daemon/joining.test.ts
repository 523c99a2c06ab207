// Shows how a node joins a cluster and what it refuses, against in-memory managers with real keys,
// some of which are unreachable.
import { beforeEach, describe, expect, test } from 'vitest';

import { fromStatus } from '../../../../common/platform/grpc/wire-errors.ts';
import type { JoinRequest } from '../../../../proto/ports/node-control.ts';
import { isShoalError, ShoalError } from '../../../../common/pure/errors.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { formatRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import { createAuthority } from '../../../../manager/ca/authority.ts';
import { X509Signer } from '../../../../manager/ca/signer/x509-signer.ts';
import { enrol, planJoin } from '../../../../node/daemon/joining.ts';
import { certificateDigest, issuerFacts } from '../../../../node/identity/certificate.ts';
import type { Identity } from '../../../../node/roles/identity.ts';
import { NodeAvailability, NodeRole } from '../../../../proto/gen/specs.ts';
import { FakeManagers } from '../../../lib/fakes/fake-cluster-net.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';
import { newNodeKey } from '../../../../node/identity/node-key.ts';
import { joinKeyFor } from '../../../../node/daemon/join-key.ts';

const entropy = { bytes: (length: number): Uint8Array => new Uint8Array(length).fill(7) };
const never = new AbortController().signal;

let clock: VirtualClock;
let managers: FakeManagers;

beforeEach(async () => {
  clock = new VirtualClock();
  managers = await FakeManagers.found(clock);
});

function request(fields: Partial<JoinRequest> = {}): JoinRequest {
  return {
    listenAddress: '0.0.0.0:2377',
    advertiseAddress: '',
    dataPathAddress: '',
    remoteAddresses: ['m1:2377'],
    token: managers.foundation.keys.workerJoinToken,
    availability: NodeAvailability.active,
    ...fields,
  };
}

async function join(fields: Partial<JoinRequest> = {}): Promise<Identity> {
  const parts = { nets: managers, clock, entropy, log: new KeptLog() };
  const plan = planJoin(request(fields), {});
  return await enrol(parts, { plan, key: await newNodeKey() }, { signal: never });
}

async function refusal(joining: Promise<unknown>): Promise<ShoalError> {
  const error: unknown = await joining.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  if (!isShoalError(error)) throw new Error('no refusal', { cause: error });
  return error;
}

/** Lets the next `count` join requests time out. */
async function ignoreRequests(count: number): Promise<void> {
  for (let ignored = 0; ignored < count; ignored += 1) {
    const asked = Promise.withResolvers<void>();
    managers.spoil = () => {
      managers.spoil = (response) => response;
      asked.resolve();
      return new Promise(() => undefined);
    };
    if (ignored > 0) await clock.advance(limits.joinAttemptMs);
    await asked.promise;
  }
  await clock.advance(limits.joinAttemptMs);
}

describe('a node is taken in', () => {
  test('by a slow manager, with one key for all requests', async () => {
    const joining = join();
    await ignoreRequests(10);
    await joining;
    expect(managers.joined).toHaveLength(11);
    expect(new Set(managers.joined.map(({ publicKey }) => String(publicKey))).size).toBe(1);
  });

  test.each([
    new ShoalError('timeout', 'deadline passed'),
    new ShoalError('unavailable', 'no connection in time', { fields: { late: true } }),
    ...['Connection dropped', 'connect EHOSTUNREACH', 'The operation was aborted'].map((details) =>
      fromStatus({ code: 14, details, metadata: { get: () => [] } }),
    ),
  ])('after the other managers, by one whose root CA was late: $message', async (error) => {
    const errors = [error, error];
    managers.failures.get = (address) => (address === 'm1:2377' ? errors.pop() : undefined);
    await join({ remoteAddresses: ['m1', 'gone'] });
    expect(managers.dialed).toEqual(['m1:2377', 'gone:2377', 'm1:2377', 'm1:2377', 'm1:2377']);
  });

  test('with a token that was pasted with spaces, a line break and a carriage return', async () => {
    const { workerJoinToken: token } = managers.foundation.keys;
    await join({ token: `\uFEFF ${token.slice(0, 40)}\n  ${token.slice(40)} \r\n` });
    expect(managers.joined).toMatchObject([{ token }]);
  });

  test('and trusts no root but the one that its token names', async () => {
    managers.appendedPem = (await createAuthority(new X509Signer(), entropy, 0)).trustRootPem;
    expect((await join()).trustRootPem).toBe(managers.foundation.trustRootPem);
  });

  test('as a worker: with a certificate for its own key, and the address that the manager sees', async () => {
    const identity = await join({ availability: NodeAvailability.drain });
    expect(identity).toMatchObject({
      nodeId: 'nodeaaaaaaaaaaaaaaaaaaaaa',
      role: 'worker',
      raftId: 0,
      founderRaftId: 0,
      hasLog: false,
      trustRootPem: managers.foundation.trustRootPem,
      advertiseAddress: '10.0.0.9:2377',
      listenAddress: '0.0.0.0:2377',
      managers: [
        { nodeId: 'm1', address: 'm1:2377', raftId: 1 },
        { nodeId: 'm2', address: 'm2:2377', raftId: 2 },
      ],
    });
    expect(identity.privateKeyPem).toContain('BEGIN PRIVATE KEY');
    expect(managers.joined).toMatchObject([
      { availability: NodeAvailability.drain, address: '', port: 2377 },
    ]);
  });

  test('as a manager: with its number, and the address that it gave', async () => {
    managers.role = NodeRole.manager;
    const identity = await join({
      listenAddress: '127.0.0.5:2477',
      advertiseAddress: '10.1.1.1:2577',
    });
    expect(identity).toMatchObject({
      role: 'manager',
      raftId: 77,
      founderRaftId: 1,
      advertiseAddress: '10.1.1.1:2577',
      listenAddress: '127.0.0.5:2477',
    });
    expect(managers.joined).toMatchObject([{ address: '10.1.1.1', port: 2577 }]);
  });

  test('by the next manager where one does not answer, leads not, or forgets to', async () => {
    managers.failures.set('m1:2377', new ShoalError('lostQuorum', 'nobody leads'));
    await join({ remoteAddresses: ['gone:2377', 'm1', 'm2'] });
    expect(managers.joined).toHaveLength(1);
    expect(managers.dialed).toEqual(['gone:2377', 'm1:2377', 'm2:2377', 'm2:2377']);
  });
});

describe('nothing is asked for', () => {
  test.each([
    [{ token: '' }, 'A valid join token is necessary to join this cluster'],
    [{ token: ' \r\n' }, 'A valid join token is necessary to join this cluster'],
    [{ token: 'SWMTKN-2-x-y' }, 'invalid join token'],
    [{ remoteAddresses: [] }, 'at least 1 RemoteAddr is required to join'],
    [{ remoteAddresses: ['a b:x'] }, 'invalid remoteAddr "a b:x": give host:port of a manager'],
    [{ remoteAddresses: ['m1:0'] }, 'invalid remoteAddr "m1:0": give host:port of a manager'],
    [
      { remoteAddresses: Array.from({ length: 65 }, () => 'm') },
      'too many remote addresses: give up to 64',
    ],
    [{ listenAddress: 'nowhere' }, 'listen address must be an IP address or network interface'],
    [{ listenAddress: '10.0.0.1:65535' }, 'listen port 65535 is too high'],
    [{ advertiseAddress: '0.0.0.0' }, 'advertise address must be a non-zero IP address'],
    [{ advertiseAddress: '10.0.0.1:65535' }, 'advertise port 65535 is too high'],
    [{ dataPathAddress: '10.0.0.1:1' }, 'data path address must be a non-zero IP address'],
  ])('with %j', async (fields, text) => {
    const error = await refusal(join(fields));
    expect([error.code, error.message]).toEqual(['invalidArgument', expect.stringContaining(text)]);
    expect(managers.dialed).toEqual([]);
  });
});

describe('a node does not join', () => {
  test.each([-1, 1])('with a clock that is a year off (%d): both times are named', async (sign) => {
    managers.skewMs = sign * 365 * 86_400_000;
    const [own, other] = [0, managers.skewMs].map((ms) => formatRfc3339(clock.wallMs() + ms));
    expect((await refusal(join())).message).toBe(
      `no manager accepted the join request: m1:2377 (the clock of this node says ${own} and the manager's says ${other}: set the clocks of both hosts, for example with NTP)`,
    );
    expect(managers.joined).toEqual([]);
  });

  test('a cluster with another root: the secret is not told, nor another manager asked', async () => {
    const other = await createAuthority(new X509Signer(), entropy, clock.wallMs());
    const token = other.keys.workerJoinToken;
    const error = await refusal(join({ token, remoteAddresses: ['m1:2377', 'm2:2377'] }));
    const digest = Buffer.from(certificateDigest(other.trustRootPem)).toString('hex');
    expect(error).toMatchObject({
      code: 'invalidArgument',
      message: `remote CA does not match fingerprint. Expected: ${digest}`,
    });
    expect([managers.joined, managers.dialed]).toEqual([[], ['m1:2377']]);
  });

  test('with a secret that is not one', async () => {
    managers.spoil = () => {
      throw new ShoalError('unauthenticated', 'no');
    };
    const error = await refusal(join());
    expect(error).toMatchObject({
      code: 'invalidSpec',
      message: 'A valid join token is necessary to join this cluster',
    });
  });

  test('where no manager answers: each is named, with the cause', async () => {
    const error = await refusal(join({ remoteAddresses: ['gone', 'away:1'] }));
    expect(error.code).toBe('unavailable');
    expect(error.message).toContain(
      'no manager accepted the join request: gone:2377 (connection refused), away:1 (connection refused)',
    );
  });

  test('where a manager sends its root and then says nothing, for two minutes', async () => {
    const joining = refusal(join());
    await ignoreRequests(24);
    expect((await joining).message).toContain('m1:2377 (');
  });

  test.each([
    [
      'another key',
      (other: Uint8Array) => ({ certificateDer: other }),
      'the certificate from the manager is for another key',
    ],
    ['no id', () => ({ nodeId: '' }), 'lacks a node, cluster or Raft id'],
    [
      'a role without its number',
      () => ({ role: NodeRole.manager, raftId: 0 }),
      'lacks a node, cluster or Raft id',
    ],
  ])('with a certificate for %s', async (_, changes, text) => {
    const first: Uint8Array[] = [];
    managers.spoil = (response) => {
      first.push(response.certificateDer);
      return response;
    };
    await join();
    managers.spoil = (response) => ({ ...response, ...changes(first[0] ?? new Uint8Array(0)) });
    const error = await refusal(join());
    expect([error.code, error.message]).toEqual(['corrupt', expect.stringContaining(text)]);
  });
});

test('a root tells its subject and key as the signer does', () => {
  const { trustRootPem, issuerSubject, issuerPublicKey } = managers.foundation;
  expect(issuerFacts(trustRootPem)).toEqual({ issuerSubject, issuerPublicKey });
});

test('a repeated join has the same key, unless it asks for another entry or comes late', async () => {
  const first = await joinKeyFor(planJoin(request(), {}), undefined, 0);
  const again = (fields, atMs = 1000) => joinKeyFor(planJoin(request(fields), {}), first, atMs);
  expect(await again({ remoteAddresses: ['m2'] })).toBe(first);
  expect(await again({ advertiseAddress: '10.1.1.1' })).not.toBe(first);
  expect(await again({ token: managers.foundation.keys.managerJoinToken })).not.toBe(first);
  expect(await again({}, limits.failedJoinMs / 2)).not.toBe(first);
});
