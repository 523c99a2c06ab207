import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { withStallLimit } from '../../common/run/deadline.ts';
import type { Permit } from '../../common/run/semaphore.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { Assignment, FoundIdentity } from '../../proto/gen/dispatcher.ts';
import {
  newTaskReadiness,
  newTaskStatus,
  RestartPhase,
  TaskState,
  type TaskStatus,
} from '../../proto/gen/objects.ts';
import type { ContainerView } from '../executor/contract.ts';
import { isOnOverlay, loginOf, lostAddresses, stopGraceMs } from './assignment-facts.ts';
import { ConnectionDrain, needsDrain } from './connection-drain.ts';
import { EarlyChecks } from './early-checks.ts';
import { HealthNotes } from './health-notes.ts';
import { Hooks } from './hooks.ts';
import { findSharing, hasTargets, heldBy, withTargets, type Sharing } from './shares.ts';
import { Readiness } from './readiness.ts';
import { currentRun, Restarts, type RestartChange } from './restarts.ts';
import { isRefusal, type ActionFailure } from '../task/step.ts';
import { RefusedStarts } from './refused-starts.ts';
import { TaskIncidents } from './task-incidents.ts';
import { StopRetry } from './stop-retry.ts';
import {
  anonymousVolumes,
  foundIdentity,
  isSettled,
  leavesVolumes,
  type IdentitySource,
} from '../task/image-volumes.ts';
import { deadlines } from '../deadlines.ts';
import type { LayerDatabases } from '../../proto/ports/container-probe.ts';
import { mayMountFile } from '../volumes/task-databases.ts';
import type { TaskRunnerParts } from './task-runner-parts.ts';
import { progressFilter } from './progress-filter.ts';

/**
 * Delay before the runner inspects a container again after an engine error or while its health is
 * unknown, in milliseconds. An engine event usually arrives sooner.
 */
const engineRetryMs = 1_000;

/** Delay between inspections of a task that waits to become healthy. A failed check emits no event that the agent watches. */
const checkPollMs = 2_000;

/** Delay between two looks at the containers whose namespaces a task shares. A plain container's events reach no runner. */
const sharePollMs = 500;

/** Delay between two checks of a task that waits for a dependency. A change of the dependency wakes it sooner. */
const orderPollMs = 5000;

type ActionKind = 'prepare' | 'start' | 'hook' | 'stop';

/** The engine operation in progress on the task's container. */
interface Action {
  readonly kind: ActionKind;
  readonly abort: AbortController;
  /** The grace period if the action is a stop; otherwise undefined. */
  readonly stopGraceMs: number | undefined;
}

/**
 * Reconciles one task towards its desired state, one step at a time.
 *
 * The runner is level-triggered: `kick` only signals a possible change. The runner then inspects
 * the container, decides with `stepTask`, acts, and inspects again. An action in progress is
 * cancelled when the desired state changes to stopping.
 */
export class TaskRunner {
  readonly #parts: TaskRunnerParts;
  #assignment: Assignment;
  #status: TaskStatus;
  #failure: ActionFailure | undefined;
  #action: Action | undefined;
  readonly #kicked = new Wakeup();
  #isRemoved = false;
  #isPulling = false;
  /** The runner has removed the container to create it again, so the task has not lost it. */
  #isRecreating = false;
  #identity: FoundIdentity | undefined;
  /** The assignment under which `#identity` was last reported. */
  #identified: Assignment | undefined;
  /** True during the engine call of a restart. If that were cancelled, the container could start after its task has ended. */
  #isRestarting = false;
  /**
   * Launch permit, held from before the container is created until it has started or has to wait
   * for something else.
   */
  #launch: Permit | undefined;
  #drain: ConnectionDrain;
  #stopRetry: StopRetry;
  readonly #notes: HealthNotes;
  readonly #restarts: Restarts;
  readonly #incidents: TaskIncidents;
  readonly #hooks: Hooks;
  readonly #starts: RefusedStarts;
  /** Undefined unless the task is meant to run, and shares with another container. */
  #sharing: Sharing | undefined;
  readonly #earlyChecks: EarlyChecks;
  readiness: Readiness;
  /** The engine's last error message, so that a repeated error is logged only once. */
  #trouble = '';
  /** What the executor has noticed while it prepared the task. It follows every message until the task ends. */
  #notice: string;
  readonly #isProgress = progressFilter();

  constructor(parts: TaskRunnerParts, assignment: Assignment, status: TaskStatus | undefined) {
    this.#parts = parts;
    this.#assignment = assignment;
    this.#status = status ?? newTaskStatus({ state: TaskState.assigned });
    this.#notice = this.#status.notice;
    this.#drain = new ConnectionDrain({ ...parts, kicked: this.#kicked });
    this.#stopRetry = new StopRetry(parts.clock);
    this.#restarts = new Restarts(parts.clock);
    this.#incidents = new TaskIncidents(parts.clock, this.#status);
    this.#hooks = new Hooks(parts, this.#status);
    this.#starts = new RefusedStarts(parts, () => this.#hooks.reset(this.#assignment));
    this.#notes = new HealthNotes(this.#status);
    this.#earlyChecks = new EarlyChecks(parts, this.#status, () => this.kick());
    this.readiness = new Readiness(parts, this.#status);
  }

  get assignment(): Assignment {
    return this.#assignment;
  }

  get status(): TaskStatus {
    return this.#status;
  }

  get identity(): FoundIdentity | undefined {
    return this.#identity;
  }

  /** Notes that a manager has sent the task's assignment since the daemon started. */
  confirm(): void {
    this.#restarts.confirm();
  }

  /** Wakes the runner because the task's assignment or container may have changed. */
  kick(): void {
    this.#kicked.notify();
  }

  /**
   * Applies a newer assignment of the same task. Once the task is meant to stop, its desired state
   * never moves back, because a new leader may send a stale one.
   */
  update(assignment: Assignment): void {
    const before = this.#assignment.desiredState;
    const wasWanted = before <= TaskState.running;
    const isForward = wasWanted || assignment.desiredState >= before;
    const desiredState = isForward ? assignment.desiredState : before;
    if (this.#isPulling && loginOf(assignment) !== loginOf(this.#assignment))
      this.#endAction('the registry login has changed');
    this.#assignment = { ...assignment, desiredState };
    if (assignment.inPlace?.suspended === true && this.#action?.kind === 'hook')
      this.#endAction('the task is suspended');
    if (wasWanted && assignment.desiredState > TaskState.running) {
      this.#endAction('the task is to stop');
    }
    this.kick();
  }

  /**
   * Handles a task that the manager has deleted: the runner removes the container without draining
   * connections, then ends.
   */
  remove(): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    this.#earlyChecks.end();
    this.#endAction('the task was removed');
    this.kick();
  }

  /**
   * Runs until the task and its container are removed, or until `signal` aborts, which leaves the
   * container untouched.
   */
  async run(signal: AbortSignal): Promise<void> {
    const onAbort = (): void => this.#action?.abort.abort(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
    this.kick();
    try {
      for (;;) {
        await this.#kicked.wait(signal);
        if (signal.aborted || (await this.#turn(signal))) return;
      }
    } finally {
      signal.removeEventListener('abort', onAbort);
      this.#earlyChecks.end();
      this.#endLaunch();
    }
  }

  /**
   * Cancels the action in progress. A running stop continues unless the new grace period is
   * shorter: a second stop would resend the signal, which many programs treat as "exit
   * immediately".
   */
  #endAction(reason: string): void {
    if (this.#isRestarting) return;
    const graceMs = this.#action?.stopGraceMs;
    if (graceMs !== undefined && graceMs <= stopGraceMs(this.#assignment)) return;
    this.#action?.abort.abort(new ShoalError('cancelled', reason));
  }

  /** Runs one reconcile pass for the task. Returns true when the runner is finished. */
  async #turn(signal: AbortSignal): Promise<boolean> {
    try {
      if (this.#isRemoved) return await this.#removeContainer(signal);
      await this.#step(signal);
      this.#trouble = '';
      return false;
    } catch (error) {
      if (signal.aborted) return true;
      if (!isShoalError(error)) throw error;
      this.#endLaunch();
      await this.#rest(error, signal);
      return false;
    }
  }

  async #step(signal: AbortSignal): Promise<void> {
    const inspected = await this.#inspect(signal);
    const container = this.#earlyChecks.follow(this.#assignment, this.#status, inspected);
    const wasKilled = this.#incidents.observe(container, this.#status);
    if (wasKilled || this.#earlyChecks.mark(this.#status) !== this.#status)
      this.#setStatus(this.#status);
    if (this.#parts.databases) await this.#saveDatabases(container, signal);
    await this.#observe(container, signal);
    if (this.#isRemoved) return;
    this.#isRecreating &&=
      container === undefined && this.#sharing !== undefined && this.#failure === undefined;
    if (!this.#isRecreating) return await this.#advance(container, signal);
    await this.#act('prepare', signal);
    this.kick();
  }

  async #advance(container: ContainerView | undefined, signal: AbortSignal): Promise<void> {
    if (container !== undefined && this.#identified !== this.#assignment) this.#identify(container);
    this.#notes.observe(currentRun(this.#status), container);
    const obstacle = this.#sharing?.obstacle ?? '';
    const task = {
      assignment: heldBy(obstacle, this.#assignment),
      status: this.#status,
      container,
    };
    const step = this.#restarts.step(task, {
      desired: this.#assignment.desiredState,
      state: this.#status.state,
      unfit: this.#status.error,
      unfitCode: this.#status.errorCode,
      container,
      failure: this.#failure,
      lostAddresses: lostAddresses(this.#assignment, container),
      waitsForHealth: this.#assignment.waitsForHealth,
      isUnreachable: this.readiness.isUnreachable || this.#hooks.isPending,
      fault: this.#hooks.fault || obstacle,
      anonymousVolumes: anonymousVolumes(this.#assignment, container),
    });
    if (step.action === 'start') this.#hooks.beforeStart(this.#assignment, this.#status);
    else this.#endLaunch();
    if (step.report !== undefined) this.#report(step.report, container);
    if (this.#status.state > TaskState.running && container?.state !== 'running') {
      const { secrets } = this.#parts;
      const isKept = container !== undefined && step.action !== 'remove';
      await (isKept ? secrets.blank(this.#assignment) : secrets.release(this.#assignment));
    }
    if (step.action === 'remove') await this.#remove(container, signal);
    if (step.report?.restart?.phase === RestartPhase.restartWaiting) this.#forgetRun();
    if (step.action === 'none' || step.action === 'remove') {
      await this.#idle(container, step.againInMs, signal);
      return;
    }
    if (step.action === 'stop' && !(await this.#mayStop(signal))) return;
    await this.#act(step.action, signal);
    this.kick();
  }

  async #saveDatabases(container: ContainerView | undefined, signal: AbortSignal): Promise<void> {
    if (container === undefined) return;
    const { databases, processes } = this.#parts;
    const searchLayer = async (own: AbortSignal): Promise<LayerDatabases | undefined> =>
      (await processes?.remainsOf(container.taskId, own))?.databases;
    try {
      await databases?.observe(
        this.#assignment,
        this.#status,
        { ...container, searchLayer },
        signal,
      );
    } catch (error) {
      if (isShoalError(error) && !signal.aborted && this.#status.message !== error.message)
        this.#setStatus({ ...this.#status, message: error.message });
      throw error;
    }
  }

  /** Looks at the task's targets and ports. */
  async #observe(container: ContainerView | undefined, signal: AbortSignal): Promise<void> {
    const assignment = this.#assignment;
    const isLive =
      assignment.desiredState <= TaskState.running && this.#status.state <= TaskState.running;
    this.#sharing =
      isLive && hasTargets(assignment)
        ? await findSharing(this.#parts, assignment, container, signal)
        : undefined;
    if (this.#hooks.isPending) return;
    const addresses = this.#sharing?.addresses ?? [];
    const reached = container && addresses.length > 0 ? { ...container, addresses } : container;
    await this.readiness.look(assignment, currentRun(this.#status), reached, signal);
  }

  /** The assignment from which to create the container. Undefined, after a pause, if a target is missing. */
  async #resolved(signal: AbortSignal): Promise<Assignment | undefined> {
    const assignment = this.#assignment;
    if (!hasTargets(assignment)) return assignment;
    const { obstacle, shares } = await findSharing(this.#parts, assignment, undefined, signal);
    return (await this.#waitsFor(obstacle, signal)) ? undefined : withTargets(assignment, shares);
  }

  /** Reports why the task waits for a target, and pauses. Returns false if `detail` is empty. */
  async #waitsFor(detail: string, signal: AbortSignal): Promise<boolean> {
    if (detail === '') {
      if (this.#status.readiness?.obstacle === 'share')
        this.#setStatus({ ...this.#status, readiness: undefined });
      return false;
    }
    this.#endLaunch();
    const readiness = newTaskReadiness({ obstacle: 'share', detail });
    if (this.#status.message !== detail)
      this.#setStatus({ ...this.#status, message: detail, readiness });
    await this.#parts.clock.sleep(sharePollMs, signal);
    return true;
  }

  /** Schedules the next step if no event will announce it. */
  async #idle(
    container: ContainerView | undefined,
    againInMs: number | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const isStarting = currentRun(this.#status).state === TaskState.starting;
    if (isStarting && container?.state === 'running' && this.#hooks.isPending) {
      await this.#act('hook', signal);
      this.kick();
      return;
    }
    if (container?.state === 'running') this.#reportReadiness();
    const pauseMs = this.#incidents.limitPause(againInMs ?? this.readiness.pauseMs);
    if (pauseMs === 0) this.kick();
    else if (container?.health === 'unknown' && !isStarting)
      await this.#lookAgainSoon(signal, Math.min(pauseMs ?? Infinity, engineRetryMs));
    else if (pauseMs !== undefined) await this.#lookAgainSoon(signal, pauseMs);
    else if (isStarting && container?.state === 'running') await this.#watchChecks(signal);
    else if (this.#sharing) await this.#lookAgainSoon(signal);
  }

  #reportReadiness(): void {
    const readiness = this.readiness.news(this.#status);
    if (readiness === undefined) return;
    const message =
      readiness.detail === '' ? this.#status.message : `not ready: ${readiness.detail}`;
    this.#setStatus({
      ...this.#status,
      readiness,
      message: message.slice(0, limits.taskTextLength),
    });
  }

  /** Drops what applied only to the run of the container that has just ended. */
  #forgetRun(): void {
    this.#failure = undefined;
    this.#drain = new ConnectionDrain({ ...this.#parts, kicked: this.#kicked });
    this.#stopRetry = new StopRetry(this.#parts.clock);
    this.#earlyChecks.forget();
    this.readiness = new Readiness(this.#parts, this.#status);
  }

  /**
   * Inspects the task's container. An exit code of 0 caused by an engine shutdown is reported as an
   * error, not as completion.
   */
  async #inspect(signal: AbortSignal): Promise<ContainerView | undefined> {
    const { executor } = this.#parts;
    const container = await this.#starts.inspect(this, signal);
    if (container?.state !== 'exited' || container.error !== '') return container;
    const isLive = this.#status.state <= TaskState.running && currentRun(this.#status).error === '';
    if (!isLive || this.#stopRetry.hasBegun || !(await executor.endedWithEngine(container, signal)))
      return container;
    const error = container.exitCode === 0 ? 'the engine shut down and stopped the container' : '';
    return { ...container, error, isInterrupted: true };
  }

  /**
   * Waits until the task may be stopped: its connections have drained or run out of grace, and the
   * backoff after a failed stop has passed. Returns false when the caller must re-evaluate the
   * task.
   */
  async #mayStop(signal: AbortSignal): Promise<boolean> {
    const { taskId, serviceId, requestDrain } = this.#assignment;
    const isReady = needsDrain(this.#assignment, this.#status)
      ? await this.#drain.wait(
          { taskId, serviceId, pid: this.#status.pid, requestDrain },
          stopGraceMs(this.#assignment),
          signal,
        )
      : true;
    if (isReady && (await this.#stopRetry.wait(this.#kicked, signal))) return true;
    this.kick();
    return false;
  }

  async #act(action: ActionKind, signal: AbortSignal): Promise<void> {
    const abort = new AbortController();
    const graceMs = action === 'stop' ? stopGraceMs(this.#assignment) : undefined;
    this.#action = { kind: action, abort, stopGraceMs: graceMs };
    if (signal.aborted) abort.abort(signal.reason);
    try {
      await this.#perform(action, abort.signal);
    } catch (error) {
      if (abort.signal.aborted) return;
      if (action === 'stop' && isShoalError(error)) this.#noteStopFailed(error);
      else if (action !== 'stop' && action !== 'hook' && isRefusal(error))
        this.#failure = { action, message: error.message };
      else throw error;
    } finally {
      this.#action = undefined;
    }
  }

  /**
   * Records a failed stop and schedules a retry. After any error, including an unresponsive engine,
   * the container may still be running.
   */
  #noteStopFailed(error: ShoalError): void {
    const { taskId } = this.#assignment;
    if (this.#failure?.action !== 'stop')
      this.#parts.log.at('warn', 'cannot stop the container; retrying', { taskId, error });
    const isLasting = this.#stopRetry.failed(stopGraceMs(this.#assignment));
    const message =
      error.code === 'timeout' ? 'the engine did not stop the container in time' : error.message;
    this.#failure = { action: 'stop', message, isLasting };
  }

  async #perform(action: ActionKind, signal: AbortSignal): Promise<void> {
    switch (action) {
      case 'prepare':
        await this.#prepare(signal);
        return;
      case 'hook':
        await this.#hooks.postStart(this.#assignment, () => this.#setStatus(this.#status), signal);
        return;
      case 'start':
        if (this.#sharing && !(await this.#followTargets(this.#sharing, signal))) return;
        // After a reboot, the node's routes and DNS may not be back yet.
        if (this.#status.restart !== undefined && isOnOverlay(this.#assignment))
          await this.#parts.routed(this.#assignment, signal);
        if (await this.#awaitsDependency(signal)) return;
        await this.#guarded('start', signal, () => this.#start(signal));
        return;
      case 'stop':
        await this.#stop(signal);
    }
  }

  /** Reports the dependency that must start first, and pauses. Returns false if there is none. */
  async #awaitsDependency(signal: AbortSignal): Promise<boolean> {
    const service = await this.#parts.order.awaitedBy(this, signal);
    if (service === '') return false;
    this.#endLaunch();
    const message = `starts after ${service}`;
    if (this.#status.message !== message) this.#setStatus({ ...this.#status, message });
    await this.#lookAgainSoon(signal, orderPollMs);
    return true;
  }

  /** The engine cannot give a container another target, so one whose target was replaced is created again. Returns true if it may start. */
  async #followTargets({ obstacle, isOutdated }: Sharing, signal: AbortSignal): Promise<boolean> {
    if (await this.#waitsFor(obstacle, signal)) return false;
    if (!isOutdated) return true;
    this.#endLaunch();
    this.#hooks.reset(this.#assignment);
    this.#isRecreating = true;
    await this.#remove(await this.#inspect(signal), signal);
    return false;
  }

  /**
   * Stops the container. @throws ShoalError `timeout` when the engine neither stops it nor returns
   * an error, as when a process hangs on a dead disk
   */
  async #stop(signal: AbortSignal): Promise<void> {
    const { clock, executor } = this.#parts;
    const graceMs = stopGraceMs(this.#assignment);
    await this.#hooks.preStop(this.#assignment, graceMs, signal);
    this.#stopRetry.begin();
    const deadline = { clock, durationMs: graceMs + deadlines.engineStopMs, signal };
    await withStallLimit(deadline, (inner) =>
      executor.stop(this.#assignment.taskId, graceMs, inner),
    );
    await this.#hooks.postStop(this.#assignment, signal);
  }

  /**
   * Pulls the image and creates the container. The pull can be slow, so it runs before the launch
   * permit is taken.
   */
  async #prepare(signal: AbortSignal): Promise<void> {
    const { executor, launches } = this.#parts;
    const onProgress = (message: string): void => {
      this.#progress(message);
    };
    this.#isPulling = true;
    try {
      await executor.pull(this.#assignment, onProgress, signal);
    } finally {
      this.#isPulling = false;
    }
    if (this.#assignment.identity !== undefined) await this.#awaitImageVolumes(signal);
    this.#progress('preparing');
    if (isOnOverlay(this.#assignment)) await this.#parts.routed(this.#assignment, signal);
    while (hasTargets(this.#assignment) && !(await this.#resolved(signal)));
    await this.#guarded('prepare', signal, async () => {
      this.#launch = await launches.take(signal);
      signal.throwIfAborted();
      await this.#parts.secrets.provide(this.#assignment, signal);
      const resolved = await this.#resolved(signal);
      if (resolved === undefined) return;
      await executor.prepare(resolved, onProgress, signal, (notice) => {
        this.#notice = notice;
      });
    });
  }

  /** Waits until the managers have given each of the image's volumes a name, and a home on this node. */
  async #awaitImageVolumes(signal: AbortSignal): Promise<void> {
    const source = {
      imageVolumes: (await this.#parts.executor.imagePaths(this.#assignment, signal)).paths,
    };
    while (!isSettled(this.#assignment, foundIdentity(this.#assignment, source))) {
      this.#identify(source);
      this.#progress("waiting for the managers to place the image's volumes");
      await this.#kicked.waitUpTo({ clock: this.#parts.clock, durationMs: checkPollMs, signal });
      signal.throwIfAborted();
    }
    this.#identified = this.#assignment;
  }

  /** Reports the host name and the volumes that the task's slot is to keep. */
  #identify(source: IdentitySource): void {
    const assignment = (this.#identified = this.#assignment);
    if (assignment.identity === undefined || this.#status.state > TaskState.running) return;
    this.#identity = foundIdentity(assignment, source);
    this.#setStatus({ ...this.#status });
  }

  /**
   * Starts the container. Starts get launch permits before creates do, so that as many tasks as
   * possible run early.
   */
  async #start(signal: AbortSignal): Promise<void> {
    this.#launch ??= await this.#parts.launches.take(signal, true);
    try {
      signal.throwIfAborted();
      // A reboot since the container was created has emptied the tmpfs.
      await this.#parts.secrets.provide(this.#assignment, signal);
      if (this.#hooks.isPending) this.#setStatus(this.#status);
      this.#isRestarting = this.#status.restart !== undefined;
      if (!(await this.#starts.start(this, () => this.#resolved(signal), signal))) return;
      this.#restarts.started(this.#status);
      this.#parts.order.started(this);
    } finally {
      this.#isRestarting = false;
      this.#endLaunch();
    }
  }

  /** Runs `work` if the task's data allows it. Otherwise the task is rejected, or waits without a launch permit. */
  async #guarded(
    step: 'prepare' | 'start',
    signal: AbortSignal,
    work: () => Promise<void>,
  ): Promise<void> {
    const { guard } = this.#parts;
    const obstacle =
      this.#starts.obstacle ??
      (await (guard?.launch(this.#assignment, step, work, signal) ?? work()));
    const isBlocked = this.#starts.isBlockedBy(obstacle ?? undefined);
    if (obstacle === undefined) return;
    this.#endLaunch();
    const message = obstacle.message.slice(0, limits.taskTextLength);
    if (obstacle.kind === 'refuse') {
      this.#failure = { action: 'prepare', message };
      return;
    }
    const restart = this.#status.restart && { ...this.#status.restart, isBlocked };
    if (isBlocked && this.#status.message !== message)
      this.#setStatus({ ...this.#status, message, output: '', restart });
    await this.#lookAgainSoon(signal);
  }

  #endLaunch(): void {
    this.#launch?.end();
    this.#launch = undefined;
  }

  async #removeContainer(signal: AbortSignal): Promise<boolean> {
    const { executor, log } = this.#parts;
    const { taskId } = this.#assignment;
    this.#endLaunch();
    const container = await executor.inspect(taskId, signal);
    if (container?.state === 'running') {
      try {
        await this.#hooks.preStop(this.#assignment, stopGraceMs(this.#assignment), signal);
        await executor.stop(taskId, stopGraceMs(this.#assignment), signal);
        await this.#hooks.postStop(this.#assignment, signal);
      } catch (error) {
        if (signal.aborted || !isRefusal(error)) throw error;
        log.at('warn', 'cannot stop the container of a removed task; killing it', {
          taskId,
          error,
        });
      }
    }
    if (this.#parts.databases && mayMountFile(this.#assignment))
      await this.#saveDatabases(await executor.inspect(taskId, signal), signal);
    this.#parts.databases?.forget(taskId);
    await this.#remove(container, signal);
    await this.#parts.secrets.release(this.#assignment);
    return true;
  }

  async #remove(container: ContainerView | undefined, signal: AbortSignal): Promise<void> {
    // The copy holds no permit, and is short unless the task is over, so that no start waits for it.
    const urgency = this.#isRemoved ? 'background' : 'hurried';
    const { logKeeper } = this.#parts;
    const { containerId, timestampMs } = this.#status;
    if (container) await logKeeper?.keep(container.containerId, urgency, signal);
    else if (containerId) await logKeeper?.noteVanished(this.#assignment.taskId, timestampMs);
    const turn = await this.#parts.removals.take(signal);
    try {
      await this.#parts.executor.remove(
        this.#assignment.taskId,
        signal,
        leavesVolumes(this.#assignment, container),
      );
    } finally {
      turn.end();
    }
  }

  /**
   * Logs a failed step and waits for a retry or the next event. An engine error leaves the task's
   * state unknown, not failed.
   */
  async #rest(error: ShoalError, signal: AbortSignal): Promise<void> {
    const { log } = this.#parts;
    if (error.code !== 'engineUnavailable' && error.message !== this.#trouble) {
      log.at('warn', 'task step failed', { taskId: this.#assignment.taskId, error });
      this.#trouble = error.message;
    }
    await this.#lookAgainSoon(signal);
  }

  /** Reports why a starting task is not healthy yet, and inspects it again later. */
  async #watchChecks(signal: AbortSignal): Promise<void> {
    const output = this.#notes.update(this.#status, this.#parts.clock.nowMs());
    if (output !== undefined) this.#setStatus({ ...this.#status, output });
    await this.#lookAgainSoon(signal, checkPollMs);
  }

  async #lookAgainSoon(signal: AbortSignal, pauseMs = engineRetryMs): Promise<void> {
    const durationMs = this.#sharing ? Math.min(pauseMs, sharePollMs) : pauseMs;
    await this.#kicked.waitUpTo({ clock: this.#parts.clock, durationMs, signal });
    this.kick();
  }

  /**
   * Updates the task's status message, such as pull progress, without changing its state or
   * timestamp.
   */
  #progress(text: string): void {
    const message = text.slice(0, limits.taskTextLength);
    if (!this.#isProgress(message, this.#parts.clock.nowMs())) return;
    if (this.#status.message === message || this.#status.state >= TaskState.ready) return;
    this.#setStatus({ ...this.#status, message });
  }

  #report(change: RestartChange, container: ContainerView | undefined): void {
    const isRestart = change.restart?.phase === RestartPhase.restartStarting;
    const restart = change.restart ?? this.#status.restart;
    const hasNotice = this.#notice !== '' && change.state <= TaskState.complete;
    const message = hasNotice ? `${change.message}; ${this.#notice}` : change.message;
    const status = newTaskStatus({
      state: change.state,
      timestampMs: this.#parts.clock.wallMs(),
      message: message.slice(0, limits.taskTextLength),
      output: this.#notes.outputOf(this.#status, change),
      notice: hasNotice ? this.#notice : '',
      error: change.error.slice(0, limits.taskTextLength),
      errorCode: change.errorCode ?? '',
      readiness: this.readiness.at(change.state, this.#status),
      containerId: container?.containerId ?? this.#status.containerId,
      pid: container?.pid ?? 0,
      exitCode: container?.exitCode ?? this.#status.exitCode,
      ports: container?.ports ?? this.#status.ports,
      localRestarts: this.#status.localRestarts + Number(isRestart),
      restart: restart && {
        ...restart,
        isBlocked: false,
        isSuspended: change.errorCode === 'reboot',
      },
    });
    this.#incidents.follow(this.#status, status, container);
    this.#setStatus(status);
  }

  #setStatus(status: TaskStatus): void {
    this.#status = this.#earlyChecks.mark(this.#hooks.mark(this.#incidents.mark(status)));
    if (status.state > TaskState.running) this.#parts.databases?.forget(this.#assignment.taskId);
    this.#parts.report(this.#assignment.taskId, this.#status);
    this.#parts.order.changed(this);
  }
}
