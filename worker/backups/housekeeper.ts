import type { Clock } from '../../common/ports/clock.ts';
import { isShoalError, refused, ShoalError } from '../../common/pure/errors.ts';
import { backupOfSet, hasIdPrefix } from '../../common/pure/backups/snapshot-id.ts';
import {
  newBackupResult,
  type BackupResult,
  type HousekeepingJob,
} from '../../proto/gen/backups.ts';
import type { LocalCopies } from '../volumes/local-copies.ts';
import { clockSlackMs, expiredSnapshots } from './expiry.ts';
import { neededBases } from './rewind/spans.ts';
import type { Repository } from './port.ts';
import { asTagValue, describeSnapshot, factOf, settleSnapshots, validOnly } from './snapshots.ts';

/** The next prune waits `factor` times as long as the last one took, within these bounds. */
const pruneInterval = { factor: 50, minMs: 600_000, maxMs: 86_400_000 };

interface HousekeeperParts {
  readonly clock: Clock;
  readonly copies: Pick<LocalCopies, 'hold'>;
}

/** Removes the snapshots and the data that are no longer needed. */
export class Housekeeper {
  readonly #parts: HousekeeperParts;
  /** By location, on the monotonic clock. */
  readonly #nextPruneMs = new Map<string, number>();
  readonly #readers = new Set<{ readonly location: string }>();

  constructor(parts: HousekeeperParts) {
    this.#parts = parts;
  }

  /** Puts the housekeeping off until the result is disposed of. Shoal reads without a lock, and a prune moves data. */
  reading(location: string): Disposable {
    const reader = { location };
    this.#readers.add(reader);
    return { [Symbol.dispose]: () => void this.#readers.delete(reader) };
  }

  isRead(location: string): boolean {
    return this.#readers.values().some((reader) => reader.location === location);
  }

  async run(
    repository: Repository,
    location: string,
    job: HousekeepingJob,
    outer: AbortSignal,
  ): Promise<BackupResult> {
    if (job.keep !== undefined && Object.values(job.keep).every((count) => count === 0))
      throw new ShoalError('invalidArgument', 'the policy keeps no snapshot');
    const options = { activity: 'removing old snapshots', preempt: false };
    try {
      return await (job.name === ''
        ? this.#tidy(repository, location, job, outer)
        : this.#parts.copies.hold(job.name, options, outer, ({ signal }) =>
            this.#tidy(repository, location, job, signal),
          ));
    } catch (error) {
      if (!isShoalError(error, 'notImplemented')) throw error;
      return newBackupResult({ isAppendOnly: true });
    }
  }

  async #tidy(
    repository: Repository,
    location: string,
    job: HousekeepingJob,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    const { keep, series, nowMs, expiredIds, verifiedId, keptSets, incompleteIds, windowMs } = job;
    const all = await repository.snapshots(signal);
    if (all === undefined) return newBackupResult();
    // On append-only storage this throws, before a prune could upload repacked copies of the data.
    const valid = validOnly(await settleSnapshots(repository, all, signal));
    if (this.isRead(location)) throw new ShoalError('tooBusy', 'a snapshot is being read');
    const own = valid.filter(
      (each) => series === '' || factOf(each, 'series') === asTagValue(series),
    );
    const expired = new Set(keep === undefined ? [] : expiredSnapshots(own, keep, nowMs));
    const whole = own.filter(({ id }) => !incompleteIds.some((prefix) => id.startsWith(prefix)));
    const expiredWhole = new Set(keep && expiredSnapshots(whole, keep, nowMs));
    for (const each of whole) if (!expiredWhole.has(each)) expired.delete(each);
    const kept = new Set(keptSets.map(backupOfSet));
    const bases = windowMs ? neededBases(own.map(describeSnapshot), nowMs - windowMs) : [];
    for (const each of expired) {
      const snapshot = describeSnapshot(each);
      const isVerified = verifiedId !== '' && hasIdPrefix(snapshot, verifiedId);
      const isBase = bases.some(({ id }) => id === each.id);
      if (isVerified || isBase || kept.has(backupOfSet(snapshot.set))) expired.delete(each);
    }
    for (const each of own) if (expiredIds.includes(each.id)) expired.add(each);
    if (expired.size > 0) {
      if (Math.abs(this.#parts.clock.wallMs() - nowMs) > clockSlackMs)
        throw refused("the node's clock differs from the leader's by more than an hour");
      this.#nextPruneMs.delete(location);
      await repository.remove(
        [...expired].map(({ id }) => id),
        signal,
      );
    }
    await this.#pruneIfDue(repository, location, signal);
    return newBackupResult({
      snapshots: valid.filter((each) => !expired.has(each)).map(describeSnapshot),
    });
  }

  async #pruneIfDue(repository: Repository, location: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    const startedMs = clock.nowMs();
    for (const [key, atMs] of this.#nextPruneMs)
      if (atMs <= startedMs) this.#nextPruneMs.delete(key);
    if (this.#nextPruneMs.has(location)) return;
    await repository.prune(signal);
    const { factor, minMs, maxMs } = pruneInterval;
    const waitMs = Math.min(Math.max(factor * (clock.nowMs() - startedMs), minMs), maxMs);
    this.#nextPruneMs.set(location, clock.nowMs() + waitMs);
  }
}
