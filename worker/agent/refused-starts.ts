import type { Clock } from '../../common/ports/clock.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import { RestartPhase, type TaskStatus } from '../../proto/gen/objects.ts';
import type { LayerDatabases } from '../../proto/ports/container-probe.ts';
import { deadlines } from '../deadlines.ts';
import type { ContainerView, Executor } from '../executor/contract.ts';
import { mayRestart } from '../task/restart.ts';
import type { Obstacle } from '../volumes/start-guard.ts';
import type { ProcessWatch } from './process-watch.ts';

/** The pause between two starts of a container that must not be replaced. */
const retryMs = 10_000;
/** The same before a replacement is due. Those refusals use up no attempt of the restart policy, and fail no update. */
const firstRetryMs = 2000;

export interface RefusedStartsParts {
  readonly executor: Executor;
  readonly processes?: ProcessWatch | undefined;
  readonly clock: Clock;
}

interface Task {
  readonly assignment: Assignment;
  readonly status: TaskStatus;
}

/**
 * Starts one task's container, and replaces one that the engine keeps refusing to start again.
 *
 * The replacement stands once the new container has run. Otherwise the cause lies outside the container,
 * like a taken port, and the task returns to the old one with its files.
 */
export class RefusedStarts {
  readonly #parts: RefusedStartsParts;
  readonly #replaced: () => void;
  #refusedSinceMs: number | undefined;
  #mayPassSinceMs: number | undefined;
  #hold: { readonly message: string; readonly untilMs: number } | undefined;

  /** @param replaced is called when a new container has run, before the task's status names it */
  constructor(parts: RefusedStartsParts, replaced: () => void) {
    this.#parts = parts;
    this.#replaced = replaced;
  }

  /** Why the task waits before its next start. The wait counts as no failure, because a task that ends loses its container. */
  get obstacle(): Obstacle | undefined {
    const { message = '', untilMs = -Infinity } = this.#hold ?? {};
    return this.#parts.clock.nowMs() < untilMs ? { kind: 'wait', message } : undefined;
  }

  /** Takes the result of each launch. An obstacle that may pass blocks the task only once it has outlasted an engine's shutdown. */
  isBlockedBy(obstacle: Obstacle | undefined): boolean {
    const nowMs = this.#parts.clock.nowMs();
    this.#mayPassSinceMs = obstacle?.mayPass === true ? (this.#mayPassSinceMs ?? nowMs) : undefined;
    return nowMs - (this.#mayPassSinceMs ?? -Infinity) >= deadlines.engineShutdownMs;
  }

  /** Inspects the task's container. It first undoes a replacement that has failed, or that a daemon has left unfinished. */
  async inspect(task: Task, signal: AbortSignal): Promise<ContainerView | undefined> {
    const { executor, processes } = this.#parts;
    const { assignment, status } = task;
    let container = await executor.inspect(assignment.taskId, signal);
    if (status.restart?.phase !== RestartPhase.restartWaiting) this.#refusedSinceMs = undefined;
    else if (processes !== undefined && container?.containerId !== status.containerId) {
      if (!container?.startedAtMs && mayRestart(assignment, status))
        container = await executor.reinstate(assignment, status.containerId, signal);
      if (container?.startedAtMs && container.containerId !== status.containerId) this.#replaced();
    }
    if (container !== undefined) processes?.observe(container);
    return container;
  }

  /**
   * Returns false if the task has to wait.
   * @param resolve returns the assignment from which to create a container
   * @throws ShoalError as `Executor.start`
   */
  async start(
    { assignment, status }: Task,
    resolve: () => Promise<Assignment | undefined>,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { executor, processes, clock } = this.#parts;
    try {
      await executor.start(assignment, signal);
      return true;
    } catch (error) {
      if (status.restart === undefined || !isShoalError(error)) throw error;
      if (error.code !== 'engineRefused' && error.code !== 'notFound') throw error;
      const refusedMs = clock.nowMs() - (this.#refusedSinceMs ??= clock.nowMs());
      const remains = await processes?.remainsOf(assignment.taskId, signal);
      const data = dataText(remains?.databases ?? []);
      const [pid] = remains?.pids ?? [];
      if (data !== undefined) {
        const message = `the engine refuses to start the container ${status.containerId.slice(0, 12)}, which ${data}. Save the data with "docker cp" on the node, then replace the container with "shoal service update --force ${assignment.serviceName}". The engine says: ${error.message}`;
        this.#hold = { message, untilMs: clock.nowMs() + retryMs };
        return false;
      }
      if (remains !== undefined && refusedMs < deadlines.startRefusedMs) {
        const message = `the engine refuses to start the container: ${error.message}`;
        this.#hold = { message, untilMs: clock.nowMs() + firstRetryMs };
        return false;
      }
      if (pid !== undefined) {
        const message = `the container's process ${pid} still runs: ${error.message}`;
        throw new ShoalError(error.code, message, { cause: error });
      }
      const resolved = remains && (await resolve());
      if (!resolved || !(await executor.replace(resolved, signal))) throw error;
      return true;
    }
  }
}

function dataText(found: LayerDatabases): string | undefined {
  if (found === 'tooLarge') return 'has too many files outside its volumes to rule out a database';
  const path = found[0]?.path.replaceAll(/\p{C}/gu, '?').slice(0, 160);
  return found[0] && `holds ${found[0].database} data outside its volumes (${path})`;
}
