import type { Inspection, InspectRepositoryJob } from '../../../proto/gen/backups.ts';
import type { Repository } from '../port.ts';
import { describeSnapshot, validOnly } from '../snapshots.ts';
import type { LogShipper } from './shipper.ts';
import { isBaseOf, runsOf, spansIn } from './spans.ts';

interface LogInspector {
  readonly log: Repository;
  readonly bases: Repository;
  /** Absent unless this node ships the log. */
  readonly shipper: LogShipper | undefined;
  /** Checks and repairs the log's repository like any other. */
  readonly inspect: (job: InspectRepositoryJob) => Promise<Inspection>;
}

/** Judges the expected snapshots of the volume by the log that follows them. A broken chain is ended, so that a new base follows. */
export async function inspectLog(
  { log, bases, shipper, inspect }: LogInspector,
  job: InspectRepositoryJob,
  signal: AbortSignal,
): Promise<Inspection> {
  const snapshots = validOnly(await bases.snapshots(signal)).map(describeSnapshot);
  using _ = await shipper?.pause(signal);
  const inspection = await inspect({ ...job, expected: [] });
  const spans = spansIn((inspection.repositoryId && (await log.snapshots(signal))) || []);
  const runsIn = Map.groupBy(runsOf(spans), (run) => run[0]?.chain);
  const withHole = snapshots.filter((one) => {
    if (one.base === undefined) return false;
    const runs = runsIn.get(one.base.chain) ?? [];
    const last = runs.at(-1) ?? [];
    const isShort = (last.at(-1)?.to ?? 0) < (shipper?.positionIn(one.base.chain) ?? 0);
    // The branches of a clone or of a late upload share their first span.
    return !isBaseOf(last, one) || isShort || runs.some((run) => run[0] !== last[0]);
  });
  const damagedIds = new Set(inspection.damage?.snapshots);
  const damaged = spans.filter(({ snapshotId }) => damagedIds.has(snapshotId.slice(0, 8)));
  const newest = snapshots.at(-1);
  const chain = newest?.base?.chain;
  const isBroken =
    withHole.some((one) => one === newest) || damaged.some((span) => span.chain === chain);
  // While the index stays wrong, each new chain may seem damaged too.
  if (isBroken && !job.known?.obstacle) shipper?.abandon(chain);
  const isLater = newest && newest.timeMs > job.sinceMs && !job.expected.includes(newest.id);
  return {
    ...inspection,
    missing: job.expected.filter((id) => withHole.some((one) => one.id === id)),
    incomplete: isBroken ? job.expected : [],
    later: isLater && !isBroken ? newest.id : '',
  };
}
