import { startedMessage } from '../../common/pure/volumes/image-volumes.ts';
import { TaskState } from '../../proto/gen/objects.ts';
import { isShoalError, type ShoalError } from '../../common/pure/errors.ts';

/** The state of a task's container, as input to `stepTask`. */
export interface ContainerInfo {
  /** `created`: never started. `exited`: the container ran, or failed to start, and has ended. */
  readonly state: 'created' | 'running' | 'exited';
  /**
   * `none`: neither the image nor the spec has a health check. `unknown`: no result since the
   * container was paused, and an unhealthy result will not emit an event.
   */
  readonly health: 'none' | 'starting' | 'healthy' | 'unhealthy' | 'unknown';
  readonly exitCode: number;
  /** The engine's error message for a failed start or a kill; otherwise empty. */
  readonly error: string;
  /** Explains an exit code other than 0, as after an OOM kill. */
  readonly exitCause?: string | undefined;
  /** The kernel could not execute the container's program. */
  readonly isNotRunnable?: boolean;
}

/** The failure of the last action on a container, with the engine's error message for the user. */
export type ActionFailure =
  | { readonly action: 'prepare' | 'start'; readonly message: string }
  | {
      readonly action: 'stop';
      readonly message: string;
      /**
       * True once repeated stop attempts have failed for so long that the task should be reported
       * as FAILED.
       */
      readonly isLasting: boolean;
    };

/**
 * True for errors caused by the task itself. All other errors come from the engine or from Shoal
 * and do not fail the task.
 */
export function isRefusal(error: unknown): error is ShoalError {
  return (
    isShoalError(error) &&
    (error.code === 'engineRefused' ||
      error.code === 'notFound' ||
      error.code === 'invalidArgument' ||
      error.code === 'timeout')
  );
}

/** All inputs of one `stepTask` decision. */
export interface TaskStepInput {
  readonly desired: TaskState;
  /** The task state that was last reported; ASSIGNED before the first report. */
  readonly state: TaskState;
  /**
   * Why the agent is stopping a task whose reported state is at most RUNNING, such as a failed
   * health check. Empty for a healthy task. Managers route no connections to a task with this
   * error.
   */
  readonly unfit: string;
  /** The code of `unfit`, unless that is empty. */
  readonly unfitCode: string;
  readonly container: ContainerInfo | undefined;
  readonly failure: ActionFailure | undefined;
  /**
   * Task addresses that the running container no longer has, because it was disconnected from their
   * network.
   */
  readonly lostAddresses: readonly string[];
  /** A task that has never been healthy keeps starting, however many checks fail. */
  readonly waitsForHealth: boolean;
  /** Why the running container must be stopped and fail, such as a failed hook. */
  readonly fault?: string;
  /** A port on which the starting task must listen accepts no connections yet, or a hook has not finished. */
  readonly isUnreachable?: boolean;
  /** The image's volumes that the report of RUNNING names, because the spec does not mount them. */
  readonly anonymousVolumes?: readonly string[];
}

/**
 * A task status to report: either a new state, or the same state with the reason why the task is
 * being stopped.
 */
export interface StateChange {
  readonly state: TaskState;
  readonly message: string;
  readonly error: string;
  /** See `TaskStatus.errorCode`. */
  readonly errorCode?: string;
  /** See `TaskStatus.output`. */
  readonly output?: string;
}

/** The next action on a task's container, optionally with a status to report. */
export interface TaskStep {
  readonly report: StateChange | undefined;
  /** The engine operation to run. `none` means wait until something changes. */
  readonly action: 'none' | 'prepare' | 'start' | 'stop' | 'remove';
}

/** The error of a task while it is being stopped as unhealthy. */
const unhealthy = 'unhealthy container';

const wait: TaskStep = { report: undefined, action: 'none' };

/**
 * Decides the next step of one task from its desired state and the state of its container.
 *
 * Pure and idempotent: when nothing is left to do it returns `none` without a report. States only
 * move forward. As in swarm mode, an error before STARTING makes the task REJECTED and a later one
 * FAILED, exit code 0 is COMPLETE, and a requested stop is SHUTDOWN.
 *
 * An unhealthy or disconnected task is stopped first and reported FAILED afterwards. Otherwise its
 * replacement would run beside it, and both could write to one volume.
 */
export function stepTask(facts: TaskStepInput): TaskStep {
  if (facts.state > TaskState.running) return stepTerminal(facts);
  if (facts.desired > TaskState.running) return stepDown(facts);
  if (facts.unfit !== '') return stepUnfit(facts, facts.unfit);
  if (facts.failure !== undefined) return stepFailed(facts, facts.failure);
  if (facts.container === undefined) return stepWithoutContainer(facts);
  switch (facts.container.state) {
    case 'created':
      return stepCreated(facts);
    case 'running':
      return stepRunning(facts, facts.container);
    case 'exited':
      return stepExited(facts, facts.container);
  }
}

/**
 * Handles a task in a terminal state. An exited container is kept for its logs. A container that
 * still runs (its stop failed, or it was adopted late) is stopped. One that never started has no
 * logs and is removed.
 */
function stepTerminal(facts: TaskStepInput): TaskStep {
  if (facts.container?.state === 'created') return act('remove');
  return facts.container?.state === 'running' ? act('stop') : wait;
}

function stepDown(facts: TaskStepInput): TaskStep {
  if (facts.container?.state === 'running') return stopRunning(facts, facts.unfit);
  const action = facts.container?.state === 'created' ? 'remove' : 'none';
  return { report: change(facts, TaskState.shutdown, 'shutdown', ''), action };
}

/**
 * Stops and fails a task that was found unhealthy or disconnected. The decision is final, even if
 * the daemon restarts or the container recovers.
 */
function stepUnfit(facts: TaskStepInput, reason: string): TaskStep {
  if (facts.container?.state === 'running') return stopRunning(facts, reason);
  if (facts.unfitCode !== 'unhealthy')
    return coded(facts.unfitCode, report(facts, TaskState.failed, 'started', reason));
  const error = unhealthyError(facts.container?.exitCode ?? 0);
  return coded('ended-unhealthy', report(facts, TaskState.failed, 'started', error));
}

/** Swarm mode's exact error text for an unhealthy container, which monitoring tools match. */
function unhealthyError(exitCode: number): string {
  const cause = `dockerexec: ${unhealthy}`;
  return exitCode === 0 ? cause : exitError(exitCode, cause);
}

function exitError(exitCode: number, cause: string | undefined): string {
  return `task: non-zero exit (${exitCode})${cause ? `: ${cause}` : ''}`;
}

/**
 * Stops a running container; `reason` is set when the task is unhealthy or disconnected. The task
 * normally reaches a terminal state only after its container exits. If the engine keeps failing to
 * stop it, the task is reported FAILED so that an update does not block forever, and the stop is
 * still retried.
 */
function stopRunning(facts: TaskStepInput, reason: string): TaskStep {
  const { failure } = facts;
  if (failure?.action !== 'stop') return stopFor(facts, 'stopping', reason);
  if (!failure.isLasting) return stopFor(facts, 'stopping failed', reason || failure.message);
  const change = { state: TaskState.failed, message: 'stopping failed', error: failure.message };
  return { report: change, action: 'stop' };
}

function stopFor(facts: TaskStepInput, message: string, error: string): TaskStep {
  if (error === facts.unfit) return act('stop');
  const state = facts.state < TaskState.starting ? TaskState.starting : facts.state;
  return { report: { state, message, error }, action: 'stop' };
}

function stepFailed(facts: TaskStepInput, failure: ActionFailure): TaskStep {
  if (failure.action === 'prepare')
    return report(facts, TaskState.rejected, 'preparing', failure.message);
  return report(
    facts,
    TaskState.failed,
    failure.action === 'start' ? 'starting' : 'stopping',
    failure.message,
  );
}

function stepWithoutContainer(facts: TaskStepInput): TaskStep {
  if (facts.state >= TaskState.starting)
    return report(facts, TaskState.failed, 'started', 'the container is gone');
  return { report: change(facts, TaskState.preparing, 'preparing', ''), action: 'prepare' };
}

function stepCreated(facts: TaskStepInput): TaskStep {
  if (facts.desired < TaskState.running) return report(facts, TaskState.ready, 'prepared', '');
  return { report: change(facts, TaskState.starting, 'starting', ''), action: 'start' };
}

function stepRunning(facts: TaskStepInput, container: ContainerInfo): TaskStep {
  if (facts.fault) return stopRunning(facts, facts.fault);
  const [lost] = facts.lostAddresses;
  if (lost !== undefined) {
    return stopRunning(
      facts,
      `the container was disconnected from the network of its address ${lost}`,
    );
  }
  const isPatient = facts.waitsForHealth && facts.state < TaskState.running;
  switch (isPatient && container.health === 'unhealthy' ? 'starting' : container.health) {
    case 'starting':
    case 'unknown':
      return report(facts, TaskState.starting, 'waiting for the container to become healthy', '');
    case 'unhealthy':
      return coded('unhealthy', stopRunning(facts, unhealthy));
    case 'none':
    case 'healthy':
      if (facts.isUnreachable === true) return report(facts, TaskState.starting, 'starting', '');
      return report(facts, TaskState.running, startedMessage(facts.anonymousVolumes ?? []), '');
  }
}

function stepExited(facts: TaskStepInput, container: ContainerInfo): TaskStep {
  if (container.error !== '') return report(facts, TaskState.failed, 'started', container.error);
  if (container.exitCode === 0) return report(facts, TaskState.complete, 'finished', '');
  const error = exitError(container.exitCode, container.exitCause);
  const code = container.isNotRunnable === true ? 'not-runnable' : 'exited';
  return coded(code, report(facts, TaskState.failed, 'started', error));
}

function coded(errorCode: string, step: TaskStep): TaskStep {
  return { ...step, report: step.report && { ...step.report, errorCode } };
}

function act(action: 'stop' | 'remove'): TaskStep {
  return { report: undefined, action };
}

function report(facts: TaskStepInput, state: TaskState, message: string, error: string): TaskStep {
  return { report: change(facts, state, message, error), action: 'none' };
}

/** Returns a status report only if it moves the task's state forward. */
function change(
  facts: TaskStepInput,
  state: TaskState,
  message: string,
  error: string,
): StateChange | undefined {
  return state > facts.state ? { state, message, error } : undefined;
}
