import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { Conversion } from '../../../proto/gen/objects.ts';
import type { LeaderWriterParts } from '../../leader/leader-writer.ts';
import { isReporting } from '../../store/node-status.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRun, OperationRunner } from '../../volumes/operation.ts';
import { putHandOver } from '../placement/standby-care.ts';
import { pairsAmong, whyNoHandOver, whyStandbyNeeded } from '../placement/standby-swap.ts';
import { putHome, stopsTasks } from '../../volumes/rules/changes.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { activeStandby } from '../rules/pairs.ts';
import { standbyState } from '../rules/state.ts';
import { replaceStandby } from '../rules/transitions.ts';
import { tasksMounting, volumeRow } from '../../volumes/rules/users.ts';
import { deadlines } from '../../deadlines.ts';

const pollMs = 200;

/** Moves volumes with a standby by a swap of roles. `move` copies the others, also those that are tied to a pair. */
export function withSwaps(parts: LeaderWriterParts, move: OperationRunner): OperationRunner {
  return async (run, signal) => {
    const plain = run.volumes.filter((row) => activeStandby(row) === undefined);
    if (
      run.operation.conversion !== Conversion.conversionNone ||
      plain.length === run.volumes.length
    )
      return await move(run, signal);
    const swap = new Swap(parts, run, signal);
    await swap.placeStandby();
    await swap.untilInSync();
    if (plain.length > 0) await move({ ...run, volumes: plain }, signal);
    await swap.stopTasks();
    await swap.untilInSync();
    await swap.handOver();
  };
}

/** The steps of a swap. Each skips the pairs that are at the destination, which a promotion may bring about at any time. */
class Swap {
  readonly #parts: LeaderWriterParts;
  readonly #run: OperationRun;
  readonly #signal: AbortSignal;

  constructor(parts: LeaderWriterParts, run: OperationRun, signal: AbortSignal) {
    this.#parts = parts;
    this.#run = run;
    this.#signal = signal;
  }

  placeStandby(): Promise<void> {
    const { toNodeId } = this.#run.operation;
    return this.#run.write('standby moves', (row, nowMs) => {
      if (!this.#isOpen(row) || row.home.standby?.nodeId === toNodeId) return [];
      const node = this.#view.node(asId<'node'>(toNodeId));
      if (!isReporting(node))
        throw new ShoalError('unavailable', 'the destination does not respond');
      const why = whyStandbyNeeded(this.#view, [row]);
      if (why !== undefined) throw refused(why);
      const copy = { node, copyId: this.#parts.newSetId() };
      return [putHome(row.id, replaceStandby(row, copy, nowMs))];
    });
  }

  untilInSync(): Promise<void> {
    return this.#until((row) => whyNoHandOver(this.#view, row));
  }

  /** A node without its engine cannot report that a task has ended. It kills the volume's users itself. */
  async stopTasks(): Promise<void> {
    if (this.#open().length === 0) return;
    await this.#run.beginStop();
    const isInUse = (row: VolumeRow): boolean =>
      isReporting(homeNode(this.#view, row)) &&
      tasksMounting(this.#view, row.id, row.home.nodeId).length > 0;
    await this.#run.until(() => !this.#open().some(isInUse), this.#signal);
  }

  async handOver(): Promise<void> {
    await this.#run.write('standby swap', (row) =>
      this.#isOpen(row) ? putHandOver(row, true) : [],
    );
    await this.#until(
      (row) =>
        `the roles of volume ${row.id} were not swapped in time: ${standbyState(this.#view, row)?.reason}`,
    );
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  #isOpen(row: VolumeRow): boolean {
    return activeStandby(row) !== undefined && row.home.nodeId !== this.#run.operation.toNodeId;
  }

  #open(): readonly VolumeRow[] {
    return pairsAmong(this.#run.volumes)
      .flatMap(({ id }) => volumeRow(this.#view, id) ?? [])
      .filter((row) => this.#isOpen(row));
  }

  /** A resync may take any time while the tasks run. @throws ShoalError with the last reason */
  async #until(whyNot: (row: VolumeRow) => string | undefined): Promise<void> {
    const { clock } = this.#parts;
    for (let sinceMs = clock.nowMs(); ; await clock.sleep(pollMs, this.#signal)) {
      const open = this.#open();
      const why = open.map(whyNot).find(Boolean);
      if (why === undefined) return;
      const isStopped = open.some(stopsTasks);
      if (!isStopped && open.some((row) => standbyState(this.#view, row)?.state === 'resyncing'))
        sinceMs = clock.nowMs();
      if (clock.nowMs() - sinceMs >= (isStopped ? deadlines.swapStoppedMs : deadlines.swapStallMs))
        throw new ShoalError('unavailable', why);
    }
  }
}
