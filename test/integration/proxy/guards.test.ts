// The guards in a real proxy process: password hashes, HTTP/2, and the PROXY protocol before TLS.
import { proxyFiles } from '../../../worker/proxy/process/files.ts';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { constants } from 'node:http2';
import { createConnection } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newRouteGuards } from '../../../proto/gen/specs.ts';
import { proxyHeader } from '../../../worker/dataplane/proxy-header.ts';
import { maxClientPasswordChecks } from '../../../worker/proxy/http/basic-auth.ts';
import {
  clientWindowBytes,
  narrowWindowBytes,
} from '../../../worker/proxy/process/http/http2-options.ts';
import { routeTo, selfSigned } from '../../lib/worker/proxy-routes.ts';
import {
  askHttp2,
  describeRequest,
  HttpStage,
  never,
  startH2cTasks,
  startHttpTasks,
} from './http-stage.ts';

/** The hashes come from libxcrypt and OpenSSL. */
const passwords = {
  bcrypt: '$2y$05$abcdefghijklmnopqrstuudtY5L58DJw/vZi5DBaPop8khzotnulK',
  md5: '$apr1$r31.abcd$m/.azUA5ZOhcyHAF.LP4C/',
  sha1: '{SHA}bGkQtTTkOUsshX+8+f+zizTHrUw=',
  plain: 'pä:ss',
  slow: '$2y$12$abcdefghijklmnopqrstuuvhqlfa3SToYAWnpQD0wYcoxAD7y2cEy',
};
const users = Object.entries(passwords).map(([name, password]) => ({ name, password }));
const auth = { authSecret: 'users', authSecretId: 'id' };
const web = { ':authority': 'web.test' };
const post = { ...web, ':method': 'POST' };
const as = (user) => ({ ...web, authorization: `Basic ${Buffer.from(user).toString('base64')}` });
const patiently = { timeout: 20_000 };
let stage: HttpStage;

beforeAll(async () => {
  stage = await HttpStage.start();
  const certificate = selfSigned('web.test');
  stage.ca = [certificate.chainPem];
  const value = { certificates: [certificate], userLists: [{ secretId: 'id', users }] };
  await stage.daemon.client.setCertificates(value, never);
});
afterAll(() => stage[Symbol.asyncDispose]());

async function serve(guards?, settings = {}, listener = describeRequest) {
  const tasks = await startHttpTasks(1, listener);
  const fields = { tls: true, guards: guards && newRouteGuards(guards) };
  await stage.route([routeTo('web.test', tasks, fields)], settings);
  return tasks;
}

function open(): Disposable & ReturnType<HttpStage['http2']> {
  const session = stage.http2('web.test');
  return Object.assign(session, { [Symbol.dispose]: () => session.destroy() });
}

const statusOf = async (session, headers, body?) => (await askHttp2(session, headers, body)).status;

it('checks each kind of hash, and writes none to disk', async () => {
  await using _ = await serve(auth, { accessLog: true });
  using session = open();
  for (const name of ['bcrypt', 'md5', 'sha1', 'plain']) {
    expect(await statusOf(session, as(`${name}:pä:ss`))).toBe(200);
    expect(await statusOf(session, as(`${name}:pa:ss`))).toBe(401);
  }
  expect(await statusOf(session, as(`bcrypt:${passwords.bcrypt}`))).toBe(401);
  const { directory } = proxyFiles(stage.daemon.directory);
  const entries = await readdir(directory, { withFileTypes: true });
  for (const { name } of entries.filter((entry) => entry.isFile())) {
    const content = await readFile(join(directory, name), 'utf8');
    expect(users.filter(({ password }) => content.includes(password))).toEqual([]);
  }
});

it('serves a known user while slow hashes wait, and bounds those of one client', async () => {
  await using _ = await serve(auth);
  using session = open();
  await statusOf(session, as('plain:pä:ss'));
  const order: number[] = [];
  const ask = async (user) => order.push(await statusOf(session, as(user)));
  const wrong = Array.from({ length: maxClientPasswordChecks }, (_, index) => `md5:${index}`);
  await Promise.all(['slow:wrong', ...wrong, 'plain:pä:ss'].map(ask));
  expect(order).toEqual([429, 200, ...wrong.map(() => 401)]);
});

it('limits an HTTP/2 body with and without a length, and keeps the connection', async () => {
  await using _ = await serve({ maxBodyBytes: 100_000 });
  using session = open();
  const body = 'x'.repeat(100_001);
  expect(await statusOf(session, post, body)).toBe(413);
  expect(await statusOf(session, { ...post, 'content-length': body.length }, body)).toBe(413);
  expect(await statusOf(session, post, body.slice(1))).toBe(200);
});

it("limits a client's HTTP/2 requests over all its connections, until they are gone", async () => {
  await using _ = await serve(undefined, { clientConnections: 3 }, (incoming, response) => {
    if (incoming.url === '/') response.end();
    else response.flushHeaders();
  });
  using first = open();
  using second = open();
  const hold = () => first.request({ ...web, ':path': '/hold' }).on('error', () => undefined);
  await Promise.all([hold(), hold(), hold()].map((stream) => once(stream, 'response')));
  expect(await askHttp2(second, web)).toMatchObject({
    status: 429,
    headers: { 'retry-after': '1' },
  });
  first.destroy();
  await expect.poll(() => statusOf(second, web), patiently).toBe(200);
});

it('narrows the windows of many simultaneous uploads, and completes them all', async () => {
  await using _ = await serve(undefined, {}, (incoming, response) => {
    incoming.resume().on('end', () => response.end());
  });
  using session = open();
  const windows: unknown[] = [];
  session.on('remoteSettings', ({ initialWindowSize }) => windows.push(initialWindowSize));
  const body = 'x'.repeat(400_000);
  await statusOf(session, web);
  const codes = await Promise.all(Array.from({ length: 20 }, () => statusOf(session, post, body)));
  expect(new Set(codes)).toEqual(new Set([200]));
  await expect
    .poll(() => windows, patiently)
    .toEqual([clientWindowBytes, narrowWindowBytes, clientWindowBytes]);
});

it('refuses the uploads beyond the memory for all clients when the task does not read', async () => {
  await using tasks = await startH2cTasks(1, () => undefined);
  await stage.route([routeTo('web.test', tasks, { tls: true, h2c: true })]);
  using held = new DisposableStack();
  const body = Buffer.alloc(2 * clientWindowBytes);
  const codes: unknown[] = [];
  const streams = Array.from({ length: 28 }, () => held.use(open())).flatMap((session) =>
    Array.from({ length: 5 }, () => session.request(post).on('error', () => undefined)),
  );
  for (const stream of streams)
    stream.on('response', (head) => codes.push(head[':status'])).write(body);
  await expect.poll(() => codes.length, patiently).toBeGreaterThanOrEqual(4);
  expect(new Set(codes)).toEqual(new Set([429]));
  expect(codes.length).toBeLessThanOrEqual(140 - 128 + 1);
  for (const stream of streams) stream.close(constants.NGHTTP2_CANCEL);
});

it('reads the PROXY protocol before TLS, and limits each client before its handshake', async () => {
  await using _ = await serve(undefined, {
    proxyProtocolFrom: ['127.0.0.1'],
    clientConnections: 1,
  });
  const dial = async (host?: string, version = 2) => {
    const socket = createConnection({ host: '127.0.0.1', port: stage.httpsPort });
    await once(socket, 'connect');
    const end = { host: host ?? '', port: 1 };
    if (host !== undefined) socket.write(proxyHeader(version, { client: end, server: end }) ?? '');
    const secure = connect({ socket, servername: 'web.test', ca: stage.ca });
    await once(secure, 'secureConnect');
    return secure;
  };
  const clientOf = async (socket) => {
    socket.write('GET / HTTP/1.1\r\nHost: web.test\r\nConnection: close\r\n\r\n');
    return /"x-real-ip":"(.*?)"/.exec(await text(socket))?.[1];
  };
  const first = await dial('192.0.2.1', 1);
  const second = await dial('192.0.2.2');
  await expect(dial('192.0.2.1')).rejects.toMatchObject({ code: 'ECONNRESET' });
  await expect(dial()).rejects.toMatchObject({ code: 'ECONNRESET' });
  expect([await clientOf(first), await clientOf(second)]).toEqual(['192.0.2.1', '192.0.2.2']);
  await expect.poll(async () => clientOf(await dial('192.0.2.1')), patiently).toBe('192.0.2.1');
});
