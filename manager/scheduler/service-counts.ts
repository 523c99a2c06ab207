import { addTo } from '../../common/pure/counts.ts';
import type { TaskRow } from '../store/rows.ts';

/** Task counts per service and node. Zero counts are not stored. */
export class ServiceCounts {
  readonly #services = new Map<string, Map<string, number>>();

  /** The service's counts by node; undefined when all are zero. */
  of(serviceId: string): ReadonlyMap<string, number> | undefined {
    return this.#services.get(serviceId);
  }

  on(nodeId: string, serviceId: string): number {
    return this.#services.get(serviceId)?.get(nodeId) ?? 0;
  }

  add({ serviceId, nodeId }: TaskRow, sign: 1 | -1): void {
    const counts = this.#services.get(serviceId) ?? new Map<string, number>();
    addTo(counts, nodeId, sign);
    if (counts.size === 0) this.#services.delete(serviceId);
    else this.#services.set(serviceId, counts);
  }

  clear(): void {
    this.#services.clear();
  }
}
