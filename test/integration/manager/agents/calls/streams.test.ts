// Byte streams over real mutual TLS. Workers `w` and `v` have their sessions with the managers `near` and `far`.
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, expect, test, vi } from 'vitest';

import { NodeClock } from '../../../../../common/platform/clock.ts';
import { ClusterServer } from '../../../../../common/platform/grpc/cluster-server.ts';
import { GrpcDialer } from '../../../../../common/platform/grpc/dialer.ts';
import { StreamEndpoint } from '../../../../../common/platform/grpc/stream-connections.ts';
import type {
  ByteStream,
  StreamHandler,
  StreamOpener,
} from '../../../../../common/ports/streams.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { limits } from '../../../../../common/pure/limits.ts';
import { FramedStream } from '../../../../../proto/streams/framed-stream.ts';
import { frameHeader, frameOf, FrameType } from '../../../../../proto/streams/frames.ts';
import { memoryConnection } from '../../../../../common/run/rpc/memory-connection.ts';
import {
  CallBroker,
  type CallBrokerParts,
} from '../../../../../manager/agents/calls/call-broker.ts';
import { StreamBroker } from '../../../../../manager/agents/calls/stream-broker.ts';
import { NodeRole } from '../../../../../proto/gen/specs.ts';
import { nodeCallsHandlers } from '../../../../../proto/rpc/calls.ts';
import { CallServer } from '../../../../../worker/agent/call-server.ts';
import { StreamServer } from '../../../../../worker/agent/stream-server.ts';
import { paddedId, TestAuthority } from '../../../../lib/certificates.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { freePort } from '../../../../lib/sockets.ts';
import { maxNodeWorkerStreams } from '../../../../../worker/agent/stream-server.ts';
import { streamWindowBytes } from '../../../../../proto/streams/framed-stream.ts';

const clock = new NodeClock();
const log = new KeptLog();
const { signal } = new AbortController();
const authority = await TestAuthority.found();
const { clusterId } = authority;
const idOf = (name: string) => paddedId<'node'>(name);
let stack = new AsyncDisposableStack();
afterEach(async () => {
  await stack.disposeAsync();
  stack = new AsyncDisposableStack();
});

async function rig(serve: StreamHandler['serve'], roles: StreamHandler['roles'] = ['manager']) {
  const row = (role: NodeRole) => ({
    lifecycle: { role },
    status: {},
  });
  const rows = new Map([
    [idOf('near'), row(NodeRole.manager)],
    [idOf('far'), row(NodeRole.manager)],
    [idOf('w'), row(NodeRole.worker)],
    [idOf('v'), row(NodeRole.worker)],
    [idOf('down'), row(NodeRole.worker)],
  ]);
  const view = () =>
    ({ clusterId: () => clusterId, node: rows.get.bind(rows) }) as unknown as ReturnType<
      CallBrokerParts['view']
    >;
  const session = new AbortController();
  const manager = async (name: string, other?: string) => {
    const nodeId = idOf(name);
    const credentials = await authority.issue({ nodeId, role: 'manager', raftId: 1 });
    const dialer = new GrpcDialer(credentials, clusterId);
    const toOther =
      other === undefined
        ? undefined
        : stack.use(dialer.dial({ nodeId: undefined, address: other }));
    const sessionSignal = vi.fn<() => AbortSignal>(() => session.signal);
    const calls = new CallBroker({ nodeId, view, clock, managerOf: () => toOther, sessionSignal });
    const broker = new StreamBroker({ nodeId, view, clock, calls });
    const streams = broker.serve.bind(broker);
    const server = stack.use(
      new ClusterServer({ credentials, clusterId, handlers: nodeCallsHandlers(calls), streams }),
    );
    const port = await freePort();
    await server.listen('127.0.0.1', port);
    return { broker, server, sessionSignal, address: `127.0.0.1:${port}` };
  };
  const worker = async (name: string, { address, sessionSignal }: typeof near) => {
    const dialer = new GrpcDialer(
      await authority.issue({ nodeId: idOf(name), role: 'worker' }),
      clusterId,
    );
    const channel = stack.use(dialer.dial({ nodeId: undefined, address }));
    const streams = new StreamServer({ handlers: [{ name: 'test', roles, serve }], clock, log });
    const calls = new CallServer({ handlers: [], streams, clock, log });
    const serving = calls.serve(channel, 's', session.signal).catch(() => undefined);
    stack.defer(async () => {
      session.abort();
      await serving;
    });
    await expect.poll(() => sessionSignal.mock.calls.length).toBe(1);
    return streams;
  };
  const near = await manager('near');
  const far = await manager('far', near.address);
  await worker('w', near);
  return {
    near: near.broker,
    far: far.broker,
    v: await worker('v', far),
    nearServer: near.server,
    rows,
  };
}

const open = (from: StreamOpener, node = 'w', handler = 'test') =>
  from.openStream({ nodeId: idOf(node), handler, request: Buffer.from('hi') }, signal);

async function readAll(stream: ByteStream) {
  const parts = [];
  for (let bytes = await stream.read(); bytes; bytes = await stream.read()) parts.push(bytes);
  return Buffer.concat(parts);
}

test.for(['near', 'far', 'v'] as const)(
  '%s sends bytes, half-closes and reads the reply',
  async (from) => {
    const nodes = await rig(
      async (stream, request) => {
        await stream.write(Buffer.concat([request, await readAll(stream)]));
      },
      ['manager', 'worker'],
    );
    using stream = await open(nodes[from]);
    const sent = randomBytes(3 * streamWindowBytes);
    await stream.write(sent);
    stream.end();
    expect((await readAll(stream)).equals(Buffer.concat([Buffer.from('hi'), sent]))).toBe(true);
  },
);

test('a stalled reader stops the writer at the window, and closing stops the handler', async () => {
  let written = 0;
  const ended = Promise.withResolvers<unknown>();
  const { far } = await rig(async (stream) => {
    try {
      for (; ; written += 65_536) await stream.write(new Uint8Array(65_536));
    } catch (error) {
      ended.resolve(error);
    }
  });
  const stream = await open(far);
  await expect.poll(() => written).toBeGreaterThan(streamWindowBytes / 2);
  await sleep(100);
  expect(written).toBeLessThanOrEqual(streamWindowBytes);
  stream.close(new ShoalError('diskFull', 'no room'));
  expect(await ended.promise).toMatchObject({ code: 'diskFull', message: 'no room' });
});

test("a handler's error follows its bytes, and a bug fails only its stream", async () => {
  const errors = [new TypeError('secret'), new ShoalError('notFound', 'no such thing')];
  const { far } = await rig(async (stream) => {
    await stream.write(Uint8Array.of(7));
    throw errors.shift() ?? new Error('none');
  });
  for (const message of ['the node failed; see its log', 'no such thing']) {
    using stream = await open(far);
    expect([...((await stream.read()) ?? [])]).toEqual([7]);
    await expect(stream.read()).rejects.toThrow(message);
  }
});

test('a refusal names its cause', async () => {
  const { far, v, rows } = await rig(() => Promise.resolve());
  await expect(open(far, 'down')).rejects.toThrow('the node has no session');
  await expect(open(far, 'w', 'other')).rejects.toThrow('does not serve this kind of stream');
  await expect(open(v)).rejects.toThrow("the caller's role may not open this stream");
  rows.delete(idOf('far'));
  await expect(open(far)).rejects.toMatchObject({ code: 'permissionDenied' });
});

test('a stream waits for a manager that is slow to shake hands', async () => {
  const { near } = await rig((stream) => stream.write(Uint8Array.of(7)));
  using inject = vi.spyOn(StreamEndpoint.prototype, 'inject');
  inject.mockImplementationOnce(function (this: StreamEndpoint, socket) {
    setTimeout(() => this.inject(socket), limits.rpcConnectMs + 500);
  });
  using stream = await open(near);
  expect([...(await readAll(stream))]).toEqual([7]);
  expect(inject).toHaveBeenCalledTimes(2);
});

test('a lost connection is an error, not the end of the bytes', async () => {
  const { far, nearServer } = await rig(async (stream) => {
    await stream.read();
  });
  using stream = await open(far);
  await nearServer[Symbol.asyncDispose]();
  await expect(stream.read()).rejects.toMatchObject({ code: 'unavailable' });
});

test('a stream fails when the other end is silent', async () => {
  const fast = Object.assign(new NodeClock(), { sleep: () => sleep(1) });
  using stream = new FramedStream(memoryConnection(signal)[0], fast, signal);
  await expect(stream.read()).rejects.toThrow('the other end stopped responding');
});

test('a writer stops for a peer that grants credit but does not read', async () => {
  const [own, peer] = memoryConnection(signal);
  using stream = new FramedStream(own, clock, signal);
  await peer.write(frameHeader(FrameType.credit, 2 ** 30));
  let written = 0;
  const writing = (async () => {
    for (; written < 2 ** 26; written += 65_536) await stream.write(new Uint8Array(65_536));
  })();
  await sleep(100);
  expect(written).toBeLessThanOrEqual(2 * streamWindowBytes);
  peer.close();
  await expect(writing).rejects.toThrow('the connection was lost');
});

test('closing a stream with unread bytes does not look like their end', async () => {
  const [own, peer] = memoryConnection(signal);
  const stream = new FramedStream(own, clock, signal);
  await peer.write(frameOf(FrameType.data, Uint8Array.of(1)));
  await peer.write(frameHeader(FrameType.end, 0));
  await sleep(10);
  stream.close(new ShoalError('unavailable', 'the session ended'));
  await expect(stream.read()).rejects.toThrow('the session ended');
  peer.close();
});

test("workers' streams leave room for those of managers", async () => {
  const { far, v } = await rig(
    async (stream) => {
      await stream.read();
    },
    ['manager', 'worker'],
  );
  for (let count = 0; count < maxNodeWorkerStreams; count += 1) stack.use(await open(v));
  await expect(open(v)).rejects.toMatchObject({ code: 'tooBusy' });
  stack.use(await open(far));
}, 60_000);
