import type { ExecResult, HealthChecks } from '../../common/ports/engine-api.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import type {
  NodeDescription,
  TaskAddress,
  TaskStatus,
  ImagePaths,
} from '../../proto/gen/objects.ts';
import type { ContainerInfo } from '../task/step.ts';

export interface MemoryKill {
  /** The time of the latest kill; 0 if the daemon has missed the engine's event. */
  readonly atMs: number;
  /** False if the host ran out of memory. */
  readonly isAtLimit: boolean;
}

/** Receives occasional status messages for the user. */
export type Progress = (message: string) => void;

/** The state of one task's container, as reported by the engine. */
export interface ContainerView extends ContainerInfo {
  readonly taskId: string;
  readonly containerId: string;
  /** The `healthNote` of the last health check, if it has failed. */
  readonly failedCheck?: string | undefined;
  /** Absent without a health check. */
  readonly checks?: HealthChecks | undefined;
  readonly isPaused?: true;
  /** Set by the agent if the container has ended with its engine or its machine. */
  readonly isInterrupted?: true;
  readonly pid: number;
  /** Set if a process of the current run was killed for lack of memory. The container may have survived that. */
  readonly memoryKill?: MemoryKill;
  readonly startedAtMs: number;
  readonly finishedAtMs: number;
  /**
   * The container's IPv4 addresses on its networks, without prefix length. Empty while it is not
   * running.
   */
  readonly addresses: readonly string[];
  /** Host-mode ports as the engine bound them. */
  readonly ports: TaskStatus['ports'];
  /** The paths that the image declares as volumes; absent if there are none. */
  readonly imageVolumes?: readonly string[];
  /** The names of the mounted volumes by path; absent without `imageVolumes`. */
  readonly volumeNames?: Readonly<Record<string, string>>;
  readonly hostname?: string | undefined;
  /** The ids of the containers whose namespaces it joins. */
  readonly joined?: readonly string[];
}

/**
 * Signals that a container or the engine may have changed. `resync` means that events may have been
 * lost and every task must be inspected.
 */
export type ExecutorEvent =
  | { readonly kind: 'container'; readonly taskId: string }
  | { readonly kind: 'resync' }
  | { readonly kind: 'engine'; readonly available: boolean };

/**
 * Runs tasks as containers on one node. Every call is idempotent and finds the container by the
 * task's labels.
 *
 * Failures are `ShoalError`s: `engineUnavailable` (the engine does not respond; the task's state is
 * unknown, not failed, so retry later), `engineRefused` (the engine rejected the request; `message`
 * is for the user), `notFound` (no such image or container) and `timeout`.
 */
export interface Executor {
  /** Names the containers that `replace` has kept. */
  readonly warnings: readonly string[];
  /**
   * Returns the node description. When the engine does not respond, `engine_available` is false and
   * the other fields keep their last known values.
   */
  describe(signal: AbortSignal): Promise<NodeDescription>;
  /**
   * Pulls the task's image if it is missing or is a tag that came from a registry. A pull can be
   * slow, but barely competes with `prepare` for the engine. Idempotent.
   */
  pull(assignment: Assignment, progress: Progress, signal: AbortSignal): Promise<void>;
  /** The paths that the task's image declares for data, after `pull`. */
  imagePaths(assignment: Assignment, signal: AbortSignal): Promise<ImagePaths>;
  /**
   * Creates the task's networks and container, after `pull`. An image that was removed in the
   * meantime is pulled again. `notify` receives what the user should know although the task starts. Idempotent.
   */
  prepare(
    assignment: Assignment,
    progress: Progress,
    signal: AbortSignal,
    notify?: (notice: string) => void,
  ): Promise<void>;
  /** Starts the container that `prepare` created, also after it has exited. Idempotent. */
  start(assignment: Assignment, signal: AbortSignal): Promise<void>;
  /**
   * Keeps the task's exited container under another name, and starts a new one with its image, volumes and host name.
   * Returns false, without a change, if the task has too many kept containers. After an error, call `reinstate`.
   */
  replace(assignment: Assignment, signal: AbortSignal): Promise<boolean>;
  /** Gives the task its former container back, unless that is gone or a new one has run. Returns the task's container. */
  reinstate(
    assignment: Assignment,
    containerId: string,
    signal: AbortSignal,
  ): Promise<ContainerView | undefined>;
  /** The task's container, or undefined when there is none. */
  inspect(taskId: string, signal: AbortSignal): Promise<ContainerView | undefined>;
  /** Any container of the engine that has this name or id. */
  inspectNamed(name: string, signal: AbortSignal): Promise<ContainerView | undefined>;
  /** Prepares one of an event's hooks in the running container, and returns the id for `finishHook`. */
  createHook(
    assignment: Assignment,
    event: string,
    index: number,
    signal: AbortSignal,
  ): Promise<string>;
  /** Starts the hook unless it has been started, and waits for its end. */
  finishHook(execId: string, signal: AbortSignal): Promise<ExecResult>;
  /** See `EngineApi.runHealthCheck`. */
  checkHealth(taskId: string, signal: AbortSignal): Promise<boolean | undefined>;
  /** The program that the health check needs and the container lacks; otherwise empty. */
  missingCheckProgram(taskId: string, signal: AbortSignal): Promise<string>;
  /** True when the container, which has exited, was stopped by a shutdown of the engine. Its exit code then says nothing about its work. */
  endedWithEngine(container: ContainerView, signal: AbortSignal): Promise<boolean>;
  /**
   * Sends the stop signal, waits for the grace period, then kills the container. Resolves when it
   * has exited. A missing container is not an error.
   */
  stop(taskId: string, graceMs: number, signal: AbortSignal): Promise<void>;
  /**
   * Force-removes the task's container. A missing container is not an error.
   * @param leavesVolumes keeps its anonymous volumes; by default, if a slot may have inherited them
   */
  remove(taskId: string, signal: AbortSignal, leavesVolumes?: boolean): Promise<void>;
  /** Lists every container with this node's labels that is not kept, to adopt tasks and to find orphans. */
  list(signal: AbortSignal): Promise<readonly ContainerView[]>;
  /**
   * Streams engine events until `signal` aborts. Reconnects with backoff and then emits `resync`.
   */
  events(signal: AbortSignal): AsyncIterable<ExecutorEvent>;
  /** Addresses that the task's container has on cluster networks, for the local endpoint view. */
  addresses(taskId: string, signal: AbortSignal): Promise<readonly TaskAddress[]>;
}
