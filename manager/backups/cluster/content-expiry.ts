// Removes the file trees and images that no stored state refers to.
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { backupRepository, clusterTarget } from '../rules/backups.ts';
import type { Content } from './rules/contents.ts';
import { contentFileName, contentJobs, failureOf, type ContentParts } from './content-backup.ts';
import { runHousekeeping, type HousekeepingOutcome } from '../repository/housekeeping.ts';
import type { NodeJobs } from '../repository/node-jobs.ts';

const dayMs = 86_400_000;
/** Longer than a backup may take, so that no tree or image goes before its state is stored. */
const graceMs = 2 * dayMs;
/** Two hashes with the same start only keep a snapshot longer. */
const keyLength = 8;
/** The list is one argument of restic. */
const maxNeeds = 5000;

/** The value of `BackupSnapshot.needs`. */
export function needsOf(contents: readonly Content[]): string {
  if (contents.length > maxNeeds) return '';
  return contents.map((one) => contentFileName(one).slice(0, keyLength)).join('.') || 'nothing';
}

/**
 * Runs after the first backup of each day, and after one whose housekeeping was put off.
 * @param ofStates the jobs of the cluster's own repository
 */
export async function expireContents(
  parts: ContentParts,
  ofStates: NodeJobs,
  signal: AbortSignal,
): Promise<HousekeepingOutcome> {
  const { view } = parts.proposer;
  const nowMs = parts.clock.wallMs();
  const series = view.clusterId() ?? '';
  const { success, skippedHousekeeping } = backupRepository(view)?.backups ?? {};
  const isNewDay = Math.floor((success?.atMs ?? nowMs) / dayMs) < Math.floor(nowMs / dayMs);
  if (!isNewDay && skippedHousekeeping === undefined) return {};
  const list = (jobs: NodeJobs): Promise<readonly BackupSnapshot[]> =>
    jobs.run((client) => client.snapshots(signal), signal);
  let outcome: HousekeepingOutcome = {};
  const expire = async (): Promise<void> => {
    const states = await list(ofStates);
    for (const kind of ['tree', 'image'] as const) {
      const jobs = contentJobs(parts, kind);
      const own = (await list(jobs)).filter(
        (one) => one.series === series && one.timeMs < nowMs - graceMs,
      );
      const job = {
        target: clusterTarget,
        keep: undefined,
        series,
        expiredIds: unneeded(own, states),
      };
      outcome = { ...outcome, ...(await runHousekeeping(parts, jobs, job, signal)) };
    }
  };
  const failure = await failureOf(expire(), signal);
  if (failure === '') return outcome;
  return {
    warning: `the cluster's state is stored, but unused file trees and images were not removed: ${failure}`,
  };
}

/** The states of all clusters count. One that does not list its needs keeps everything that was stored until then. */
function unneeded(
  contents: readonly BackupSnapshot[],
  states: readonly BackupSnapshot[],
): readonly string[] {
  if (states.length === 0) return [];
  const needed = new Set(states.flatMap(({ needs }) => needs.split('.')));
  const unknown = states.filter(({ needs }) => needs === '');
  return contents
    .filter(({ fileName }) => !needed.has(fileName.slice(0, keyLength)))
    .filter(({ timeMs }) => unknown.every((state) => state.timeMs + graceMs < timeMs))
    .map(({ id }) => id);
}
