import type { Log } from '../../../common/ports/log.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { clusterTarget, type Taken } from '../rules/backups.ts';
import { reportedStorage } from '../rules/own-storage.ts';
import { damagedContents } from '../rules/backup-damage.ts';
import { contentsInUse } from './rules/contents.ts';
import { stateMark } from './rules/stored-state.ts';
import { storeContents, type ContentParts } from './content-backup.ts';
import { expireContents, needsOf } from './content-expiry.ts';
import { runHousekeeping } from '../repository/housekeeping.ts';
import { NodeJobs, requireStorage } from '../repository/node-jobs.ts';
import { clusterRepository } from '../repository/repositories.ts';
import { repeatable } from '../../leader/node-step.ts';

/** The file in which a snapshot holds the cluster's backup. */
const fileName = 'swarm';
const keep = { last: 10, daily: 14, weekly: 8, monthly: 12 };

export interface ClusterBackupParts extends ContentParts {
  readonly log: Log;
  readonly takeBackup: (signal: AbortSignal) => Promise<Uint8Array>;
}

/**
 * Stores the file trees and pushed images in use, and then the cluster's state, so that an interrupted backup leaves no state
 * without them. The state holds the CA's key, so this manager's own node runs that job. A missing tree or image is a warning.
 */
export async function backUpCluster(
  parts: ClusterBackupParts,
  { isManual }: { readonly isManual: boolean },
  signal: AbortSignal,
): Promise<Taken> {
  const { view } = parts.proposer;
  const own = { nodeId: parts.nodeId, nodeName: parts.nodeId };
  const jobs = new NodeJobs(parts, own, clusterRepository(requireStorage(view)));
  const mark = stateMark(view);
  const state = await parts.takeBackup(signal);
  const contents = contentsInUse(view);
  const [first, ...others] = await storeContents(
    parts,
    { contents, again: damagedContents(view) },
    signal,
  );
  const content = async function* (): AsyncGenerator<Uint8Array> {
    yield state;
  };
  // A new cluster at the same location must not age out the snapshots of the lost one.
  const series = view.clusterId() ?? '';
  const stored = await jobs.run(
    (client) =>
      client.storeFile({ fileName, series, needs: needsOf(contents), isManual }, content(), signal),
    signal,
    repeatable,
  );
  const [snapshot] = stored.snapshots;
  if (snapshot === undefined) throw new ShoalError('internal', 'the node stored no snapshot');
  const tidied = await runHousekeeping(
    parts,
    jobs,
    { target: clusterTarget, keep, series },
    signal,
  );
  const taken = {
    snapshot: snapshot.id,
    sizeBytes: snapshot.sizeBytes,
    ...reportedStorage(view, stored, parts.nodeId),
    state: mark,
    ...tidied,
    ...(tidied.skippedHousekeeping ? {} : await expireContents(parts, jobs, signal)),
  };
  if (first === undefined) return taken;
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`;
  return { ...taken, warning: `the cluster's state is stored, but ${first}${more}` };
}
