import type { IncomingMessage } from 'node:http';

import { bearerProtocolPrefix } from '../../../proto/http/terminal.ts';
import { requestTarget } from '../../httpapi/target.ts';

/** Returns the id of the task if the request opens a terminal's WebSocket. */
export function terminalTaskId({ headers, url = '' }: IncomingMessage): string | undefined {
  if (headers.upgrade?.toLowerCase() !== 'websocket') return undefined;
  return /^\/shoal\/tasks\/(\w+)\/terminal$/.exec(requestTarget(url).path)?.[1];
}

/** Moves a token from a terminal's subprotocols to the `Authorization` header. A request that is no upgrade goes to the engine, which must not get the token. */
export function adoptProtocolToken(request: IncomingMessage): void {
  if (terminalTaskId(request) === undefined) return;
  const { headers, rawHeaders } = request;
  const offered = (headers['sec-websocket-protocol'] ?? '').split(',').map((each) => each.trim());
  const token = offered.find((each) => each.startsWith(bearerProtocolPrefix));
  if (token === undefined) return;
  const secret = Buffer.from(token.slice(bearerProtocolPrefix.length), 'base64url');
  headers.authorization = `Bearer ${secret.toString()}`;
  const others = offered.filter((each) => !each.startsWith(bearerProtocolPrefix)).join(', ');
  headers['sec-websocket-protocol'] = others;
  for (let index = 0; index < rawHeaders.length; index += 2)
    if (rawHeaders[index]?.toLowerCase() === 'sec-websocket-protocol')
      rawHeaders[index + 1] = others;
}
