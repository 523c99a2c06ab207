// Shows over real sockets that a connection attempt which gets no answer is closed and made again.
import { limits } from '../../../../../common/pure/limits.ts';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { credentials, Server, ServerCredentials } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';

import { openClient } from '../../../../../common/platform/grpc/open-client.ts';
import { callerOptions } from '../../../../../common/platform/grpc/options.ts';

/** A port that stays silent on its first connection and serves all later ones. */
async function silentAtFirst() {
  const injector = new Server().createConnectionInjector(ServerCredentials.createInsecure());
  const sockets: Socket[] = [];
  const acceptor = createServer((socket) => {
    if (sockets.push(socket.on('error', () => undefined)) === 1) socket.resume();
    else injector.injectConnection(socket);
  });
  await once(acceptor.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    injector.destroy();
    acceptor.close();
  });
  const place = `127.0.0.1:${String((acceptor.address() as AddressInfo).port)}`;
  return { place, sockets, acceptor };
}

test('a stalled attempt is closed and repeated, also in TLS and on a closed client', async () => {
  const plain = await silentAtFirst();
  const secure = await silentAtFirst();
  const client = openClient(plain.place, credentials.createInsecure(), callerOptions);
  onTestFinished(() => client.close());
  const ready = new Promise((resolve) => client.waitForReady(Infinity, resolve));

  const closed = openClient(secure.place, credentials.createSsl(), {
    ...callerOptions,
    'grpc.ssl_target_name_override': 'manager',
  });
  closed.getChannel().getConnectivityState(true);
  const [abandoned] = await once(secure.acceptor, 'connection');
  closed.close();
  await once(abandoned, 'close');

  expect(await ready).toBeUndefined();
  await expect.poll(() => plain.sockets[0].closed).toBe(true);
});

test('a handshake that the server starts late may finish', async () => {
  const injector = new Server().createConnectionInjector(ServerCredentials.createInsecure());
  let accepted = 0;
  const acceptor = createServer((socket) => {
    accepted += 1;
    setTimeout(() => injector.injectConnection(socket), limits.rpcConnectMs + 1000);
  });
  await once(acceptor.listen(0, '127.0.0.1'), 'listening');
  const place = `127.0.0.1:${String((acceptor.address() as AddressInfo).port)}`;
  const client = openClient(place, credentials.createInsecure(), {}, limits.rpcHandshakeMs);
  onTestFinished(() => {
    client.close();
    injector.destroy();
    acceptor.close();
  });
  expect(await new Promise((resolve) => client.waitForReady(Infinity, resolve))).toBeUndefined();
  expect(accepted).toBe(1);
});

test('a client opens while grpc-js traces', () => {
  const source = `
    import { credentials } from '@grpc/grpc-js';
    import { openClient } from './common/platform/grpc/open-client.ts';
    openClient('127.0.0.1:1', credentials.createInsecure(), {}).close();`;
  const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', source], {
    cwd: new URL('../../../../../', import.meta.url),
    env: { ...process.env, GRPC_TRACE: 'channel', GRPC_VERBOSITY: 'debug' },
    encoding: 'utf8',
  });
  expect(stderr).toContain('Channel constructed');
  expect(status).toBe(0);
});
