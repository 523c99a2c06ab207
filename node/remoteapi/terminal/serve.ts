// The remote API loads this file, and with it `ws`, for the first terminal.
import { WebSocketServer } from 'ws';

import { terminalInputWindowBytes, terminalProtocol } from '../../../proto/http/terminal.ts';
import { respondRaw } from '../../httpapi/adapter/error-responses.ts';
import type { Upgrade } from '../../httpapi/adapter/server.ts';
import { TerminalSession } from './session.ts';
import { TaskShell, type TaskShellParts } from './task-shell.ts';

const server = new WebSocketServer({
  noServer: true,
  clientTracking: false,
  maxPayload: terminalInputWindowBytes,
  // The default would echo the first subprotocol, which may be the token.
  handleProtocols: (offered) => offered.has(terminalProtocol) && terminalProtocol,
});
server.on('wsClientError', (error, socket) => {
  respondRaw(socket, 400, `the WebSocket handshake is not valid: ${error.message}`);
});

/**
 * Accepts the WebSocket of an authenticated caller, and resolves once its process has ended. A refusal is the last message, because a browser
 * hides the status of a failed handshake.
 */
export async function serveTerminal(
  parts: TaskShellParts,
  { request, socket, caller }: Upgrade,
  taskId: string,
): Promise<void> {
  let running: Promise<void> | undefined;
  // Without `verifyClient` the callback runs at once, or never.
  server.handleUpgrade(request, socket, Buffer.alloc(0), (webSocket) => {
    running = new TerminalSession(webSocket, parts.clock).run(
      () => new TaskShell(parts, caller, taskId),
    );
  });
  await running;
}
