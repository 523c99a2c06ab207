import type { StoreEvent } from '../../../manager/store/events.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { MoveState, NodeState, Table, TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability, RestartCondition, UpdateOrder } from '../../../proto/gen/specs.ts';
import { hasVolumes } from '../volumes/services.ts';
import { isSameWork } from './cause-rule.ts';
import type { Complain } from './task-rules.ts';
import type { TimeMap } from '../../../manager/store/time/stored-times.ts';
import { stepAll } from './stepped.ts';
import type { StackRow } from '../../../manager/store/tables/stacks.ts';
import { isRolledBack } from './displaced.ts';

/**
 * How long a drain must wait for a replacement task, in milliseconds: 60 s, minus slack for the
 * delay between a decision and its commit.
 */
const drainMs = 58_000;

/**
 * Checks invariant T12: neither a drain nor a rebalance takes an eligible service below its replica
 * count. A running replica is shut down only while another task of its slot runs, or when a drain
 * has waited 60 s for the replacement that it created.
 */
export class MoveRules {
  readonly #complain: Complain;
  readonly #seen: (name: string) => void;
  readonly #isTimeTrue: boolean;
  readonly #nodes = new Map<string, NodeRow>();
  readonly #drainedAtMs = new Map<string, number>();
  readonly #services = new Map<string, ServiceRow>();
  readonly #stacks = new Map<string, StackRow>();
  readonly #tasks = new Map<string, TaskRow>();
  /** The Raft term in which each task's move to another node began, by task id. */
  readonly #terms = new Map<string, number>();

  constructor(complain: Complain, seen: (name: string) => void, isTimeTrue: boolean) {
    this.#complain = complain;
    this.#seen = seen;
    this.#isTimeTrue = isTimeTrue;
  }

  stepped(map: TimeMap): void {
    stepAll([this.#services, this.#tasks, this.#drainedAtMs], map);
  }

  /** Checks the task moves in one change set, which was applied in Raft term `term`. */
  note(events: readonly StoreEvent[], term: number): void {
    for (const { table, before, after } of events) {
      if (table !== Table.tasks || before === undefined || after === undefined) continue;
      if (before.move === undefined && after.move !== undefined) this.#checkBegin(after, term);
      if (before.move !== undefined && after.move === undefined && isServing(after))
        this.#seen(before.move.standIn ? 'a task outlived its stand-in' : 'move cancelled');
      if (isServing(before) && after.desiredState === TaskState.shutdown)
        this.#checkStop(after, term);
    }
    for (const event of events) this.#follow(event);
  }

  #follow({ table, key, before, after }: StoreEvent): void {
    if (table === Table.tasks) put(this.#tasks, key, after);
    if (table === Table.stacks) put(this.#stacks, key, after);
    if (table === Table.services) {
      put(this.#services, key, after);
      if (after?.rebalance?.moves.every(({ state }) => state === MoveState.moveDone))
        this.#seen('rebalance completed');
    }
    if (table !== Table.nodes) return;
    put(this.#nodes, key, after);
    if (isDrained(after) && !isDrained(before)) this.#drainedAtMs.set(key, after?.updatedAtMs ?? 0);
  }

  /**
   * Checks that a task moves start-first only if its service may run an extra task, since invariant
   * T3 allows two tasks per slot during any move.
   */
  #checkBegin(task: TaskRow, term: number): void {
    this.#terms.set(task.id, term);
    if (task.move?.standIn === true) {
      const { mayReturn, description } = this.#nodes.get(task.nodeId)?.status ?? {};
      if (mayReturn) this.#seen('a stand-in started');
      else if (description?.deadTasks.includes(task.id)) this.#seen('a dead task got a stand-in');
      else
        this.#complain(
          'T12',
          `${task.id} gets a stand-in though it is neither dead nor on a suspect node`,
        );
      return;
    }
    const service = this.#services.get(task.serviceId);
    if (service !== undefined && isServing(task) && !mayRunExtra(service))
      this.#complain('T12', `${task.id} is moved start-first though its service must stop first`);
  }

  #checkStop(task: TaskRow, term: number): void {
    const node = this.#nodes.get(task.nodeId);
    const service = this.#services.get(task.serviceId);
    if (node === undefined || node.status.state === NodeState.nodeDown) return;
    if (service === undefined || !isEligible(service, task)) return;
    const others = [...this.#tasks.values()].filter(
      ({ id, serviceId, slot }) => id !== task.id && serviceId === service.id && slot === task.slot,
    );
    const kind = isDrained(node) ? 'drain' : task.move?.byRebalance && 'rebalance';
    if (!kind || isRolledBack(task, this.#stacks)) return;
    if (others.some(isServing)) {
      this.#seen(`${kind}: the replacement ran first`);
      if ((this.#terms.get(task.id) ?? term) < term) this.#seen(`${kind}: another leader finished`);
      return;
    }
    const waitedMs = task.updatedAtMs - this.#drainBeganMs(task);
    const hasWaited = kind === 'drain' && (waitedMs >= drainMs || !this.#isTimeTrue);
    if (hasWaited && others.some(({ createdAtMs }) => createdAtMs > task.createdAtMs))
      this.#seen('drain: no replacement ran within 60 s');
    else this.#complain('T12', `a ${kind} stops ${task.id} though nothing else runs in its slot`);
  }

  /**
   * The time at which a task's drain began. A move keeps its start time if the node is reactivated
   * and drained again before the leader notices.
   */
  #drainBeganMs({ nodeId, move }: TaskRow): number {
    const movedMs = move?.byRebalance === false ? move.sinceMs : Infinity;
    return Math.min(movedMs, this.#drainedAtMs.get(nodeId) ?? 0);
  }
}

/**
 * True if a task must be moved start-first. A task of an older spec is exempt, because its update
 * may stop it.
 */
function isEligible(service: ServiceRow, task: TaskRow): boolean {
  return mayRunExtra(service) && isSameWork(task.revision.spec, service.current.spec);
}

/** True if a service may briefly run an extra task during a move. */
function mayRunExtra({ current: { spec } }: ServiceRow): boolean {
  const mode = spec.mode?.mode;
  return (
    mode?.kind === 'replicated' &&
    !hasVolumes(spec) &&
    (mode.value.replicas > 1 || spec.update?.order === UpdateOrder.startFirst) &&
    spec.task?.restart?.condition !== RestartCondition.restartNone
  );
}

/** A container that restarts in place keeps its state, and has an error until it serves again. */
function isServing({ desiredState, reportedState, restart, error }: TaskRow): boolean {
  if (restart !== undefined && error !== '') return false;
  return desiredState === TaskState.running && reportedState === TaskState.running;
}

function isDrained(node: NodeRow | undefined): boolean {
  return node?.spec.availability === NodeAvailability.drain;
}

function put<Row>(rows: Map<string, Row>, key: string, row: Row | undefined): void {
  if (row === undefined) rows.delete(key);
  else rows.set(key, row);
}
