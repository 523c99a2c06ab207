import type { IncomingMessage } from 'node:http';

import { bearerProtocolPrefix } from '../../../proto/http/terminal.ts';
import { requestTarget } from '../../httpapi/target.ts';

/** Returns the id of the task if the request opens a terminal's WebSocket. */
export function terminalTaskId({ headers, url = '' }: IncomingMessage): string | undefined {
  if (headers.upgrade?.toLowerCase() !== 'websocket') return undefined;
  return /^\/shoal\/tasks\/(\w+)\/terminal$/.exec(requestTarget(url).path)?.[1];
}

/** Turns a token among a terminal's subprotocols into the `Authorization` header that other requests have. */
export function adoptProtocolToken(request: IncomingMessage): void {
  if (terminalTaskId(request) === undefined) return;
  const { headers } = request;
  const offered = (headers['sec-websocket-protocol'] ?? '').split(',').map((each) => each.trim());
  const token = offered.find((each) => each.startsWith(bearerProtocolPrefix));
  if (token === undefined) return;
  const secret = Buffer.from(token.slice(bearerProtocolPrefix.length), 'base64url');
  headers.authorization = `Bearer ${secret.toString()}`;
}
