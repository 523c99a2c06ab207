import type { Clock } from '../../common/ports/clock.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { Table } from '../../proto/gen/objects.ts';
import type { ProposerPort } from '../proposer/port.ts';
import type { StoreEvent } from '../store/events.ts';

const barrierRetryMs = 1000;

/** Jobs by name. A job ends when `signal` aborts, and may start further work in `group`. */
export type Jobs = Readonly<
  Record<string, (signal: AbortSignal, group: TaskGroup) => Promise<void> | undefined>
>;

/** Runs jobs side by side until all have ended. The first failure aborts the others and is thrown. */
export async function runJobs(signal: AbortSignal, jobs: Jobs): Promise<void> {
  await using group = new TaskGroup(signal);
  for (const [name, job] of Object.entries(jobs))
    group.spawn(name, (inner) => job(inner, group) ?? Promise.resolve());
  await group.settle();
}

/** Calls `handler` with the events of each applied entry, and `replaced` when a snapshot replaces the store. */
export type Subscribe = (
  handler: (events: readonly StoreEvent[]) => void,
  replaced: () => void,
) => () => void;

/** Calls `wake` whenever one of `tables` may have changed, until the result is disposed. */
export function watchTables(
  subscribe: Subscribe,
  tables: readonly Table[] | 'all',
  wake: () => void,
): Disposable {
  const unsubscribe = subscribe((events) => {
    if (tables === 'all' || events.some(({ table }) => tables.includes(table))) wake();
  }, wake);
  return { [Symbol.dispose]: unsubscribe };
}

/** A `Wakeup` that is notified whenever one of `tables` may have changed, until it is disposed. */
export function wakeOn(
  subscribe: Subscribe,
  tables: readonly Table[] | 'all',
): Wakeup & Disposable {
  const wakeup = new Wakeup();
  const watch = watchTables(subscribe, tables, () => wakeup.notify());
  return Object.assign(wakeup, watch);
}

interface BarrierParts {
  readonly proposer: Pick<ProposerPort, 'barrier'>;
  readonly clock: Clock;
}

/** True after a read barrier. If the barrier fails, waits a moment and returns false. */
export async function hasQuorum(parts: BarrierParts, signal: AbortSignal): Promise<boolean> {
  try {
    await parts.proposer.barrier(signal);
    return true;
  } catch (error) {
    if (signal.aborted || !isShoalError(error)) throw error;
    await parts.clock.sleep(barrierRetryMs, signal);
    return false;
  }
}

/** Waits until the store holds everything that the previous leader wrote. */
export async function catchUp(parts: BarrierParts, signal: AbortSignal): Promise<void> {
  while (!(await hasQuorum(parts, signal))) signal.throwIfAborted();
}
