// Floods a manager's port with cheap HTTP/2 frames, from a client without a certificate and from a
// misbehaving worker. The port's process must stay within a memory bound, run no handler, and keep
// serving other nodes. The floods are bounded in bytes and time, and use loopback.
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { connect, type TLSSocket } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { GrpcDialer, joinServername } from '../../../../../common/platform/grpc/dialer.ts';
import { contextRules } from '../../../../../common/platform/tls/credentials.ts';
import { newHeartbeatRequest } from '../../../../../proto/gen/dispatcher.ts';
import { dispatcherClient } from '../../../../../proto/rpc/dispatcher.ts';
import { paddedId, TestAuthority, type IssuedCertificate } from '../../../../lib/certificates.ts';
import { freePort } from '../../../../lib/sockets.ts';

/** Maximum size and duration of one flood. */
const floodBytes = 64 * 1024 * 1024;
const floodMs = 2000;
/** Allowed memory growth of the port's process, independent of the flood's size. */
const growthBytesMax = 100 * 1024 * 1024;

const managerId = paddedId<'node'>('manager');
let authority: TestAuthority;
let worker: IssuedCertificate;
let served: ChildProcess;
let port: number;

interface Standing {
  readonly bytes: number;
  readonly reached: readonly string[];
}

beforeAll(async () => {
  authority = await TestAuthority.found();
  worker = await authority.issue({ nodeId: paddedId('worker'), role: 'worker' });
  port = await freePort();
  const script = fileURLToPath(new URL('served-port.ts', import.meta.url));
  served = fork(script, { execArgv: ['--expose-gc'] });
  const credentials = await authority.issue({ nodeId: managerId, role: 'manager' });
  served.send({ port, clusterId: authority.clusterId, credentials });
  await once(served, 'message');
}, 60_000);

afterAll(() => {
  served.disconnect();
});

async function standing(): Promise<Standing> {
  served.send('');
  const [answer] = (await once(served, 'message')) as [Standing];
  return answer;
}

/** Encodes an HTTP/2 frame (RFC 9113, 4.1). */
function frame(
  type: number,
  flags: number,
  stream: number,
  payload: Buffer = Buffer.alloc(0),
): Buffer {
  const head = Buffer.alloc(9);
  head.writeUIntBE(payload.length, 0, 3);
  head.writeUInt8(type, 3);
  head.writeUInt8(flags, 4);
  head.writeUInt32BE(stream, 5);
  return Buffer.concat([head, payload]);
}

const headers = 1;
const reset = 3;
const settings = 4;
const ping = 6;
const continuation = 9;
const endOfHeaders = 4;
const preface = Buffer.concat([
  Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  frame(settings, 0, 0),
]);

/**
 * Encodes a literal HPACK header (RFC 7541, 6.2), indexed if `isKept`. Name and value must be under
 * 127 bytes, or the value exactly 4000.
 */
function field(name: string, value: string, isKept = false): Buffer {
  const length = value.length < 127 ? [value.length] : [127, ((value.length - 127) % 128) | 128];
  const rest = value.length < 127 ? [] : [Math.floor((value.length - 127) / 128)];
  const head = Buffer.from([isKept ? 0x40 : 0, name.length]);
  return Buffer.concat([
    head,
    Buffer.from(name),
    Buffer.from([...length, ...rest]),
    Buffer.from(value),
  ]);
}

const call = Buffer.concat([
  field(':method', 'POST'),
  field(':scheme', 'https'),
  field(':path', '/shoal.Joining/root'),
  field(':authority', 'm'),
  field('content-type', 'application/grpc'),
  field('te', 'trailers'),
]);
/** An HPACK bomb: one indexed header and 12,000 references to it expand 16 KB to 48 MB. */
const bomb = Buffer.concat([call, field('x', 'x'.repeat(4000), true), Buffer.alloc(12_000, 0xbe)]);

/** The floods by name. Each function returns the bytes to send in round `n`. */
const floods: Readonly<Record<string, (n: number) => Buffer>> = {
  'calls that are taken back at once': (n) => {
    const stream = 2 * n + 1;
    return Buffer.concat([
      frame(headers, endOfHeaders, stream, call),
      frame(reset, 0, stream, Buffer.from([0, 0, 0, 8])),
    ]);
  },
  'calls that never go on': (n) => frame(headers, endOfHeaders, 2 * n + 1, call),
  settings: () => frame(settings, 0, 0, Buffer.from([0, 4, 0, 0, 0xff, 0xff])),
  pings: () => frame(ping, 0, 0, Buffer.alloc(8)),
  'headers without an end': (n) =>
    n === 0 ? frame(headers, 0, 1, call) : frame(continuation, 0, 1, field('x', String(n))),
  'headers that are large once they are read': (n) => frame(headers, endOfHeaders, 2 * n + 1, bomb),
};

async function connected(who: IssuedCertificate | undefined): Promise<TLSSocket> {
  const socket = connect({
    ...contextRules,
    host: '127.0.0.1',
    port,
    servername: who === undefined ? joinServername : managerId,
    rejectUnauthorized: false,
    ALPNProtocols: ['h2'],
    ...(who === undefined ? {} : { cert: who.certificatePem, key: who.privateKeyPem }),
  });
  socket.on('error', () => undefined);
  await once(socket, 'secureConnect');
  return socket;
}

/**
 * Writes as fast as the port reads, and never reads. Returns how much was sent before the port
 * closed the connection or time ran out.
 */
async function flood(socket: TLSSocket, next: (n: number) => Buffer): Promise<number> {
  const timer = setTimeout(() => socket.destroy(), floodMs);
  socket.pause();
  socket.write(preface);
  let sent = 0;
  for (let n = 0; sent < floodBytes && !socket.destroyed; n += 100) {
    const bytes = Buffer.concat(Array.from({ length: 100 }, (_, at) => next(n + at)));
    await new Promise((resolve) => {
      socket.write(bytes, resolve);
    });
    sent += bytes.length;
  }
  clearTimeout(timer);
  socket.destroy();
  return sent;
}

/** Asserts that the port still serves a cluster node, which redials when a connection fails. */
async function expectServed(): Promise<void> {
  const dialer = new GrpcDialer(worker, authority.clusterId);
  await using channel = dialer.dial({ nodeId: managerId, address: `127.0.0.1:${String(port)}` });
  const client = dispatcherClient(channel);
  const { signal } = new AbortController();
  const beat = async (): Promise<unknown> =>
    await client.heartbeat(newHeartbeatRequest(), { signal });
  await expect.poll(beat, { timeout: 30_000 }).toBeDefined();
}

test.each(Object.keys(floods))(
  'a flood of %s reaches nobody, costs no memory, and leaves the port open to others',
  async (name) => {
    const next = floods[name];
    if (next === undefined) throw new Error(name);
    await expectServed();
    const before = await standing();
    const sockets = await Promise.all([undefined, undefined, worker, worker].map(connected));
    const flooding = Promise.all(sockets.map((socket) => flood(socket, next)));
    const during = await standing();
    // Each flood sends at least a hundred frames; the exact count before the port disconnects
    // depends on timing.
    for (const sent of await flooding) expect(sent).toBeGreaterThan(1000);
    await expectServed();
    const after = await standing();
    for (const { bytes } of [during, after])
      expect(bytes - before.bytes).toBeLessThan(growthBytesMax);
    expect(new Set(after.reached)).toEqual(new Set(['heartbeat']));
  },
  60_000,
);
