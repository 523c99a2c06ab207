// A cluster port and a dialer over real sockets while their certificates and roots change.
import { once } from 'node:events';
import { connect } from 'node:tls';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';

import { ClusterServer } from '../../../../../common/platform/grpc/cluster-server.ts';
import { GrpcDialer } from '../../../../../common/platform/grpc/dialer.ts';
import { secureContextOf } from '../../../../../common/platform/tls/credentials.ts';
import type { DialedChannel } from '../../../../../common/ports/rpc.ts';
import { Wakeup } from '../../../../../common/run/wakeup.ts';
import {
  newHeartbeatRequest,
  newHeartbeatResponse,
  newSessionMessage,
  newSessionRequest,
} from '../../../../../proto/gen/dispatcher.ts';
import { dispatcherClient, dispatcherMethods } from '../../../../../proto/rpc/dispatcher.ts';
import { joiningMethods } from '../../../../../proto/rpc/managers.ts';
import { CaRig, type Member } from '../../../../lib/manager/ca-rig.ts';
import { paddedId } from '../../../../lib/certificates.ts';
import { freePort } from '../../../../lib/sockets.ts';

const clusterId = paddedId<'cluster'>('cluster');
const options = { signal: new AbortController().signal };
let rig: CaRig;
let manager: Member;
let worker: Member;
let server: ClusterServer;
let dialer: GrpcDialer;
let channel: DialedChannel;
let port: number;
let sending: Wakeup;

beforeEach(async () => {
  rig = await CaRig.found();
  [manager, worker] = [await rig.join('manager'), await rig.join('worker')];
  sending = new Wakeup();
  server = new ClusterServer({
    credentials: manager,
    clusterId,
    handlers: [
      { kind: 'unary', method: joiningMethods.root, handle: async () => rig.joining.root() },
      {
        kind: 'unary',
        method: dispatcherMethods.heartbeat,
        handle: async () => newHeartbeatResponse(),
      },
      {
        kind: 'serverStream',
        method: dispatcherMethods.session,
        async *handle(_, { signal }) {
          for (; !signal.aborted; await sending.wait(signal)) yield newSessionMessage();
        },
      },
    ],
  });
  port = await freePort();
  await server.listen('127.0.0.1', port);
  dialer = new GrpcDialer(worker, clusterId);
  channel = dialer.dial({ nodeId: manager.nodeId, address: `127.0.0.1:${port}` });
});

afterEach(async () => {
  vi.restoreAllMocks();
  await channel[Symbol.asyncDispose]();
  await server[Symbol.asyncDispose]();
});

async function heartbeat(): Promise<string> {
  const call = dispatcherClient(channel).heartbeat(newHeartbeatRequest(), options);
  return await call.then(
    () => 'done',
    (error: unknown) => error.code,
  );
}

/** Opens a session stream, and returns a function that requests the server's next message. */
async function openSession(): Promise<() => Promise<string>> {
  const stream = dispatcherClient(channel).session(newSessionRequest(), options);
  const messages = stream[Symbol.asyncIterator]();
  await messages.next();
  return async () => {
    sending.notify();
    return await messages.next().then(
      ({ done }) => (done ? 'ended' : 'open'),
      (error: unknown) => error.code,
    );
  };
}

test('after a renewal a stream stays open, and calls outlive the old certificate', async () => {
  const next = await openSession();
  expect(await heartbeat()).toBe('done');
  await rig.update({ longNodeCertExpiryMs: 365 * 86_400_000 });
  const renewedManager = await rig.renew(manager);
  const renewed = await rig.renew(worker);
  vi.spyOn(Date, 'now').mockReturnValue(rig.wallMs + 100 * 86_400_000);
  expect(await heartbeat()).toBe('unauthenticated');
  server.update(renewedManager);
  dialer.update(renewed);
  expect([await heartbeat(), await next()]).toEqual(['done', 'open']);
});

test('during a rotation old and new certificates accept each other', async () => {
  await rig.rotate();
  const newManager = await rig.renew(manager);
  const newWorker = await rig.renew(worker);
  for (const [serving, calling] of [
    [newManager, worker],
    [manager, newWorker],
    [newManager, newWorker],
  ]) {
    server.update(serving);
    dialer.update(calling);
    expect(await heartbeat()).toBe('done');
  }
});

test('a server that drops the old root ends its streams, and accepts only the new one', async () => {
  const next = await openSession();
  const [followed, newWorker] = await rig.rotateWith(manager, worker);
  server.update(await rig.renew(followed));
  expect(await next()).toBe('unavailable');
  dialer.update({ ...worker, trustRootPem: newWorker.trustRootPem });
  expect(await heartbeat()).toBe('unavailable');
  dialer.update(newWorker);
  expect(await heartbeat()).toBe('done');
});

test('a node that drops the old root stops listening to a server of that root', async () => {
  const next = await openSession();
  const [, followed] = await rig.rotateWith(manager, worker);
  dialer.update(await rig.renew(followed));
  expect([await next(), await heartbeat()]).toEqual(['unavailable', 'unavailable']);
});

test('no TLS session is resumed, also after a renewal: every connection shows its certificate', async () => {
  server.update(await rig.renew(manager));
  const target = {
    port,
    host: '127.0.0.1',
    secureContext: secureContextOf(worker),
    ALPNProtocols: ['h2'],
    checkServerIdentity: () => undefined,
  };
  const first = connect(target).resume();
  const [session] = await once(first, 'session');
  const second = connect({ ...target, session });
  await once(second, 'secureConnect');
  expect(second.isSessionReused()).toBe(false);
  for (const socket of [first, second]) socket.destroy();
});
