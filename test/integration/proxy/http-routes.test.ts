// HTTP routes in a real proxy process: its life cycle, TLS, and the protocols that need real sockets.
import { execFile } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdir, readFile } from 'node:fs/promises';
import { Agent, createServer } from 'node:http';
import { join } from 'node:path';
import { connect, type ConnectionOptions } from 'node:tls';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newProxyChallenge } from '../../../proto/gen/node.ts';
import { routeTo, selfSigned, selfSignedWith } from '../../lib/worker/proxy-routes.ts';
import { connectTo, readAll, startBackends, type BackendGroup } from '../../lib/sockets.ts';
import {
  askHttp2,
  describeRequest,
  HttpStage,
  never,
  startH2cTasks,
  startHttpTasks,
} from './http-stage.ts';

const shop = selfSigned('shop.test', 'www.shop.test');
const wild = selfSigned('*.wild.test');
let tasks: BackendGroup;
let stage: HttpStage;

beforeAll(async () => {
  tasks = await startHttpTasks(2, describeRequest);
  stage = await HttpStage.start();
});
afterAll(async () => {
  await stage[Symbol.asyncDispose]();
  await tasks[Symbol.asyncDispose]();
});

/** Returns the common name of the certificate that the proxy shows. */
async function subjectFor({ httpsPort: port }: HttpStage, options: ConnectionOptions) {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false, ...options });
  await once(socket, 'secureConnect');
  const { subject } = socket.getPeerCertificate();
  socket.destroy();
  return subject.CN;
}

describe('the proxy process', () => {
  it('listens only while a route needs the port', async () => {
    await stage.route([]);
    expect(stage.daemon.client.status().running).toBe(false);
    await stage.route([routeTo('shop.test', tasks)]);
    expect((await stage.ask('shop.test')).status).toBe(200);
    await expect(connectTo(stage.httpsPort)).rejects.toThrow('ECONNREFUSED');
    await stage.route([]);
    await expect(connectTo(stage.httpPort)).rejects.toThrow('ECONNREFUSED');
  });

  it('reports a port that another program holds', async () => {
    const { failures } = await stage.route([routeTo('shop.test', tasks, { tls: true })], {
      httpsPort: await heldPort(),
    });
    expect(failures).toMatchObject([{ protocol: 'https', error: 'address is already in use' }]);
  });

  it('gets its certificates again after a crash, keeps them off the disk, and serves without the daemon', async () => {
    await using own = await HttpStage.start();
    await own.certify([shop]);
    await own.route([routeTo('shop.test', tasks, { tls: true })], { accessLog: true });
    const { client, directory } = own.daemon;
    const first = client.status().pid;
    process.kill(first, 'SIGKILL');
    await expect
      .poll(() => client.status().pid, { timeout: 20_000 })
      .toSatisfy((pid) => pid !== 0 && pid !== first);
    await client.stats(never);
    await own.daemon.leave();

    const reply = await own.ask('shop.test', { serverName: 'shop.test', path: '/cart?secret=1' });
    expect(reply.status).toBe(200);
    expect((await own.ask('any.test', { path: '/.well-known/shoal/health' })).status).toBe(200);
    const accessLog = () =>
      readFile(join(directory, 'access.log'), 'utf8').then(JSON.parse, () => ({}));
    await expect
      .poll(accessLog, { timeout: 20_000 })
      .toMatchObject({ path: '/cart', status: 200, task: reply.headers['x-task'] });
    for (const entry of await readdir(directory, { withFileTypes: true })) {
      if (entry.isFile())
        expect(await readFile(join(directory, entry.name), 'latin1')).not.toContain('PRIVATE KEY');
    }
  });

  it('fails no request while tasks are replaced under HTTP/1.1 and HTTP/2 load', async () => {
    await using group = await startHttpTasks(5, describeRequest);
    const serve = (from: number) =>
      stage.route([
        routeTo('shop.test', { ...group, backends: group.backends.slice(from, from + 2) }),
      ]);
    await serve(0);
    const agent = new Agent({ keepAlive: true });
    const session = stage.http2();
    const statuses: number[] = [];
    const load = { isOn: true };
    const clients = Array.from({ length: 8 }, async (_, index) => {
      while (load.isOn) {
        const reply = await (index % 2 === 0
          ? stage.ask('shop.test', { method: 'POST', body: 'order', agent })
          : askHttp2(session, { ':authority': 'shop.test', ':method': 'POST' }, 'order'));
        statuses.push(reply.status);
      }
    });
    for (const [index, old] of group.backends.slice(0, 3).entries()) {
      await expect
        .poll(() => statuses.length, { timeout: 20_000 })
        .toBeGreaterThan((index + 1) * 100);
      await serve(index + 1);
      await stage.daemon.client.drained(old.taskId, never);
      for (const socket of old.sockets) socket.resetAndDestroy();
    }
    load.isOn = false;
    await Promise.all(clients);
    agent.destroy();
    expect(new Set(statuses)).toEqual(new Set([200]));
  });
});

describe('TLS', () => {
  beforeAll(async () => {
    const challenge = newProxyChallenge({
      host: 'shop.test',
      token: 'tok',
      keyAuthorization: 'tok.key',
    });
    const broken = { ...selfSigned('broken.test'), keyPem: 'no key' };
    await stage.certify([shop, wild, selfSigned('unrouted.test'), broken], [challenge]);
    const hosts = ['shop.test', 'www.shop.test', '*.wild.test', 'uncertified.test', 'broken.test'];
    await stage.route([
      routeTo('shop.test', tasks, { tls: true, hosts }),
      routeTo('pr-1.wild.test', tasks),
    ]);
  });

  it('picks the certificate by server name and the protocol by ALPN', async () => {
    const overHttp1 = await stage.ask('a.wild.test', { serverName: 'A.wild.test' });
    expect(JSON.parse(overHttp1.body).headers['x-forwarded-proto']).toBe('https');
    const overHttp2 = await askHttp2(stage.http2('shop.test'), { ':authority': 'shop.test' });
    expect(JSON.parse(overHttp2.body).headers).toMatchObject({
      host: 'shop.test',
      'x-forwarded-for': '127.0.0.1',
    });
  });

  it("serves a route without TLS with the certificate of another route's wildcard", async () => {
    const host = 'pr-1.wild.test';
    const { body } = await stage.ask(host, { serverName: host });
    expect(JSON.parse(body).headers).toMatchObject({ host, 'x-forwarded-proto': 'https' });
  });

  it('negotiates ALPN after a HelloRetryRequest', async () => {
    const client = `s_client -connect 127.0.0.1:${stage.httpsPort} -servername shop.test -groups ffdhe8192:X25519 -alpn h2 -msg`;
    const running = promisify(execFile)('openssl', client.split(' '));
    running.child.stdin?.end();
    const { stdout } = await running;
    expect(stdout.match(/ClientHello|ALPN protocol: h2/g)).toEqual([
      'ClientHello',
      'ClientHello',
      'ALPN protocol: h2',
    ]);
  });

  it.each(['TLSv1.2', 'TLSv1.3'] as const)('serves a resumed %s session', async (maxVersion) => {
    const options = {
      host: '127.0.0.1',
      port: stage.httpsPort,
      servername: 'shop.test',
      ca: stage.ca,
      maxVersion,
    };
    const first = connect(options);
    const [session] = await once(first.resume(), 'session');
    first.destroy();
    const resumed = connect({ ...options, session });
    await once(resumed, 'secureConnect');
    expect(resumed.isSessionReused()).toBe(true);
    const requests = ['shop', 'uncertified', 'unrouted'].map(
      (name) => `GET / HTTP/1.1\r\nHost: ${name}.test\r\n\r\n`,
    );
    const text = await readAll(resumed.end(requests.join('')));
    expect(text.match(/(?<=HTTP\/1.1 )\d+/g)).toEqual(['200', '421', '421']);
  });

  it('redirects plain HTTP, except for a pending challenge', async () => {
    const redirect = await stage.ask('shop.test:8080', { path: '/a?b' });
    expect(redirect).toMatchObject({
      status: 308,
      headers: { location: `https://shop.test:${stage.httpsPort}/a?b` },
    });
    const challenge = await stage.ask('shop.test', { path: '/.well-known/acme-challenge/tok' });
    expect(challenge).toMatchObject({ status: 200, body: 'tok.key' });
  });

  it.each(['', 'other.test', 'unrouted.test', 'uncertified.test', 'a.b.wild.test'])(
    'shows only the temporary certificate for the server name "%s" (N74)',
    async (servername) => {
      expect(await subjectFor(stage, { servername })).toBe('Shoal temporary certificate');
    },
  );

  it('never shows the temporary certificate in place of a real one', async () => {
    await expect(subjectFor(stage, { servername: 'broken.test' })).rejects.toThrow('disconnected');
    await using own = await HttpStage.start();
    await own.route([routeTo('rsa.test', tasks, { tls: true, hosts: ['rsa.test', '*'] })]);
    await expect(subjectFor(own, { servername: 'rsa.test' })).rejects.toThrow('disconnected');
    // OpenSSL keeps a certificate for each key type, and clients prefer that of the temporary one.
    await own.certify([selfSignedWith('rsa:2048', ['rsa.test'])]);
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const)
      expect(await subjectFor(own, { servername: 'rsa.test', maxVersion })).toBe('rsa.test');
    await own.certify([{ ...shop, hosts: ['*'] }]);
    for (const servername of ['', 'other.test'])
      expect(await subjectFor(own, { servername })).toBe('shop.test');
  });

  it.each(['rsa.test', ''])('offers no RSA key exchange to the name "%s"', async (servername) => {
    await using own = await HttpStage.start();
    await own.route([routeTo('rsa.test', tasks, { tls: true, hosts: ['rsa.test', '*'] })]);
    await own.certify([{ ...selfSignedWith('rsa:2048', ['rsa.test']), hosts: ['rsa.test', '*'] }]);
    const offer = (ciphers) => subjectFor(own, { servername, maxVersion: 'TLSv1.2', ciphers });
    await expect(offer('kRSA')).rejects.toThrow('handshake failure');
    expect(await offer('ECDHE-RSA-AES128-GCM-SHA256')).toBe('rsa.test');
  });

  it.each(['127.0.0.1', 'shop.test', 'origin.test'])(
    'answers challenges and health checks of a CDN that connects to %s',
    async (name) => {
      const urls = ['acme-challenge/tok', 'shoal/health', 'acme-challenge/own'].map(
        (path) => `https://${name}/.well-known/${path}`,
      );
      for (const version of ['1.1', '2']) {
        const options = `-sSk --noproxy * --http${version} --connect-to ::127.0.0.1:${stage.httpsPort} -H Host:shop.test -w |%{http_version}|`;
        const { stdout } = await promisify(execFile)('curl', [...options.split(' '), ...urls]);
        expect(stdout).toContain(
          `tok.key|${version}|ok\n|${version}|{"method":"GET","url":"/.well-known/acme-challenge/own"`,
        );
      }
    },
  );

  it('answers 421 for a host outside the certificate of the connection (N74)', async () => {
    const session = stage.http2('shop.test');
    expect((await askHttp2(session, { ':authority': 'www.shop.test' })).status).toBe(200);
    expect((await askHttp2(session, { ':authority': 'a.wild.test' })).status).toBe(421);
    expect((await stage.ask('a.wild.test', { serverName: 'shop.test' })).status).toBe(421);
  });

  it('relays large bodies in both directions, and answers a client that has half-closed', async () => {
    const body = randomBytes(2_000_000).toString('hex');
    const reply = await stage.ask('shop.test', { serverName: 'shop.test', method: 'PUT', body });
    expect(JSON.parse(reply.body).body === body).toBe(true);
    const socket = connect({
      host: '127.0.0.1',
      port: stage.httpsPort,
      servername: 'shop.test',
      ca: stage.ca,
    });
    expect(await readAll(socket.end('GET / HTTP/1.1\r\nHost: shop.test\r\n\r\n'))).toMatch(
      /^HTTP\/1.1 200/,
    );
  });

  it('drops the held POSTs of clients that have timed out', async () => {
    const arrived = [];
    await using late = await startHttpTasks(1, ({ url }, response) => {
      arrived.push(url);
      response.end();
    });
    await using own = await HttpStage.start();
    const holds = { tls: true, holdsRequests: true };
    await own.certify([shop]);
    await own.route([
      routeTo('shop.test', { port: 80, backends: [] }, holds),
      routeTo('plain.test', { port: 80, backends: [] }, { holdsRequests: true }),
    ]);
    // With `Expect`, the body follows the head in a packet of its own.
    const delays = ['', '-H Expect:100-continue --expect100-timeout 0.1'];
    const lines = [
      `--connect-to ::127.0.0.1:${own.httpPort} http://plain.test/`,
      `--connect-to ::127.0.0.1:${own.httpsPort} --http1.1 https://shop.test/`,
      `--connect-to ::127.0.0.1:${own.httpsPort} --http2 https://shop.test/`,
    ].flatMap((target) => delays.map((delay) => `-sk --noproxy * -m 1 -d x ${target} ${delay}`));
    const runs = lines.map((line) => promisify(execFile)('curl', line.trim().split(' ')));
    const timedOut = lines.map(() => ({ reason: { code: 28 } }));
    expect(await Promise.allSettled(runs)).toMatchObject(timedOut);
    await expect.poll(async () => (await own.daemon.client.stats(never)).heldRequests).toBe(0);
    await own.route([routeTo('shop.test', late, holds), routeTo('plain.test', late)]);
    await own.ask('plain.test', { path: '/next' });
    expect(arrived).toEqual(['/next']);
  });

  it('uses a renewed certificate for new connections and keeps the open ones', async () => {
    const before = stage.http2('shop.test');
    await askHttp2(before, { ':authority': 'shop.test' });
    await stage.certify([selfSigned('shop.test')]);
    expect((await stage.ask('shop.test', { serverName: 'shop.test' })).status).toBe(200);
    expect((await askHttp2(before, { ':authority': 'shop.test' })).status).toBe(200);
  });
});

it.each(['Content-Length: 9\r\n', ''])(
  'relays the refusal of an upload although the task resets the connection (%j)',
  async (length) => {
    await using group = await startBackends(1, (socket) => {
      socket.once('data', () => {
        socket
          .pause()
          .write(`HTTP/1.1 413 Too Large\r\n${length}\r\ntoo large`, () =>
            socket.resetAndDestroy(),
          );
      });
    });
    await stage.route([routeTo('shop.test', group)]);
    const body = 'x'.repeat(4_000_000);
    const agent = new Agent({ keepAlive: true });
    for (let round = 0; round < 10; round += 1) {
      const reply = await (round % 2 === 0
        ? stage.ask('shop.test', { method: 'POST', body, agent })
        : askHttp2(stage.http2(), { ':authority': 'shop.test', ':method': 'POST' }, body));
      expect(reply).toMatchObject({ status: 413, body: 'too large' });
    }
    expect(group.backends[0]?.accepted()).toBe(10);
  },
);

it('carries the messages of a WebSocket client', async () => {
  const server = createServer().on('upgrade', ({ headers }, socket) => {
    const key = `${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
    const accept = createHash('sha1').update(key).digest('base64');
    socket.write(
      `HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
    );
    // The task echoes each short WebSocket frame without its mask.
    socket.on('data', (frame: Buffer) => {
      const payload = frame
        .subarray(6)
        .map((byte, index) => byte ^ frame.readUInt8(2 + (index % 4)));
      socket.write(Buffer.from([frame.readUInt8(0), payload.length, ...payload]));
      if (frame[0] === 0x88) socket.end();
    });
  });
  await using group = await startBackends(1, (socket) => server.emit('connection', socket));
  await stage.route([routeTo('127.0.0.1', group)]);
  const socket = new WebSocket(`ws://127.0.0.1:${stage.httpPort}/chat`);
  await once(socket, 'open');
  socket.send('hello');
  expect(await once(socket, 'message')).toMatchObject([{ data: 'hello' }]);
  socket.close(1000);
  expect(await once(socket, 'close')).toMatchObject([{ wasClean: true }]);
});

/** A port that this process holds on every address until it exits. */
async function heldPort(): Promise<number> {
  const server = createServer().listen(0).unref();
  await once(server, 'listening');
  return (server.address() as { port: number }).port;
}

it.each([
  ['size', ['plain.test'], { 'x-big': 'x'.repeat(40_000) }],
  [
    'number',
    ['plain.test', 'h2c.test'],
    Object.fromEntries(Array.from({ length: 250 }, (_, at) => [`x-${at}`, '1'])),
  ],
])('names response headers that are too large by their %s', async (_, hosts, headers) => {
  await using own = await HttpStage.start();
  await using plain = await startHttpTasks(1, (_, response) =>
    response.writeHead(200, headers).end(),
  );
  await using h2c = await startH2cTasks(1, (stream) =>
    stream.respond(headers, { endStream: true }),
  );
  await own.route([routeTo('plain.test', plain), routeTo('h2c.test', h2c, { h2c: true })]);
  for (const host of hosts)
    expect(await own.ask(host)).toMatchObject({
      status: 502,
      body: 'the task sent response headers that are too large\n',
    });
});
