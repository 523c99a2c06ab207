import type { Log } from '../../common/ports/log.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import type { Agent } from '../../worker/agent/agent.ts';
import type { RoleHost } from './port.ts';

export interface LockedWorkerParts {
  readonly startWorker: RoleHost['startWorker'];
  readonly log: Log;
  /** The agent cannot continue: the process must end. */
  readonly failed: (error: unknown) => void;
}

/**
 * Runs the agent of a locked manager. The TLS key is sealed, so the agent has no session: it serves its tasks from the journal, like a worker that
 * has lost its managers.
 */
export class LockedWorker implements AsyncDisposable {
  readonly #parts: LockedWorkerParts;
  readonly #group = new TaskGroup();
  readonly #noSession = Promise.withResolvers<never>();
  #starting: Promise<void> = Promise.resolve();
  #agent: Agent | undefined;

  constructor(parts: LockedWorkerParts) {
    this.#parts = parts;
    this.#noSession.promise.catch(() => undefined);
  }

  /** The node's agent; undefined until it has started. */
  get agent(): Agent | undefined {
    return this.#agent;
  }

  /**
   * Starts the agent. Never rejects: a node whose agent cannot start must still accept the unlock
   * key.
   */
  async start(): Promise<void> {
    this.#starting = this.#start().catch((error: unknown) => {
      this.#parts.log.at('error', 'cannot start the agent of this locked node', { error });
    });
    await this.#starting;
  }

  /** Stops the agent. Containers and the proxy keep running. Idempotent. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#group.abort();
    this.#noSession.reject(new ShoalError('unavailable', 'this node is locked'));
    await this.#starting;
    await this.#agent?.[Symbol.asyncDispose]();
    await this.#group[Symbol.asyncDispose]();
  }

  async #start(): Promise<void> {
    if (this.#group.signal.aborted) return;
    const session = {
      connect: (signal: AbortSignal) => awaitSignal(this.#noSession.promise, signal),
      heard: () => undefined,
      sessionEnded: () => undefined,
    };
    this.#agent = await this.#parts.startWorker(session, this.#group);
    this.#agent.settled().catch(this.#parts.failed);
  }
}
