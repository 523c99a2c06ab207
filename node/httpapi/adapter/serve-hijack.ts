// Exec starts that a route serves itself, because the exec runs on another node.
import * as http from 'node:http';
import type { Duplex } from 'node:stream';

import type { Response } from '../http.ts';
import { splice } from './splice.ts';
import { streamDuplex } from './stream-duplex.ts';

/**
 * Writes a route's response to a socket that Node's HTTP server has released. A response with an
 * `input` continues as a raw stream, and any other ends the connection.
 * @param isUpgrade false for an old client, which expects 200 instead of 101
 */
export function respondOnSocket(client: Duplex, response: Response, isUpgrade: boolean): void {
  const { status, headers, body, input } = response;
  const head = (code: number, ...more: readonly string[]): string => {
    const lines = [...headers].map(([name, value]) => `${name}: ${value}`);
    return [`HTTP/1.1 ${code} ${http.STATUS_CODES[code] ?? ''}`, ...lines, ...more, '', ''].join(
      '\r\n',
    );
  };
  if (typeof body === 'string' || body instanceof Uint8Array) {
    client.write(head(status, `Content-Length: ${Buffer.byteLength(body)}`, 'Connection: close'));
    client.end(body);
    client.resume();
  } else if (input === undefined || client.destroyed) {
    input?.close();
    client.destroy();
  } else {
    client.write(isUpgrade ? head(101, 'Connection: Upgrade', 'Upgrade: tcp') : head(200));
    splice(client, streamDuplex(body, input));
  }
}
