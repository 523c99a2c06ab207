import { isShoalError, refused } from '../../../common/pure/errors.ts';
import { errorOf } from '../../../common/run/failures.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import {
  newLogShipping,
  type LogShipping,
  type ResticRepository,
  type ShipLogJob,
} from '../../../proto/gen/backups.ts';
import { PostgresServer } from './server.ts';
import { findTasks, LogShipper, type ShipperParts } from './shipper.ts';
import { releaseSlot } from './slot.ts';

interface Entry {
  readonly shipper: LogShipper;
  readonly stop: AbortController;
  ended?: Promise<void>;
}

/** The node's shippers, which the leader's `ShipLogJob`s begin, configure and end. */
export class LogShippers {
  readonly #parts: ShipperParts;
  readonly #entries = new Map<string, Entry>();
  readonly #added = new Wakeup();

  constructor(parts: ShipperParts) {
    this.#parts = parts;
  }

  /** Runs them until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    await using group = new TaskGroup(signal);
    for (; !group.signal.aborted; await this.#added.wait(group.signal))
      for (const [name, entry] of this.#entries) {
        if (entry.ended !== undefined) continue;
        const { promise, resolve } = Promise.withResolvers<void>();
        entry.ended = promise;
        group.spawn('log shipper', async (inner) => {
          try {
            await entry.shipper.run(AbortSignal.any([inner, entry.stop.signal]));
          } catch (error) {
            if (!entry.stop.signal.aborted) throw error;
          } finally {
            this.#entries.delete(name);
            resolve();
          }
        });
      }
  }

  async serve(bases: ResticRepository, job: ShipLogJob, signal: AbortSignal): Promise<LogShipping> {
    if (job.ends) return await this.#end(job, signal);
    const { shipper } = this.#entries.getOrInsertComputed(job.name, () => ({
      shipper: new LogShipper(this.#parts, job),
      stop: new AbortController(),
    }));
    shipper.configure(job, bases);
    this.#added.notify();
    return await shipper.status(job.isUrgent, signal);
  }

  ofService(serviceId: string): readonly LogShipper[] {
    const all = [...this.#entries.values()].map(({ shipper }) => shipper);
    return all.filter((one) => one.serviceId === serviceId);
  }

  writingTo(location: string): LogShipper | undefined {
    return this.#entries.values().find(({ shipper }) => shipper.location === location)?.shipper;
  }

  /** If a job has failed on a broken chain, nothing that is added to that chain could be restored. */
  noteFailure(error: unknown): void {
    if (!isShoalError(error)) return;
    for (const { shipper } of this.#entries.values()) shipper.abandon(error.fields['brokenChain']);
  }

  /** @throws ShoalError unless a server has dropped the slot */
  async #end(job: ShipLogJob, signal: AbortSignal): Promise<LogShipping> {
    const entry = this.#entries.get(job.name);
    entry?.stop.abort();
    await entry?.ended;
    for (const id of await findTasks(this.#parts, job, signal)) {
      const server = new PostgresServer(this.#parts.containers, id);
      const release = server
        .facts('/', 0, signal)
        .then((facts) => releaseSlot(server, facts, signal));
      if ((await errorOf(release, signal)) === undefined) return newLogShipping();
    }
    throw refused('no PostgreSQL answers on the volume');
  }
}
