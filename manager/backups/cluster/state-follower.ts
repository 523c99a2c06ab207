import { Table } from '../../../proto/gen/objects.ts';
import { clusterTarget, storedBackups } from '../rules/backups.ts';
import { wakeOn } from '../../leader/jobs.ts';
import { followsChanges, isStateBehind } from './rules/stored-state.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { LeaderWriter, type LeaderJobParts, type Write } from '../../leader/leader-writer.ts';

/** Changes within this time share a backup. */
const debounceMs = 2000;
/** The shortest time between the end of a backup and one that a change causes. */
const gapMs = 15_000;
/** When a backup that lacks a file tree or an image is repeated. */
const incompleteRetryMs = 3_600_000;

const watched: readonly Table[] = [
  Table.apiTokens,
  Table.authorities,
  Table.backupRepositories,
  Table.clusters,
  Table.stacks,
  Table.volumes,
];

/** Brings the cluster's next backup forward while its stored state is behind, until `signal` aborts. The scheduler runs and retries it. */
export async function followState(
  parts: LeaderJobParts,
  term: number,
  signal: AbortSignal,
): Promise<void> {
  const writer = new LeaderWriter(parts, term, 'backups');
  using changed = wakeOn(parts.subscribe, watched);
  for (; !signal.aborted; await changed.wait(signal)) {
    if (!followsChanges(parts.proposer.view)) continue;
    await parts.clock.sleep(debounceMs, signal);
    await writer.write((view) => earlierBackup(view, writer.nowMs), signal);
  }
}

function earlierBackup(view: StoreView, nowMs: number): Write | undefined {
  const stored = storedBackups(view, clusterTarget);
  if (stored === undefined || !followsChanges(view)) return undefined;
  const { state } = stored;
  const isBehind = isStateBehind(view);
  if (!isBehind && state.error === '') return undefined;
  const waitMs = isBehind ? gapMs : incompleteRetryMs;
  const dueAtMs = Math.max(nowMs, state.success ? state.success.atMs + waitMs : 0);
  if (state.dueAtMs <= dueAtMs) return undefined;
  const reason = reasonWith('backup schedule', 'the cluster');
  return { reason, reads: [stored.read], ops: [stored.put({ ...state, dueAtMs })] };
}
