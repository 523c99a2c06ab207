import { activeRelease, stackOf } from '../../../manager/stacks/rules/stack.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import { isActiveRun } from '../../../manager/store/job.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { isPlaced, isTerminal, taskState } from '../../../manager/store/task-state.ts';
import { NodeState, Table, TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability, PublishMode } from '../../../proto/gen/specs.ts';

/** The message of forged status reports, which must never reach the store. */
export const foreignMessage = 'said by who may not';

export type Complain = (invariant: string, detail: string) => void;

/**
 * Checks the invariants of every row change on an independent model. Each event is checked against
 * the state at its own revision, even if several arrive together.
 */
export class TaskRules {
  readonly #complain: Complain;
  readonly #nodes = new Map<string, NodeRow>();
  readonly #services = new Set<string>();
  /** The stack of each release and job in progress, by the key of its row. */
  readonly #work = new Map<string, string>();
  /** The ids of the tasks whose desired state is `running`, by service and slot. */
  readonly #wanted = new Map<string, Set<string>>();
  /** The ids of the desired tasks that wait for their replacement on another node. */
  readonly #moving = new Set<string>();
  /** The slots that got more than one desired task during the current change set. */
  readonly #crowded = new Set<string>();
  /** The id of the service that publishes each ingress port. */
  readonly #ports = new Map<string, string>();
  /**
   * The bytes of memory that each task reserves, by node and task id. Tasks that have ended do not
   * count.
   */
  readonly #reserved = new Map<string, Map<string, number>>();
  /**
   * Returns true if a slot of the service may have two desired tasks, as in a start-first update.
   */
  readonly #maySpareTwo: (serviceId: string) => boolean;

  constructor(complain: Complain, maySpareTwo: (serviceId: string) => boolean) {
    this.#complain = complain;
    this.#maySpareTwo = maySpareTwo;
  }

  note(event: StoreEvent): void {
    if (event.table === Table.nodes) this.#noteNode(event);
    else if (event.table === Table.services) this.#noteService(event);
    else if (event.table === Table.tasks) this.#noteTask(event);
    else if (event.table === Table.stacks)
      this.#noteWork(event.key, activeRelease(event.after) && event.key);
  }

  #noteWork(key: string, stack: string | false | undefined): void {
    if (stack) this.#work.set(key, stack);
    else this.#work.delete(key);
  }

  #noteNode({ key, after }: StoreEvent): void {
    if (after === undefined) this.#nodes.delete(key);
    else this.#nodes.set(key, after as NodeRow);
  }

  #noteService(event: StoreEvent): void {
    const before = event.before as ServiceRow | undefined;
    const after = event.after as ServiceRow | undefined;
    if (after === undefined) this.#services.delete(event.key);
    else this.#services.add(event.key);
    this.#noteWork(event.key, after?.job?.runs.some(isActiveRun) && stackOf(after.current.spec));
    for (const port of ingressPorts(before)) {
      if (this.#ports.get(port) === event.key) this.#ports.delete(port);
    }
    for (const port of ingressPorts(after)) {
      const owner = this.#ports.get(port);
      if (owner !== undefined) this.#complain('N1', `port ${port} of ${owner} and ${event.key}`);
      this.#ports.set(port, event.key);
    }
  }

  #noteTask(event: StoreEvent): void {
    const before = event.before as TaskRow | undefined;
    const after = event.after as TaskRow | undefined;
    if (before !== undefined && after !== undefined) this.#checkSteps(before, after);
    if (after === undefined && before !== undefined) this.#checkDeletion(before);
    if (after !== undefined) this.#checkPlacement(before, after);
    if (after?.message === foreignMessage) {
      this.#complain('T9', `task ${after.id} has a status that nobody may report`);
    }
    this.#follow(before, after);
  }

  #follow(before: TaskRow | undefined, after: TaskRow | undefined): void {
    this.#followReservation(before, after);
    this.#followSlot(before, after);
  }

  /**
   * Checks invariants T1 and T2: a task's states only move forward, and its service, slot and node
   * never change.
   */
  #checkSteps(before: TaskRow, after: TaskRow): void {
    const { id } = after;
    if (taskState(after) < taskState(before)) {
      this.#complain('T1', `task ${id} went from ${taskState(before)} to ${taskState(after)}`);
    }
    if (isTerminal(before) && after.reportedState !== before.reportedState) {
      const { reportedState } = before;
      this.#complain('T1', `task ${id} ended as ${reportedState}, then as ${after.reportedState}`);
    }
    if (after.desiredState < before.desiredState) {
      this.#complain(
        'T1',
        `task ${id} is wanted ${after.desiredState}, was ${before.desiredState}`,
      );
    }
    const isSame =
      after.serviceId === before.serviceId &&
      after.slot === before.slot &&
      after.createdAtMs === before.createdAtMs &&
      (before.nodeId === '' || after.nodeId === before.nodeId);
    if (!isSame) this.#complain('T2', `task ${id} changed its identity`);
  }

  /** Checks invariant T5: a task is deleted only if it is neither desired nor running. */
  #checkDeletion(task: TaskRow): void {
    const isAtRest = isTerminal(task) || !isPlaced(task) || !this.#nodes.has(task.nodeId);
    const isWanted = task.desiredState <= TaskState.running;
    if (!isAtRest) this.#complain('T5', `task ${task.id} vanished while it may run`);
    if (isWanted && this.#services.has(task.serviceId)) {
      this.#complain('T5', `task ${task.id} vanished though it is wanted`);
    }
  }

  /** Checks invariant T6: no task is placed on an ineligible node. A drain waits for a stack's releases and jobs. */
  #checkPlacement(before: TaskRow | undefined, after: TaskRow): void {
    if (!isPlaced(after) || (before !== undefined && isPlaced(before))) return;
    const node = this.#nodes.get(after.nodeId);
    const isWaiting =
      node?.spec.availability === NodeAvailability.drain &&
      [...this.#work.values()].includes(stackOf(after.revision.spec));
    const isOpen =
      (isWaiting || node?.spec.availability === NodeAvailability.active) &&
      node.status.state === NodeState.nodeReady;
    this.#checkRoom(after, node);
    if (!isOpen) this.#complain('T6', `task ${after.id} was placed on a node that takes none`);
  }

  /** Checks invariant T8: the reservations of a node's tasks do not exceed its resources. */
  #checkRoom(task: TaskRow, node: NodeRow | undefined): void {
    const there = node?.status.description?.memoryBytes ?? 0;
    let bytes = reservedBytes(task);
    if (bytes === 0) return;
    for (const [id, reserved] of this.#reserved.get(task.nodeId) ?? []) {
      if (id !== task.id) bytes += reserved;
    }
    if (bytes > there) this.#complain('T8', `${bytes} of ${there} bytes reserved on ${node?.id}`);
  }

  #followReservation(before: TaskRow | undefined, after: TaskRow | undefined): void {
    const id = (after ?? before)?.id ?? '';
    if (before !== undefined) this.#reserved.get(before.nodeId)?.delete(id);
    if (after === undefined || !isPlaced(after) || isTerminal(after)) return;
    const tasks = this.#reserved.get(after.nodeId) ?? new Map<string, number>();
    this.#reserved.set(after.nodeId, tasks.set(id, reservedBytes(after)));
  }

  /**
   * Tracks each slot's desired tasks for invariant T3: a slot has at most one, or two if the
   * service may start the new task first.
   */
  #followSlot(before: TaskRow | undefined, after: TaskRow | undefined): void {
    const task = after ?? before;
    if (task === undefined) return;
    const key = `${task.serviceId}/${task.slot === 0 ? task.nodeId : task.slot}/${task.jobIteration}`;
    const tasks = this.#wanted.get(key) ?? new Set<string>();
    this.#wanted.set(key, tasks);
    if (after?.desiredState === TaskState.running) tasks.add(task.id);
    else tasks.delete(task.id);
    if (after?.move !== undefined && tasks.has(task.id)) this.#moving.add(task.id);
    else this.#moving.delete(task.id);
    if (tasks.size > 1) this.#crowded.add(key);
    if (tasks.size === 0) this.#wanted.delete(key);
  }

  /**
   * Checks that no slot has too many desired tasks. It runs after the last event of a change set,
   * because the set is atomic.
   */
  endOfSet(): void {
    for (const key of this.#crowded) {
      const size = this.#wanted.get(key)?.size ?? 0;
      const isMoving = [...(this.#wanted.get(key) ?? [])].some((id) => this.#moving.has(id));
      const most = isMoving || this.#maySpareTwo(key.split('/')[0] ?? '') ? 2 : 1;
      if (size > most) this.#complain('T3', `slot ${key} has ${size} tasks that are to run`);
    }
    this.#crowded.clear();
  }
}

function reservedBytes(task: TaskRow): number {
  return task.revision.spec.task?.reservations?.memoryBytes ?? 0;
}

function ingressPorts(service: ServiceRow | undefined): string[] {
  const ports = service?.endpoint?.ports ?? [];
  return ports
    .filter((port) => port.publishMode === PublishMode.ingress)
    .map((port) => `${port.publishedPort}/${port.protocol}`);
}
