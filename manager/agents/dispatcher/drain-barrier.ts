import type { Clock } from '../../../common/ports/clock.ts';
import type { Log } from '../../../common/ports/log.ts';
import { asId, type NodeId, type ServiceId, type TaskId } from '../../../common/pure/ids.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { NodeState, Table, TaskState } from '../../../proto/gen/objects.ts';
import type { NodeEvent, ServiceEvent, StoreEvent } from '../../store/events.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { hasPublishedEndpoint } from './endpoint-set.ts';
import { isMember, namesNetworks } from './overlay-set.ts';
import { isStoppedToRestart } from './planned-restart.ts';
import { isStopped } from '../../store/replicas.ts';
import { isServing, isWell, lacksEngine, servesTraffic } from '../../specs/tasks/serving.ts';
import { deadlines } from '../../deadlines.ts';

/** A task whose stop the drain barrier withholds from its node. */
export interface DrainingTask {
  readonly taskId: TaskId;
  readonly nodeId: NodeId;
}

export interface DrainBarrierParts {
  /** Returns the current state of the store. */
  readonly view: () => StoreView;
  readonly clock: Clock;
  readonly log: Log;
  readonly hasSession: (nodeId: NodeId) => boolean;
  /** The store revision up to which the node's load balancer has applied all endpoint changes. */
  readonly followed: (nodeId: NodeId) => number;
  /** Called when a held task's desired state may be sent to its node. */
  readonly released: (task: DrainingTask) => void;
}

/** The tasks that one change set removed from the endpoint sets. They are released together. */
interface Gate {
  readonly revision: number;
  deadlineMs: number;
  /** The deadline is renewed up to this time while other tasks serve. */
  readonly limitMs: number;
  readonly tasks: Map<TaskId, NodeId>;
  /** Nodes that may still send connections to these tasks. */
  readonly lagging: Set<NodeId>;
}

/**
 * Delays the stop of a task that serves traffic until no node's published ports, VIPs or DNS
 * responses lead to it any more.
 *
 * The barrier waits for each node that may serve traffic to acknowledge the endpoint change. It
 * skips a node that is down, unless that node still has a session (only its engine is lost). It
 * waits 2 s, or up to 10 s while other tasks serve; a slower node becomes suspect and is skipped
 * until it has caught up. A task that never served traffic, or that exited by itself, is not held.
 *
 * The state is not replicated. A new barrier holds every running task that is to stop, and the
 * endpoint versions in the agents' session requests release them.
 */
export class DrainBarrier {
  readonly #parts: DrainBarrierParts;
  /** Gates that are still closed, ordered by revision. */
  #gates: Gate[] = [];
  readonly #held = new Map<TaskId, Gate>();
  /**
   * Nodes that missed a drain deadline, each with the revision that it must acknowledge to count
   * again.
   */
  readonly #suspects = new Map<NodeId, number>();
  /** Removed services that still have tasks, each with the revision that closed its ports. */
  readonly #closed = new Map<ServiceId, number>();
  readonly #changed = new Wakeup();

  constructor(parts: DrainBarrierParts) {
    this.#parts = parts;
    this.#holdWhatStops();
  }

  isHeld(taskId: TaskId): boolean {
    return this.#held.has(taskId);
  }

  /** Handles a store event. Must be called before the event reaches any session's feed. */
  note(event: StoreEvent): void {
    if (event.table === Table.nodes) this.#noteNode(event);
    if (event.table === Table.services) {
      this.#noteRemoval(event);
      this.#noteRestart(event);
    }
    if (event.table !== Table.tasks) return;
    const before = event.before;
    const after = event.after;
    if (after !== undefined && isTerminal(after)) this.#release(after.id);
    else if (before !== undefined && this.#endsServing(before, after)) {
      this.#hold(before, this.#outOfServiceAt(before, event.revision));
    }
  }

  /** Handles a node's endpoint acknowledgement, and releases the tasks that waited only for it. */
  followed(nodeId: NodeId): void {
    const revision = this.#parts.followed(nodeId);
    const missed = this.#suspects.get(nodeId);
    if (missed !== undefined && missed <= revision) this.#suspects.delete(nodeId);
    for (const gate of this.#gates) if (gate.revision <= revision) gate.lagging.delete(nodeId);
    this.#openPassed();
  }

  /** Enforces the deadline for slow nodes, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    while (!signal.aborted) {
      if (this.#gates.length === 0) {
        await this.#changed.wait(signal);
        continue;
      }
      // No later gate can have an earlier deadline.
      const dueMs = Math.min(...this.#gates.map(({ deadlineMs }) => deadlineMs));
      await clock.sleep(dueMs - clock.nowMs(), signal).catch(() => undefined);
      if (!signal.aborted) this.#openLate();
    }
  }

  /**
   * Holds every running task that is to stop, because a new barrier does not know which stops were
   * already acknowledged and sent. Each task waits for the revision that took it out of service,
   * not a later one: nodes acknowledge only revisions that change an endpoint.
   */
  #holdWhatStops(): void {
    const view = this.#parts.view();
    const stopping = [...view.retiredTasks()].filter((task) => isWell(task) && isMember(task));
    for (const task of stopping.toSorted((one, two) => one.desiredVersion - two.desiredVersion)) {
      this.#hold(task, this.#outOfServiceAt(task, task.desiredVersion));
    }
  }

  #endsServing(before: TaskRow, after: TaskRow | undefined): boolean {
    const isStopped = after === undefined || after.desiredState > TaskState.running;
    return isStopped && servesTraffic(before) && isMember(before);
  }

  /**
   * Returns the revision that took a task out of service, given that its stop was written at
   * `revision`. If the service lost its ports earlier, that earlier revision counts, because the
   * stop gives the nodes nothing new to acknowledge.
   */
  #outOfServiceAt({ serviceId }: TaskRow, revision: number): number {
    const service = this.#parts.view().service(serviceId);
    if (service === undefined) return this.#closed.get(serviceId) ?? revision;
    return closedAt(service, revision);
  }

  /** `compose restart` suspends the tasks through their service's spec, and leaves their rows alone. */
  #noteRestart({ before, after, revision }: ServiceEvent): void {
    const view = this.#parts.view();
    if (!before || !after || isStopped(before.current.spec) || !isStoppedToRestart(view, after))
      return;
    for (const task of view.tasksOfService(after.id))
      if (servesTraffic(task)) this.#hold(task, revision);
  }

  #noteRemoval({ before, after, revision }: ServiceEvent): void {
    if (after !== undefined || before === undefined) return;
    const view = this.#parts.view();
    this.#closed.set(before.id, closedAt(before, revision));
    for (const id of this.#closed.keys()) {
      if (view.tasksOfService(id).length === 0) this.#closed.delete(id);
    }
  }

  #noteNode({ key, after: node }: NodeEvent): void {
    const nodeId = asId<'node'>(key);
    const isDown = node?.status.state === NodeState.nodeDown;
    if (node !== undefined && (!isDown || this.#parts.hasSession(nodeId))) return;
    this.#suspects.delete(nodeId);
    for (const { lagging } of this.#gates) lagging.delete(nodeId);
    this.#openPassed();
  }

  #hold(task: TaskRow, revision: number): void {
    const last = this.#gates.at(-1);
    const gate = last?.revision === revision ? last : this.#newGate(revision);
    if (gate === undefined) return;
    gate.tasks.set(task.id, task.nodeId);
    this.#held.set(task.id, gate);
  }

  /** Creates a gate for `revision`; undefined if no node lags behind that revision. */
  #newGate(revision: number): Gate | undefined {
    const lagging = new Set(this.#laggingAt(revision));
    if (lagging.size === 0) return undefined;
    const nowMs = this.#parts.clock.nowMs();
    const deadlineMs = nowMs + deadlines.endpointRemovalMs;
    const limitMs = nowMs + deadlines.endpointRemovalMsMax;
    const gate = { revision, deadlineMs, limitMs, tasks: new Map<TaskId, NodeId>(), lagging };
    this.#gates.push(gate);
    this.#changed.notify();
    return gate;
  }

  *#laggingAt(revision: number): Iterable<NodeId> {
    const { view, hasSession, followed } = this.#parts;
    for (const { id, status } of view().nodes()) {
      const mayServe = status.state === NodeState.nodeReady || hasSession(id);
      if (mayServe && !this.#suspects.has(id) && followed(id) < revision) yield id;
    }
  }

  #openLate(): void {
    const { clock, log } = this.#parts;
    const nowMs = clock.nowMs();
    for (const gate of this.#gates) {
      const { revision, deadlineMs, limitMs, lagging } = gate;
      if (deadlineMs > nowMs) continue;
      if (nowMs < limitMs && this.#othersServe(gate)) {
        gate.deadlineMs = Math.min(nowMs + deadlines.endpointRemovalMs, limitMs);
        continue;
      }
      for (const nodeId of lagging) {
        if (this.#suspects.has(nodeId)) continue;
        log.at('warn', 'node did not acknowledge endpoints in time', { nodeId, revision });
        this.#suspects.set(nodeId, revision);
      }
      lagging.clear();
    }
    this.#openPassed();
  }

  /** True if each service of the gate's tasks has another task that serves. One on a lagging node may be dead. */
  #othersServe({ tasks, lagging }: Gate): boolean {
    const view = this.#parts.view();
    const serviceIds = new Set(tasks.keys().map((id) => view.task(id)?.serviceId));
    const serves = (task: TaskRow): boolean =>
      isServing(view, task) && !lacksEngine(view, task) && !lagging.has(task.nodeId);
    return serviceIds.values().every((id) => id && view.tasksOfService(id).some(serves));
  }

  #openPassed(): void {
    const passed = this.#gates.filter(({ lagging }) => lagging.size === 0);
    if (passed.length === 0) return;
    this.#gates = this.#gates.filter(({ lagging }) => lagging.size > 0);
    for (const { tasks } of passed) for (const taskId of tasks.keys()) this.#release(taskId);
  }

  #release(taskId: TaskId): void {
    const nodeId = this.#held.get(taskId)?.tasks.get(taskId);
    this.#held.delete(taskId);
    if (nodeId !== undefined) this.#parts.released({ taskId, nodeId });
  }
}

/** The revision at which nodes stop sending new connections to the service: `revision`, unless it had lost its ports, networks and route before. */
function closedAt(service: ServiceRow, revision: number): number {
  const { current, previous, networkVersion } = service;
  if (hasPublishedEndpoint(service) || namesNetworks(current) || current.spec.route !== undefined)
    return revision;
  const unroutedAt = previous?.spec.route === undefined ? 0 : current.version;
  return Math.min(Math.max(networkVersion, unroutedAt), revision);
}
