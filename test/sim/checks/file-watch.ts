import { containerPath, fileReferences } from '../../../common/pure/docker/file-references.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import type { TaskRow } from '../../../manager/store/rows.ts';
import { isLive, isPlaced } from '../../../manager/store/task-state.ts';
import type { AssignmentsMessage } from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { FakeContainer } from '../../lib/fakes/engine/container.ts';
import { fileData, revealsSecret, serialLabel } from '../clients/confidential.ts';
import { taskIdOf } from '../machines/container-hosts.ts';
import type { SimNode } from '../machines/sim-node.ts';
import { fileMode } from '../clients/stack-json.ts';
import type { World } from '../world.ts';

/** The ids of the secrets and configs that the task's node needs for it now. */
export function neededFiles(task: TaskRow | undefined): string[] {
  if (task === undefined || !isPlaced(task) || !isLive(task)) return [];
  return fileReferences(task.revision.spec.task?.container).map(({ id }) => id);
}

/**
 * Checks invariants K1 and K2: a node is sent only the secrets and configs that its tasks need, and
 * a container starts only with its files.
 */
export class FileWatch {
  readonly #world: World;
  /** The data that users stored in each secret or config, by its id. */
  readonly #data = new Map<string, string>();
  /** Every task that ever needed a secret or config, by task id. */
  readonly #tasks = new Map<string, TaskRow>();
  /**
   * The store revision at which each task stopped needing a secret or config, keyed by node and
   * file id, then by task id.
   */
  readonly #neededUntil = new Map<string, Map<string, number>>();

  constructor(world: World) {
    this.#world = world;
  }

  note(event: StoreEvent): void {
    if (event.table === Table.tasks) {
      this.#noteNeed(event.before, event.revision);
      this.#noteNeed(event.after, Infinity);
    } else if (event.table === Table.secrets || event.table === Table.configs) {
      const spec = event.after?.spec;
      if (spec !== undefined)
        this.#data.set(event.key, fileData(spec.name, spec.labels.get(serialLabel) ?? ''));
    }
  }

  /**
   * Checks that an assignment message carries only secrets and configs that the node needs.
   * Messages may be delayed, so any need after the message's revision counts.
   */
  received(nodeId: string, { files, version }: AssignmentsMessage): void {
    for (const { id } of files) {
      const ends = this.#neededUntil.get(`${nodeId} ${id}`)?.values() ?? [];
      if (Math.max(...ends) > version) continue;
      this.#world.fail('K1', `node ${nodeId} is sent ${id}, which none of its tasks needs`);
    }
  }

  started(node: SimNode, container: Readonly<FakeContainer>): void {
    const world = this.#world;
    if (revealsSecret(JSON.stringify(container.body)))
      world.fail('K3', `the engine stores a secret with ${container.name}`);
    const task = this.#tasks.get(taskIdOf(container));
    if (task === undefined) return;
    const held = node.files.ofTask.get(task.id) ?? [];
    const mounts = container.body.HostConfig?.Mounts ?? [];
    const references = fileReferences(task.revision.spec.task?.container);
    for (const [index, { kind, id, name, target }] of references.entries()) {
      const file = held[index];
      const source = mounts.find(({ Target }) => Target === containerPath(kind, target))?.Source;
      const isRight =
        source === node.files.pathOf(task.id, index) &&
        file?.mode === fileMode &&
        new TextDecoder().decode(file.data) === this.#data.get(id);
      if (!isRight) world.fail('K2', `${container.name} starts without ${kind} ${name}`);
    }
    world.seen.add('a container started with its files');
  }

  #noteNeed(task: TaskRow | undefined, untilRevision: number): void {
    if (task === undefined) return;
    for (const id of neededFiles(task)) {
      const key = `${task.nodeId} ${id}`;
      const ends = this.#neededUntil.get(key) ?? new Map<string, number>();
      this.#neededUntil.set(key, ends.set(task.id, untilRevision));
      this.#tasks.set(task.id, task);
    }
  }
}
