import { asId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { versionsWithId } from '../../backups/cluster/rules/contents.ts';
import type { StoreView } from '../../store/view.ts';
import type { NodeInventory } from './archive-plan.ts';

/** An image that is pushed again reaches its first node before it reaches the store. */
const graceMs = 60_000;

/**
 * Finds the copies of removed images on nodes that were unreachable at the removal. It names only images that this leader has seen in the
 * store: any other may be the last copy of an image that is newer than a restored backup.
 */
export class MissedDrops {
  /** By node and image id: since when the node has reported the removed image, or Infinity. */
  readonly #copies = new Map<string, Map<string, number>>();

  /** Remembers the stored holders. */
  note(view: StoreView): void {
    for (const { spec } of view.rows(Table.pushedImages)) {
      for (const { imageId, holders } of spec.versions) {
        for (const nodeId of holders)
          this.#copies.getOrInsert(nodeId, new Map()).set(imageId, Infinity);
      }
    }
    for (const nodeId of this.#copies.keys())
      if (view.node(asId(nodeId)) === undefined) this.#copies.delete(nodeId);
  }

  /** The ids of the images that the node should drop now. */
  due(view: StoreView, { node, held }: NodeInventory, nowMs: number): readonly string[] {
    const copies = this.#copies.get(node.id) ?? new Map<string, number>();
    const due: string[] = [];
    for (const [imageId, sinceMs] of copies) {
      if (versionsWithId(view, imageId).length > 0) continue;
      if (!held.includes(imageId)) copies.delete(imageId);
      else if (nowMs - sinceMs >= graceMs) due.push(imageId);
      else copies.set(imageId, Math.min(sinceMs, nowMs));
    }
    return due;
  }
}
