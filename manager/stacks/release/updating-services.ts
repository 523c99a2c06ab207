import type { ServiceId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { Subscribe } from '../../leader/jobs.ts';
import { isInProgress } from '../../orchestrator/slot/update-state.ts';
import { compareText } from '../../store/order.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** Tracks the services with an update or rollback in progress, so that a frequent poll need not scan all services. */
export class UpdatingServices implements Disposable {
  readonly #view: () => StoreView;
  readonly #unsubscribe: () => void;
  /** May include services whose update has ended. Undefined if the store must be scanned. */
  #ids: Set<ServiceId> | undefined;

  constructor(view: () => StoreView, subscribe: Subscribe) {
    this.#view = view;
    this.#unsubscribe = subscribe(
      (events) => {
        for (const { table, after } of events) {
          if (table === Table.services && after !== undefined && isInProgress(after.lifecycle))
            this.#ids?.add(after.id);
        }
      },
      () => {
        this.#ids = undefined;
      },
    );
  }

  /** In ascending order of id. */
  list(): readonly ServiceRow[] {
    const view = this.#view();
    const candidates =
      this.#ids === undefined
        ? view.services()
        : [...this.#ids].toSorted(compareText).flatMap((id) => view.service(id) ?? []);
    const rows = candidates.filter(({ lifecycle }) => isInProgress(lifecycle));
    this.#ids = new Set(rows.map(({ id }) => id));
    return rows;
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
  }
}
