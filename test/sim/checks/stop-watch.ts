import type { StoreEvent } from '../../../manager/store/events.ts';
import { isStopped } from '../../../manager/store/replicas.ts';
import type { TaskRow } from '../../../manager/store/rows.ts';
import { Table, TaskState } from '../../../proto/gen/objects.ts';
import { taskIdOf } from '../machines/container-hosts.ts';
import type { SimNode } from '../machines/sim-node.ts';
import type { World } from '../world.ts';

/**
 * Checks invariant T10: no node stops a container because of stale assignments. If the newest state
 * that any manager has applied shows the task as desired and running, its container is stopped only
 * when it is unhealthy.
 */
export class StopWatch {
  readonly #world: World;
  readonly #tasks = new Map<string, TaskRow>();
  /** The tasks that have been told to keep their container stopped, by `compose stop`. */
  readonly #suspended = new Set<string>();

  constructor(world: World) {
    this.#world = world;
  }

  note({ table, key, after }: StoreEvent): void {
    if (table === Table.services && after !== undefined && isStopped(after.current.spec))
      for (const { id, serviceId } of this.#tasks.values())
        if (serviceId === key) this.#suspended.add(id);
    if (table !== Table.tasks) return;
    if (after === undefined) this.#tasks.delete(key);
    else this.#tasks.set(key, after);
  }

  /**
   * Checks that a container which the engine of `node` is about to stop or remove does not belong
   * to a healthy, desired task.
   */
  asked(node: SimNode, call: string, container: string): void {
    const found = node.engine
      .containers()
      .find(({ id, name }) => id === container || name === container);
    if (found?.status !== 'running' || found.health === 'unhealthy') return;
    const task = this.#tasks.get(taskIdOf(found));
    if (task?.desiredState !== TaskState.running) return;
    // A sidecar follows its target.
    if (this.#suspended.has(task.id) || task.revision.spec.task?.container?.shares.length) return;
    if (task.reportedState !== TaskState.running || task.nodeId !== node.nodeId) return;
    this.#world.fail('T10', `${call} of ${found.name} on ${node.name}, which is to run`);
  }
}
