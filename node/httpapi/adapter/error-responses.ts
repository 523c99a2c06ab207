import * as http from 'node:http';
import type { Duplex } from 'node:stream';

/** The error message for an engine that cannot be reached. */
export function unreachable(error: Error): string {
  return `the Docker Engine of this node does not answer: ${error.message}`;
}

/** Responds with 503 because the request to the engine failed, or aborts a response that has begun. */
export function respondUnreachable(response: http.ServerResponse, error: Error): void {
  if (response.headersSent) {
    response.destroy();
    return;
  }
  const body = JSON.stringify({ message: unreachable(error) });
  response.writeHead(503, {
    'content-type': 'application/json',
    connection: 'close',
    'content-length': Buffer.byteLength(body),
  });
  response.end(body);
}

/**
 * Writes an error response to a raw socket and ends the connection. Further input is discarded,
 * because unread data would keep the socket open.
 */
export function respondRaw(client: Duplex, status: number, message: string): void {
  if (client.destroyed || !client.writable) return;
  const body = JSON.stringify({ message });
  const lines = [
    `HTTP/1.1 ${status} ${http.STATUS_CODES[status] ?? ''}`,
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ];
  client.end(`${lines.join('\r\n')}\r\n\r\n${body}`);
  client.resume();
}
