import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type ClientRequest, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import { pipeline, type Duplex } from 'node:stream';

import type { Transport } from './transport.ts';

/** Serves the daemon's API on a private unix socket, so that the `docker` program can use this client's connection and login. */
export async function openRelay(
  transport: Transport,
): Promise<AsyncDisposable & { readonly path: string }> {
  // macOS allows 103 bytes in the path of a socket.
  const parent = Buffer.byteLength(tmpdir()) <= 80 ? tmpdir() : '/tmp';
  const directory = await mkdtemp(`${parent}/shoal-`);
  const path = `${directory}/api.sock`;
  const sockets = new Set<Duplex>();
  const forward = ({ method, url, headersDistinct }: IncomingMessage): ClientRequest => {
    // BuildKit repeats a header for each method of its session, and does not read a joined list.
    const { host: _, ...rest } = headersDistinct;
    return transport.request({ method, path: url, headers: rest });
  };
  const server = createServer({ requestTimeout: 0 }, (request, response) => {
    const upstream = forward(request).on('error', () => response.destroy());
    upstream.on('response', (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      pipeline(answer, response, () => {});
    });
    response.on('close', () => response.writableFinished || upstream.destroy());
    request.pipe(upstream);
  });
  server.on('connection', (socket) => sockets.add(socket));
  // BuildKit upgrades its connections to HTTP/2.
  server.on('upgrade', (request, client, sent) => {
    const close = (): void => void client.destroy();
    client.on('error', close);
    const upstream = forward(request).on('error', close).on('response', close);
    upstream.on('upgrade', ({ headers }, socket, received) => {
      sockets.add(socket);
      client.write(
        `HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: ${headers.upgrade}\r\n\r\n`,
      );
      client.write(received);
      socket.write(sent);
      pipeline(client, socket, client, () => {});
    });
    upstream.end();
  });
  await once(server.listen(path), 'listening');
  return {
    path,
    [Symbol.asyncDispose]: async () => {
      server.close();
      for (const socket of sockets) socket.destroy();
      await rm(directory, { recursive: true, force: true });
    },
  };
}
