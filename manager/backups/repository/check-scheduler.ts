import type { Log } from '../../../common/ports/log.ts';
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { Wakeup } from '../../../common/run/wakeup.ts';
import type { BackupChecks } from '../../../proto/gen/objects.ts';
import {
  afterRead,
  awaitsProof,
  checksAtOnce,
  dataParts,
  isLatestDamaged,
  needsProof,
  nextCheckMs,
  nextReadMs,
  withFailure,
} from '../rules/backup-checks.ts';
import { successAtLocation } from '../rules/backup-coverage.ts';
import { damageRemedy, describeDamage } from '../rules/backup-damage.ts';
import { backupRepository, clusterTarget, storedBackups } from '../rules/backups.ts';
import { activeOperation } from '../../volumes/rules/changes.ts';
import { whyReadOnly } from '../rules/location-owner.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { isRestoring } from '../../store/cluster-restore.ts';
import type { StoreView } from '../../store/view.ts';
import { checkingNode, RepositoryChecks, type RepositoryChecksParts } from './repository-checks.ts';
import { deadlines } from '../../deadlines.ts';

/** The checks, and the readings, that run at once. They take no backup's place. */
const maxRuns = 2;

export interface CheckSchedulerParts extends RepositoryChecksParts {
  /** This manager's node. */
  readonly nodeId: string;
  readonly log: Log;
  /** Is notified when a run has ended. */
  readonly changed: Wakeup;
}

/** The ids of what one backup has stored. */
export interface NewSnapshots {
  readonly snapshot: string;
  readonly extraDump?: string | undefined;
}

type Work = 'check' | 'read';

/** Checks new backups, and between backups checks and reads the repositories, during one leader term. */
export class CheckScheduler {
  readonly #parts: CheckSchedulerParts;
  /** By target. */
  readonly #running: Readonly<Record<Work, Map<string, TaskGroup>>> = {
    check: new Map(),
    read: new Map(),
  };

  constructor(parts: CheckSchedulerParts) {
    this.#parts = parts;
  }

  /**
   * Takes a backup, and checks it if a user waits for it or a check is due. A snapshot that lacks data is taken again.
   * @throws ShoalError `failedPrecondition` if the snapshot cannot be restored
   */
  async checked<Result extends NewSnapshots>(
    target: string,
    take: () => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    this.#running.check.get(target)?.abort(new ShoalError('cancelled', 'a backup has begun'));
    const isAwaited = awaitsProof(storedBackups(this.#view, target)?.state);
    // Lost files cost one repetition, and corrupt ones, which only the reading finds, another.
    for (let repeats = isAwaited ? 2 : 1; ; repeats -= 1) {
      const taken = await this.#take(target, take, signal);
      const checks = this.#checksOf(target);
      if (checks === undefined || !(isAwaited || checksAtOnce(checks.stored, checks.nowMs)))
        return taken;
      const result = await this.#checkNew(checks, { ...taken, isAwaited }, signal);
      if (!isLatestDamaged(result)) return taken;
      const isStuck = result?.repositories.some(
        (each) => each.affectsLatest && each.damage?.obstacle,
      );
      if (repeats === 0 || isStuck === true)
        throw refused(`${describeDamage(result)}. To fix it, ${damageRemedy(result, target)}`);
    }
  }

  /** Starts what is due for targets that no backup is working on, the longest overdue first. Returns when more is due. */
  startDue(group: TaskGroup, targets: readonly string[]): number {
    if (isRestoring(this.#view) || whyReadOnly(this.#view) !== undefined) return Infinity;
    const waiting = targets
      .flatMap((target) => this.#checksOf(target) ?? [])
      .flatMap((checks) =>
        (['check', 'read'] as const).map((work) => ({
          checks,
          work,
          atMs: this.#dueMs(checks, work),
        })),
      )
      .filter(({ atMs }) => atMs < Infinity)
      .toSorted((left, right) => left.atMs - right.atMs);
    for (const { checks, work, atMs } of waiting) {
      if (atMs > checks.nowMs) return atMs;
      const running = this.#running[work];
      if (running.size >= maxRuns) continue;
      const own = new TaskGroup(group.signal);
      running.set(checks.target, own);
      group.spawn('backup check', async () => {
        await using run = own;
        await this.#run(checks, work, run.signal).catch((error: unknown) => {
          if (!run.signal.aborted) throw error;
        });
        running.delete(checks.target);
        this.#parts.changed.notify();
      });
    }
    return Infinity;
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  #checksOf(target: string): RepositoryChecks | undefined {
    const node = checkingNode(this.#view, target, this.#parts.nodeId);
    return node && new RepositoryChecks(this.#parts, target, node);
  }

  #dueMs({ target, stored }: RepositoryChecks, work: Work): number {
    const view = this.#view;
    const state = storedBackups(view, target)?.state;
    if (state === undefined || this.#running[work].has(target)) return Infinity;
    if (this.#isOutdated(stored)) return work === 'check' ? 0 : Infinity;
    if (activeOperation(volumeRow(view, target)) !== undefined) return Infinity;
    if (successAtLocation(view, state) === undefined) return Infinity;
    if (work === 'check') return nextCheckMs(state, volumeRow(view, target)?.operation);
    return backupRepository(view)?.spec.skipsReading === true ? Infinity : nextReadMs(state);
  }

  /** True for results from a former location. */
  #isOutdated(checks: BackupChecks | undefined): boolean {
    const atMs = checks?.atMs || checks?.failure?.atMs || Infinity;
    return atMs < (backupRepository(this.#view)?.spec.locationSinceMs ?? 0);
  }

  /** Damage can also make a backup fail, so such a failure makes a check due. */
  async #take<Result>(
    target: string,
    take: () => Promise<Result>,
    signal: AbortSignal,
  ): Promise<Result> {
    try {
      return await take();
    } catch (error) {
      if (
        isShoalError(error) &&
        ['storageFailed', 'corrupt', 'permissionDenied'].includes(error.code)
      )
        await this.#checksOf(target)?.update(
          'backup check requested',
          (checks) => ({ ...checks, suspect: true }),
          signal,
        );
      throw error;
    }
  }

  /** Undefined if the check has no result. The backup then counts, unverified, unless a user waits for it or there is known damage. */
  async #checkNew(
    checks: RepositoryChecks,
    { snapshot, extraDump, isAwaited }: NewSnapshots & { readonly isAwaited: boolean },
    signal: AbortSignal,
  ): Promise<BackupChecks | undefined> {
    try {
      const options = { taken: snapshot, extraDump };
      const result = await checks.check(options, signal);
      const reads = isAwaited && backupRepository(this.#view)?.spec.skipsReading !== true;
      if (!reads || isLatestDamaged(result)) return result;
      // restic does not upload data that its index lists, so the snapshot may need an older pack that is corrupt.
      if (!needsProof(result)) return (await checks.readAll(options, signal)) ?? result;
      // Reading everything would fail at the lost files of older snapshots, which the index still lists.
      const name = checks.target === clusterTarget ? '' : checks.target;
      for (const id of [snapshot, extraDump ?? []].flat())
        await checks
          .jobs()
          .run(
            (client) => client.testRestore({ name, snapshot: id, replay: undefined }, signal),
            signal,
          );
      return result;
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      await this.#storeFailure(checks, 'check', error, signal);
      const isDamaged = needsProof(checks.stored);
      if (!isDamaged && !isAwaited) return undefined;
      const message = `${isDamaged ? 'the repository is damaged, and ' : ''}the new snapshot could not be checked: ${error.message}`;
      throw refused(message);
    }
  }

  async #run(checks: RepositoryChecks, work: Work, signal: AbortSignal): Promise<void> {
    if (this.#isOutdated(checks.stored))
      return await checks.update('backup checks reset', () => undefined, signal);
    const error = (): Error => new ShoalError('timeout', 'the check did not end within a day');
    try {
      await withDeadline(
        { clock: this.#parts.clock, durationMs: deadlines.backupRunMs, signal, error },
        async (inner) => {
          await (work === 'check' ? checks.check({}, inner) : readNextPart(checks, inner));
        },
      );
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause)) throw cause;
      await this.#storeFailure(checks, work, cause, signal);
    }
  }

  async #storeFailure(
    checks: RepositoryChecks,
    work: Work,
    error: ShoalError,
    signal: AbortSignal,
  ): Promise<void> {
    this.#parts.log.at('warn', 'a check of backups failed', { name: checks.target, work, error });
    const field = work === 'check' ? 'failure' : 'readFailure';
    const failure = withFailure(checks.stored?.[field], error.message, checks.nowMs);
    // A lost pack can make the reading fail.
    const change = (stored: BackupChecks): BackupChecks => ({
      ...stored,
      [field]: failure,
      suspect: stored.suspect || work === 'read',
    });
    await checks.update('backup check failed', change, signal);
  }
}

async function readNextPart(checks: RepositoryChecks, signal: AbortSignal): Promise<void> {
  const count = checks.stored?.partsRead ?? 0;
  const suspects = await checks.read({ part: (count % dataParts) + 1, parts: dataParts }, signal);
  if (suspects.size > 0) await checks.check({ suspects }, signal);
  const change = (stored: BackupChecks): BackupChecks =>
    stored.partsRead === count ? afterRead(stored, checks.nowMs) : stored;
  await checks.update('backup data read', change, signal);
}
