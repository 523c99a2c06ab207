// Passes a browser's requests to the daemon, without the relay's token and the cookies of other local servers.
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import { pipeline, type Duplex } from 'node:stream';

import { terminalProtocol } from '../../../../proto/http/terminal.ts';
import type { Transport } from '../../../platform/transport.ts';

function headersOf({ headers }: IncomingMessage, names: RegExp): OutgoingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => names.test(name)));
}

export function responseHeaders(response: IncomingMessage): OutgoingHttpHeaders {
  return headersOf(response, /^(?!connection$|keep-alive$|set-cookie$|access-control-)/);
}

/** Resolves once the response has begun, or the browser has gone. */
export function forwardRequest(
  transport: Transport,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const headers = headersOf(request, /^(?:content-type|content-length|transfer-encoding)$/);
    const upstream = transport.request({ method: request.method, path: request.url, headers });
    upstream.on('error', reject).on('response', (answer) => {
      response.writeHead(answer.statusCode ?? 502, responseHeaders(answer)).flushHeaders();
      pipeline(answer, response, () => {});
      resolve();
    });
    response.on('close', () => {
      resolve();
      if (!response.writableFinished) upstream.destroy();
    });
    request.pipe(upstream);
  });
}

export function forwardTerminal(
  transport: Transport,
  request: IncomingMessage,
  client: Duplex,
): void {
  const headers = {
    ...headersOf(request, /^sec-websocket-(?:key|version)$/),
    connection: 'Upgrade',
    upgrade: 'websocket',
    'sec-websocket-protocol': terminalProtocol,
  };
  const close = (): void => void client.destroy();
  const upstream = transport.request({ method: 'GET', path: request.url, headers });
  client.once('close', () => upstream.destroy());
  upstream.on('error', close).on('response', close);
  upstream.on('upgrade', (answer, socket, received) => {
    const lines = Object.entries(headersOf(answer, /^(?:connection$|upgrade$|sec-websocket-)/)).map(
      ([name, value]) => `${name}: ${String(value)}\r\n`,
    );
    client.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join('')}\r\n`);
    client.write(received);
    client.once('close', () => socket.destroy());
    socket.on('error', close).once('close', () => client.end());
    // `pipeline` adds so many listeners to a stream at both of its ends that Node.js warns.
    client.pipe(socket.setTimeout(0)).pipe(client);
  });
  upstream.end();
}
