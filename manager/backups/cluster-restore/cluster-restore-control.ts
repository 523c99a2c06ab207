import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { ClusterRestoreApi } from '../../../proto/ports/cluster-restore-api.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { RestoreStage, Table, type ClusterRestore } from '../../../proto/gen/objects.ts';
import type {
  ClusterRestoreProgress,
  ResumeRestoreRequest,
} from '../../../proto/http/cluster-restore.ts';
import { backupRepository } from '../rules/backups.ts';
import { awaitsLoad } from '../rules/dumps.ts';
import { unrestored } from '../rules/unrestored.ts';
import { contentsInUse, holdersOfContent } from '../cluster/rules/contents.ts';
import { restoreProgress, volumeVerdict } from './rules/restore-progress.ts';
import {
  clusterRestore,
  isRestoring,
  putRestore,
  readRestore,
} from '../../store/cluster-restore.ts';
import type { StoreView } from '../../store/view.ts';
import { submitChange } from '../../proposer/submit.ts';
import { freshView } from '../../controlapi/fresh-view.ts';
import { checkedLocation } from '../repository/repository-spec.ts';
import { nowMsOf, type ControlParts } from '../../controlapi/control-parts.ts';

/** Later than this after a complete restore, the same command more likely asks for another one. */
const attachMs = 3_600_000;

/** Shows and continues the restore that the cluster came from. */
export class ClusterRestoreControl implements ClusterRestoreApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async progress(context: RequestContext): Promise<ClusterRestoreProgress> {
    const view = await freshView(this.#parts, context);
    const restore = clusterRestore(view);
    if (restore === undefined)
      throw new ShoalError('notFound', 'this cluster was not restored from a backup location');
    return restoreProgress({ view, restore, nowMs: nowMsOf(this.#parts) });
  }

  async resume(
    context: RequestContext,
    request: ResumeRestoreRequest,
  ): Promise<ClusterRestoreProgress> {
    await submitChange(this.#parts, context, (view) => {
      const restore = requireSame(view, request);
      const failed = restore.volumes.filter((one) => volumeVerdict(view, one).State === 'failed');
      if (isComplete(view, restore) && nowMsOf(this.#parts) > restore.changedAtMs + attachMs)
        throw inSwarm('whose restore has ended');
      const next = {
        ...restore,
        nodes: request.Nodes ?? restore.nodes,
        stage:
          restore.stage === RestoreStage.stageNodes ? restore.stage : RestoreStage.stageContents,
        changedAtMs: nowMsOf(this.#parts),
        revision: view.revision,
        volumes: restore.volumes.map((one) =>
          failed.includes(one) ? { ...one, attempts: 0 } : one,
        ),
      };
      const reason = 'the restore of the cluster was continued';
      return {
        reason,
        reads: [readRestore(view)],
        claims: [],
        ops: [putRestore(next)],
        result: undefined,
      };
    });
    return await this.progress(context);
  }
}

/** What has failed since the restore brought it back does not count. */
function isComplete(view: StoreView, { gaps }: ClusterRestore): boolean {
  const lacksContent =
    gaps.length > 0 &&
    contentsInUse(view).some(
      (one) => one.services.length > 0 && holdersOfContent(view, one).length === 0,
    );
  const lacksVolume = view
    .rows(Table.volumes)
    .some((row) => unrestored(view, row) !== undefined || awaitsLoad(view, row));
  return !isRestoring(view) && !lacksContent && !lacksVolume;
}

function requireSame(view: StoreView, request: ResumeRestoreRequest): ClusterRestore {
  const restore = clusterRestore(view);
  if (
    restore === undefined ||
    backupRepository(view)?.spec.location !== checkedLocation(request.Location)
  )
    throw inSwarm('which was not restored from that location');
  if (restore.rehearsal !== (request.Rehearse === true))
    throw inSwarm(`which is ${restore.rehearsal ? 'a' : 'no'} rehearsal`);
  if (!restore.snapshot.startsWith(request.Snapshot ?? ''))
    throw inSwarm(`which was restored from snapshot ${restore.snapshot.slice(0, 8)}`);
  return restore;
}

function inSwarm(clause: string): ShoalError {
  return refused(
    `this node is already part of a swarm, ${clause}: restore on a blank machine, or bring back one volume with "shoal volume restore"`,
  );
}
