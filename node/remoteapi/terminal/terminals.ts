import type { Log } from '../../../common/ports/log.ts';
import { awaitWithin } from '../../../common/run/deadline.ts';
import type { ApiServerParts, Upgrade } from '../../httpapi/adapter/server.ts';
import { terminalTaskId } from './request.ts';
import type { TaskShellParts } from './task-shell.ts';

/** How long a daemon that stops waits for the processes of its terminals to be hung up. */
const terminalGraceMs = 3000;

type Parts = TaskShellParts & { readonly log: Log };

/** Serves the terminals of one API server. Dispose of it after the server has closed its connections. */
export class Terminals implements AsyncDisposable {
  readonly #parts: Parts;
  readonly #running = new Set<Promise<void>>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  readonly upgraderOf: NonNullable<ApiServerParts['upgraderOf']> = (request) => {
    const taskId = terminalTaskId(request);
    if (taskId === undefined) return undefined;
    return (upgrade) => {
      const running = this.#run(upgrade, taskId);
      this.#running.add(running);
      void running.then(() => this.#running.delete(running));
    };
  };

  async [Symbol.asyncDispose](): Promise<void> {
    const limit = { clock: this.#parts.clock, durationMs: terminalGraceMs };
    await awaitWithin(limit, Promise.all(this.#running)).catch(() => undefined);
  }

  async #run(upgrade: Upgrade, taskId: string): Promise<void> {
    try {
      const { serveTerminal } = await import('./serve.ts');
      await serveTerminal(this.#parts, upgrade, taskId);
    } catch (error) {
      this.#parts.log.at('error', 'a terminal failed', { traceId: upgrade.caller.traceId, error });
      upgrade.socket.destroy();
    }
  }
}
