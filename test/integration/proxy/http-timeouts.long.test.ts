// The time limits that depend on Node's TLS and HTTP/2, and so cannot run on a virtual clock.
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { afterAll, beforeAll, it } from 'vitest';
import { routeTo, selfSigned } from '../../lib/worker/proxy-routes.ts';
import { connectTo, type BackendGroup } from '../../lib/sockets.ts';
import { askHttp2, frame, HttpStage, never, startH2cTasks } from './http-stage.ts';
import { httpKeepAliveMs } from '../../../worker/proxy/limits.ts';

const testMs = 2 * httpKeepAliveMs;
let stage: HttpStage;
let tasks: BackendGroup;

beforeAll(async () => {
  stage = await HttpStage.start();
  tasks = await startH2cTasks(1, (stream, headers) => {
    stream.respond({ ':status': 200 });
    stream.end(Buffer.alloc(headers[':path'] === '/large' ? 4_000_000 : 1));
  });
  await stage.certify([selfSigned('web.test')]);
  await stage.route([routeTo('web.test', tasks, { h2c: true, tls: true })]);
});
afterAll(async () => {
  await stage[Symbol.asyncDispose]();
  await tasks[Symbol.asyncDispose]();
});

/** Sends `start` and then `drip` every second, until the proxy ends the connection. */
async function dripUntilCutOff(socket: Socket, start: Buffer, drip: Buffer): Promise<void> {
  const cutOff = new Promise((resolve) => socket.on('end', resolve).on('error', resolve));
  socket.resume().write(start);
  const timer = setInterval(() => socket.write(drip), 1_000);
  await cutOff;
  clearInterval(timer);
  socket.destroy();
}

it.concurrent(
  'cuts off a TLS handshake that arrives byte by byte',
  { timeout: testMs },
  async ({ expect }) => {
    const socket = await connectTo(stage.httpsPort);
    // The header of a handshake record of 4,096 bytes.
    await dripUntilCutOff(socket, Buffer.from([22, 3, 1, 16, 0]), Buffer.from([1]));
    expect(socket.bytesWritten).toBeGreaterThan(6);
  },
);

it.concurrent(
  'cuts off an HTTP/2 client that only pings',
  { timeout: testMs },
  async ({ expect }) => {
    const socket = await connectTo(stage.httpPort);
    const start = Buffer.concat([
      Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
      frame(4, 0, 0, []),
    ]);
    const ping = frame(6, 0, 0, [0, 0, 0, 0, 0, 0, 0, 0]);
    await dripUntilCutOff(socket, start, ping);
    expect(socket.bytesWritten).toBeGreaterThan(start.length + ping.length);
  },
);

it.concurrent(
  'closes an idle HTTP/2 connection with GOAWAY',
  { timeout: testMs },
  async ({ expect }) => {
    const session = stage.http2('web.test');
    await askHttp2(session, { ':authority': 'web.test' });
    const [[code]] = await Promise.all([once(session, 'goaway'), once(session, 'close')]);
    expect(code).toBe(0);
  },
);

it.concurrent(
  'resets an HTTP/2 stream that is not read, and releases its task',
  { timeout: testMs },
  async ({ expect }) => {
    const stream = stage.http2('web.test').request({ ':authority': 'web.test', ':path': '/large' });
    const [error] = await once(stream, 'error');
    expect(error.message).toMatch(/INTERNAL_ERROR/);
    expect((await stage.daemon.client.stats(never)).tasks).toEqual([]);
  },
);
