import type * as net from 'node:net';

import { dropWhenGone, apiGoneClientMs } from './splice.ts';

/**
 * A field that Node's HTTP server sets on its sockets. It is not public API, so it may be absent.
 */
interface ServerSocket {
  /** The response that is being written. */
  readonly _httpMessage?: { readonly headersSent: boolean } | null;
}

/**
 * Handles the `end` event of a client socket that Node's HTTP server owns. The client has either
 * half-closed after its request (`printf … | socat`) and still gets the response, or it has
 * disconnected.
 */
export function onClientEnd(this: net.Socket): void {
  dropWhenGone(this);
  const answer = (this as ServerSocket)._httpMessage;
  if (answer?.headersSent === true) endWhenSilent(this);
}

/**
 * Closes the connection of a client that half-closed in the middle of a response, once the response
 * goes idle. A half-close is the only sign that a client behind ssh was killed. The engine itself
 * ends its streams at once on a half-close.
 */
function endWhenSilent(client: net.Socket): void {
  let written = client.bytesWritten;
  const look = (): void => {
    if (client.writableLength === 0 && client.bytesWritten === written) client.end();
    written = client.bytesWritten;
  };
  const timer = setInterval(look, 2 * apiGoneClientMs);
  client.once('close', () => {
    clearInterval(timer);
  });
}
