import type { ServiceId } from '../../common/pure/ids.ts';
import { invariant } from '../../common/pure/invariant.ts';
import { limits } from '../../common/pure/limits.ts';
import { contentChecksum, mix, numberSum, textSum } from './checksum.ts';
import type { SpecRevisionRow } from './rows.ts';
import { Table } from './table.ts';

interface Kept {
  readonly row: SpecRevisionRow;
  /** What it counts in the sum over all. */
  readonly sum: number;
  /** Tasks that run it. */
  tasks: number;
  /** The next older one of the service that is kept. */
  readonly older: Kept | undefined;
}

/**
 * Spec revisions of services, each stored once: the newest `limits.specRevisions` of a service (its current and previous one are
 * among them), and those that tasks run. Of a service that is gone only the latter.
 */
export class SpecRevisions {
  readonly #isThere: (id: ServiceId) => boolean;
  /** The newest of each service: most have one, which needs no list. */
  readonly #newest = new Table<Kept>();
  #sum = 0;

  /** @param isThere whether there is such a service now */
  constructor(isThere: (id: ServiceId) => boolean) {
    this.#isThere = isThere;
  }

  /** Sum over all revisions that are kept, 32 bits. */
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

  /** Adds a revision, newer than those of the service so far. */
  add(row: SpecRevisionRow): void {
    const older = this.#newest.get(row.serviceId);
    invariant(row.version > (older?.row.version ?? 0), 'a new spec revision is the newest');
    const sum = revisionChecksum(row);
    this.#sum = (this.#sum + sum) | 0;
    this.#newest.set(row.serviceId, { row, sum, tasks: 0, older });
  }

  /** A task runs `row`. */
  retain(row: SpecRevisionRow): void {
    const kept = this.#find(row.serviceId, row.version);
    invariant(kept !== undefined, 'a task runs a revision that is kept');
    kept.tasks += 1;
  }

  /** A task that ran `row` is gone. */
  release(row: SpecRevisionRow): void {
    const kept = this.#find(row.serviceId, row.version);
    invariant(kept !== undefined && kept.tasks > 0, 'what is released was retained');
    kept.tasks -= 1;
    if (kept.tasks === 0) this.prune(row.serviceId);
  }

  /** Forgets those of a service that nobody needs any more. */
  prune(id: ServiceId): void {
    let spared = this.#isThere(id) ? limits.specRevisions : 0;
    const left: Kept[] = [];
    for (let kept = this.#newest.get(id); kept !== undefined; kept = kept.older) {
      spared -= 1;
      if (kept.tasks === 0 && spared < 0) this.#sum = (this.#sum - kept.sum) | 0;
      else left.push(kept);
    }
    let newest: Kept | undefined;
    for (const kept of left.reverse())
      newest = kept.older === newest ? kept : { ...kept, older: newest };
    if (newest === undefined) this.#newest.delete(id);
    else this.#newest.set(id, newest);
  }

  /** All revisions as they are now, service by service, oldest first. */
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

/** `newest` and those before it, oldest first. */
function rowsUntil(newest: Kept | undefined): SpecRevisionRow[] {
  const rows: SpecRevisionRow[] = [];
  for (let kept = newest; kept !== undefined; kept = kept.older) rows.push(kept.row);
  return rows.reverse();
}

/** What a kept revision of a spec counts. */
export function revisionChecksum(row: SpecRevisionRow): number {
  const place = mix(mix(0x5bec, textSum(row.serviceId)), numberSum(row.version));
  return mix(mix(place, contentChecksum(row.spec)), numberSum(row.writtenAtMs));
}
