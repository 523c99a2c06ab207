/** Calls from a manager to a node: two brokers and the node's call server, joined by in-memory RPC. */
import { afterEach, expect, test } from 'vitest';

import { NodeClock } from '../../../../../common/platform/clock.ts';
import type { RpcHandler, RpcMethod, ServerCall } from '../../../../../common/ports/rpc.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { asId } from '../../../../../common/pure/ids.ts';
import { limits } from '../../../../../common/pure/limits.ts';
import { awaitSignal } from '../../../../../common/run/await-signal.ts';
import { MemoryRpcServer } from '../../../../../common/run/rpc/memory-channel.ts';
import {
  CallBroker,
  type CallBrokerParts,
} from '../../../../../manager/agents/calls/call-broker.ts';
import { NodeRole } from '../../../../../proto/gen/specs.ts';
import { nodeCallsHandlers } from '../../../../../proto/rpc/calls.ts';
import { CallServer } from '../../../../../worker/agent/call-server.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { maxNodeCalls } from '../../../../../manager/agents/calls/call-broker.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';
import { NodeState } from '../../../../../proto/gen/objects.ts';
import { deadlines } from '../../../../../manager/deadlines.ts';

const signal = new AbortController().signal;
const same = (bytes: Uint8Array): Uint8Array => bytes;
const echo: RpcMethod<Uint8Array, Uint8Array> = {
  name: 'Test/echo',
  kind: 'unary',
  roles: ['manager'],
  encodeRequest: same,
  decodeRequest: same,
  encodeResponse: same,
  decodeResponse: same,
};
const ends: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0)) await end();
});

interface Options {
  readonly callerRole?: 'manager' | 'worker';
  readonly storedRole?: NodeRole;
  readonly clock?: NodeClock | VirtualClock;
  /** How late the node's timers are. */
  readonly lateMs?: number;
}

/** Node `w` has its session with manager `near`; manager `far` forwards to `near`. */
async function rig(
  handle: (request: Uint8Array, call: ServerCall) => Promise<Uint8Array>,
  {
    callerRole = 'manager',
    storedRole = NodeRole.manager,
    clock = new NodeClock(),
    lateMs = 0,
  }: Options = {},
) {
  let session = new AbortController();
  const listening = Promise.withResolvers<void>();
  const status = { state: NodeState.nodeDown };
  const view = { clusterId: () => 'c', node: () => ({ lifecycle: { role: storedRole }, status }) };
  const parts = {
    clock,
    view: () => view as unknown as ReturnType<CallBrokerParts['view']>,
    sessionSignal: () => {
      listening.resolve();
      return session.signal;
    },
  };
  const near = new CallBroker({ ...parts, nodeId: asId('near'), managerOf: () => undefined });
  const server = new MemoryRpcServer(nodeCallsHandlers(near), clock);
  const channel = (id: string, role: 'manager' | 'worker', to = server) =>
    to.channel({ nodeId: asId(id), clusterId: asId('c'), role });
  const toNear = channel('far', callerRole, server);
  const far = new CallBroker({ ...parts, nodeId: asId('far'), managerOf: () => toNear });
  const handlers = [{ kind: 'unary', method: echo, handle }] as RpcHandler[];
  const late = {
    nowMs: () => clock.nowMs(),
    sleep: (ms, inner) => clock.sleep(ms + lateMs, inner),
  };
  const node = new CallServer({ handlers, clock: late, log: new KeptLog() });
  const serving = node.serve(channel('w', 'worker'), 's', session.signal).catch(() => undefined);
  ends.push(async () => {
    session.abort();
    await serving;
    await server.close();
  });
  await listening.promise;
  const call = (broker: CallBroker, request = Uint8Array.of(1), deadlineMs = 20_000) =>
    broker.channelTo(asId('w')).unary(echo, request, { signal, deadlineMs });
  const reconnect = () => {
    session = new AbortController();
    node.serve(channel('w', 'worker'), 's', session.signal).catch(() => undefined);
  };
  return { near, far, call, session, status, reconnect };
}

const hang = (_: Uint8Array, call: ServerCall) =>
  awaitSignal(new Promise<Uint8Array>(() => undefined), call.signal);

test('a node answers its own manager and any other one, and sees which one called', async () => {
  const { near, far, call } = await rig((_, { peer }) => Promise.resolve(Buffer.from(peer.nodeId)));
  expect(Buffer.from(await call(near)).toString()).toBe('near');
  expect(Buffer.from(await call(far)).toString()).toBe('far');
});

test("a handler's error reaches the caller, and a bug fails only its call", async () => {
  const errors = [new TypeError('secret'), new ShoalError('notFound', 'no such thing')];
  const { far, call } = await rig(() => Promise.reject(errors.shift() ?? new Error('none')));
  await expect(call(far)).rejects.toMatchObject({ message: 'the node failed; see its log' });
  await expect(call(far)).rejects.toMatchObject({ code: 'notFound', message: 'no such thing' });
});

test('a call ends at its deadline, and when its node disconnects', async () => {
  const { near, far, call, session } = await rig(hang);
  await expect(call(far, undefined, 20)).rejects.toMatchObject({ code: 'timeout' });
  const pending = call(near);
  session.abort(new ShoalError('notFound', 'session over'));
  // `runStep` takes such an error for an interruption.
  const cutOff = { code: 'unavailable', fields: { isCutOff: true } };
  await expect(pending).rejects.toMatchObject(cutOff);
  await expect(call(far)).rejects.toMatchObject({
    ...cutOff,
    message: expect.stringContaining('try again'),
  });
});

test('requests, responses and pending calls are limited', async () => {
  const large = new Uint8Array(limits.nodeCallBytes + 1);
  const { near, call } = await rig((request, inner) =>
    request.length === 0 ? hang(request, inner) : Promise.resolve(large),
  );
  await expect(call(near, large)).rejects.toThrow('request to the node is too large');
  await expect(call(near)).rejects.toThrow('response of the node is too large');
  for (let count = 0; count < maxNodeCalls; count += 1)
    call(near, new Uint8Array()).catch(() => undefined);
  await expect(call(near)).rejects.toMatchObject({ code: 'tooBusy' });
});

test.for([{ callerRole: 'worker' }, { storedRole: NodeRole.worker }] as const)(
  'only a current manager can have a call forwarded: %o',
  async (options) => {
    const { far, call } = await rig((request) => Promise.resolve(request), options);
    await expect(call(far)).rejects.toMatchObject({ code: 'permissionDenied' });
  },
);

test.each([
  ['a starved node', 50, 8000, 'done'],
  ['a starved node, if it is a poll', 50, 2000, 'timeout'],
  ['an idle node', 0, 8000, 'timeout'],
  ['a frozen node', 1e6, 8000, 'timeout'],
])('a call that takes five times its deadline on %s', async (_, lateMs, deadlineMs, outcome) => {
  const clock = new VirtualClock();
  const slow = (request, inner) => clock.sleep(5 * deadlineMs, inner.signal).then(() => request);
  const { far, call } = await rig(slow, { clock, lateMs });
  const ended = call(far, undefined, deadlineMs).then(
    () => 'done',
    (error: unknown) => error.code,
  );
  await clock.advance(6 * deadlineMs);
  expect(await ended).toBe(outcome);
});

test('a call waits for a ready node that is between two sessions, but not for long', async () => {
  const clock = new VirtualClock();
  const { far, call, session, status, reconnect } = await rig(async (bytes) => bytes, { clock });
  status.state = NodeState.nodeReady;
  session.abort(new ShoalError('notFound', 'session over'));
  await clock.settle();
  const early = call(far).catch((error: unknown) => error);
  await clock.advance(2 * deadlines.nextSessionMs);
  expect(await early).toMatchObject({ code: 'unavailable' });
  const late = call(far);
  await clock.advance(deadlines.nextSessionMs / 2);
  reconnect();
  await clock.advance(deadlines.nextSessionMs / 2);
  expect(await late).toHaveLength(1);
});
