import { asId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { DerivedIndex } from '../../store/decider.ts';
import type { StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import { compareText } from '../../store/order.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

export function isGlobal(service: ServiceRow | undefined): service is ServiceRow {
  return service?.current.spec.mode?.mode?.kind === 'global';
}

/**
 * Derived index of the global services or the global jobs, so that a node change does not need a scan of all services.
 */
export class GlobalServices implements DerivedIndex {
  #view: StoreView | undefined;
  readonly #ids = new Set<string>();
  readonly #mode: 'global' | 'globalJob';

  constructor(mode: 'global' | 'globalJob' = 'global') {
    this.#mode = mode;
  }

  *restart(view: StoreView): Generator<undefined, undefined> {
    this.#view = view;
    this.#ids.clear();
    const pages = keyPages(view.eachService(), ({ id }) => id);
    for (const ids of pages) {
      for (const id of ids) this.#read(id, view);
      yield undefined;
    }
    return undefined;
  }

  follow(event: StoreEvent): void {
    if (event.table === Table.services && this.#view !== undefined)
      this.#read(event.key, this.#view);
  }

  /** Returns the global services of `view`, sorted by id. */
  in(view: StoreView): readonly ServiceRow[] {
    if (view !== this.#view) return view.services().filter((service) => this.#hasMode(service));
    const ids = [...this.#ids].toSorted(compareText);
    return ids.flatMap((id) => view.service(asId<'service'>(id)) ?? []);
  }

  #hasMode(service: ServiceRow | undefined): boolean {
    return service?.current.spec.mode?.mode?.kind === this.#mode;
  }

  #read(id: string, view: StoreView): void {
    if (this.#hasMode(view.service(asId<'service'>(id)))) this.#ids.add(id);
    else this.#ids.delete(id);
  }
}
