import type { ServiceId } from '../../common/pure/ids.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { contentChecksum, mix, numberSum, textSum } from './checksum.ts';
import type { ServiceRow, SpecRevisionRow } from './rows.ts';
import { Table } from './table.ts';

/** Newest spec revisions of a service that are kept even if no task runs them. */
export const maxSpecRevisions = 10;

interface Kept {
  readonly row: SpecRevisionRow;
  /** This revision's contribution to the state checksum. */
  readonly sum: number;
  /** Reference count: the number of tasks that use this revision. */
  tasks: number;
  /** The service's next older retained revision. */
  readonly older: Kept | undefined;
}

/**
 * Stores each service's spec revisions once. It retains the newest `maxSpecRevisions`
 * (including the current and previous one), the service's `earlier` one, and any that tasks reference.
 * For a deleted service it retains only the latter.
 */
export class SpecRevisions {
  readonly #serviceOf: (id: ServiceId) => ServiceRow | undefined;
  /** Each service's newest revision, the head of a linked list. Most services have only one. */
  readonly #newest = new Table<Kept>();
  #sum = 0;

  constructor(serviceOf: (id: ServiceId) => ServiceRow | undefined) {
    this.#serviceOf = serviceOf;
  }

  /** The 32-bit checksum of all retained revisions. */
  get sum(): number {
    return this.#sum;
  }

  get(id: ServiceId, version: number): SpecRevisionRow | undefined {
    return this.#find(id, version)?.row;
  }

  /** The revisions of a service that are kept, oldest first. */
  list(id: ServiceId): readonly SpecRevisionRow[] {
    return rowsUntil(this.#newest.get(id));
  }

  /** Adds a revision, which must be newer than the service's existing ones. */
  add(row: SpecRevisionRow): void {
    const older = this.#newest.get(row.serviceId);
    invariant(row.version > (older?.row.version ?? 0), 'a new spec revision is the newest');
    const sum = revisionChecksum(row);
    this.#sum = (this.#sum + sum) | 0;
    this.#newest.set(row.serviceId, { row, sum, tasks: 0, older });
  }

  /** Increments a revision's reference count for a new task. */
  retain(row: SpecRevisionRow): void {
    const kept = this.#find(row.serviceId, row.version);
    invariant(kept !== undefined, 'a task runs a revision that is kept');
    kept.tasks += 1;
  }

  /** Decrements a revision's reference count for a deleted task. */
  release(row: SpecRevisionRow): void {
    const kept = this.#find(row.serviceId, row.version);
    invariant(kept !== undefined && kept.tasks > 0, 'what is released was retained');
    kept.tasks -= 1;
    if (kept.tasks === 0) this.prune(row.serviceId);
  }

  /** Drops the service's revisions that are neither recent nor referenced. */
  prune(id: ServiceId): void {
    const service = this.#serviceOf(id);
    let spared = service ? maxSpecRevisions : 0;
    const left: Kept[] = [];
    for (let kept = this.#newest.get(id); kept !== undefined; kept = kept.older) {
      spared -= 1;
      const isUsed = kept.tasks > 0 || kept.row.version === service?.earlier?.version;
      if (!isUsed && spared < 0) this.#sum = (this.#sum - kept.sum) | 0;
      else left.push(kept);
    }
    let newest: Kept | undefined;
    for (const kept of left.reverse())
      newest = kept.older === newest ? kept : { ...kept, older: newest };
    if (newest === undefined) this.#newest.delete(id);
    else this.#newest.set(id, newest);
  }

  /** Returns a point-in-time snapshot of all revisions, by service and oldest first. */
  snapshot(): { readonly rows: () => Iterable<SpecRevisionRow>; readonly close: () => void } {
    const services = this.#newest.snapshot();
    return {
      *rows() {
        for (const newest of services.rows()) yield* rowsUntil(newest);
      },
      close: () => {
        services.close();
      },
    };
  }

  #find(id: ServiceId, version: number): Kept | undefined {
    let kept = this.#newest.get(id);
    while (kept !== undefined && kept.row.version !== version) kept = kept.older;
    return kept;
  }
}

/** Returns the revisions of a linked list, oldest first. */
function rowsUntil(newest: Kept | undefined): SpecRevisionRow[] {
  const rows: SpecRevisionRow[] = [];
  for (let kept = newest; kept !== undefined; kept = kept.older) rows.push(kept.row);
  return rows.reverse();
}

/** Returns a spec revision's contribution to the state checksum. */
export function revisionChecksum(row: SpecRevisionRow): number {
  const place = mix(mix(0x5bec, textSum(row.serviceId)), numberSum(row.version));
  return mix(mix(place, contentChecksum(row.spec)), numberSum(row.writtenAtMs));
}
