// Tests the cluster port's access control over real sockets: invalid certificates, a worker calling
// manager methods, anonymous calls to protected methods, and malformed bytes. No handler may run.
// Each test ends with a valid call, so that a port which refuses everything fails too.
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { createConnection, createServer, type AddressInfo, type Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { ChannelCredentials } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';

import { GrpcChannel } from '../../../../../common/platform/grpc/channel.ts';
import { ClusterServer } from '../../../../../common/platform/grpc/cluster-server.ts';
import {
  dialForJoining,
  GrpcDialer,
  joinServername,
} from '../../../../../common/platform/grpc/dialer.ts';
import { pathOf } from '../../../../../common/platform/grpc/options.ts';
import type { NodeCredentials } from '../../../../../common/platform/tls/credentials.ts';
import type { PeerIdentity } from '../../../../../common/ports/identity.ts';
import { noMetrics, type Metrics } from '../../../../../common/ports/metrics.ts';
import type { DialedChannel, RpcHandler, RpcMethod } from '../../../../../common/ports/rpc.ts';
import { isShoalError } from '../../../../../common/pure/errors.ts';
import { limits } from '../../../../../common/pure/limits.ts';
import { toPem } from '../../../../../manager/ca/pem.ts';
import { X509Signer } from '../../../../../manager/ca/signer/x509-signer.ts';
import { dispatcherMethods } from '../../../../../proto/rpc/dispatcher.ts';
import { joiningMethods, managersMethods } from '../../../../../proto/rpc/managers.ts';
import { paddedId, TestAuthority } from '../../../../lib/certificates.ts';
import { freePort } from '../../../../lib/sockets.ts';
import {
  maxRpcHandshakesPerAddress,
  maxRpcJoiningConnectionsPerAddress,
  maxTlsHelloBytes,
} from '../../../../../common/platform/grpc/cluster-server.ts';

type AnyMethod = RpcMethod<unknown, unknown>;

const rpcFolder = new URL('../../../../../proto/rpc/', import.meta.url);
const rpcModules = await Promise.all(
  readdirSync(rpcFolder).map((name) => import(new URL(name, rpcFolder).href)),
);
/** All RPC methods, read from the generated files so that a new service is covered too. */
const methods: readonly AnyMethod[] = rpcModules
  .flatMap((exports) => Object.entries(exports))
  .filter(([name]) => name.endsWith('Methods'))
  .flatMap(([, service]) => Object.values<AnyMethod>(service));

const authority = await TestAuthority.found();
const serverId = paddedId<'node'>('server');
const strangerId = paddedId<'node'>('stranger');
const serving = await authority.issue({ nodeId: serverId, role: 'manager' });
const goodManager = await authority.issue({ nodeId: strangerId, role: 'manager', raftId: 9 });
const goodWorker = await authority.issue({ nodeId: strangerId, role: 'worker' });

const reached: { readonly method: string; readonly peer: PeerIdentity }[] = [];
/** Why connections were refused, as the port counts them. */
const refused: string[] = [];
const metrics: Metrics = {
  ...noMetrics,
  counter: (_, reason = '') => {
    return () => {
      refused.push(reason);
    };
  },
};
let port = 0;
let server: ClusterServer;

beforeEach(async () => {
  reached.length = 0;
  refused.length = 0;
  port = await freePort();
  server = new ClusterServer({
    credentials: serving,
    clusterId: authority.clusterId,
    handlers: methods.map(noting),
    metrics,
  });
  await server.listen('127.0.0.1', port);
});

afterEach(async () => {
  await server[Symbol.asyncDispose]();
});

/** A handler that records the caller of `method` and returns an empty response. */
function noting(method: AnyMethod): RpcHandler {
  const empty = method.decodeResponse(new Uint8Array());
  if (method.kind === 'unary')
    return {
      kind: 'unary',
      method,
      handle: async (_, { peer }) => {
        reached.push({ method: method.name, peer });
        return await Promise.resolve(empty);
      },
    };
  return {
    kind: 'serverStream',
    method,
    async *handle(_, { peer }) {
      reached.push({ method: method.name, peer });
      yield await Promise.resolve(empty);
    },
  };
}

function as(credentials: NodeCredentials): DialedChannel {
  const dialer = new GrpcDialer(credentials, authority.clusterId);
  return dialer.dial({ nodeId: serverId, address: `127.0.0.1:${String(port)}` });
}

/** Opens a channel without a client certificate, using the TLS server name `servername`. */
function asNobody(servername: string): DialedChannel {
  const credentials = ChannelCredentials.createSsl(
    Buffer.from(authority.rootPem),
    undefined,
    undefined,
    { checkServerIdentity: () => undefined },
  );
  return new GrpcChannel(`127.0.0.1:${String(port)}`, credentials, servername);
}

/** Calls `method` with an empty request, and returns `done` or the error. */
async function outcome(channel: DialedChannel, method: AnyMethod): Promise<string> {
  const request = method.decodeRequest(new Uint8Array());
  const { signal } = new AbortController();
  try {
    if (method.kind === 'unary') await channel.unary(method, request, { signal });
    else for await (const _ of channel.serverStream(method, request, { signal }));
    return 'done';
  } catch (error) {
    if (!isShoalError(error)) throw error;
    // The error message must not reveal where it was thrown.
    expect(error.message).not.toMatch(/node:|\.ts\b|\.js\b|-----BEGIN/);
    return error.code;
  }
}

async function outcomeAs(credentials: NodeCredentials, method: AnyMethod): Promise<string> {
  await using channel = as(credentials);
  return await outcome(channel, method);
}

/** Asserts that no handler ran and that a valid caller is still served. */
async function expectNobodyButGood(): Promise<void> {
  expect(reached).toEqual([]);
  expect(await outcomeAs(goodManager, managersMethods.submit)).toBe('done');
  expect(reached.map(({ peer }) => peer.nodeId)).toEqual([strangerId]);
}

describe('a certificate does not open the port', () => {
  const wish = { nodeId: strangerId, role: 'manager', raftId: 9 } as const;
  const hourMs = 3_600_000;
  const subject = {
    commonName: strangerId,
    organizationalUnit: 'swarm-manager',
    organization: authority.clusterId,
  };

  /**
   * Invalid client certificates to offer to a server that trusts `authority`. Each client does
   * trust the server.
   */
  const strangers: Readonly<Record<string, () => Promise<NodeCredentials>>> = {
    'of another root of the same name': async () =>
      await (await TestAuthority.found(authority.clusterId)).issue(wish),
    'that signed itself': async () => {
      const signer = new X509Signer();
      const keys = await signer.newKeyPair();
      const now = Date.now();
      const template = {
        subject,
        notBeforeMs: now - hourMs,
        notAfterMs: now + hourMs,
        isAuthority: false,
        dnsNames: ['swarm-manager', strangerId],
      };
      return {
        certificatePem: toPem('CERTIFICATE', await signer.selfSign(template, keys)),
        privateKeyPem: toPem('PRIVATE KEY', keys.privateKeyPkcs8),
        trustRootPem: '',
      };
    },
    'signed by a node': async () => {
      const { certificateDer, keys, certificatePem } = goodManager;
      const issuer = { certificateDer, privateKeyPkcs8: keys.privateKeyPkcs8 };
      const leaf = await authority.issue({ ...wish, issuer });
      return { ...leaf, certificatePem: leaf.certificatePem + certificatePem };
    },
    'that has expired': async () =>
      await authority.issue({ ...wish, change: { notAfterMs: Date.now() - 1000 } }),
    'that does not hold yet': async () =>
      await authority.issue({ ...wish, change: { notBeforeMs: Date.now() + hourMs } }),
    'of another cluster': async () =>
      await authority.issue({ ...wish, clusterId: paddedId<'cluster'>('other') }),
    'without a role': async () =>
      await authority.issue({
        ...wish,
        change: { subject: { ...subject, organizationalUnit: '' } },
      }),
    'of a role in capitals': async () =>
      await authority.issue({
        ...wish,
        change: { subject: { ...subject, organizationalUnit: 'SWARM-MANAGER' } },
      }),
    'of the authority itself': async () =>
      await authority.issue({
        ...wish,
        change: { subject: { ...subject, organizationalUnit: 'swarm-ca' } },
      }),
    'whose name is a path': async () =>
      await authority.issue({ ...wish, change: { subject: { ...subject, commonName: '../x' } } }),
    'without a name': async () =>
      await authority.issue({ ...wish, change: { subject: { ...subject, commonName: '' } } }),
    'with a NUL in its name': async () =>
      await authority.issue({
        ...wish,
        change: { subject: { ...subject, commonName: `${strangerId}\0` } },
      }),
  };

  test.each(Object.keys(strangers))('%s', async (name) => {
    const stranger = await strangers[name]?.();
    if (stranger === undefined) throw new Error(name);
    const { rootPem: trustRootPem } = authority;
    for (const method of [managersMethods.submit, dispatcherMethods.session] as AnyMethod[])
      expect(await outcomeAs({ ...stranger, trustRootPem }, method)).toMatch(
        /^(unavailable|unauthenticated)$/,
      );
    await expectNobodyButGood();
  });

  test('once another root is trusted instead, on new connections', async () => {
    const other = await TestAuthority.found(authority.clusterId);
    server.update(await other.issue({ nodeId: serverId, role: 'manager' }));
    const { rootPem: trustRootPem } = other;
    expect(await outcomeAs({ ...goodManager, trustRootPem }, managersMethods.submit)).toBe(
      'unavailable',
    );
    expect(reached).toEqual([]);
    expect(await outcomeAs(await other.issue(wish), managersMethods.submit)).toBe('done');
  });
});

/** Calls `method` as the worker over a connection of its own, and returns the gRPC status and the TLS session. */
async function callAsWorker(
  method: AnyMethod,
  options: { headers?: object; session?: Buffer } = {},
) {
  const socket = connectTls({
    host: '127.0.0.1',
    port,
    servername: serverId,
    ca: authority.rootPem,
    cert: goodWorker.certificatePem,
    key: goodWorker.privateKeyPem,
    ALPNProtocols: ['h2'],
    session: options.session,
  });
  let session: Buffer | undefined;
  socket.on('session', (given) => (session = given));
  await once(socket, 'secureConnect');
  const isResumed = socket.isSessionReused();
  const client = connectHttp2(`https://${serverId}`, { createConnection: () => socket });
  const grpc = {
    ':method': 'POST',
    ':path': pathOf(method.name),
    'content-type': 'application/grpc',
    te: 'trailers',
  };
  const stream = client.request({ ...grpc, ...options.headers });
  let status: unknown;
  for (const event of ['response', 'trailers'])
    stream.on(event, (headers) => (status = headers['grpc-status']));
  await once(stream.end(Buffer.alloc(5)).resume(), 'close');
  client.destroy();
  return { status, session, isResumed };
}

describe('only the certificate identifies a caller', () => {
  test('a TLS session is never resumed, so each connection shows it again', async () => {
    const { status, session } = await callAsWorker(dispatcherMethods.heartbeat);
    expect([status, session]).toEqual(['0', expect.any(Buffer)]);
    const again = await callAsWorker(dispatcherMethods.heartbeat, { session });
    expect(again).toMatchObject({ status: '0', isResumed: false });
  });

  test("swarm mode's forwarding headers change nothing", async () => {
    const headers = {
      forwarded_cert: 'true',
      forwarded_cert_cn: [serverId, serverId],
      forwarded_cert_ou: 'swarm-manager,swarm-worker',
      forwarded_cert_org: authority.clusterId,
      remote_addr: '127.0.0.2:2377',
    };
    const permissionDenied = '7';
    expect((await callAsWorker(managersMethods.orderLogs, { headers })).status).toBe(
      permissionDenied,
    );
    await callAsWorker(dispatcherMethods.heartbeat, { headers });
    expect(reached.map(({ peer }) => peer)).toMatchObject([
      { nodeId: strangerId, role: 'worker', host: '127.0.0.1' },
    ]);
  });
});

describe('every method that there is', () => {
  test('answers the roles that it names, and no worker where it names none', async () => {
    await using worker = as(goodWorker);
    await using manager = as(goodManager);
    for (const method of methods) {
      for (const [role, channel] of [
        ['worker', worker],
        ['manager', manager],
      ] as const) {
        reached.length = 0;
        const isAllowed = method.roles.includes('anyone') || method.roles.includes(role);
        const said = { method: method.name, role, outcome: await outcome(channel, method) };
        expect(said).toMatchObject({ outcome: isAllowed ? 'done' : 'permissionDenied' });
        expect(reached.map(({ peer }) => peer.role)).toEqual(isAllowed ? [role] : []);
      }
    }
    const forManagers = methods.filter(({ roles }) => roles.join() === 'manager');
    expect(forManagers.map(({ name }) => name)).toEqual(
      expect.arrayContaining(Object.values(managersMethods).map(({ name }) => name)),
    );
  });

  test('is out of reach without a certificate, but for what anyone may call', async () => {
    await using joining = asNobody(joinServername);
    await using known = asNobody(serverId);
    for (const method of methods) {
      reached.length = 0;
      const isOpen = method.roles.includes('anyone');
      const said = [method.name, await outcome(joining, method)];
      expect(said).toEqual([method.name, isOpen ? 'done' : 'notImplemented']);
      expect(reached.map(({ peer }) => peer.role)).toEqual(isOpen ? ['anyone'] : []);
    }
    reached.length = 0;
    expect(await outcome(known, joiningMethods.root)).toBe('unavailable');
    expect(reached).toEqual([]);
  });

  test('believes no certificate that is shown at the way in for nobody', async () => {
    const credentials = ChannelCredentials.createSsl(
      Buffer.from(authority.rootPem),
      Buffer.from(goodManager.privateKeyPem),
      Buffer.from(goodManager.certificatePem),
      { checkServerIdentity: () => undefined },
    );
    await using channel = new GrpcChannel(`127.0.0.1:${String(port)}`, credentials, joinServername);
    expect(await outcome(channel, managersMethods.submit)).toBe('notImplemented');
    await expectNobodyButGood();
  });
});

describe('who answers', () => {
  test('may be any manager for a worker that means none, and nobody else', async () => {
    const dialer = new GrpcDialer(goodWorker, authority.clusterId);
    const anyone = { nodeId: undefined, address: `127.0.0.1:${String(port)}` };
    const asMeant = await outcomeAs(goodWorker, dispatcherMethods.heartbeat);
    await using manager = dialer.dial(anyone);
    expect(await outcome(manager, dispatcherMethods.heartbeat)).toBe(asMeant);
    server.update(await authority.issue({ nodeId: serverId, role: 'worker' }));
    await using worker = dialer.dial(anyone);
    expect(await outcome(worker, dispatcherMethods.heartbeat)).toBe('unavailable');
    expect(asMeant).not.toBe('unavailable');
  });

  test('must be the manager that is meant: neither another one, nor a worker, nor of another root', async () => {
    const dialer = new GrpcDialer(goodWorker, authority.clusterId);
    const address = `127.0.0.1:${String(port)}`;
    await using wrong = dialer.dial({ nodeId: paddedId('another'), address });
    expect(await outcome(wrong, dispatcherMethods.heartbeat)).toBe('unavailable');
    const other = await TestAuthority.found(authority.clusterId);
    await using misled = dialForJoining(address, other.rootPem);
    expect(await outcome(misled, joiningMethods.join)).toBe('unavailable');
    server.update(await authority.issue({ nodeId: serverId, role: 'worker' }));
    expect(await outcomeAs(goodWorker, dispatcherMethods.heartbeat)).toBe('unavailable');
    await using joining = dialForJoining(address, authority.rootPem);
    expect(await outcome(joining, joiningMethods.join)).toBe('unavailable');
    expect(reached).toEqual([]);
  });
});

/** Returns the bytes of a TLS ClientHello for `servername`. */
async function greetingFor(servername: string): Promise<Buffer> {
  const ear = createServer().listen(0, '127.0.0.1');
  await once(ear, 'listening');
  const connected = once(ear, 'connection') as Promise<[Socket]>;
  const { port: earPort } = ear.address() as AddressInfo;
  const client = connectTls({
    host: '127.0.0.1',
    port: earPort,
    servername,
    minVersion: 'TLSv1.3',
  });
  client.on('error', () => undefined);
  const [socket] = await connected;
  const [greeting] = (await once(socket, 'data')) as [Buffer];
  socket.destroy();
  client.destroy();
  ear.close();
  return greeting;
}

describe('what is no call', () => {
  /** Sends `bytes`, and returns the milliseconds until the port closes the connection. */
  async function hungUp(bytes: Uint8Array): Promise<number> {
    const socket = createConnection({ host: '127.0.0.1', port });
    socket.on('error', () => undefined);
    socket.resume();
    const begun = performance.now();
    socket.write(bytes);
    await once(socket, 'close');
    return performance.now() - begun;
  }

  test.each<readonly [string, Uint8Array]>([
    ['HTTP in clear', Buffer.from('GET / HTTP/1.1\r\nHost: a\r\n\r\n')],
    ['HTTP/2 in clear', Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n')],
    ['zeros', new Uint8Array(64)],
    ['a record of the greatest length', Buffer.from([22, 3, 1, 0xff, 0xff, 1, 0xff, 0xff, 0xff])],
    ['a greeting without an end', new Uint8Array(maxTlsHelloBytes + 1).fill(22)],
    ['nothing', new Uint8Array()],
    ['half of a greeting', Buffer.from([22, 3, 1, 2, 0, 1, 0])],
  ])('%s is hung up on in time', async (_, bytes) => {
    expect(await hungUp(bytes)).toBeLessThan(2 * limits.tlsHandshakeMs + 1000);
    await expectNobodyButGood();
  });

  test('half of a handshake with the join endpoint is hung up on in time', async () => {
    expect(await hungUp(await greetingFor(joinServername))).toBeLessThan(
      2 * limits.tlsHandshakeMs + 1000,
    );
    await expectNobodyButGood();
  });

  test(
    'half of a handshake of a member gets longer, and is hung up on too',
    { tags: ['long'] },
    async () => {
      const tookMs = await hungUp(await greetingFor(serverId));
      expect(tookMs).toBeGreaterThan(limits.rpcHandshakeMs - 100);
      expect(tookMs).toBeLessThan(limits.rpcHandshakeMs + 4000);
      await expectNobodyButGood();
    },
  );

  test.each(['TLSv1.1', 'TLSv1.2'] as const)('%s is refused', async (version) => {
    for (const servername of [joinServername, serverId as string]) {
      const socket = connectTls({
        host: '127.0.0.1',
        port,
        servername,
        rejectUnauthorized: false,
        minVersion: version,
        maxVersion: version,
        ciphers: 'ALL:@SECLEVEL=0',
        cert: goodManager.certificatePem,
        key: goodManager.privateKeyPem,
      });
      const said = await new Promise<string>((resolve) => {
        socket.on('error', () => {
          resolve('refused');
        });
        socket.on('secureConnect', () => {
          resolve('connected');
        });
      });
      expect(said).toBe('refused');
      socket.destroy();
    }
    await expectNobodyButGood();
  });

  test('a request larger than a message may be, or one that is no message, reaches nobody', async () => {
    const { submit } = managersMethods;
    const raw = (bytes: Uint8Array): AnyMethod => ({ ...submit, encodeRequest: () => bytes });
    await using channel = as(goodManager);
    const tooLarge = raw(new Uint8Array(limits.rpcMessageBytes + 1));
    expect(await outcome(channel, tooLarge)).toBe('limitExceeded');
    for (const bytes of [
      new Uint8Array(11).fill(0xff),
      Buffer.from([0x0a, 0xff, 0xff, 0xff, 0xff, 0x0f]),
      Buffer.from([0x0a, 0x05, 1]),
    ])
      expect(await outcome(channel, raw(bytes))).toBe('internal');
    expect(await outcome(channel, { ...submit, name: 'Managers/other' })).toBe('notImplemented');
    await expectNobodyButGood();
  });
});

/** Opens a connection from `localAddress` that sends nothing. */
async function silentFrom(localAddress: string): Promise<Socket> {
  const socket = createConnection({ host: '127.0.0.1', port, localAddress });
  socket.on('error', () => undefined);
  socket.resume();
  await once(socket, 'connect');
  return socket;
}

test('one address has so many connections that say nothing and no more, and others are heard', async () => {
  const most = limits.rpcGreetingsPerAddress;
  const open = await Promise.all(Array.from({ length: most }, () => silentFrom('127.0.0.2')));
  const oneMore = await silentFrom('127.0.0.2');
  if (!oneMore.closed) await once(oneMore, 'close');
  expect(refused).toEqual(['address']);
  await expectNobodyButGood();
  await Promise.all(open.map(async (socket) => socket.closed || (await once(socket, 'close'))));
  expect(refused.slice(1)).toEqual(open.map(() => 'greeting'));
  const again = await silentFrom('127.0.0.2');
  again.destroy();
  expect(refused).toHaveLength(1 + most);
});

test('a node without a certificate that says no more, or no end of things, is hung up on', async () => {
  const place = { host: '127.0.0.1', port, servername: joinServername, rejectUnauthorized: false };
  const idle = connectTls({ ...place, ALPNProtocols: ['h2'] });
  const busy = connectHttp2('https://127.0.0.1', {
    createConnection: () => connectTls({ ...place, ALPNProtocols: ['h2'] }),
  });
  for (const end of [idle, busy]) end.on('error', () => undefined);
  const begun = performance.now();
  const pings = setInterval(() => {
    if (!busy.destroyed) busy.ping(() => undefined);
  }, 500);
  // A ping that crosses the hang-up is answered by a reset, on which `once` would reject.
  const busyClosed = new Promise((resolve) => {
    busy.once('close', resolve);
  });
  await Promise.all([once(idle.resume(), 'close'), busyClosed]);
  clearInterval(pings);
  expect(performance.now() - begun).toBeGreaterThan(limits.rpcJoiningMs - 100);
  expect(performance.now() - begun).toBeLessThan(limits.rpcJoiningMs + 5000);
  expect(refused).toEqual(['time', 'time']);
  await expectNobodyButGood();
});

test('one address without a certificate has so many connections and no more, and those with one go on', async () => {
  const most = maxRpcJoiningConnectionsPerAddress;
  const open = Array.from({ length: most }, () => asNobody(joinServername));
  try {
    for (const channel of open) expect(await outcome(channel, joiningMethods.root)).toBe('done');
    await using oneMore = asNobody(joinServername);
    expect(await outcome(oneMore, joiningMethods.root)).toBe('unavailable');
    expect(new Set(refused)).toEqual(new Set(['address']));
    reached.length = 0;
    await expectNobodyButGood();
  } finally {
    for (const channel of open) await channel[Symbol.asyncDispose]();
  }
});

test('one address has a quota of unfinished handshakes, in which a node with a certificate does not count', async () => {
  const hello = await new Promise<Buffer>((write) => {
    connectTls({ socket: new Duplex({ read: () => undefined, write }) });
  });
  const stalled: Socket[] = [];
  /** Sends only a ClientHello. Returns whether the port answers it. */
  const stall = (localAddress = '127.0.0.1') =>
    new Promise((resolve) => {
      const socket = createConnection({ host: '127.0.0.1', port, localAddress });
      stalled.push(socket);
      socket.on('error', () => undefined).write(hello);
      socket.once('data', () => resolve(true)).once('close', () => resolve(false));
    });
  await using node = as(goodManager);
  try {
    expect(await outcome(node, managersMethods.submit)).toBe('done');
    for (let count = 0; count < maxRpcHandshakesPerAddress; count += 64)
      expect(await Promise.all(Array.from({ length: 64 }, () => stall()))).not.toContain(false);
    expect([await stall(), await stall('127.0.0.2')]).toEqual([false, true]);
    expect(refused).toEqual(['address']);
    expect(await outcome(node, managersMethods.submit)).toBe('done');
    stalled[0]?.destroy();
    await expect.poll(() => stall()).toBe(true);
  } finally {
    for (const socket of stalled) socket.destroy();
  }
});
