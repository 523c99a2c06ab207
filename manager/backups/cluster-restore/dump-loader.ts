import { errorOf } from '../../../common/run/failures.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import {
  RestoreStage,
  TaskState,
  VolumeOperationKind,
  VolumeOperationState,
  type DumpLoad,
  type RestoredVolume,
} from '../../../proto/gen/objects.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { isReporting } from '../../store/node-status.ts';
import { newerCopy, twinsOfLostHome } from '../../volumes/rules/adoption.ts';
import {
  failureCode,
  activeOperation,
  beginOperation,
  readVolume,
} from '../../volumes/rules/changes.ts';
import {
  awaitsLoad,
  dumpGap,
  loadAttemptsMax,
  loadFailures,
  loadSettings,
  pendingDumpOf,
  pendingDumps,
  type PendingDump,
} from '../rules/dumps.ts';
import { isHostPath } from '../../volumes/rules/policy.ts';
import { unrestored } from '../rules/unrestored.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import type { RestoreScope } from './rules/restore-progress.ts';
import { clusterRestore, isHeldByRestore } from '../../store/cluster-restore.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isUp } from '../../store/task-state.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { NodeJobs, type NodeJobParts } from '../repository/node-jobs.ts';
import type { LeaderWriter, Write } from '../../leader/leader-writer.ts';
import { changeRestore, destinationOf } from './restore-steps.ts';
import { storedError, type ReportedError } from '../rules/command-output.ts';
import { hasSurvivingImage } from '../../standby/rules/stray-hold.ts';
import { deadlines } from '../../deadlines.ts';

/** The wait between a server's start and the load, by the failures so far. */
const delaysMs = [2000, 10_000, 30_000];

/** Loads the dumps of a cluster's restore during one leader term. */
export class DumpLoader {
  readonly #parts: NodeJobParts;
  readonly #writer: LeaderWriter;
  /** The attempts that this leader has marked as running, and whether it has started their command. */
  readonly #attempts = new Map<string, boolean>();

  constructor(parts: NodeJobParts, writer: LeaderWriter) {
    this.#parts = parts;
    this.#writer = writer;
  }

  nextStep(scope: RestoreScope, newId: () => string): Write | undefined {
    if (scope.restore.stage === RestoreStage.stageNodes) return undefined;
    return pendingDumps(scope.view)
      .values()
      .map((dump) => this.#stepOf(scope, dump, newId))
      .find(Boolean);
  }

  /** Starts the command of each attempt that is stored as running. */
  startCommands(group: TaskGroup): void {
    for (const dump of pendingDumps(this.#parts.proposer.view)) {
      const { isRunning, operationId } = dump.load;
      if (!isRunning || this.#attempts.get(operationId) !== false) continue;
      this.#attempts.set(operationId, true);
      group.spawn('dump load', (signal) => this.#load(dump, signal));
    }
  }

  #stepOf(scope: RestoreScope, dump: PendingDump, newId: () => string): Write | undefined {
    const { view, restore, nowMs } = scope;
    const { operationId, isRunning, isOwnCopy } = dump.load;
    const rows = dump.entries.flatMap(({ name }) => volumeRow(view, name) ?? []);
    if (hasOtherData(scope, dump))
      return change(scope, dump, 'dump not needed', { load: undefined });
    if (rows.some(activeOperation)) return undefined;
    if (operationId === '')
      return dumpGap(view, dump) ? undefined : begin(scope, dump, rows, newId());
    const update = (action: string, fields: Partial<DumpLoad>): Write =>
      change(scope, dump, action, { load: { ...dump.load, ...fields } });
    if (isRunning)
      return this.#attempts.has(operationId)
        ? undefined
        : update('dump load interrupted', { operationId: '', isRunning: false });
    const failed = rows.find((row) => !isEmptied(row, dump));
    if (failed) {
      const { operation } = failed;
      const isCancelled = operation && failureCode(operation) === 'cancelled';
      return fail(
        scope,
        dump,
        { message: operation?.error || 'the volume was not emptied' },
        isCancelled,
      );
    }
    if (!isOwnCopy) return update('volume emptied for its dump', { isOwnCopy: true });
    if (taskOf(view, dump) !== undefined) {
      this.#attempts.set(operationId, false);
      return update('dump load', { isRunning: true });
    }
    if (
      isHeldByRestore(view, dump.service.id) ||
      nowMs < restore.changedAtMs + deadlines.dumpStartMs
    )
      return undefined;
    const error = `${dump.service.current.spec.name} did not start within ${deadlines.dumpStartMs / 60_000} minutes`;
    return update('dump load failed', {
      operationId: '',
      failures: loadAttemptsMax,
      error,
      output: '',
    });
  }

  async #load(dump: PendingDump, signal: AbortSignal): Promise<void> {
    const { load, command } = dump;
    const { name, snapshot } = dump.newest;
    const { view } = this.#parts.proposer;
    const task = taskOf(view, dump);
    let error: ReportedError | undefined = { message: 'the task has stopped' };
    if (task !== undefined) {
      const node = { nodeId: task.nodeId, nodeName: nodeNameOf(view, task.nodeId) };
      const job = { snapshot, command, taskId: task.id, delayMs: delaysMs[load.failures] ?? 0 };
      const jobs = NodeJobs.ofVolume(this.#parts, node, name);
      error = await errorOf(
        jobs.run((client) => client.loadDump(job, signal), signal, { repeat: 'never' }),
        signal,
      );
    }
    await this.#writer.write((now) => {
      const restore = clusterRestore(now);
      const stored = pendingDumpOf(now, name);
      if (restore === undefined || stored?.load.operationId !== load.operationId) return undefined;
      const scope = { view: now, restore, nowMs: this.#writer.nowMs };
      return error === undefined
        ? change(scope, stored, 'dump loaded', { load: undefined, isLoaded: true })
        : fail(scope, stored, error);
    }, signal);
    this.#attempts.delete(load.operationId);
  }
}

function taskOf(view: StoreView, { service, slot }: PendingDump): TaskRow | undefined {
  return view
    .tasksOfSlot(service.id, slot)
    .find((task) => isUp(task) && task.desiredState === TaskState.running);
}

function isEmptied({ operation }: VolumeRow, { load }: PendingDump): boolean {
  return (
    operation?.id === load.operationId && operation.state === VolumeOperationState.operationDone
  );
}

/** True if a volume of the dump has survived, or has the data that a user chose. No dump may go on top of that. */
function hasOtherData({ view }: RestoreScope, dump: PendingDump): boolean {
  const isReplaced = ({ name, operationId }: RestoredVolume): boolean => {
    const row = volumeRow(view, name);
    if (row === undefined || !awaitsLoad(view, row)) return true;
    if (!dump.load.isOwnCopy) return unrestored(view, row) === undefined && !isEmptied(row, dump);
    const { id, kind, state } = row.operation ?? {};
    return (
      id !== operationId &&
      kind === VolumeOperationKind.operationRestore &&
      state === VolumeOperationState.operationDone
    );
  };
  return dump.entries.some(isReplaced);
}

/** The volumes keep their series, so that the dump stays their newest backup. */
function begin(
  scope: RestoreScope,
  dump: PendingDump,
  rows: readonly VolumeRow[],
  id: string,
): Write | undefined {
  const { view, nowMs } = scope;
  if (
    rows.some((row) => newerCopy(view, row) !== undefined || twinsOfLostHome(view, row).length > 0)
  )
    return undefined;
  if (rows.some((row) => hasSurvivingImage(view, row))) return undefined;
  const node = rows[0] && destinationOf(view, rows[0]);
  if (!isReporting(node)) return undefined;
  const load = {
    ...dump.load,
    operationId: id,
    failures: loadFailures(dump),
    triedWith: loadSettings(dump.service),
  };
  const { reason, reads, ops } = change(scope, dump, 'volume restore', { load, operationId: id });
  const kind = VolumeOperationKind.operationRestore;
  const operation = {
    id,
    kind,
    snapshot: dump.newest.snapshot,
    toNodeId: node.id,
    startedAtMs: nowMs,
  };
  return {
    reason,
    reads: [...reads, ...rows.flatMap((row) => readVolume(view, row.id))],
    ops: [...ops, ...beginOperation(rows, operation)],
  };
}

/** Shoal never empties a host path, so another attempt on one would only hide the error. */
function fail(
  scope: RestoreScope,
  dump: PendingDump,
  error: ReportedError,
  isCancelled = false,
): Write {
  const isLasting = isCancelled || dump.entries.some(({ name }) => isHostPath(name));
  const failures = isLasting ? loadAttemptsMax : dump.load.failures + 1;
  return change(scope, dump, 'dump load failed', {
    load: {
      ...dump.load,
      operationId: '',
      isRunning: false,
      failures,
      ...storedError(error),
    },
  });
}

function change(
  scope: RestoreScope,
  dump: PendingDump,
  action: string,
  fields: Partial<RestoredVolume>,
): Write {
  const volumes = scope.restore.volumes.map((one) =>
    dump.entries.includes(one) ? { ...one, ...fields } : one,
  );
  return changeRestore(scope, reasonWith(action, dump.newest.name), { volumes });
}
