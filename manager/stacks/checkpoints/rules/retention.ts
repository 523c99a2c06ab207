// How long a checkpoint is kept, and whether it can still be used.
import { asId } from '../../../../common/pure/ids.ts';
import {
  CheckpointState,
  ReleaseState,
  Table,
  type Checkpoint,
  type CheckpointCopy,
  type Release,
  type StackReleases,
} from '../../../../proto/gen/objects.ts';
import { nodeName } from '../../../specs/nodes/names.ts';
import { stopsStack } from '../../rules/data-hold.ts';
import type { Draft } from '../../../store/decider.ts';
import type { NodeRow } from '../../../store/rows.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import { homeName } from '../../../volumes/rules/copies.ts';
import { volumeRow } from '../../../volumes/rules/users.ts';
import {
  withCopies,
  keptCheckpoints,
  latestRelease,
  type Checkpointed,
  allReleases,
  isGoodVersion,
} from '../../rules/stack.ts';
import { checkpointDraft } from './steps.ts';
import { volumesOfStack } from '../../data/rules/stack-volumes.ts';
import { earlier } from '../../../orchestrator/slot/decision-time.ts';

export const checkpointKeptMs = 604_800_000;
export const largeCheckpointBytes: number = 64 * 2 ** 20;
const checkpointsKept = 2;

export function copiesOn(node: NodeRow | undefined): readonly CheckpointCopy[] {
  return node?.status.description?.volumes?.checkpoints ?? [];
}

export function hasData(view: StoreView, { id }: StackRow): boolean {
  return volumesOfStack(view, id).some((name) => volumeRow(view, name));
}

/** True if the user has gone on with the data after the failures so far: by a success, a revert or a data rollback. */
export function endsFailures(release: Release): boolean {
  return isGoodVersion(release) || release.isWithdrawn || (release.data?.stoppedAtMs ?? 0) > 0;
}

/** The checkpoints of the failures just before release `before`. To undo an older failure would set aside what later good releases have stored. */
export function failuresBefore(releases: StackReleases, before: number): readonly Checkpointed[] {
  const end = allReleases(releases).findLast(
    (one) => one.number < before && endsFailures(one) && !one.isForOneOff,
  );
  return keptCheckpoints(releases)
    .filter(({ number }) => number > (end?.number ?? 0) && number < before)
    .filter(({ failure, checkpoint }) => failure && !checkpoint.changedNothing);
}

/**
 * The checkpoint that undoes `last`. In a series of failures, the later ones have copied the damage, so it is that of the first release
 * that ran a job, or else of the first that changed a service.
 */
export function defaultCheckpoint(
  releases: StackReleases,
  last: Checkpointed | undefined = keptCheckpoints(releases).at(-1),
): Checkpointed | undefined {
  if (last === undefined || last.state === ReleaseState.releaseSucceeded) return last;
  const end = allReleases(releases).findLast(
    (one) => one.number < last.number && endsFailures(one),
  );
  const series = keptCheckpoints(releases)
    .filter(({ isCheckpointOnly }) => !isCheckpointOnly)
    .filter(({ number }) => number > (end?.number ?? 0) && number <= last.number)
    .filter(
      ({ checkpoint: one }) => one.release === last.checkpoint.release && !one.changedNothing,
    );
  return series.find(({ checkpoint }) => !checkpoint.ranNoJob) ?? series[0] ?? last;
}

/** The checkpoint that undoes the last deploy, if that has failed. Attempts to repair the data by one-offs may follow it. */
function checkpointOfFailure(releases: StackReleases): Checkpointed | undefined {
  const last = keptCheckpoints(releases).findLast(({ isCheckpointOnly }) => !isCheckpointOnly);
  return last?.failure && defaultCheckpoint(releases, last);
}

/** The failed release whose job may have damaged the data, while its checkpoint can undo that. */
export function unrepairedFailure(releases: StackReleases): Checkpointed | undefined {
  const failed = checkpointOfFailure(releases);
  if (!failed?.failure || failed.checkpoint.ranNoJob) return undefined;
  const isOver = allReleases(releases).some(
    (one) => one.number >= failed.number && endsFailures(one),
  );
  return isOver ? undefined : failed;
}

/** The nodes delete the copies that no record names. */
export function deletionDraft(stack: StackRow, release: Release, reason: string): Draft {
  const state = CheckpointState.checkpointDeleted;
  return checkpointDraft(stack, release, { state, reason, volumes: [], omitted: [] });
}

/** Ends one checkpoint or held release, or returns the time of the next expiry. No release may be in progress. */
export function nextExpiry(
  view: StoreView,
  stack: StackRow,
  nowMs: number,
): Draft | number | undefined {
  // A repeated rollback is what starts the stack again.
  if (stopsStack(stack)) return undefined;
  const all = withCopies(stack.releases);
  for (const release of all) {
    const reason = whyExpired(view, stack, release, nowMs);
    if (reason) return deletionDraft(stack, release, reason);
  }
  const held = allReleases(stack.releases).find(({ heldUntilMs }) => heldUntilMs > 0);
  if (held && (nowMs >= held.heldUntilMs || !hasData(view, stack)))
    return checkpointDraft(stack, { ...held, heldUntilMs: 0 }, {});
  return earlier(held?.heldUntilMs, all[0] && all[0].checkpoint.createdAtMs + checkpointKeptMs);
}

export function fullNodeOf(view: StoreView, checkpoint: Checkpoint): NodeRow | undefined {
  const isLow = ({ id, isDiskLow }: CheckpointCopy): boolean => id === checkpoint.id && isDiskLow;
  return view.nodes().find((node) => copiesOn(node).some(isLow) && weighsOn(node.id, checkpoint));
}

/** A node's few small files are not worth the loss of the database's copy on another node. */
function weighsOn(nodeId: string, { volumes }: Checkpoint): boolean {
  const own = volumes.filter((one) => one.nodeId === nodeId);
  const sum = (some: typeof volumes): number => some.reduce((all, one) => all + one.sizeBytes, 0);
  return own.length > 0 && sum(own) >= Math.min(largeCheckpointBytes, sum(volumes) / 10);
}

function whyExpired(
  view: StoreView,
  stack: StackRow,
  release: Checkpointed,
  nowMs: number,
): string | undefined {
  const { sourceStack, createdAtMs } = release.checkpoint;
  if (sourceStack !== '') return 'its release has ended';
  if (nowMs >= createdAtMs + checkpointKeptMs) return 'it was a week old';
  // A schedule's checkpoints count apart, so that they displace no person's.
  const isAlike = ({ isScheduled }: Release): boolean => isScheduled === release.isScheduled;
  const kept = keptCheckpoints(stack.releases).filter(isAlike);
  const succeeded = allReleases(stack.releases)
    .filter(isAlike)
    .findLast(
      (one) => isGoodVersion(one) && one.checkpoint && one.number < (kept.at(-1)?.number ?? 0),
    );
  // A fix that has succeeded may run on what the first failure has damaged.
  const firstAttempt = kept.find(({ number }) => number > (succeeded?.number ?? -1));
  // The damage of a failed job may show only days later.
  const beforeJobs = kept.filter(
    (one) =>
      one.failure && !one.checkpoint.ranNoJob && defaultCheckpoint(stack.releases, one) === one,
  );
  const last = [kept, beforeJobs].flatMap((all) => all.slice(-checkpointsKept));
  const advised = last.map((one) => defaultCheckpoint(stack.releases, one));
  if (![firstAttempt, checkpointOfFailure(stack.releases), ...advised, ...last].includes(release))
    return 'newer ones replaced it';
  const full = isExpendable(stack, release) ? fullNodeOf(view, release.checkpoint) : undefined;
  return full && !isShielded(view, release, full.id) ? fullDiskText(full) : undefined;
}

/** A person's checkpoint is not deleted for disk space while a schedule takes or keeps one on that node. */
function isShielded(view: StoreView, release: Release, nodeId: string): boolean {
  const isTaken = ({ checkpoint, endedAtMs }: Release): boolean =>
    checkpoint !== undefined &&
    (endedAtMs === 0
      ? checkpoint.volumes.some((one) => one.nodeId === nodeId)
      : checkpoint.state === CheckpointState.checkpointKept && weighsOn(nodeId, checkpoint));
  const all = view.rows(Table.stacks).flatMap(({ releases }) => releases.history);
  return !release.isScheduled && all.some((one) => one.isScheduled && isTaken(one));
}

function fullDiskText(node: NodeRow): string {
  return `the disk of ${nodeName(node)} was nearly full`;
}

function isExpendable(stack: StackRow, { state, checkpoint }: Checkpointed): boolean {
  // A failed release may have filled the disk itself.
  if (state !== ReleaseState.releaseSucceeded || checkpoint.isDemanded || stopsStack(stack))
    return false;
  // So may the copies of a rollback, which the user will repeat.
  const latest = latestRelease(stack);
  return (
    latest?.data?.checkpointId !== checkpoint.id || latest.state === ReleaseState.releaseSucceeded
  );
}

/** The checkpoints that a node may delete for disk space, oldest first, each with the end of its record. */
export function expendableOn(view: StoreView, nodeId: string): ReadonlyMap<string, () => Draft> {
  const node = view.node(asId(nodeId));
  const all = [...view.rows(Table.stacks)]
    .flatMap((stack) =>
      keptCheckpoints(stack.releases).map((of) => ({ ...of.checkpoint, stack, of })),
    )
    .filter((checkpoint) => weighsOn(nodeId, checkpoint))
    .filter(({ stack, of }) => isExpendable(stack, of) && !isShielded(view, of, nodeId))
    .toSorted((left, right) => left.createdAtMs - right.createdAtMs);
  return new Map(
    node &&
      all.map(({ id, stack, of }) => [id, () => deletionDraft(stack, of, fullDiskText(node))]),
  );
}

/** Why the stack cannot return to a kept checkpoint; undefined if it can. */
export function whyIncomplete(
  view: StoreView,
  { id, volumes }: Pick<Checkpoint, 'id' | 'volumes'>,
): string | undefined {
  for (const { name, nodeId, lineage } of volumes) {
    const row = volumeRow(view, name);
    if (row?.home.lineage !== lineage) return `volume ${name} was removed or replaced`;
    if (row.home.nodeId !== nodeId) return `volume ${name} has moved to ${homeName(view, row)}`;
    const node = view.node(asId(nodeId));
    if (!node || copiesOn(node).some((one) => one.id === id && one.name === name && one.isLost))
      return `the copy of volume ${name} on ${homeName(view, row)} is gone`;
  }
  return undefined;
}
