// Tests a real manager against a node that misuses its valid certificate: impersonating another
// node, reusing an ended session, acting as manager after a demotion, or escalating its role. Each
// attempt is refused and leaves the state unchanged.
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { floorLevel } from '../../../common/pure/cluster/feature-levels.ts';
import type { PeerIdentity } from '../../../common/ports/identity.ts';
import type { RpcChannel, RpcMethod } from '../../../common/ports/rpc.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { MemoryRpcServer } from '../../../common/run/rpc/memory-channel.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { encodeChangeSet, newChangeSet } from '../../../proto/gen/changeset.ts';
import {
  newDescribeRequest,
  newHeartbeatRequest,
  newSessionRequest,
} from '../../../proto/gen/dispatcher.ts';
import { newJoinRequest, newSubmitRequest } from '../../../proto/gen/managers.ts';
import { newNodeDescription, Table } from '../../../proto/gen/objects.ts';
import { newAttachmentSpec, newNetworkSpec } from '../../../proto/gen/specs.ts';
import { attachmentsMethods } from '../../../proto/rpc/attachments.ts';
import { nodeCallsMethods } from '../../../proto/rpc/calls.ts';
import { dispatcherClient, dispatcherMethods } from '../../../proto/rpc/dispatcher.ts';
import { logBrokerMethods } from '../../../proto/rpc/logs.ts';
import {
  certificatesMethods,
  joiningClient,
  managersClient,
  nodesMethods,
} from '../../../proto/rpc/managers.ts';
import { deleteOp } from '../../../manager/store/ops.ts';
import { stateHash } from '../../../manager/store/snapshot.ts';
import { ManagerGroup } from '../../lib/manager/manager-group.ts';
import { joinTokens } from '../../sim/machines/bootstrap.ts';
import { maxNodeDescriptionBytes } from '../../../manager/agents/dispatcher/status-writer.ts';

type AnyMethod = RpcMethod<unknown, unknown>;

const { ready, session: opening, ...duringSession } = dispatcherMethods;
const { listenCalls, answerCall } = nodeCallsMethods;
/** The RPC methods that a node may call once it has a session. */
const sessionMethods = Object.values<AnyMethod>({
  ...duringSession,
  ...logBrokerMethods,
  listenCalls,
  answerCall,
});
/** The DER prefix of a P-256 SubjectPublicKeyInfo, which precedes the key's curve point. */
const keyHead = '3059301306072a8648ce3d020106082a8648ce3d03010703420004';

let group: ManagerGroup;
let server: MemoryRpcServer;
let jobs: TaskGroup;
let victim: string;
let thief: string;

beforeEach(async () => {
  group = await ManagerGroup.of(1);
  await group.untilLeader();
  server = new MemoryRpcServer(group.manager(1).handlers, group.clock);
  jobs = new TaskGroup();
  victim = await joined(1);
  thief = await joined(2);
});

afterEach(async () => {
  await server.close();
  await jobs[Symbol.asyncDispose]();
  await group.end();
});

/** Advances virtual time until `work` settles. */
async function run<Result>(work: Promise<Result>): Promise<Result> {
  let isDone = false;
  const noted = work.finally(() => (isDone = true));
  noted.catch(() => undefined);
  await group.clock.advanceUntil(() => isDone, 30_000);
  return await noted;
}

function as(nodeId: string, role: PeerIdentity['role'] = 'worker'): RpcChannel {
  return server.channel({ nodeId: asId(nodeId), clusterId: asId('c'), role, host: '10.0.1.1' });
}

/** Joins a worker, and returns its node id. */
async function joined(key: number): Promise<string> {
  const publicKey = Buffer.concat([Buffer.from(keyHead, 'hex'), Buffer.alloc(64, 100 + key)]);
  const request = newJoinRequest({ token: joinTokens.worker, publicKey, levelMax: floorLevel });
  return (await run(joiningClient(as('', 'anyone')).join(request, jobs))).nodeId;
}

/** Opens a lasting session for a node, and returns the session id. */
async function session(nodeId: string): Promise<string> {
  const hello = newSessionRequest({
    protocolMin: 1,
    protocolMax: 1,
    description: newNodeDescription({ hostname: nodeId }),
  });
  const messages = dispatcherClient(as(nodeId)).session(hello, jobs)[Symbol.asyncIterator]();
  const first = await run(messages.next());
  if (first.done === true) throw new Error('no session');
  return first.value.sessionId;
}

/** Makes a call, and returns `done` or its error code. */
async function outcome(channel: RpcChannel, method: AnyMethod, request: unknown): Promise<string> {
  const ask = async (): Promise<void> => {
    if (method.kind === 'unary') await channel.unary(method, request, jobs);
    else await channel.serverStream(method, request, jobs)[Symbol.asyncIterator]().next();
  };
  return await codeOf(ask());
}

async function codeOf(asked: Promise<unknown>): Promise<string> {
  try {
    await run(asked);
    return 'done';
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return error.code;
  }
}

/**
 * Asserts that every session method is refused for this node and session, and that the state is
 * unchanged.
 */
async function expectRefused(nodeId: string, sessionId: string): Promise<void> {
  const before = stateHash(group.manager(1).store);
  for (const method of sessionMethods) {
    const request = method.decodeRequest(new Uint8Array()) as object;
    expect([method.name, Object.keys(request)]).toEqual([
      method.name,
      expect.arrayContaining(['sessionId']),
    ]);
    const said = await outcome(as(nodeId), method, { ...request, sessionId });
    expect([method.name, said]).toEqual([method.name, 'notFound']);
  }
  expect(stateHash(group.manager(1).store)).toBe(before);
}

async function beats(nodeId: string, sessionId: string): Promise<string> {
  const request = newHeartbeatRequest({ sessionId });
  return await codeOf(dispatcherClient(as(nodeId)).heartbeat(request, jobs));
}

describe('no node gets anywhere', () => {
  test('with the session of another one, which goes on', async () => {
    const sessionId = await session(victim);
    await expectRefused(thief, sessionId);
    await session(thief);
    await expectRefused(thief, sessionId);
    expect(await beats(victim, sessionId)).toBe('done');
  });

  test('with a session that a newer one took over from', async () => {
    const older = await session(victim);
    const newer = await session(victim);
    await expectRefused(victim, older);
    expect(await beats(victim, newer)).toBe('done');
  });

  test('once it was removed, with or without the session that it had', async () => {
    const sessionId = await session(victim);
    const context = {
      actor: { kind: 'user', name: 'u' },
      traceId: 't',
      signal: jobs.signal,
    } as const;
    await run(group.manager(1).api.removeNode(context, victim, true));
    await group.clock.advance(1000);
    await expectRefused(victim, sessionId);
    for (const method of [ready, opening] as AnyMethod[]) {
      const request = method.decodeRequest(new Uint8Array());
      expect(await outcome(as(victim), method, request)).toBe('notFound');
    }
    expect(group.manager(1).view.node(asId(victim))).toBeUndefined();
  });

  test('at any method for managers, with the certificate that it had before its demotion', async () => {
    const methods = group
      .manager(1)
      .handlers.map(({ method }) => method)
      .filter(({ roles }) => roles.join() === 'manager');
    expect(methods.length).toBeGreaterThan(5);
    for (const method of methods) {
      const said = await outcome(
        as(thief, 'manager'),
        method,
        method.decodeRequest(new Uint8Array()),
      );
      expect([method.name, said]).toEqual([method.name, 'permissionDenied']);
    }
  });

  test('at an attachable network, a certificate or its address once it was removed', async () => {
    const { api, store } = group.manager(1);
    const context = { actor: { kind: 'user', name: 'u' }, traceId: 't', signal: jobs.signal };
    const spec = newNetworkSpec({ name: 'back', driver: 'overlay', attachable: true });
    const networkId = await run(api.createNetwork(context, spec));
    await run(api.removeNode(context, thief, true));
    await group.clock.advance(1000);
    const before = stateHash(store);
    const publicKey = Buffer.concat([Buffer.from(keyHead, 'hex'), Buffer.alloc(64, 9)]);
    const calls = [
      [attachmentsMethods.findNetwork, { ref: 'back' }, 'permissionDenied'],
      [attachmentsMethods.attach, { spec: newAttachmentSpec({ networkId }) }, 'permissionDenied'],
      [certificatesMethods.renew, { publicKey }, 'notFound'],
      [nodesMethods.move, { address: '10.0.1.2' }, 'notFound'],
    ];
    for (const [method, fields, code] of calls) {
      const request = { ...method.decodeRequest(new Uint8Array()), ...fields };
      expect([method.name, await outcome(as(thief), method, request)]).toEqual([method.name, code]);
    }
    expect(stateHash(store)).toBe(before);
    expect(await outcome(as(victim), attachmentsMethods.findNetwork, { ref: 'back' })).toBe('done');
  });

  test('as a manager, where its role is a worker’s whatever its certificate says', async () => {
    const before = stateHash(group.manager(1).store);
    const set = newChangeSet({ id: 'intrusion', ops: [deleteOp(Table.nodes, victim)] });
    const request = newSubmitRequest({ sets: [encodeChangeSet(set)] });
    const client = managersClient(as(thief, 'manager'));
    expect(await codeOf(client.submit(request, jobs))).toBe('permissionDenied');
    await group.clock.advance(1000);
    expect(stateHash(group.manager(1).store)).toBe(before);
  });
});

describe('what a node says of itself', () => {
  test('changes its own description and nothing else', async () => {
    const { view } = group.manager(1);
    const others = (): unknown => view.nodes().filter(({ id }) => id !== thief);
    const sessionId = await session(thief);
    // The allocator gives the new nodes their tunnel addresses first.
    await group.clock.advance(100);
    const before = others();
    const row = view.node(asId(thief));
    const description = newNodeDescription({ hostname: victim, levelMin: 99, levelMax: 99 });
    const request = newDescribeRequest({ sessionId, description });
    expect(await codeOf(dispatcherClient(as(thief)).describe(request, jobs))).toBe('done');
    const now = view.node(asId(thief));
    expect(now?.status.description?.hostname).toBe(victim);
    expect([now?.spec, now?.lifecycle, now?.status.address]).toEqual([
      row?.spec,
      row?.lifecycle,
      row?.status.address,
    ]);
    expect(others()).toEqual(before);
  });

  test('is refused where it is too long to be kept for ever', async () => {
    const sessionId = await session(thief);
    const before = stateHash(group.manager(1).store);
    const hostname = 'h'.repeat(maxNodeDescriptionBytes);
    const description = newNodeDescription({ hostname });
    const request = newDescribeRequest({ sessionId, description });
    expect(await codeOf(dispatcherClient(as(thief)).describe(request, jobs))).toBe('limitExceeded');
    expect(stateHash(group.manager(1).store)).toBe(before);
  });
});
