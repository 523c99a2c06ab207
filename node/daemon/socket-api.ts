import { ApiServer, type ApiServerParts } from '../httpapi/adapter/server.ts';
import { withDashboard } from '../remoteapi/dashboard-files.ts';
import type { TaskShellParts } from '../remoteapi/terminal/task-shell.ts';
import { Terminals } from '../remoteapi/terminal/terminals.ts';

/** The API of the local socket, with the files and terminals that `shoal dashboard` relays. */
export class SocketApi extends ApiServer {
  readonly #terminals: Terminals;

  constructor(parts: ApiServerParts & TaskShellParts) {
    const terminals = new Terminals(parts);
    const handler = withDashboard(parts.handler, parts.log);
    super({ ...parts, handler, upgraderOf: terminals.upgraderOf });
    this.#terminals = terminals;
  }

  override async close(graceMs: number): Promise<void> {
    await super.close(graceMs);
    await this.#terminals[Symbol.asyncDispose]();
  }
}
