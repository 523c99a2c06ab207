// How long a checkpoint is kept, and whether it can still be used.
import { asId } from '../../../common/pure/ids.ts';
import {
  CheckpointState,
  ReleaseState,
  type Checkpoint,
  type CheckpointCopy,
} from '../../../proto/gen/objects.ts';
import { stopsStack } from '../../specs/data-hold.ts';
import type { Draft } from '../../store/decider.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { homeName, nodeName } from '../../volumes/rules/copies.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { withCopies, keptCheckpoints, latestRelease, type Checkpointed } from '../stack.ts';
import { checkpointDraft } from './steps.ts';

export const checkpointKeptMs = 604_800_000;
const checkpointsKept = 2;

export function copiesOn(node: NodeRow | undefined): readonly CheckpointCopy[] {
  return node?.status.description?.volumes?.checkpoints ?? [];
}

/** The last one or, after failed deploys, the first: the later ones have copied the damage. */
export function defaultCheckpoint(all: readonly Checkpointed[]): Checkpointed | undefined {
  const last = all.at(-1);
  const since = all.slice(
    all.findLastIndex(({ state }) => state === ReleaseState.releaseSucceeded) + 1,
  );
  return since.find(({ checkpoint }) => checkpoint.release === last?.checkpoint.release) ?? last;
}

/** Deletes the record of one checkpoint, or returns the time of the next expiry. No release may be in progress. */
export function nextExpiry(
  view: StoreView,
  stack: StackRow,
  nowMs: number,
): Draft | number | undefined {
  // A repeated rollback is what starts the stack again.
  if (stopsStack(stack)) return undefined;
  const all = withCopies(stack.releases);
  const state = CheckpointState.checkpointDeleted;
  for (const release of all) {
    const reason = whyExpired(view, stack, release, nowMs);
    if (reason) return checkpointDraft(stack, release, { state, reason, volumes: [], omitted: [] });
  }
  return all[0] && all[0].checkpoint.createdAtMs + checkpointKeptMs;
}

function whyExpired(
  view: StoreView,
  stack: StackRow,
  release: Checkpointed,
  nowMs: number,
): string | undefined {
  const { id, sourceStack, createdAtMs, isDemanded } = release.checkpoint;
  if (sourceStack !== '') return 'its release has ended';
  if (nowMs >= createdAtMs + checkpointKeptMs) return 'it was a week old';
  const kept = keptCheckpoints(stack.releases);
  const succeeded = stack.releases.history.findLast(
    ({ state, number, checkpoint }) =>
      state === ReleaseState.releaseSucceeded && checkpoint && number < (kept.at(-1)?.number ?? 0),
  );
  // A fix that has succeeded may run on what the first failure has damaged.
  const firstAttempt = kept.find(({ number }) => number > (succeeded?.number ?? -1));
  if (![firstAttempt, defaultCheckpoint(kept), ...kept.slice(-checkpointsKept)].includes(release))
    return 'newer ones replaced it';
  // The rollback's own copies may have filled the disk, and the user will repeat it.
  const latest = latestRelease(stack);
  if (latest?.failure && latest.data?.checkpointId === id) return undefined;
  const full = view
    .nodes()
    .find((node) => copiesOn(node).some((one) => one.id === id && one.isDiskLow));
  return full && !isDemanded ? `the disk of ${nodeName(full)} was nearly full` : undefined;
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
