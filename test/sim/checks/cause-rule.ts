import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { nodeMatcher } from '../../../manager/specs/nodes/constraint.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import { isActiveRun } from '../../../manager/store/job.ts';
import { replicasOf } from '../../../manager/store/replicas.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import type { VolumeRow } from '../../../manager/store/tables/volumes.ts';
import { NodeState, Table, TaskState } from '../../../proto/gen/objects.ts';
import {
  encodeServiceSpec,
  newServiceSpec,
  NodeAvailability,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { homedVolumes } from '../volumes/services.ts';
import { isDisplaced, isRolledBack } from './displaced.ts';
import type { Complain } from './task-rules.ts';
import type { StackRow } from '../../../manager/store/tables/stacks.ts';

/**
 * Checks invariant T11: a running task is shut down only for a cause that was already in the store.
 * A leader change is not a cause, so it never restarts a task whose node is not marked down. The
 * rule assumes nothing about the network or timing, so it holds for every seed.
 */
export class CauseRule {
  readonly #complain: Complain;
  readonly #nodes = new Map<string, NodeRow>();
  readonly #services = new Map<string, ServiceRow>();
  readonly #stacks = new Map<string, StackRow>();
  readonly #tasks = new Map<string, TaskRow>();
  readonly #volumes = new Map<string, VolumeRow>();

  constructor(complain: Complain) {
    this.#complain = complain;
  }

  /**
   * Checks that each task shutdown in a change set has a cause in the store. Other changes of the
   * same set do not count as causes.
   */
  note(events: readonly StoreEvent[]): void {
    for (const { table, before, after } of events) {
      if (table === Table.tasks && before !== undefined && after !== undefined)
        this.#check(before, after);
    }
    for (const event of events) {
      if (event.table === Table.nodes) follow(this.#nodes, event);
      else if (event.table === Table.services) follow(this.#services, event);
      else if (event.table === Table.tasks) follow(this.#tasks, event);
      else if (event.table === Table.volumes) follow(this.#volumes, event);
      else if (event.table === Table.stacks) follow(this.#stacks, event);
    }
  }

  #check(task: TaskRow, after: TaskRow): void {
    if (task.reportedState !== TaskState.running || !isWanted(task) || isWanted(after)) return;
    const service = this.#services.get(task.serviceId);
    if (service === undefined || !mayStay(task, this.#nodes.get(task.nodeId))) return;
    if (isRolledBack(task, this.#stacks)) return;
    // A sidecar follows its target.
    if (isDisplaced(task, this.#volumes) || task.revision.spec.task?.container?.shares.length)
      return;
    if (after.move !== undefined && this.#isApartFromGroup(task)) return;
    if (service.job !== undefined && !isInActiveRun(service, task)) return;
    const tasks = [...this.#tasks.values()].filter(({ serviceId }) => serviceId === service.id);
    const hasCause =
      after.desiredState === TaskState.remove
        ? hasSurplus(service, tasks) ||
          sharesSlot(
            task,
            tasks.filter(({ move }) => move?.standIn),
          )
        : !isSameWork(task.revision.spec, service.current.spec) || sharesSlot(task, tasks);
    if (!hasCause) this.#complain('T11', `task ${task.id} runs, and is given up without a cause`);
  }

  /** True if a task that must share its node is placed on another. */
  #isApartFromGroup(task: TaskRow): boolean {
    const keysOf = ({ serviceId }: TaskRow) =>
      this.#services.get(serviceId)?.current.spec.group?.links.map(({ key }) => key) ?? [];
    return this.#tasks
      .values()
      .filter((one) => isWanted(one) && one.nodeId && one.nodeId !== task.nodeId)
      .some((one) => keysOf(one).some((key) => keysOf(task).includes(key)));
  }
}

function follow<Row>(rows: Map<string, Row>, { key, after }: StoreEvent): void {
  if (after === undefined) rows.delete(key);
  else rows.set(key, after as Row);
}

function isInActiveRun({ job }: ServiceRow, { jobIteration }: TaskRow): boolean {
  return job?.runs.some((run) => run.iteration === jobIteration && isActiveRun(run)) === true;
}

function isWanted({ desiredState }: TaskRow): boolean {
  return desiredState <= TaskState.running;
}

/** A task stays on a suspect node, and with a home even on one that is given up. */
function mayStay(task: TaskRow, node: NodeRow | undefined): boolean {
  if (node === undefined) return false;
  const isGivenUp = node.status.state === NodeState.nodeDown && !node.status.mayReturn;
  if (isGivenUp && homedVolumes(task).length === 0) return false;
  const isFit = nodeMatcher(task.revision.spec.task?.placement?.constraints ?? []);
  return node.spec.availability !== NodeAvailability.drain && isFit(node);
}

/**
 * True if a replicated service has more slots than replicas. A slot whose task has ended
 * permanently still counts.
 */
function hasSurplus(service: ServiceRow, tasks: readonly TaskRow[]): boolean {
  const kept = tasks.filter(({ desiredState }) => desiredState < TaskState.remove);
  const slots = new Set(kept.map(({ slot }) => slot));
  return slots.size > (replicasOf(service) ?? Infinity);
}

/** True if two specs run the same task. Replicas, labels and update settings do not matter. */
export function isSameWork(one: ServiceSpec, other: ServiceSpec): boolean {
  return equalBytes(workBytes(one), workBytes(other));
}

function workBytes({ task, endpoint }: ServiceSpec): Uint8Array {
  return encodeServiceSpec(newServiceSpec({ task, endpoint }));
}

/**
 * True if another desired task shares this task's slot. A paused update may then shut down either
 * of the two.
 */
function sharesSlot(task: TaskRow, tasks: readonly TaskRow[]): boolean {
  const isBeside = ({ id, slot, nodeId }: TaskRow): boolean =>
    id !== task.id && slot === task.slot && (slot > 0 || nodeId === task.nodeId);
  return tasks.some((other) => isBeside(other) && isWanted(other));
}
