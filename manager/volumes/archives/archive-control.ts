import type { RequestContext } from '../../../common/ports/api-call.ts';
import type { VolumeArchiveApi } from '../../../proto/ports/volume-archive-api.ts';
import { newImportVolumeJob } from '../../../proto/gen/backups.ts';
import {
  newVolumeOperation,
  VolumeOperationKind,
  VolumeOperationState,
} from '../../../proto/gen/objects.ts';
import type {
  ExportQuery,
  ImportQuery,
  VolumeImport,
} from '../../../proto/http/volume-archives.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { putOperation, setHome } from '../rules/changes.ts';
import { tasksMounting, volumeRow } from '../rules/users.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import type { NodeRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { jobNodeOf, jobPartsOf, NodeJobs } from '../../backups/repository/node-jobs.ts';
import { volumeLabels } from '../../backups/volume-restore/restore-runner.ts';
import { versionGuard } from '../../backups/volume-restore/version-guard.ts';
import { submitChange, type Change } from '../../proposer/submit.ts';
import { earlierImport, exportNode, importNode, perNodeWarnings } from './archive-plan.ts';
import { stacksOfVolume } from '../../stacks/plan/rules/owners.ts';
import { checkMayFill } from '../../access/scope/volumes.ts';
import { restoredPair } from '../../backups/volume-restore/pair-restore.ts';
import { deadlines } from '../../deadlines.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import { onVolumes, readsOf, rulingOn } from '../../operations/ruling.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';
import { freshView } from '../../controlapi/fresh-view.ts';

const taskPollMs = 100;

/** The use cases of `shoal volume import` and `export` on one manager, which only relays the bytes. */
export class ArchiveControl implements VolumeArchiveApi {
  readonly #parts: ControlParts;

  constructor(parts: ControlParts) {
    this.#parts = parts;
  }

  async importVolume(
    context: RequestContext,
    query: ImportQuery,
    archive: AsyncIterable<Uint8Array>,
  ): Promise<VolumeImport> {
    const { name, stack, dryRun = false } = query;
    const { signal } = context;
    const view = await freshView(this.#parts, context);
    checkMayFill(view, context.scope, name, stack ?? '');
    const isAdmin = context.role === 'admin';
    const earlier = dryRun ? earlierImport(view, query) : undefined;
    const node = earlier?.node ?? importNode(view, query, isAdmin);
    const Warnings = perNodeWarnings(view, name, node);
    const result = { Node: nodeName(node), NodeID: node.id, Warnings };
    if (dryRun) return { ...result, OperationID: earlier?.id ?? '' };
    const job = newImportVolumeJob({
      name,
      operationId: this.#parts.newSetId(),
      labels: volumeLabels(view, name, stack),
      sizeBytes: query.size ?? 0,
      onlyEmpty: query.overwrite !== true,
      keepsPrivileges: isAdmin,
      guard: versionGuard(view, name),
      pairId: restoredPair(volumeRow(view, name), node.id)?.pairId ?? '',
    });
    const jobs = new NodeJobs(jobPartsOf(this.#parts), jobNodeOf(node));
    let isSpent = false;
    async function* upload(): AsyncGenerator<Uint8Array> {
      isSpent = true;
      yield* archive;
    }
    const { onlyDirectory } = await jobs.run(
      (client) => client.importVolume(job, upload(), signal),
      signal,
      { repeat: 'reconnect', isSpent: () => isSpent },
    );
    if (onlyDirectory !== '' && !query.source)
      Warnings.push(
        `all files are in the volume's subdirectory ${onlyDirectory}; if they belong at its top, pack them with "tar -C DIRECTORY -c ."`,
      );
    try {
      await submitChange(this.#parts, context, (now) => {
        // The upload takes long, and the node has created the volume by now, so only a new owner counts.
        if (stacksOfVolume(now, name).length > 0) checkMayFill(now, context.scope, name);
        return this.#begin(
          now,
          query,
          importNode(now, { ...query, node: node.id }, isAdmin),
          job.operationId,
        );
      });
    } catch (error) {
      // If this fails too, the node removes the files after a while.
      await jobs
        .run((client) => client.restore('discard', job, signal), signal)
        .catch(() => undefined);
      throw error;
    }
    return { ...result, OperationID: job.operationId };
  }

  async exportVolume(
    { signal }: RequestContext,
    query: ExportQuery,
    reading: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array>> {
    await this.#parts.proposer.barrier(signal);
    await this.#awaitStops(query, signal);
    const source = jobNodeOf(exportNode(this.#parts.proposer.view, query));
    const jobs = new NodeJobs(jobPartsOf(this.#parts), source);
    const value = { name: query.name, pauses: query.pause === true };
    return await jobs.run((node) => node.export({ kind: 'exportVolume', value }, reading), signal);
  }

  /** Scaling to 0 returns before the tasks have ended, and a database writes as it shuts down. */
  async #awaitStops(query: ExportQuery, signal: AbortSignal): Promise<void> {
    const { proposer, ca } = this.#parts;
    const { id } = exportNode(proposer.view, query);
    const isStopping = (): boolean =>
      tasksMounting(proposer.view, query.name, id).some((task) => !isLive(task));
    if (!isStopping()) return;
    const limit = { clock: ca.clock, durationMs: deadlines.exportStopMs, signal };
    await withStallLimit(limit, async (stalled) => {
      while (isStopping() && !stalled.aborted) await ca.clock.sleep(taskPollMs, signal);
    });
  }

  /** An import is a restore whose files are staged already, so it begins by stopping the tasks at the home, unless it has to wait. */
  #begin(view: StoreView, query: ImportQuery, node: NodeRow, id: string): Change<void> {
    const { name, source, overwrite = false } = query;
    const nowMs = clusterNowMs(view, this.#parts.wallMs());
    const row = volumeRow(view, name);
    const wanted = onVolumes(view, 'restore', [name]);
    const stopsNow =
      row === undefined || (row.home.nodeId === node.id && !rulingOn(view, wanted).awaited[0]);
    const operation = newVolumeOperation({
      id,
      kind: VolumeOperationKind.operationRestore,
      toNodeId: node.id,
      overwrite,
      importSource: source || 'archive',
      stack: query.stack ?? '',
      startedAtMs: nowMs,
      ...(stopsNow && { state: VolumeOperationState.operationStopping, stoppedAtMs: nowMs }),
    });
    return {
      reason: reasonWith('volume import', `${name} on ${nodeName(node)}`),
      reads: readsOf(view, wanted),
      claims: [],
      ops: [...(row ? [] : [setHome(view, name, node, nowMs)]), putOperation(name, operation)],
      result: undefined,
    };
  }
}
