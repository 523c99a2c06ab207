import type * as http from 'node:http';
import type { Duplex } from 'node:stream';

import type { EngineSocket } from './engine-http.ts';
import { relayResponse } from './pass-through.ts';
import { openUpgrade } from './pass-upgrade.ts';
import { respondRaw, unreachable } from './error-responses.ts';
import { splice } from './splice.ts';
import { maxApiBodyBytes } from '../limits.ts';

const hijackPath = /^(?:\/v[0-9.]+)?\/(?:containers\/[^/?]+\/attach|exec\/[^/?]+\/start)(?:\?|$)/;

/**
 * True for attach and exec start. The engine hijacks their connection for a raw stream even without
 * an `Upgrade` header, which old clients omit.
 */
export function isHijack(request: http.IncomingMessage): boolean {
  return request.method === 'POST' && hijackPath.test(request.url ?? '');
}

/**
 * Forwards an attach or exec start that has no `Upgrade` header. The engine gets an upgrade
 * request, and the client gets what it expects: `200`, then raw bytes in both directions. An
 * ordinary response (to a detached exec, for example) is relayed as usual.
 */
export function passHijack(
  engine: EngineSocket,
  path: string,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): void {
  const outgoing = openUpgrade(engine, path, request);
  let isAnswered = false;
  outgoing.once('upgrade', (incoming, upstream, head) => {
    isAnswered = true;
    const client = takeSocket(response);
    if (client === undefined) {
      upstream.destroy();
      return;
    }
    client.write(rawStreamHead(incoming));
    if (head.length > 0) client.write(head);
    splice(client, upstream);
  });
  outgoing.once('response', (incoming) => {
    isAnswered = true;
    relayResponse(engine, incoming, response);
  });
  outgoing.on('error', (error) => {
    if (isAnswered || response.socket === null) return;
    respondRaw(response.socket, 503, unreachable(error));
  });
  response.once('close', () => {
    outgoing.destroy();
  });
  sendSmallBody(request, response, outgoing);
}

function rawStreamHead(incoming: http.IncomingMessage): string {
  const type = incoming.headers['content-type'] ?? 'application/vnd.docker.raw-stream';
  return `HTTP/1.1 200 OK\r\nContent-Type: ${type}\r\n\r\n`;
}

/**
 * Buffers the request body, which holds only a few options, and sends it with a `Content-Length`.
 */
function sendSmallBody(
  request: http.IncomingMessage,
  response: http.ServerResponse,
  outgoing: http.ClientRequest,
): void {
  const chunks: Buffer[] = [];
  let length = 0;
  request.on('data', (chunk: Buffer) => {
    chunks.push(chunk);
    length += chunk.length;
    if (length <= maxApiBodyBytes) return;
    outgoing.destroy();
    response.destroy();
  });
  request.once('end', () => {
    const body = Buffer.concat(chunks);
    outgoing.setHeader('content-length', body.length);
    outgoing.end(body);
  });
}

/**
 * Detaches the client's socket from Node's HTTP server. Adding a 'readable' listener makes the HTTP
 * parser release the handle. The server's own listeners are removed, because they would treat raw
 * bytes as parse errors and a half-close as a disconnect. adapter.test.ts checks that this works.
 */
export function takeSocket(response: http.ServerResponse): Duplex | undefined {
  const { socket } = response;
  if (socket === null || socket.destroyed) return undefined;
  response.detachSocket(socket);
  const letGo = (): void => undefined;
  socket.on('readable', letGo);
  socket.off('readable', letGo);
  for (const event of ['data', 'end', 'error', 'drain']) socket.removeAllListeners(event);
  socket.setTimeout(0);
  return socket;
}
