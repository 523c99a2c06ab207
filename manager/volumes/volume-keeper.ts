import type { Log } from '../../common/ports/log.ts';
import { restoreLossOps } from './rules/losses.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { isAnonymousName } from '../../common/pure/volumes/image-volumes.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import type { Op } from '../../proto/gen/changeset.ts';
import {
  Table,
  VolumeOperationKind,
  VolumeOperationState,
  type VolumeOperation,
} from '../../proto/gen/objects.ts';
import { newMarkVolumeRequest } from '../../proto/gen/volumes.ts';
import { nodeVolumesClient } from '../../proto/rpc/volumes.ts';
import {
  activeOperation,
  failOperation,
  failureOf,
  putOperation,
  readVolume,
  setHome,
  leftOutOfMove,
  stopsTasks,
  withHomeFields,
  begunOperation,
  operationVerb,
  volumesOfOperation,
} from './rules/changes.ts';
import { copyOn, homeName, homeNode } from './rules/copies.ts';
import { isHostPath } from './rules/policy.ts';
import { tasksMounting } from './rules/users.ts';
import { runJobs, watchTables } from '../leader/jobs.ts';
import { reasonWith } from '../reports/timeline/reasons.ts';
import type { VolumeRow } from '../store/tables/volumes.ts';
import { LeaderWriter, type LeaderJobParts } from '../leader/leader-writer.ts';
import type { OperationRun, OperationRunners } from './operation.ts';
import { hasVanished } from './rules/vanished.ts';
import { isLeaving } from '../standby/rules/conversions.ts';
import { activeStandby } from '../standby/rules/pairs.ts';
import { setPlainHome } from '../standby/rules/lost.ts';
import { runStep, type NodeChannels } from '../leader/node-step.ts';
import { missedFields, runsUndoneBy } from '../stacks/data/rules/missed-jobs.ts';
import { nodeIs, isReporting } from '../store/node-status.ts';
import { givesUpAtMs, turnChange } from './placement/turn.ts';

/** Volume moves, restores and backups with stopped tasks that the leader runs at once. */
const maxVolumeOperations = 4;

/** How often copies whose marking failed are tried again. */
const markRetryMs = 10_000;
/** Bounds what the waiting operations cost on a busy store. */
const turnPauseMs = 50;

export interface VolumeKeeperParts extends LeaderJobParts, NodeChannels {
  readonly runners: OperationRunners;
  readonly log: Log;
}

/** Runs the stored volume operations during one leader term, and has each home record its generation. */
export class VolumeKeeper {
  readonly #parts: VolumeKeeperParts;
  readonly #writer: LeaderWriter;
  readonly #volumesChanged = new Wakeup();
  readonly #copiesChanged = new Wakeup();
  readonly #storeChanged = new Wakeup();

  /** Cancels each running operation, by its id. */
  readonly #running = new Map<string, AbortController>();

  constructor(parts: VolumeKeeperParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'volumes');
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { subscribe } = this.#parts;
    const { volumes, nodes } = Table;
    using _volumes = watchTables(subscribe, [volumes], () => this.#volumesChanged.notify());
    using _copies = watchTables(subscribe, [volumes, nodes], () => this.#copiesChanged.notify());
    using _store = watchTables(subscribe, 'all', () => this.#storeChanged.notify());

    await runJobs(signal, {
      marks: (inner) => this.#markHomes(inner),
      waits: (inner) => this.#endWaits(inner),
      operations: async (inner, group) => {
        for (; !inner.aborted; await this.#volumesChanged.wait(inner)) this.#reconcile(group);
      },
    });
  }

  /** Lets the waiting operations go on, or give up. */
  async #endWaits(signal: AbortSignal): Promise<void> {
    const { proposer, clock } = this.#parts;
    const waiting = (): readonly VolumeRow[] =>
      proposer.view.rows(Table.volumes).filter((row) => activeOperation(row)?.waitingSinceMs);
    while (!signal.aborted) {
      for (const id of new Set(waiting().map(({ operation }) => operation?.id ?? ''))) {
        await this.#takeTurn(id, false, signal);
        await clock.sleep(turnPauseMs, signal);
      }
      const durationMs = Math.max(1, Math.min(...waiting().map(givesUpAtMs)) - this.#writer.nowMs);
      await (durationMs === Infinity
        ? this.#storeChanged.wait(signal)
        : this.#storeChanged.waitUpTo({ clock, durationMs, signal }));
    }
  }

  /** Asks the table of operations. Returns false if the operation now waits or has ended. */
  async #takeTurn(id: string, stops: boolean, signal: AbortSignal): Promise<boolean> {
    await this.#writer.write(
      (view) => turnChange(view, id, { stops, nowMs: this.#writer.nowMs }),
      signal,
    );
    return this.#volumesOf(id).some((row) => (stops ? stopsTasks(row) : begunOperation(row)));
  }

  /** Starts the operations that do not run yet, and cancels those that wait or have ended in the store. One that has waited starts from its beginning. */
  #reconcile(group: TaskGroup): void {
    const rows = this.#parts.proposer.view.rows(Table.volumes);
    const active = new Set(rows.flatMap((row) => begunOperation(row)?.id ?? []));
    for (const [id, cancel] of this.#running) if (!active.has(id)) cancel.abort();
    // An earlier leader has stopped the tasks for these, so they must not wait for others.
    const urgent = new Set(rows.filter(stopsTasks).map((row) => row.operation?.id));
    for (const id of active) {
      const isFull = this.#running.size >= maxVolumeOperations;
      if (this.#running.has(id) || (isFull && !urgent.has(id))) continue;
      const cancel = new AbortController();
      this.#running.set(id, cancel);
      group.spawn('volume operation', async (signal) => {
        await using own = new TaskGroup(signal);
        cancel.signal.addEventListener('abort', () => {
          own.abort();
        });
        try {
          if (await this.#takeTurn(id, false, own.signal)) await this.#operate(id, own.signal);
        } catch (error) {
          if (!own.signal.aborted) throw error;
        }
        this.#running.delete(id);
        this.#volumesChanged.notify();
      });
    }
  }

  async #operate(id: string, signal: AbortSignal): Promise<void> {
    const volumes = this.#volumesOf(id);
    const operation = volumes[0]?.operation;
    if (operation === undefined) return;
    const verb = operationVerb(operation);
    try {
      const runner = this.#parts.runners.get(operation.kind);
      if (runner === undefined) throw new ShoalError('notImplemented', `no manager runs a ${verb}`);
      const run: OperationRun = {
        operation,
        volumes,
        beginStop: () => this.#beginStop(id, signal),
        stopTasks: () => this.#stopTasks(id, signal),
        write: (reason, change) => this.#write({ id, reason }, change, signal),
        until: (isMet, inner) => this.#until(id, isMet, inner),
      };
      await runner(run, signal);
      const finish = (row: VolumeRow, nowMs: number): readonly Op[] =>
        this.#finish(row, row.operation ?? operation, nowMs);
      await this.#write({ id, reason: `volume ${verb} done` }, finish, signal);
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      this.#parts.log.at('warn', 'a volume operation failed', { operation: verb, error });
      const fail = (row: VolumeRow, nowMs: number): readonly Op[] =>
        failOperation(row, failureOf(operation, error), nowMs);
      await this.#write({ id, reason: `volume ${verb} failed` }, fail, signal);
    }
  }

  #finish(row: VolumeRow, operation: VolumeOperation, nowMs: number): readonly Op[] {
    const { kind, toNodeId } = operation;
    const { view } = this.#parts.proposer;
    const state = VolumeOperationState.operationDone;
    const done = row.operation
      ? [putOperation(row.id, { ...row.operation, state, endedAtMs: nowMs })]
      : [];
    // The nodes of a pair have swapped their roles themselves.
    const isSwap = kind === VolumeOperationKind.operationMove && activeStandby(row) !== undefined;
    if (toNodeId === '' || isSwap) return done;
    const node = view.node(asId<'node'>(toNodeId));
    if (node === undefined) throw new ShoalError('notFound', 'the destination was removed');
    if (kind !== VolumeOperationKind.operationRestore)
      return [...done, setHome(view, row.id, node, nowMs)];
    const home = (row.home.nodeId === toNodeId ? setHome : setPlainHome)(view, row.id, node, nowMs);
    const missed = missedFields(view, row.id, runsUndoneBy(view, row.id, operation), nowMs);
    return [...done, withHomeFields(home, missed), ...restoreLossOps(view, row, operation, nowMs)];
  }

  async #beginStop(id: string, signal: AbortSignal): Promise<void> {
    const [gained] = this.#volumesOf(id).flatMap(
      (row) => leftOutOfMove(this.#parts.proposer.view, row) ?? [],
    );
    if (gained !== undefined)
      throw new ShoalError('conflict', `its services now also use ${gained.id}: repeat the move`);
    if (await this.#takeTurn(id, true, signal)) return;
    // The runner must let go of the nodes while it waits, as it does when the leader changes.
    this.#running.get(id)?.abort();
    signal.throwIfAborted();
  }

  async #stopTasks(id: string, signal: AbortSignal): Promise<void> {
    await this.#beginStop(id, signal);
    const haveEnded = (volumes: readonly VolumeRow[]): boolean => {
      const { view } = this.#parts.proposer;
      const busy = volumes.find((row) => tasksMounting(view, row.id, row.home.nodeId).length > 0);
      if (busy === undefined) return true;
      if (nodeIs(homeNode(view, busy), 'down'))
        throw new ShoalError('unavailable', `node ${homeName(view, busy)} is down`);
      return false;
    };
    // A restore to another node needs no former home on which no task is left.
    const nodes = this.#volumesOf(id).flatMap((row) => (haveEnded([row]) ? [] : row.home));
    const step = { nodes, repeat: 'never', isBlocking: () => true, signal } as const;
    await runStep(this.#parts, step, (inner) => this.#until(id, haveEnded, inner));
  }

  async #until(
    id: string,
    isMet: (volumes: readonly VolumeRow[]) => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    for (; ; await this.#storeChanged.next(signal)) {
      const volumes = this.#volumesOf(id);
      if (volumes.length === 0) throw new ShoalError('cancelled', 'the operation was cancelled');
      if (isMet(volumes)) return;
    }
  }

  /** Applies `change` to each volume of an operation in one change set. It retries until no volume needs a change. */
  async #write(
    { id, reason }: { readonly id: string; readonly reason: string },
    change: (row: VolumeRow, nowMs: number) => readonly Op[],
    signal: AbortSignal,
  ): Promise<void> {
    await this.#writer.write((view) => {
      const volumes = this.#volumesOf(id);
      const { nowMs } = this.#writer;
      const ops = volumes.flatMap((row) => change(row, nowMs));
      if (ops.length === 0) return undefined;
      const names = volumes.map((row) => row.id);
      const reads = names.flatMap((name) => readVolume(view, name));
      return { reason: reasonWith(reason, names.join(', ')), reads, ops };
    }, signal);
  }

  #volumesOf(operationId: string): readonly VolumeRow[] {
    return volumesOfOperation(this.#parts.proposer.view, operationId);
  }

  /** A node marks a copy itself before it starts a task on it. This covers homes on which no task starts, such as an adopted one. */
  async #markHomes(signal: AbortSignal): Promise<void> {
    const { proposer, clock } = this.#parts;
    while (!signal.aborted) {
      const due = proposer.view.rows(Table.volumes).filter((row) => this.#needsMark(row));
      await Promise.all(due.map((row) => this.#mark(row, signal)));
      if (due.length === 0) await this.#copiesChanged.wait(signal);
      else
        await withDeadline({ clock, durationMs: markRetryMs, signal }, (inner) =>
          this.#copiesChanged.wait(inner),
        );
    }
  }

  #needsMark(volume: VolumeRow): boolean {
    const { id, home } = volume;
    const node = homeNode(this.#parts.proposer.view, volume);
    if (!isReporting(node) || node.status.description?.volumes === undefined) return false;
    if (isLeaving(volume)) return false;
    // A host path that has lost only its record is not in the inventory, so its node decides.
    if (!isHostPath(id) && hasVanished(this.#parts.proposer.view, volume)) return false;
    const copy = copyOn(node, id);
    if (copy === undefined && isAnonymousName(id))
      return home.generation === 1 && !home.established;
    if (copy === undefined) return isHostPath(id);
    return copy.record?.lineage !== home.lineage || copy.record.generation < home.generation;
  }

  async #mark(row: VolumeRow, signal: AbortSignal): Promise<void> {
    const { id: name, home } = row;
    const pairId = activeStandby(row)?.pairId ?? '';
    const { lineage, generation, hadData } = home;
    try {
      await nodeVolumesClient(this.#parts.channelTo(home.nodeId)).markVolume(
        newMarkVolumeRequest({ name, lineage, generation, hadData, pairId }),
        { signal, deadlineMs: markRetryMs },
      );
    } catch (error) {
      if (!isShoalError(error)) throw error;
      this.#parts.log.at('debug', 'cannot mark the home of a volume; retrying', { name, error });
    }
  }
}
