// HTTP/2 from clients and to h2c tasks through a real proxy process, including gRPC and clients that break the rules.
import {
  Client,
  credentials,
  Metadata,
  Server,
  ServerCredentials,
  status,
  type ServerDuplexStream,
} from '@grpc/grpc-js';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { constants, type ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { routeTo, selfSigned } from '../../lib/worker/proxy-routes.ts';
import { connectTo, startBackends } from '../../lib/sockets.ts';
import {
  askHttp2,
  describeRequest,
  frame,
  HttpStage,
  never,
  startH2cTasks,
  startHttpTasks,
} from './http-stage.ts';
import { http2ResetBurst } from '../../../worker/proxy/process/http/http2-client-connection.ts';

const web = { ':authority': 'web.test' };
const post = { ...web, ':method': 'POST' };
let stage: HttpStage;

beforeAll(async () => {
  stage = await HttpStage.start();
  await stage.certify([selfSigned('web.test')]);
});
afterAll(() => stage[Symbol.asyncDispose]());

describe('an HTTP/2 client and an HTTP/1.1 task', () => {
  it('meet after an upload has waited for a sleeping service', async () => {
    await using tasks = await startHttpTasks(1, describeRequest);
    const holds = { holdsRequests: true };
    await stage.route([routeTo('web.test', { port: 80, backends: [] }, holds)]);
    const body = randomBytes(1_000_000).toString('hex');
    const session = stage.http2();
    const reply = askHttp2(session, post, body);
    // The session's streams arrive in order.
    expect((await askHttp2(session, { ':authority': 'other.test' })).status).toBeGreaterThan(400);
    await stage.route([routeTo('web.test', tasks, holds)]);
    expect(JSON.parse((await reply).body).body === body).toBe(true);
  });

  it('exchange bodies, cookies and trailers', async () => {
    await using tasks = await startHttpTasks(1, (incoming, response) => {
      response.setHeader('set-cookie', ['a=1', 'b=2']).setHeader('etag', ['"x"', '"y"']);
      describeRequest(incoming, response);
    });
    await stage.route([routeTo('web.test', tasks)]);
    const body = randomBytes(1_000_000).toString('hex');
    const reply = await askHttp2(stage.http2(), { ...post, cookie: ['a=1', 'b=2'] }, body);
    expect(reply.headers).toMatchObject({ 'set-cookie': ['a=1', 'b=2'], etag: '"x", "y"' });
    const seen = JSON.parse(reply.body);
    expect(seen.headers).toMatchObject({ cookie: 'a=1; b=2', 'transfer-encoding': 'chunked' });
    expect(seen.body === body).toBe(true);

    const stream = stage.http2().request(post, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ checksum: '7' })).end('x');
    expect(JSON.parse((await stream.toArray()).join('')).trailers).toEqual({ checksum: '7' });
  });

  it('let an upload send a mebibyte in each round trip', async () => {
    await stage.route([routeTo('web.test', { port: 80, backends: [] })]);
    const session = stage.http2();
    await askHttp2(session, web);
    expect(session.remoteSettings.initialWindowSize).toBe(2 ** 20);
    expect(session.state.remoteWindowSize).toBeGreaterThan(2 ** 20);
  });

  it.each([
    ['426 Upgrade Required\r\nConnection: Upgrade\r\nUpgrade: websocket', 426],
    ['999 Denied', 500],
    ['200 OK\nHost: a\nHost: b', 200],
  ])('cope with the response %j', async (start, expected) => {
    await using tasks = await startBackends(1, (socket) => {
      socket.once('data', () => socket.end(`HTTP/1.1 ${start}\r\n\r\ntext`));
    });
    await stage.route([routeTo('web.test', tasks)]);
    expect(await askHttp2(stage.http2(), web)).toMatchObject({ status: expected, body: 'text' });
  });

  it('have a control character in a header replaced with a space', async () => {
    await using tasks = await startBackends(1, (socket) => {
      socket.once('data', () => socket.end('HTTP/1.1 204 OK\r\nA: b\x1bc\x01\r\n\r\n'));
    });
    await stage.route([routeTo('web.test', tasks)]);
    expect((await askHttp2(stage.http2(), web)).headers['a']).toBe('b c');
  });

  it('have the refusal of an upload sent whole, for a client that then cuts its upload short', async () => {
    await using tasks = await startHttpTasks(1, (_, response) => {
      response.writeHead(413, { 'content-length': 9 }).flushHeaders();
      setTimeout(() => response.end('too large'), 50);
    });
    await stage.route([routeTo('web.test', tasks)]);
    const stream = stage.http2().request({ ...post, 'content-length': 99 });
    stream.on('error', () => undefined).on('response', () => stream.end());
    stream.write('half');
    expect(String(await once(stream, 'data'))).toBe('too large');
  });

  it('each see an abort by the other as an error, never as a complete message', async () => {
    const upload = Promise.withResolvers<IncomingMessage>();
    await using tasks = await startHttpTasks(1, (incoming, response) => {
      if (incoming.method === 'POST') upload.resolve(incoming.resume());
      else response.write('half', () => response.destroy());
    });
    await stage.route([routeTo('web.test', tasks)]);
    const session = stage.http2();
    await expect(askHttp2(session, web)).rejects.toThrow(/INTERNAL_ERROR/);

    const stream = session.request(post, { waitForTrailers: true });
    stream.write('half');
    const incoming = await upload.promise;
    stream.close(constants.NGHTTP2_CANCEL);
    await expect(once(incoming, 'end')).rejects.toThrow('aborted');
  });

  it.each([
    [{ ...web, ':path': '/a%00' }, 400],
    [{ ...web, host: 'other.test' }, 400],
    [{ ...web, ':method': 'brew' }, 501],
    [{ ...web, ':method': 'BREW' }, 503],
    [{ ...web, ':method': 'OPTIONS', ':path': '*' }, 503],
    [{ ':authority': 'other.test' }, 404],
  ])('get the checks of HTTP/1.1: %j', async (headers, expected) => {
    await stage.route([routeTo('web.test', { port: 80, backends: [] })]);
    expect((await askHttp2(stage.http2(), headers)).status).toBe(expected);
  });
});

describe('an h2c task', () => {
  it('serves a gRPC stream with trailers, and a call that fails before any message', async () => {
    const same = (bytes: Buffer) => bytes;
    const codec = {
      requestSerialize: same,
      requestDeserialize: same,
      responseSerialize: same,
      responseDeserialize: same,
    };
    const server = new Server();
    server.addService(
      { chat: { path: '/Echo/Chat', requestStream: true, responseStream: true, ...codec } },
      {
        chat: (call: ServerDuplexStream<Buffer, Buffer>) => {
          call.on('data', (message) => call.write(message));
          call.on('end', () => call.end(Metadata.fromHttp2Headers({ total: '2' })));
        },
      },
    );
    const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
    await using tasks = await startBackends(1, (socket) => injector.injectConnection(socket));
    await stage.route([routeTo('web.test', tasks, { h2c: true })]);
    const options = { 'grpc.default_authority': 'web.test', 'grpc.enable_http_proxy': 0 };
    const client = new Client(`127.0.0.1:${stage.httpPort}`, credentials.createInsecure(), options);

    const call = client.makeBidiStreamRequest('/Echo/Chat', same, same);
    for (const message of ['one', 'two']) {
      call.write(Buffer.from(message));
      expect(String(await once(call, 'data'))).toBe(message);
    }
    const [{ code, metadata }] = await once(call.end(), 'status');
    expect([code, metadata.get('total')]).toEqual([status.OK, ['2']]);
    const [error] = await once(
      client.makeBidiStreamRequest('/Echo/Missing', same, same).end(),
      'error',
    );
    expect(error.code).toBe(status.UNIMPLEMENTED);
    client.close();
    server.forceShutdown();
  });

  it('serves an HTTP/1.1 client, and a refused POST is repeated', async () => {
    let streams = 0;
    await using tasks = await startH2cTasks(1, (stream, headers) => {
      streams += 1;
      if (streams === 1) stream.close(constants.NGHTTP2_REFUSED_STREAM);
      else {
        stream.respond({ ':status': 200, 'x-for': headers['x-forwarded-for'] });
        stream.pipe(stream);
      }
    });
    await stage.route([routeTo('web.test', tasks, { h2c: true })]);
    const reply = await stage.ask('web.test', { method: 'POST', body: 'order' });
    expect(reply).toMatchObject({ status: 200, body: 'order', headers: { 'x-for': '127.0.0.1' } });
  });

  it('sees a reset with CANCEL when its client leaves during an upload', async () => {
    const served = Promise.withResolvers<ServerHttp2Stream>();
    await using tasks = await startH2cTasks(1, (stream) => served.resolve(stream));
    await stage.route([routeTo('web.test', tasks, { h2c: true })]);
    const session = stage.http2();
    session
      .request(post)
      .on('error', () => undefined)
      .write('half');
    const stream = await served.promise;
    session.destroy();
    await once(stream, 'close');
    expect(stream.rstCode).toBe(constants.NGHTTP2_CANCEL);
  });

  it('gets more streams than one connection holds, which the drain barrier waits for', async () => {
    const held: ServerHttp2Stream[] = [];
    await using tasks = await startH2cTasks(1, (stream) => held.push(stream));
    await stage.route([routeTo('web.test', tasks, { h2c: true })]);
    const replies = [stage.http2(), stage.http2()].flatMap((session) =>
      Array.from({ length: 80 }, () => askHttp2(session, web)),
    );
    await expect.poll(() => held.length, { timeout: 20_000 }).toBe(160);
    await stage.route([routeTo('web.test', { ...tasks, backends: [] })]);
    const [task] = (await stage.daemon.client.stats(never)).tasks;
    expect(task?.open).toBe(160);

    for (const stream of held) stream.respond({ ':status': 204 });
    await stage.daemon.client.drained(task?.taskId ?? '', never);
    expect(new Set((await Promise.all(replies)).map((reply) => reply.status))).toEqual(
      new Set([204]),
    );
    await expect.poll(() => tasks.backends[0]?.sockets.size, { timeout: 20_000 }).toBe(0);
  });

  it('is slowed down by a client that does not read, and slows down one that it does not read', async () => {
    const served = Promise.withResolvers<ServerHttp2Stream>();
    await using tasks = await startH2cTasks(1, (stream) => served.resolve(stream));
    await stage.route([routeTo('web.test', tasks, { h2c: true, tls: true })]);
    const client = stage.http2('web.test').request(post);
    const task = await served.promise;
    task.respond({ ':status': 200 });
    const [up, down] = await Promise.all([writeUntilStalled(client), writeUntilStalled(task)]);
    expect(Math.max(up, down)).toBeLessThan(2_000_000);
    let uploaded = 0;
    task.on('data', (chunk) => (uploaded += chunk.length)).on('end', () => task.end());
    const downloaded = Buffer.concat(await client.end().toArray()).length;
    expect([uploaded, downloaded]).toEqual([up, down]);
  });

  it('may respond in the packet that lets the end of an upload pass', async () => {
    const connected = Promise.withResolvers<Socket>();
    await using tasks = await startBackends(1, connected.resolve);
    await stage.route([routeTo('web.test', tasks, { h2c: true })]);
    const { pid } = stage.daemon.client.status();
    const upload = stage.http2().request(post);
    const task = (await connected.promise).resume();
    const noWindow = frame(4, 0, 0, [0, 4, 0, 0, 0, 0]);
    task.write(noWindow);
    await sleep(200);
    upload.end();
    await sleep(200);
    const windowUpdate = frame(8, 0, 1, [0, 0, 1, 0]);
    const status204 = frame(1, 5, 1, [0x89]);
    task.write(Buffer.concat([windowUpdate, status204]));
    const [head] = await once(upload, 'response', { signal: AbortSignal.timeout(20_000) });
    expect(head[':status']).toBe(204);
    await stage.daemon.client.stats(never);
    expect(stage.daemon.client.status().pid).toBe(pid);
  });

  it('fails a response that its connection cuts short, and answers 502 if it speaks HTTP/1.1', async () => {
    await using tasks = await startH2cTasks(1, (stream) => {
      stream.respond({ ':status': 200 });
      stream.write('half');
    });
    await using wrong = await startHttpTasks(1, describeRequest);
    await stage.route([
      routeTo('web.test', tasks, { h2c: true }),
      routeTo('wrong.test', wrong, { h2c: true }),
    ]);
    const stream = stage.http2().request(web);
    await once(stream, 'data');
    for (const socket of tasks.backends[0]?.sockets ?? []) socket.destroy();
    await expect(once(stream, 'end')).rejects.toThrow(/INTERNAL_ERROR/);
    expect((await stage.ask('wrong.test')).status).toBe(502);
  });
});

describe('an h2c task that ends a response abruptly', () => {
  const data = 0;
  const headers = 1;
  const reset = 3;
  const settings = 4;
  const goAway = 7;
  /** Status 200 in HPACK, without a Content-Length. */
  const ok = frame(headers, 4, 1, [0x88]);
  const half = frame(data, 0, 1, [...Buffer.from('half')]);

  /** Starts a task that sends the proxy's first stream to `answer`, as a raw socket. */
  const startRawTask = (answer: (socket: Socket) => void) =>
    startBackends(1, (socket) => {
      let received = '';
      socket.write(frame(settings, 0, 0, []));
      socket.on('data', function untilRequest(chunk: Buffer) {
        received += chunk.toString('latin1');
        // The type, flags and stream of the first HEADERS frame.
        if (!['\x04', '\x05'].some((flags) => received.includes(`\x01${flags}\0\0\0\x01`))) return;
        socket.off('data', untilRequest);
        answer(socket);
      });
    });

  it('does not pass a reset with NO_ERROR off as the end of the body', async () => {
    await using tasks = await startRawTask((socket) =>
      socket.write(Buffer.concat([ok, half, frame(reset, 0, 1, [0, 0, 0, 0])])),
    );
    await stage.route([routeTo('web.test', tasks, { h2c: true })]);
    await expect(stage.ask('web.test')).rejects.toThrow(/aborted|ECONNRESET|hang up/);
  });

  it('has a complete response delivered to a slow client after its connection has closed', async () => {
    const piece = frame(data, 0, 1, [...Buffer.alloc(15_000, 'x')]);
    const closed = Promise.withResolvers();
    await using tasks = await startRawTask((socket) => {
      socket.on('close', closed.resolve);
      socket.end(Buffer.concat([ok, ...Array(8).fill(piece), frame(data, 1, 1, [])]));
    });
    await stage.route([routeTo('web.test', tasks, { h2c: true })]);
    const session = stage.http2();
    await promisify(session.settings.bind(session))({ initialWindowSize: 1_000 });
    const stream = session.request(web);
    await closed.promise;
    expect(Buffer.concat(await stream.toArray()).length).toBe(120_000);
  });

  it('does not get a POST again after a GOAWAY that admits it may have processed it', async () => {
    await using tasks = await startRawTask((socket) =>
      socket.write(frame(goAway, 0, 0, [0, 0, 0, 1, 0, 0, 0, constants.NGHTTP2_REFUSED_STREAM])),
    );
    await stage.route([routeTo('web.test', tasks, { h2c: true })]);
    expect((await stage.ask('web.test', { method: 'POST', body: 'order' })).status).toBe(502);
    expect(tasks.backends[0]?.accepted()).toBe(1);
  });
});

describe('a client that breaks the rules of HTTP/2 (N47)', () => {
  const headers = 1;
  const reset = 3;
  const settings = 4;
  const ping = 6;
  const continuation = 9;
  const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  /** The HPACK-encoded headers of `GET /` for the host web.test. */
  const get = [0x82, 0x86, 0x84, 0x01, 8, ...Buffer.from('web.test')];
  /** Adds a 4,000-byte value to the header table, then refers to it 5,000 times. */
  const bomb = [
    0x40,
    1,
    0x78,
    0x7f,
    0xa1,
    0x1e,
    ...Buffer.alloc(4_000, 'v'),
    ...Buffer.alloc(5_000, 0xbe),
  ];
  const repeated = (count: number, make: (streamId: number) => Buffer[]) =>
    Array.from({ length: count }, (_, index) => make(2 * index + 1)).flat();
  const floods = {
    'rapid resets': () =>
      repeated(http2ResetBurst * 3, (id) => [
        frame(headers, 5, id, get),
        frame(reset, 0, id, [0, 0, 0, 8]),
      ]),
    pings: () => repeated(20_000, () => [frame(ping, 0, 0, [0, 0, 0, 0, 0, 0, 0, 0])]),
    settings: () => repeated(20_000, () => [frame(settings, 0, 0, [])]),
    continuations: () => [
      frame(headers, 0, 1, get),
      ...repeated(1_000, () => [frame(continuation, 0, 1, [])]),
    ],
  };

  it.each(Object.entries(floods))(
    'is cut off for %s, and others are still served',
    async (_, flood) => {
      await using tasks = await startHttpTasks(1, describeRequest);
      await stage.route([routeTo('web.test', tasks)]);
      const { pid } = stage.daemon.client.status();
      const socket = await connectTo(stage.httpPort);
      const cutOff = new Promise((resolve) => socket.on('end', resolve).on('error', resolve));
      socket.resume().write(Buffer.concat([preface, frame(settings, 0, 0, []), ...flood()]));
      await cutOff;
      socket.destroy();
      expect((await askHttp2(stage.http2(), web)).status).toBe(200);
      expect(stage.daemon.client.status().pid).toBe(pid);
      await expect.poll(async () => (await stage.daemon.client.stats(never)).tasks).toEqual([]);
    },
  );

  it('has a header table bomb reset, and no task sees it', async () => {
    await using tasks = await startHttpTasks(1, describeRequest);
    await stage.route([routeTo('web.test', tasks)]);
    const socket = await connectTo(stage.httpPort);
    let received = Buffer.alloc(0);
    socket.on('data', (chunk) => (received = Buffer.concat([received, chunk])));
    socket.write(
      Buffer.concat([preface, frame(settings, 0, 0, []), frame(headers, 5, 1, [...get, ...bomb])]),
    );
    const calmDown = frame(reset, 0, 1, [0, 0, 0, constants.NGHTTP2_ENHANCE_YOUR_CALM]);
    await expect.poll(() => received.includes(calmDown), { timeout: 20_000 }).toBe(true);
    socket.destroy();
    expect(tasks.backends[0]?.accepted()).toBe(0);
  });
});

/** Writes until the stream stops taking data, or 16 MB. Returns the bytes written. A slow machine only makes it stop earlier. */
async function writeUntilStalled(stream: Writable): Promise<number> {
  const chunk = Buffer.alloc(65_536);
  let bytes = 0;
  for (let isTaken = true; isTaken && bytes < 16_000_000; bytes += chunk.length) {
    const written = new Promise<boolean>((resolve) => stream.write(chunk, () => resolve(true)));
    isTaken = await Promise.race([written, sleep(200, false)]);
  }
  return bytes;
}
