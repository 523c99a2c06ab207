import { isShoalError, type ShoalError } from '../../../common/pure/errors.ts';
import { newKeepPolicy, type KeepPolicy } from '../../../proto/gen/backups.ts';
import { clusterTarget, storedBackups, storedText, type Taken } from '../rules/backups.ts';
import type { NodeJobParts, NodeJobs } from './node-jobs.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';

/** Housekeeping that has not run for this long is a problem. */
const patienceMs = 172_800_000;

export interface Housekeeping {
  /** A volume's name, or `clusterTarget`. */
  readonly target: string;
  /** Undefined keeps all snapshots. */
  readonly keep: Partial<KeepPolicy> | undefined;
  readonly series: string;
  /** Snapshots that expire whatever `keep` says. */
  readonly expiredIds?: readonly string[];
  /** Sets whose snapshots stay whatever `keep` says. */
  readonly keptSets?: readonly string[];
  /** The bases for this much of a database's log stay too. */
  readonly windowMs?: number;
  /** See `HousekeepingJob`. */
  readonly incompleteIds?: readonly string[];
}

export interface HousekeepingOutcome extends Pick<Taken, 'skippedHousekeeping' | 'warning'> {
  /** The sets of the snapshots that are left. Absent if the housekeeping was put off. */
  readonly keptSets?: readonly string[];
}

/** Has a node remove expired snapshots and unused data. What it cannot do is put off until the next backup. */
export async function runHousekeeping(
  parts: NodeJobParts,
  jobs: NodeJobs,
  { target, keep, series, ...rules }: Housekeeping,
  signal: AbortSignal,
): Promise<HousekeepingOutcome> {
  const checks = storedBackups(parts.proposer.view, target)?.state.checks;
  // The retention could keep a damaged snapshot in place of an intact one, and restic refuses to prune.
  if (checks?.repositories.some(({ damage }) => damage))
    return { skippedHousekeeping: { reason: 'the repository is damaged', sinceMs: 0 } };
  const name = target === clusterTarget ? '' : target;
  const job = {
    name,
    series,
    ...rules,
    verifiedId: checks?.snapshot ?? '',
    keep: keep && newKeepPolicy(keep),
    nowMs: Math.floor(parts.clock.wallMs()),
  };
  try {
    const left = await jobs.run((client) => client.housekeeping(job, signal), signal);
    if (!left.isAppendOnly) return { keptSets: left.snapshots.flatMap(({ set }) => set || []) };
    return { skippedHousekeeping: { reason: 'the storage is append-only', sinceMs: 0 } };
  } catch (error) {
    if (signal.aborted || !isShoalError(error)) throw error;
    return putOff(parts, target, error);
  }
}

function putOff(
  { proposer: { view }, clock }: NodeJobParts,
  target: string,
  error: ShoalError,
): HousekeepingOutcome {
  const reason = storedText(error.message);
  const nowMs = clusterNowMs(view, clock.wallMs());
  const sinceMs = storedBackups(view, target)?.state.skippedHousekeeping?.sinceMs || nowMs;
  const skippedHousekeeping = { reason, sinceMs };
  if (nowMs - sinceMs < patienceMs) return { skippedHousekeeping };
  const warning = `the snapshot is stored, but old snapshots and unused data have not been removed for two days or more: ${reason}`;
  return { skippedHousekeeping, warning };
}
