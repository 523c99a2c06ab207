/** Runs `shoal port-forward` against the real API server and the node's handler. A server on 127.0.0.2 stands in for the task. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { buffer, text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

import { afterEach, beforeEach, expect, test } from 'vitest';

import { ApiClient } from '../../../cli/platform/api-client.ts';
import { runPortForward } from '../../../cli/commands/task/port-forward.ts';
import { listenOnLoopback } from '../../../cli/commands/task/platform/loopback-listener.ts';
import { NodeClock } from '../../../common/platform/clock.ts';
import { limits } from '../../../common/pure/limits.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import { FramedStream } from '../../../proto/streams/framed-stream.ts';
import { memoryConnection } from '../../../common/run/rpc/memory-connection.ts';
import { ApiServer } from '../../../node/httpapi/adapter/server.ts';
import { taskPortHandler } from '../../../node/httpapi/adapter/task-port-handler.ts';
import { createApi } from '../../../node/httpapi/api.ts';
import { encodePortRequest, newPortRequest } from '../../../proto/gen/containers.ts';
import { KeptLog } from '../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../lib/fakes/virtual-clock.ts';

const clock = new NodeClock();
const nodeClock = new VirtualClock();
const never = new AbortController().signal;
let stack: AsyncDisposableStack;
let world;
let api: ApiClient;

const engine = {
  apiVersion: () => '1.41',
  request: () => {
    const container = {
      Config: { Labels: { [taskLabels.nodeId]: 'n2', [taskLabels.taskId]: world.taskId } },
      State: { Running: world.runsForInspects-- > 0, Pid: process.pid, StartedAt: 'then' },
      NetworkSettings: {
        Networks: { a: { IPAddress: '127.0.0.3' }, b: { IPAddress: '127.0.0.2' } },
      },
    };
    return Promise.resolve({ status: 200, body: Buffer.from(JSON.stringify(container)) });
  },
};
const newHandler = (ended: AbortSignal) =>
  taskPortHandler({
    engine,
    clock: nodeClock,
    node: () => ({ facts: () => ({ nodeId: 'n2' }) }),
    ended,
  });
const cluster = {
  containers: {
    firstRunning: () => {
      const { taskId } = world;
      return {
        taskId,
        containerId: 'a'.repeat(64),
        name: 'db.1',
        nodeName: 'two',
        isRunning: true,
      };
    },
    recordAccess: (_context, _service, line) => Promise.resolve(world.timeline.push(line)),
  },
  openStream: ({ request }, signal) => {
    const [near, far] = memoryConnection(never);
    const served = new FramedStream(far, clock, never);
    void world.handler
      .serve(served, request)
      .then(() => served.end(), served.close.bind(served))
      .finally(() => served.close());
    return Promise.resolve(new FramedStream(near, clock, signal));
  },
};

beforeEach(async () => {
  stack = new AsyncDisposableStack();
  world = { taskId: 't1', runsForInspects: Infinity, timeline: [], role: 'admin', err: '' };
  world.daemon = new AbortController();
  world.handler = newHandler(world.daemon.signal);
  const folder = await mkdtemp(`${tmpdir()}/shoal-forward-`);
  stack.defer(() => rm(folder, { recursive: true }));
  const log = new KeptLog();
  const control = { cluster: () => cluster, facts: () => ({}) };
  const admit = ({ socket }) => {
    world.managerSocket = socket;
    return Promise.resolve({ kind: 'caller', actor: { kind: 'user' }, role: world.role });
  };
  const routes = createApi({ control, engine, clock, log, product: {} });
  const server = new ApiServer({ handler: routes, engine, log, traceId: () => '', admit });
  await stack.use(server).listen(`${folder}/api.sock`);
  api = stack.use(new ApiClient({ host: `unix://${folder}/api.sock` }));
});
afterEach(() => stack.disposeAsync());

function kept(socket: net.Socket): net.Socket {
  stack.defer(() => void socket.destroy());
  return socket.on('error', () => undefined);
}

async function task(serve: (socket: net.Socket) => unknown, host = '127.0.0.2'): Promise<number> {
  const server = net.createServer({ allowHalfOpen: true }, (socket) => void serve(kept(socket)));
  stack.defer(() => void server.close());
  await once(server.listen(0, host), 'listening');
  return (server.address() as net.AddressInfo).port;
}

const echoTask = (): Promise<number> => task((socket) => socket.pipe(socket));

async function forward(ports: string, through: unknown = api) {
  const interrupt = new AbortController();
  const said = Promise.withResolvers<string>();
  const context = { api: through, clock, out: said.resolve, err: (line) => (world.err += line) };
  const options = { target: 'db', ports, listen: listenOnLoopback };
  const done = runPortForward(context, options, interrupt.signal);
  const stop = (): Promise<void> => {
    interrupt.abort();
    return done;
  };
  stack.defer(() => stop().catch(() => undefined));
  const line = String(await Promise.race([said.promise, done]));
  const port = Number(
    /^Forwarding 127\.0\.0\.1:(\d+) to port \d+ of db\.1 on two\n$/.exec(line)?.[1],
  );
  const connect = (host = '127.0.0.1') => kept(net.connect({ host, port, allowHalfOpen: true }));
  return { connect, done, stop, ask: (words: string) => text(connect().end(words)) };
}

/** Resolves once the echo task has answered on the connection. */
async function established(socket: net.Socket): Promise<net.Socket> {
  socket.write('x');
  await once(socket, 'data');
  return socket;
}

test('parallel connections lose no byte, and each task gets one timeline entry', async () => {
  const port = await echoTask();
  const { connect, ask } = await forward(`:${port}`);
  const sent = [5_000_000, 1, 0, 300_000].map((length) => randomBytes(length));
  const echoed = await Promise.all(sent.map((bytes) => buffer(connect().end(bytes))));
  expect(echoed.map((bytes, index) => bytes.equals(sent[index]))).toEqual(sent.map(() => true));
  expect(world.timeline).toEqual([expect.stringContaining(`port ${port}`)]);
  world.taskId = 't2';
  expect(await ask('again')).toBe('again');
  expect(world.timeline).toHaveLength(2);
  await expect(once(connect('127.0.0.2'), 'connect')).rejects.toThrow('ECONNREFUSED');
  expect(world.err).toBe('');
});

test('a task that has ended its output still gets input', async () => {
  let received = '';
  const port = await task((socket) =>
    socket.end('bye').on('data', (data) => (received += String(data))),
  );
  const socket = (await forward(`0:${port}`)).connect();
  await once(socket.resume(), 'end');
  socket.end('late');
  await expect.poll(() => received).toBe('late');
});

/** Fills the way to a task that does not read, and closes the stream as a manager does. */
async function abandonedUpload({ hasTaskEnded, isDaemonStopped = false }) {
  const accepted = Promise.withResolvers<net.Socket>();
  const port = await task((socket) => accepted.resolve(hasTaskEnded ? socket.end() : socket));
  const fields = { taskId: 't1', containerId: 'a'.repeat(64), port };
  const request = encodePortRequest(newPortRequest(fields));
  const stream = await cluster.openStream({ request }, never);
  await stream.read();
  if (hasTaskEnded) await stream.read();
  const piece = Buffer.alloc(65_536);
  let sentBytes = 0;
  while (await Promise.race([stream.write(piece).then(() => true), sleep(200, false)]))
    sentBytes += piece.length;
  if (hasTaskEnded) stream.end();
  stream.close();
  await sleep(50);
  if (isDaemonStopped) world.daemon.abort();
  await nodeClock.advance(60_000);
  return { sentBytes, received: await buffer(await accepted.promise).catch(() => '') };
}

test('a slow task that has ended its output gets the last bytes of a finished upload', async () => {
  const { sentBytes, received } = await abandonedUpload({ hasTaskEnded: true });
  expect(received.length).toBe(sentBytes);
});

test.for([
  ['an aborted upload', { hasTaskEnded: false }],
  ['a daemon that stops', { hasTaskEnded: true, isDaemonStopped: true }],
] as const)('%s does not wait for a task that does not read', async ([, options]) => {
  const { sentBytes, received } = await abandonedUpload(options);
  expect(received.length).toBeLessThan(sentBytes);
});

test('a client that does not read stops its sender, and delays no other client', async () => {
  let sentBytes = 0;
  const piece = Buffer.alloc(1_000_000);
  const flood = (socket: net.Socket): void => {
    sentBytes += piece.length;
    socket.write(piece, (error) => error || flood(socket));
  };
  const port = await task((socket) =>
    socket.once('data', (data) => (String(data) === 'flood' ? flood(socket) : socket.end(data))),
  );
  const { connect, ask } = await forward(`:${port}`);
  connect().pause().write('flood');
  const hasStalled = async (): Promise<boolean> => {
    const before = sentBytes;
    await sleep(200);
    return before > 0 && sentBytes === before;
  };
  await expect.poll(hasStalled, { timeout: 10_000 }).toBe(true);
  expect(await ask('next')).toBe('next');
});

test('a reset on one side resets the other', async () => {
  const errors: string[] = [];
  const port = await task((socket) => {
    socket.on('error', (error) => errors.push(error.message));
    socket.on('data', (data) =>
      String(data) === 'x' ? socket.write(data) : socket.resetAndDestroy(),
    );
  });
  const { connect, ask } = await forward(`:${port}`);
  await expect(ask('reset')).rejects.toThrow('ECONNRESET');
  (await established(connect())).resetAndDestroy();
  await expect.poll(() => errors).toEqual(['read ECONNRESET']);
});

test('connections are bounded, and Ctrl-C closes them', async () => {
  const { connect, ask, stop } = await forward(`:${await echoTask()}`);
  const open = await Promise.all(
    Array.from({ length: limits.forwardedConnections }, () => established(connect())),
  );
  await expect(ask('more')).rejects.toThrow('ECONNRESET');
  expect(world.err).toBe(`refused a connection: ${open.length} are open already\n`);
  await once(open.pop().end(), 'close');
  await expect.poll(() => ask('more')).toBe('more');
  await stop();
  await expect.poll(() => open.every((socket) => socket.destroyed)).toBe(true);
  await expect(ask('more')).rejects.toThrow('ECONNREFUSED');
});

test('no byte goes to the address of a container that stopped while the node connected', async () => {
  let received = '';
  const port = await task((socket) => socket.on('data', (data) => (received += String(data))));
  const { ask } = await forward(`:${port}`);
  world.runsForInspects = 1;
  await expect(ask('password')).rejects.toThrow('ECONNRESET');
  expect(received).toBe('');
  expect(world.err).toContain('task db.1 on node two: the container has stopped');
});

test('it reconnects to a lost manager, and ends when its rights are gone', async () => {
  const { connect, ask, done } = await forward(`:${await echoTask()}`);
  const socket = await established(connect());
  world.managerSocket.destroy();
  await expect(text(socket)).rejects.toThrow('ECONNRESET');
  await expect.poll(() => world.err).toContain('lost the manager');
  expect(await ask('again')).toBe('again');
  world.role = 'operator';
  world.managerSocket.destroy();
  await expect(done).rejects.toMatchObject({ status: 403 });
});

test.for(['', 'db', '0', '65536', '70000:80', '80:', '0.0.0.0:80:80', '53/udp', '-1'])(
  'the port %j is a usage error',
  async (ports) => {
    await expect(forward(ports)).rejects.toMatchObject({ exitCode: 2 });
  },
);

test('it says at the start why it cannot forward', async () => {
  const port = await echoTask();
  const onLoopback = await task(() => undefined, '127.0.0.1');
  await expect(forward(`${onLoopback}:${port}`)).rejects.toThrow(`port ${onLoopback} is in use`);
  await expect(forward(`:${onLoopback}`)).rejects.toThrow("only on the container's own loopback");
  await expect(forward(':4')).rejects.toThrow('db.1 on node two: nothing listens on port 4');
  world.role = 'operator';
  await expect(forward(`:${port}`)).rejects.toMatchObject({ status: 403 });
  const upgrade = { method: 'POST', path: `/shoal/port-forward?target=db&port=${port}` } as const;
  await expect(api.attach(upgrade, undefined, never)).rejects.toMatchObject({ status: 403 });
});
