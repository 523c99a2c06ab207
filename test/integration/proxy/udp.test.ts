// The real proxy process on real sockets: UDP, port ranges, and ports that a host program holds.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { newEndpoint, newEndpointSet } from '../../../proto/gen/dispatcher.ts';
import { newPortConfig, PortProtocol } from '../../../proto/gen/specs.ts';
import { endpointSetOf, startProxyDaemon } from '../../lib/worker/proxy-daemon.ts';
import { exchange, freePort, startBackends } from '../../lib/sockets.ts';

const never = new AbortController().signal;

let daemon;
let version = 0;
beforeAll(async () => {
  daemon = await startProxyDaemon();
});
afterAll(() => daemon[Symbol.asyncDispose]());

async function bind(host, port = 0) {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  onTestFinished(() => socket[Symbol.asyncDispose]());
  await once(socket.bind(port, host), 'listening');
  return socket;
}

/** Starts a task that echoes, and returns its port. */
async function startEcho(host) {
  const socket = await bind(host);
  socket.on('message', (data, from) => socket.send(data, from.port, from.address));
  return socket.address().port;
}

function udpSet(published, targetPort, addresses = ['127.0.0.2']) {
  return newEndpointSet({
    serviceId: 'udp',
    ports: [newPortConfig({ publishedPort: published, targetPort, protocol: PortProtocol.udp })],
    endpoints: addresses.map((address) => newEndpoint({ taskId: address, address })),
  });
}

async function publish(...sets) {
  version += 1;
  return (await daemon.client.apply(version, sets, never)).failures;
}

/**
 * Sends a datagram and returns the reply. The socket is connected, so it accepts a reply only from
 * the address that it sent to.
 */
async function ask(host, port, text) {
  const socket = await bind(host);
  socket.connect(port, host, () => socket.send(text));
  return String((await once(socket, 'message'))[0]);
}

test('relays datagrams of IPv4 and IPv6 clients, empty and large ones too, past a task that refuses', async () => {
  const port = await freePort();
  const set = udpSet(port, await startEcho('127.0.0.2'), ['127.0.0.2', '127.0.0.3']);
  expect(await publish(set)).toEqual([]);
  for (const host of ['127.0.0.1', '::1'])
    for (const text of ['one', 'two', '']) expect(await ask(host, port, text)).toBe(text);
  await publish({ ...set, endpoints: set.endpoints.slice(0, 1) });
  expect(await ask('::1', port, 'x'.repeat(60_000))).toHaveLength(60_000);
});

test.each(['127.0.0.1', '::1'])(
  'names a port that a host program holds on %s, and tells the daemon when it has taken it',
  async (host) => {
    const rival = await bind(host);
    const { port } = rival.address();
    expect(await publish(udpSet(port, await startEcho('127.0.0.2')))).toEqual([
      { port, protocol: 'udp', error: 'address is already in use', errno: 'EADDRINUSE' },
    ]);
    rival.close();
    await expect.poll(() => daemon.client.status().failures, { timeout: 15_000 }).toEqual([]);
    expect(await ask(host, port, 'mine')).toBe('mine');
  },
);

test('serves a port that a host program holds on a spare loopback address, as systemd-resolved does', async () => {
  // The TCP task also plays the host program that holds the port: it listens on 127.0.0.2 at the
  // published port.
  await using group = await startBackends(1, (socket) => socket.pipe(socket));
  const { port } = group;
  await bind('127.0.0.2', port);
  const sets = [endpointSetOf(port, group), udpSet(port, await startEcho('127.0.0.2'))];
  expect(await publish(...sets)).toEqual([]);
  expect(await exchange(port, 'tcp')).toBe('tcp');
  for (const host of ['127.0.0.1', '::1']) expect(await ask(host, port, 'udp')).toBe('udp');
});
