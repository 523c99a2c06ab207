import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { BackupCheckApi } from '../../../proto/ports/backup-check-api.ts';
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { hasIdPrefix } from '../../../common/pure/backups/snapshot-id.ts';
import { awaitWithin } from '../../../common/run/deadline.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import type { BackupSnapshot, ReplayJob } from '../../../proto/gen/backups.ts';
import type { BackupChecks } from '../../../proto/gen/objects.ts';
import type {
  OutcomeLine,
  RepairRequest,
  RepairResult,
  VerifyResult,
} from '../../../proto/http/backup-checks.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import {
  damagedSnapshots,
  isLatestDamaged,
  needsProof,
  type RepositoryKind,
} from '../rules/backup-checks.ts';
import { damageRemedy, describeDamage } from '../rules/backup-damage.ts';
import { clusterTarget, storedBackups } from '../rules/backups.ts';
import { cleanPath } from '../../volumes/rules/policy.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { isRehearsal, isRestoring } from '../../store/cluster-restore.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { jobPartsOf, requireStorage } from './node-jobs.ts';
import { checkingNode, RepositoryChecks, type RepositoryChecksParts } from './repository-checks.ts';
import { submitChange } from '../../proposer/submit.ts';
import { snapshotView } from '../volumes/backup-views.ts';
import { findSnapshot } from '../volume-restore/restore-plan.ts';
import { errorWithOutput } from '../rules/command-output.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { oneTarget } from '../rules/node-copies.ts';
import { replayJob } from '../rewind/log-jobs.ts';
import { replayView } from '../rules/log-reports.ts';
import { findMoment, restoreCommand } from '../volume-restore/restore-moment.ts';

const keepAliveMs = 10_000;
const pollMs = 500;

/** `volume verify` and `volume repair` on one manager. */
export class CheckControl implements BackupCheckApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async verify(
    context: RequestContext,
    { name, ref }: { readonly name: string; readonly ref: string },
    signal: AbortSignal,
  ): Promise<AsyncIterable<OutcomeLine<VerifyResult>>> {
    const checks = await this.#checksOf(context, name);
    return this.#lines(() => this.#verify(checks, ref, signal));
  }

  async repair(
    context: RequestContext,
    { Name, Remove }: RepairRequest,
    signal: AbortSignal,
  ): Promise<AsyncIterable<OutcomeLine<RepairResult>>> {
    const checks = await this.#checksOf(context, Name);
    if (storedBackups(this.#view, checks.target) === undefined) throw noHome(checks.target);
    return this.#lines(() => this.#repair({ ...context, signal }, checks, Remove));
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  async #checksOf(context: RequestContext, name: string): Promise<RepositoryChecks> {
    const { proposer, leaderNodeId } = this.#parts;
    await proposer.barrier(context.signal);
    requireStorage(this.#view);
    if (isRestoring(this.#view) || isRehearsal(this.#view))
      throw refused(
        'a check may change the repository, so it runs neither during a restore of the cluster nor in a rehearsal',
      );
    const target = oneTarget(this.#view, cleanPath(name));
    const node = checkingNode(this.#view, target, leaderNodeId());
    if (node === undefined) throw new ShoalError('unavailable', 'the cluster has no leader');
    const parts: RepositoryChecksParts = {
      ...jobPartsOf(this.#parts),
      write: async (compute, signal) => {
        // The backups of a removed volume can be verified, and there is no row for the result.
        if (compute(this.#view) === undefined) return;
        await submitChange(this.#parts, { ...context, signal }, (view) => {
          const write = compute(view);
          if (write === undefined) throw noHome(target);
          return { ...write, claims: [], result: undefined };
        });
      },
    };
    return new RepositoryChecks(parts, target, node);
  }

  async #verify(checks: RepositoryChecks, ref: string, signal: AbortSignal): Promise<VerifyResult> {
    const { target, node } = checks;
    let result = await checks.check({}, signal);
    // Images and trees are not restored, so they are read.
    if (target === clusterTarget && !needsProof(result))
      result = (await checks.readAll({}, signal)) ?? result;
    const isLatest = ref === '' || ref === 'latest';
    if (isLatest && isLatestDamaged(result)) throw damaged(result, target);
    const all = await checks.jobs().run((client) => client.snapshots(signal), signal);
    const name = target === clusterTarget ? 'the cluster' : target;
    const snapshot = findSnapshot(all, { name, ref });
    requireIntact(snapshot, result, target);
    const isHome = volumeRow(this.#view, target)?.home.nodeId === node.id;
    try {
      const replay = isLatest ? await this.#replayOf(checks, snapshot, signal) : undefined;
      const job = { name: isHome ? target : '', snapshot: snapshot.id, replay };
      const { difference: found, replay: replayed } = await checks
        .jobs()
        .run((client) => client.testRestore(job, signal), signal);
      return {
        Snapshot: snapshotView(snapshot),
        Node: nodeName(node),
        Difference: found && { Changed: found.changed, Added: found.added, Removed: found.removed },
        Replay: replayed && replayView(replayed),
        Damage: describeDamage(result),
      };
    } catch (error) {
      const isOfLog = snapshot.base !== undefined && isShoalError(error, 'failedPrecondition');
      if (isOfLog || isShoalError(error, 'storageFailed') || isShoalError(error, 'corrupt'))
        requireIntact(snapshot, (await checks.readAll({}, signal)) ?? result, target);
      throw error;
    }
  }

  /** Ships the database's log up to now, and returns the job that replays all of it on the snapshot. */
  async #replayOf(
    { target: name, node }: RepositoryChecks,
    { id, base }: BackupSnapshot,
    signal: AbortSignal,
  ): Promise<ReplayJob | undefined> {
    const row = volumeRow(this.#view, name);
    if (base === undefined || (row && row.backups?.log === undefined)) return undefined;
    const command = restoreCommand(this.#view, name, node.id);
    const query = { node, name, atMs: 0, snapshot: id, command };
    const { replay } = await findMoment(jobPartsOf(this.#parts), query, signal);
    return replayJob(this.#view, { name, id: this.#parts.newSetId(), command }, replay);
  }

  /** Removes nothing unless the latest backup is intact. */
  async #repair(
    context: RequestContext,
    checks: RepositoryChecks,
    accepted: readonly string[] | undefined,
  ): Promise<RepairResult> {
    const { signal } = context;
    let result: BackupChecks | undefined = await checks.check({ retriesRepair: true }, signal);
    if (result.repositories.some(({ damage }) => damage?.obstacle))
      throw damaged(result, checks.target);
    let Snapshot = '';
    if (isLatestDamaged(result) || (result.snapshot === '' && describeDamage(result) !== '')) {
      Snapshot = await this.#backUp(context, checks.target);
      result = checks.stored;
    }
    if (needsProof(result)) throw damaged(result, checks.target);
    if (accepted !== undefined) result = await checks.check({ accepted }, signal);
    const Times = await damagedTimes(checks, result, signal);
    return { Snapshot, Damage: describeDamage(result), Damaged: damagedSnapshots(result), Times };
  }

  /** Asks the leader for a backup, and returns its snapshot. */
  async #backUp(context: RequestContext, target: string): Promise<string> {
    const requested = await submitChange(this.#parts, context, (view) => {
      const stored = storedBackups(view, target);
      if (stored === undefined) throw noHome(target);
      const result = stored.state.requested + 1;
      const reason = reasonWith(
        'backup requested',
        target === clusterTarget ? 'the cluster' : target,
      );
      const ops = [stored.put({ ...stored.state, requested: result })];
      return { reason, reads: [stored.read], claims: [], ops, result };
    });
    for (; ; await this.#parts.ca.clock.sleep(pollMs, context.signal)) {
      const state = storedBackups(this.#view, target)?.state;
      if (state === undefined) throw noHome(target);
      if (state.served < requested) continue;
      if (state.failures === 0 && state.success !== undefined) return state.success.snapshot;
      throw refused(`the new backup failed: ${errorWithOutput(state)}`);
    }
  }

  async *#lines<Result>(work: () => Promise<Result>): AsyncGenerator<OutcomeLine<Result>> {
    const outcome = work().then(
      (Result) => ({ Result }),
      (error: unknown) => {
        if (!isShoalError(error)) throw error;
        return { Error: error.message };
      },
    );
    for (; ; yield {}) {
      try {
        yield await awaitWithin({ clock: this.#parts.ca.clock, durationMs: keepAliveMs }, outcome);
        return;
      } catch (error) {
        if (!isShoalError(error, 'timeout')) throw error;
      }
    }
  }
}

/** See `RepairResult.Times`. A listing that fails does not fail the repair. */
async function damagedTimes(
  checks: RepositoryChecks,
  result: BackupChecks | undefined,
  signal: AbortSignal,
): Promise<Readonly<Record<string, string>>> {
  const times: Record<string, string> = {};
  for (const { kind, damage } of result?.repositories ?? []) {
    if (damage === undefined || damage.snapshots.length === 0) continue;
    const jobs = checks.jobs(kind as RepositoryKind);
    const listing = jobs.run((client) => client.snapshots(signal), signal);
    const all = (await orUndefined(listing, signal)) ?? [];
    for (const id of damage.snapshots) {
      const found = all.find((one) => hasIdPrefix(one, id));
      if (found !== undefined) times[id] = snapshotView(found).Time;
    }
  }
  return times;
}

function requireIntact({ id }: BackupSnapshot, result: BackupChecks, target: string): void {
  const short = id.slice(0, 8);
  if (damagedSnapshots(result).includes(short))
    throw new ShoalError(
      'corrupt',
      `snapshot ${short} cannot be restored: it needs data that the storage has lost or corrupted. To fix it, ${damageRemedy(result, target)}`,
    );
}

function damaged(result: BackupChecks | undefined, target: string): ShoalError {
  return new ShoalError(
    'corrupt',
    `${describeDamage(result)}. To fix it, ${damageRemedy(result, target)}`,
  );
}

function noHome(name: string): ShoalError {
  return new ShoalError(
    'notFound',
    `${name} has no home, so no backup can replace lost data: see "shoal volume ls"`,
  );
}
