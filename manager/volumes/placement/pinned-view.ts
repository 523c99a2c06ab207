import type { NodeId, ServiceId } from '../../../common/pure/ids.ts';
import { LiveView } from '../../store/live-view.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/**
 * A view with repeatable reads, for a plan that is made while the store changes. It keeps the nodes
 * and the list of services as they were at its creation, and a service's tasks as they were first read.
 */
export class PinnedView extends LiveView {
  readonly #nodes: readonly NodeRow[];
  readonly #nodesById: ReadonlyMap<string, NodeRow>;
  readonly #services: readonly ServiceRow[];
  readonly #tasks = new Map<ServiceId, readonly TaskRow[]>();

  constructor(view: StoreView) {
    super(() => view);
    this.#nodes = view.nodes();
    this.#nodesById = new Map(this.#nodes.map((node) => [node.id, node]));
    this.#services = view.services();
  }

  override nodes(): readonly NodeRow[] {
    return this.#nodes;
  }

  override node(id: NodeId): NodeRow | undefined {
    return this.#nodesById.get(id);
  }

  override services(): readonly ServiceRow[] {
    return this.#services;
  }

  override tasksOfService(id: ServiceId): readonly TaskRow[] {
    return this.#tasks.getOrInsertComputed(id, () => super.tasksOfService(id));
  }
}
