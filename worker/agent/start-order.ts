import type { Clock } from '../../common/ports/clock.ts';
import { interruptedCode, suspendedError } from '../../common/pure/docker/restart-rules.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import { RestartPhase, TaskState, type TaskStatus } from '../../proto/gen/objects.ts';
import { stackNamespaceLabel } from '../../proto/http/release-request.ts';
import type { Executor } from '../executor/contract.ts';
import { hasData } from '../task/restart.ts';
import { hasTargets } from './shares.ts';

/**
 * How long a task waits for a dependency in each phase, counted from the node's last start of a returning task. A long
 * queue therefore keeps its order, and a dependency that hangs delays its clients only once.
 */
const waitsMs = {
  stopped: 30_000,
  /** The engine's first health check comes after 30 s by default. */
  unhealthy: 60_000,
  /** The dependency waits for one of its own. Only a cycle reaches this limit. */
  waiting: 90_000,
  failed: 0,
  ready: 0,
};
const inspectMs = 5000;

type Phase = keyof typeof waitsMs;

export interface OrderedTask {
  readonly assignment: Assignment;
  readonly status: TaskStatus;
  kick(): void;
}

interface Parts {
  readonly clock: Clock;
  readonly executor: Executor;
  readonly tasks: ReadonlyMap<string, OrderedTask>;
}

/** Holds back a task that returns from an outage while its dependencies on this node return too. Releases order all other starts. */
export class StartOrder {
  readonly #parts: Parts;
  /** The tasks that have been held back since their last start. `service` is empty once the wait is over. */
  readonly #waits = new Map<OrderedTask, { readonly sinceMs: number; readonly service: string }>();
  #progressAtMs = 0;
  #hasManager = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Call this when a manager has sent an assignment. Until then, no task with data starts. */
  confirm(): void {
    if (!this.#hasManager) this.#progressAtMs = this.#parts.clock.nowMs();
    this.#hasManager = true;
  }

  /** No wait expires while the engine is unavailable. */
  noteEngine(isAvailable: boolean): void {
    this.#progressAtMs = isAvailable ? this.#parts.clock.nowMs() : Infinity;
  }

  /** Call this when the engine has started the task's container. */
  started(task: OrderedTask): void {
    if (isReturning(task)) this.#progressAtMs = this.#parts.clock.nowMs();
    this.forget(task);
  }

  forget(task: OrderedTask): void {
    this.#waits.delete(task);
    this.changed(task);
  }

  /** Wakes the tasks that wait for this one. */
  changed({ assignment }: OrderedTask): void {
    for (const [task, { service }] of this.#waits)
      if (service === assignment.serviceName) task.kick();
  }

  /** Returns the name of a service that the task must wait for; empty if it may start. */
  async awaitedBy(task: OrderedTask, signal: AbortSignal): Promise<string> {
    if (!isReturning(task)) return '';
    const { clock } = this.#parts;
    const sinceMs = this.#waits.get(task)?.sinceMs ?? clock.nowMs();
    const services = Map.groupBy(this.#dependenciesOf(task), (one) => one.assignment.serviceName);
    for (const [service, replicas] of services) {
      this.#waits.set(task, { sinceMs, service });
      const needsHealth = awaitsReadiness(task.assignment, service);
      const phases = await Promise.all(
        replicas.map((one) => this.#phase(one, needsHealth, signal)),
      );
      const waitedMs = Math.max(0, clock.nowMs() - Math.max(sinceMs, this.#progressAtMs));
      if (!phases.includes('ready') && phases.some((one) => waitedMs < waitsMs[one]))
        return service;
    }
    this.#waits.set(task, { sinceMs, service: '' });
    return '';
  }

  /** A service that declares no order, and that no other names, follows the lower tiers of its stack. That forms no cycle. */
  #dependenciesOf({ assignment: own }: OrderedTask): readonly OrderedTask[] {
    const peers = [...this.#parts.tasks.values()].filter(isLive);
    const names = (client: Assignment, { serviceName }: Assignment): boolean =>
      client.startOrder?.after.includes(serviceName) === true;
    if (own.startOrder?.after.length) return peers.filter((one) => names(own, one.assignment));
    const stack = own.serviceLabels.get(stackNamespaceLabel);
    if (!stack || !this.#hasManager || peers.some((one) => names(one.assignment, own))) return [];
    return peers.filter(
      ({ assignment: other }) =>
        other.serviceLabels.get(stackNamespaceLabel) === stack &&
        !hasTargets(other) &&
        tierOf(other) < tierOf(own),
    );
  }

  async #phase(task: OrderedTask, needsHealth: boolean, signal: AbortSignal): Promise<Phase> {
    const { assignment, status } = task;
    if (assignment.inPlace?.suspended === true) return 'failed';
    // The dependency's runner may not have noticed the outage yet.
    if (status.state === TaskState.running && status.error === '')
      return (await this.#isRunning(task, signal)) ? 'ready' : 'stopped';
    if (status.state === TaskState.assigned || status.state > TaskState.running) return 'stopped';
    if (!isReturning(task) || status.readiness?.isLasting === true) return 'failed';
    if (this.#waits.get(task)?.service) return 'waiting';
    const isStopped =
      status.state < TaskState.starting || status.restart?.phase === RestartPhase.restartWaiting;
    if (isStopped || !(await this.#isRunning(task, signal))) return 'stopped';
    return needsHealth ? 'unhealthy' : 'ready';
  }

  /** The engine does not answer for a container whose start hangs. */
  async #isRunning({ assignment }: OrderedTask, signal: AbortSignal): Promise<boolean> {
    const { clock, executor } = this.#parts;
    const inspected = withDeadline({ clock, durationMs: inspectMs, signal }, (inner) =>
      executor.inspect(assignment.taskId, inner),
    );
    return (await orUndefined(inspected, signal))?.state === 'running';
  }
}

/** A sidecar's target may be ready only once the sidecar listens. The share itself waits for the health check. */
function awaitsReadiness({ startOrder, spec }: Assignment, service: string): boolean {
  const share = spec?.container?.shares.find(({ kind }) => kind === 'network');
  if (share?.service === service && share.awaitsHealth) return false;
  return startOrder?.afterHealthy.includes(service) === true;
}

/** True for a task that should run. One that the outage has ended stands for its replacement, until the managers have decided on that. */
function isLive({ assignment, status }: OrderedTask): boolean {
  if (assignment.desiredState > TaskState.running) return false;
  return status.state <= TaskState.running || status.errorCode === interruptedCode;
}

/** True if the task is down through no fault of its own, and has not failed since. */
function isReturning({ assignment, status }: OrderedTask): boolean {
  if (status.restart === undefined) return assignment.startOrder?.isReplacement === true;
  return status.errorCode === interruptedCode || status.error === suspendedError;
}

/** Databases come first, then sites with data, then the rest. */
function tierOf(assignment: Assignment): number {
  if (!hasData(assignment)) return 2;
  return assignment.networks.some(({ ingress }) => ingress) ? 1 : 0;
}
