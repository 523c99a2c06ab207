import type { ContainerDetails, ContainerSummary } from '../../../common/ports/engine-api.ts';
import { isKeptName, taskLabels } from '../../../common/pure/docker/task-labels.ts';

interface Row {
  readonly containerId: string;
  /**
   * Sequence number of the last change to the container. An inspect result requested before that
   * change is not cached.
   */
  changes: number;
  /** The cached inspect result; undefined if the container may have changed since. */
  details: ContainerDetails | undefined;
  /** The time of the last `oom` event. */
  killedAtMs?: number;
}

/**
 * The executor's cache of this node's containers by task id, which saves an engine call on most
 * inspections.
 *
 * While `isComplete` is true, engine events keep the cache current, and a task without a row has no
 * container. Otherwise it holds only container ids, not details.
 */
export class ContainerTable {
  /** The names of the replaced containers by id. They belong to no task any more. */
  readonly kept: Map<string, string> = new Map();
  readonly #rows = new Map<string, Row>();
  #changes = 0;
  #isComplete = false;
  /**
   * Tasks whose container was added while a list request was in flight, and may be missing from its
   * result.
   */
  #putWhileListing: Set<string> | undefined;

  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Call this after subscribing to engine events and before listing all containers. */
  beginListing(): void {
    this.#putWhileListing = new Set();
  }

  /**
   * Fills the cache from the engine's container list. A container removed since the listing costs
   * only one failed inspect.
   */
  complete(containers: readonly ContainerSummary[]): void {
    const newer = this.#putWhileListing ?? new Set();
    this.#putWhileListing = undefined;
    for (const taskId of this.#rows.keys()) {
      if (!newer.has(taskId)) this.#rows.delete(taskId);
    }
    this.kept.clear();
    for (const { Id, Names, Labels } of containers) {
      const name = Names.find(isKeptName);
      if (name === undefined) this.putIfNone(Labels[taskLabels.taskId] ?? '', Id);
      else this.kept.set(Id, name.slice(1));
    }
    this.#isComplete = true;
  }

  /** Invalidates all cached details, because engine events may have been lost. */
  lose(): void {
    this.#isComplete = false;
    for (const row of this.#rows.values()) {
      this.#note(row);
    }
  }

  /** The task that has this container, if any. */
  taskOf(containerId: string): string | undefined {
    for (const [taskId, row] of this.#rows) if (row.containerId === containerId) return taskId;
    return undefined;
  }

  containerId(taskId: string): string | undefined {
    return this.#rows.get(taskId)?.containerId;
  }

  /** The cached inspect result of the task's container, if it is still valid. */
  details(taskId: string): ContainerDetails | undefined {
    return this.#isComplete ? this.#rows.get(taskId)?.details : undefined;
  }

  /**
   * Records a container from an event or a list, which may be stale, unless the task already has
   * one. Returns true if it was added.
   */
  putIfNone(taskId: string, containerId: string): boolean {
    if (this.#rows.has(taskId) || this.kept.has(containerId)) return false;
    this.put(taskId, containerId);
    return true;
  }

  /** Records the task's current container. */
  put(taskId: string, containerId: string): void {
    if (taskId === '') return;
    this.kept.delete(containerId);
    this.#putWhileListing?.add(taskId);
    if (this.#rows.get(taskId)?.containerId === containerId) this.touch(taskId);
    else this.#rows.set(taskId, { containerId, changes: this.#next(), details: undefined });
  }

  /** Invalidates the cached details of the task's container. */
  touch(taskId: string): void {
    const row = this.#rows.get(taskId);
    if (row !== undefined) this.#note(row);
  }

  /** Records an `oom` event. */
  noteKill(taskId: string, containerId: string, atMs: number): void {
    const row = this.#rows.get(taskId);
    if (row?.containerId === containerId) row.killedAtMs = atMs;
  }

  killedAtMs(taskId: string): number | undefined {
    return this.#rows.get(taskId)?.killedAtMs;
  }

  /** Forgets a removed container. A newer container of the same task is kept. */
  remove(taskId: string, containerId: string): void {
    this.kept.delete(containerId);
    if (this.#rows.get(taskId)?.containerId === containerId) this.#rows.delete(taskId);
  }

  setAside(taskId: string, containerId: string, name: string): void {
    this.remove(taskId, containerId);
    this.kept.set(containerId, name);
  }

  /**
   * The change sequence number of the task's container. Read it before inspecting, and pass it to
   * `keep`.
   */
  changes(taskId: string): number {
    return this.#rows.get(taskId)?.changes ?? 0;
  }

  /**
   * Caches an inspect result, unless the container changed after `changes` was read or its health
   * or the output of its check may change without an event.
   */
  keep(taskId: string, details: ContainerDetails, changes: number): void {
    const row = this.#rows.get(taskId);
    const { Status: status, Health: health } = details.State;
    const isChecking = status === 'running' && (health === 'starting' || health === 'unhealthy');
    if (!this.#isComplete || row === undefined || health === 'unknown' || isChecking) return;
    if (row.containerId === details.Id && row.changes === changes) row.details = details;
  }

  #note(row: Row): void {
    row.changes = this.#next();
    row.details = undefined;
  }

  #next(): number {
    this.#changes += 1;
    return this.#changes;
  }
}
