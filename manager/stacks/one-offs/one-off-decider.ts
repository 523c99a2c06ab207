import { Table } from '../../../proto/gen/objects.ts';
import { removeServiceChange } from '../../controlapi/services/service.ts';
import { remainingMs } from '../../orchestrator/slot/decision-time.ts';
import { parseKey, serviceKey } from '../../orchestrator/slot/keys.ts';
import { isEndedOneOff, latestRun } from '../../specs/services/job.ts';
import { noDecision, type DecideTime, type Decider, type Decision } from '../../store/decider.ts';
import type { StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { deadlines } from '../../deadlines.ts';

/** How long an ended one-off keeps its container and log. */
const keptMs = 86_400_000;
/** The client of a detached one-off still waits to see that it has started. */
const resultKeptMs = 5000;

/** Decider that removes ended one-offs, and those whose client has vanished together with its manager. */
export class OneOffDecider implements Decider {
  readonly name = 'one-off';
  readonly derivedIndex = undefined;
  /** When this leader first saw each version. A new leader grants a whole lease, since none could be renewed without one. */
  readonly #seen = new Map<string, { readonly version: number; readonly atMs: number }>();

  keysOf(event: StoreEvent): readonly string[] {
    const service = event.table === Table.services ? (event.after ?? event.before) : undefined;
    return service?.current.spec.oneOff === undefined ? [] : [serviceKey(service.id)];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(view.eachService(), ({ id, current }) => current.spec.oneOff && serviceKey(id));
  }

  decide(view: StoreView, key: string, now: DecideTime): Decision {
    const scope = parseKey(key);
    const service = scope && view.service(scope.serviceId);
    if (service?.current.spec.oneOff === undefined) {
      this.#seen.delete(key);
      return noDecision;
    }
    const leftMs = this.#leftMs(key, service, now);
    if (leftMs === undefined) return noDecision;
    if (leftMs > 0) return { ...noDecision, wakeAtMs: now.nowMs + leftMs };
    const { reason, reads, claims, ops } = removeServiceChange(view, service.id);
    return { ...noDecision, sets: [{ reason, reads, claims, ops }] };
  }

  #leftMs(key: string, service: ServiceRow, now: DecideTime): number | undefined {
    const { isAttached = false, isRemoved = false } = service.current.spec.oneOff ?? {};
    if (isEndedOneOff(service) && !(isAttached && isRemoved)) {
      const sinceMs = latestRun(service)?.endedAtMs ?? 0;
      return remainingMs({ sinceMs, delayMs: isRemoved ? resultKeptMs : keptMs }, now);
    }
    if (!isAttached) return undefined;
    const version = service.desiredVersion;
    const known = this.#seen.get(key);
    const seen = known?.version === version ? known : { version, atMs: now.nowMs };
    this.#seen.set(key, seen);
    return seen.atMs + deadlines.oneOffLeaseMs - now.nowMs;
  }
}
