import type { NodeId, TaskId } from '../../../common/pure/ids.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { NodeRole } from '../../../proto/gen/specs.ts';
import { keepsSlots } from '../../volumes/rules/slots.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { NodeRow } from '../../store/rows.ts';
import { concernsNode } from './assignment.ts';
import type { StoreView } from '../../store/view.ts';
import { tasksWithNewIdentity } from './slot-identity.ts';
import { registryNeededBy } from './task-login.ts';
import { tasksWithNewStop, changesInPlace } from './in-place.ts';
import { tasksWithNewHome } from '../../volumes/rules/assigned.ts';
import { tasksWithNewOrder } from './start-order.ts';
import { tasksWithNewKeeping } from '../../logs/rules/log-keeping.ts';
import { tasksWithNewFileDeploy } from '../../stacks/files/rules/file-conflicts.ts';

/**
 * The keys of the objects that changed since a stream last sent an update. Each stream has its own
 * feed. Keys are deduplicated, so a slow stream buffers at most one key per object.
 */
export class Feed<Key> {
  readonly #nameOf: (event: StoreEvent) => Key | undefined;
  readonly #names = new Set<Key>();
  readonly #noted = new Wakeup();

  /**
   * @param nameOf maps a store event to the changed key; undefined if the stream ignores the event
   */
  constructor(nameOf: (event: StoreEvent) => Key | undefined) {
    this.#nameOf = nameOf;
  }

  note(event: StoreEvent): void {
    const name = this.#nameOf(event);
    if (name !== undefined) this.add(name);
  }

  /** Marks a key as changed and wakes the stream. */
  add(name: Key): void {
    this.#names.add(name);
    this.#noted.notify();
  }

  /** Returns and clears the changed keys. */
  take(): Key[] {
    const names = [...this.#names];
    this.#names.clear();
    return names;
  }

  /** Resolves when the feed has a changed key, or when `signal` aborts. */
  async wait(signal: AbortSignal): Promise<void> {
    while (this.#names.size === 0 && !signal.aborted) await this.#noted.wait(signal);
  }

  /** Waits while `key` is the only changed key, until `endMs` at most. */
  async holdBack(key: Key, endMs: number, clock: Clock, signal: AbortSignal): Promise<void> {
    while (this.#names.size === 1 && this.#names.has(key) && !signal.aborted) {
      const durationMs = endMs - clock.nowMs();
      if (durationMs <= 0 || !(await this.#noted.waitUpTo({ clock, durationMs, signal }))) return;
    }
  }
}

/**
 * Creates a feed of a node's changed tasks. It ignores the statuses that the node itself reported.
 */
export function taskFeed(nodeId: NodeId, view: () => StoreView): Feed<TaskId> {
  const feed: Feed<TaskId> = new Feed((event) => {
    // A first release also gives the slots their identity.
    if (changesInPlace(event, nodeId)) {
      for (const task of view().tasksOfNode(nodeId))
        if (keepsSlots(view(), task.revision.spec)) feed.add(task.id);
    }
    for (const task of tasksWithNewStop(view(), event, nodeId)) feed.add(task.id);
    for (const task of tasksWithNewOrder(view(), event, nodeId)) feed.add(task.id);
    for (const task of tasksWithNewKeeping(view(), event, nodeId)) feed.add(task.id);
    for (const task of tasksWithNewFileDeploy(view(), event, nodeId)) feed.add(task.id);
    if (event.table === Table.registryLogins) {
      const registry = (event.after ?? event.before)?.spec.registry;
      for (const task of view().tasksOfNode(nodeId))
        if (registryNeededBy(task) === registry) feed.add(task.id);
    }
    for (const task of tasksWithNewHome(view(), event, nodeId)) feed.add(task.id);
    for (const task of tasksWithNewIdentity(view(), event))
      if (task.nodeId === nodeId) feed.add(task.id);
    if (event.table !== Table.tasks) return undefined;
    const before = event.before;
    const after = event.after;
    if (before?.nodeId !== nodeId && after?.nodeId !== nodeId) return undefined;
    const isNews = before === undefined || after === undefined || concernsNode(before, after);
    return isNews ? (after ?? before)?.id : undefined;
  });
  return feed;
}

/**
 * Creates a feed for a session's own stream. It fires when the node's row, a manager's address or
 * the cluster row (with the certificate policy) changes.
 */
export function nodeFeed(nodeId: NodeId): Feed<NodeId> {
  return new Feed((event) => {
    if (event.table === Table.clusters) return nodeId;
    if (event.table !== Table.nodes) return undefined;
    const before = placeOf(event.before);
    const after = placeOf(event.after);
    return event.key === nodeId || before !== after ? nodeId : undefined;
  });
}

/**
 * Returns a manager's entry in the agents' address book as comparable text; undefined for a worker.
 */
function placeOf(row: NodeRow | undefined): string | undefined {
  if (row?.lifecycle.role !== NodeRole.manager) return undefined;
  return `${row.id} ${row.lifecycle.managerAddress} ${row.lifecycle.raftId}`;
}
