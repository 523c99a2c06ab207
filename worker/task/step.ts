import { TaskState } from '../../proto/gen/objects.ts';

/** What the step needs to know of the task's container. */
export interface ContainerInfo {
  readonly state: 'created' | 'running' | 'exited';
  readonly health: 'none' | 'starting' | 'healthy' | 'unhealthy' | 'unknown';
  readonly exitCode: number;
  /** The engine's own words for a failed start or a kill; empty otherwise. */
  readonly error: string;
}

/** What went wrong in the action tried last: the engine said no, in words for people. */
export type ActionFailure =
  | { readonly action: 'prepare' | 'start'; readonly message: string }
  | {
      readonly action: 'stop';
      readonly message: string;
      /** A stop is tried again and again: true once that has failed for so long that nobody should wait for it. */
      readonly isLasting: boolean;
    };

/** Everything that one step looks at. */
export interface TaskStepInput {
  readonly desired: TaskState;
  /** State reported last; ASSIGNED when nothing was. */
  readonly state: TaskState;
  /** The error reported with a state up to RUNNING: why the task is being stopped. Empty while nothing is wrong. Managers send such a task no connections. */
  readonly unfit: string;
  readonly container: ContainerInfo | undefined;
  readonly failure: ActionFailure | undefined;
  /** Addresses of the task that its running container has not: somebody took it off the network. */
  readonly lostAddresses: readonly string[];
}

/** A state to report, with words for people: a new one, or the same with the reason why the task is being stopped. */
export interface StateChange {
  readonly state: TaskState;
  readonly message: string;
  readonly error: string;
}

/** The one thing to do next: `report` may come with it. */
export interface TaskStep {
  readonly report: StateChange | undefined;
  /** none: wait until something changes. */
  readonly action: 'none' | 'prepare' | 'start' | 'stop' | 'remove';
}

const unhealthy = 'unhealthy container';

const wait: TaskStep = { report: undefined, action: 'none' };

/**
 * Decides the next step of one task from what is wanted and what the engine shows.
 *
 * Pure and idempotent: once nothing is left to do it answers `none` without a report. States only move forward. An error before STARTING makes
 * the task REJECTED, after it FAILED; exit code 0 is COMPLETE; a stop that was asked for is SHUTDOWN (swarm mode's agent does the same).
 *
 * A task that is unfit to run is stopped first and FAILED after, for its replacement must not run beside it: both would write to one volume.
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

/** A task that is over keeps its dead container for its logs; one that still runs (given up, or adopted late) is stopped. One that never started has no logs, and is removed. */
function stepTerminal(facts: TaskStepInput): TaskStep {
  if (facts.container?.state === 'created') return act('remove');
  return facts.container?.state === 'running' ? act('stop') : wait;
}

function stepDown(facts: TaskStepInput): TaskStep {
  if (facts.container?.state === 'running') return stopRunning(facts, facts.unfit);
  const action = facts.container?.state === 'created' ? 'remove' : 'none';
  return { report: change(facts, TaskState.shutdown, 'shutdown', ''), action };
}

/** What was found once holds, also when the daemon began anew or the container has become well meanwhile. */
function stepUnfit(facts: TaskStepInput, reason: string): TaskStep {
  if (facts.container?.state === 'running') return stopRunning(facts, reason);
  const error = reason === unhealthy ? unhealthyError(facts.container?.exitCode ?? 0) : reason;
  return report(facts, TaskState.failed, 'started', error);
}

/** Swarm mode's text, which monitoring tools match. */
function unhealthyError(exitCode: number): string {
  const cause = `dockerexec: ${unhealthy}`;
  return exitCode === 0 ? cause : `task: non-zero exit (${exitCode}): ${cause}`;
}

/**
 * Stops a container that runs, for `reason` where the task is unfit. The task is not over before its container is. Only where the engine fails to
 * stop it for long is it given up, so that an update does not wait for ever; the stop is tried on.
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
  const [lost] = facts.lostAddresses;
  if (lost !== undefined) {
    return stopRunning(
      facts,
      `the container was disconnected from the network of its address ${lost}`,
    );
  }
  switch (container.health) {
    case 'starting':
    case 'unknown':
      return report(facts, TaskState.starting, 'waiting for the container to become healthy', '');
    case 'unhealthy':
      return stopRunning(facts, unhealthy);
    case 'none':
    case 'healthy':
      return report(facts, TaskState.running, 'started', '');
  }
}

function stepExited(facts: TaskStepInput, container: ContainerInfo): TaskStep {
  if (container.error !== '') return report(facts, TaskState.failed, 'started', container.error);
  if (container.exitCode === 0) return report(facts, TaskState.complete, 'finished', '');
  return report(facts, TaskState.failed, 'started', `task: non-zero exit (${container.exitCode})`);
}

function act(action: 'stop' | 'remove'): TaskStep {
  return { report: undefined, action };
}

function report(facts: TaskStepInput, state: TaskState, message: string, error: string): TaskStep {
  return { report: change(facts, state, message, error), action: 'none' };
}

/** A report only where it moves the task forward. */
function change(
  facts: TaskStepInput,
  state: TaskState,
  message: string,
  error: string,
): StateChange | undefined {
  return state > facts.state ? { state, message, error } : undefined;
}
