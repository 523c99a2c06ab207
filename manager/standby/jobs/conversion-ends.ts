import { isShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { lacksData } from '../../../common/pure/volumes/vanished-data.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { StandbyPhase, Table } from '../../../proto/gen/objects.ts';
import { nodeVolumesClient } from '../../../proto/rpc/volumes.ts';
import { wakeOn } from '../../leader/jobs.ts';
import { LeaderWriter } from '../../leader/leader-writer.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { isReporting } from '../../store/node-status.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { activeOperation, putHome, putOperation, readVolume } from '../../volumes/rules/changes.ts';
import { copyOn, homeName, homeNode } from '../../volumes/rules/copies.ts';
import { inPhase, isLeaving, stagingIds, withoutPair } from '../rules/conversions.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import type { VolumeKeeperParts } from '../../volumes/volume-keeper.ts';
import { deadlines } from '../../deadlines.ts';

const reportMs = 10_000;
const retryMs = 2000;

type Parts = Omit<VolumeKeeperParts, 'runners'>;
type Step = readonly [key: string, work: (signal: AbortSignal) => Promise<void>];

/** Completes the conversions that cannot be undone, and clears away those that have failed, whatever has ended their operations. */
export class ConversionEnds {
  readonly #parts: Parts;
  readonly #writer: LeaderWriter;

  constructor(parts: Parts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'volumes');
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { proposer, subscribe, clock, log } = this.#parts;
    const running = new Set<string>();
    using changed = wakeOn(subscribe, [Table.volumes, Table.nodes]);
    await using group = new TaskGroup(signal);
    for (; !group.signal.aborted; await changed.wait(group.signal)) {
      for (const [key, work] of proposer.view
        .rows(Table.volumes)
        .flatMap((row) => this.#steps(row))) {
        if (running.has(key)) continue;
        running.add(key);
        group.spawn('end of a conversion', async (inner) => {
          await work(inner).catch((error: unknown) => {
            if (inner.aborted || !isShoalError(error)) throw error;
            log.at('debug', 'cannot remove the copy of a failed conversion; retrying', { error });
          });
          await clock.sleep(retryMs, inner);
          running.delete(key);
          changed.notify();
        });
      }
    }
  }

  #steps(row: VolumeRow): readonly Step[] {
    const { id: name, home } = row;
    const key = `${home.standby?.pairId ?? ''} ${name}`;
    if (isLeaving(row)) return [[key, (signal) => this.#leave(row, signal)]];
    const isIdle = activeOperation(row) === undefined;
    if (isIdle && home.standby?.phase === StandbyPhase.standbyFilling)
      return [[key, (signal) => this.#write(row, 'volume conversion undone', undo, signal)]];
    const ids = [...home.discardedCopyIds, ...(isIdle ? stagingIds(home) : [])];
    if (ids.length === 0) return [];
    const { proposer, channelTo } = this.#parts;
    return proposer.view
      .nodes()
      .filter(isReporting)
      .flatMap((node) =>
        (node.status.description?.standby?.kept ?? [])
          .filter((copy) => copy.name === name && ids.includes(copy.copyId))
          .map(({ copyId }): Step => [
            `${node.id}/${copyId}`,
            async (signal) => {
              const client = nodeVolumesClient(channelTo(node.id));
              await client.removeKept(
                { name, copyId, onlyStale: true },
                { signal, deadlineMs: deadlines.conversionCallMs },
              );
            },
          ]),
      );
  }

  async #leave(row: VolumeRow, signal: AbortSignal): Promise<void> {
    const { proposer, channelTo } = this.#parts;
    const { nodeId, lineage, generation } = row.home;
    const request = {
      name: row.id,
      copyId: stagingIds(row.home).at(-1) ?? '',
      lineage,
      generation,
    };
    try {
      await nodeVolumesClient(channelTo(nodeId)).leavePair(request, {
        signal,
        deadlineMs: deadlines.conversionCallMs,
      });
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause)) throw cause;
      if (cause.code === 'corrupt')
        return await this.#write(row, 'volume conversion undone', undo, signal);
      const error = `node ${homeName(proposer.view, row)}: ${cause.message}`.slice(
        0,
        limits.taskTextLength,
      );
      const note = (now: VolumeRow): Op | undefined => {
        const operation = activeOperation(now);
        return operation && operation.error !== error
          ? putOperation(now.id, { ...operation, error })
          : undefined;
      };
      return await this.#write(row, 'volume conversion waits', note, signal);
    }
    if (!(await this.#reportsPlain(row, signal))) return;
    const drop = ({ id, home }: VolumeRow): Op => putHome(id, withoutPair(home, 'stale'));
    await this.#write(row, 'volume left its pair', drop, signal);
  }

  /** Waits briefly for the home's inventory. Without the plain volume in it, the data would count as vanished. */
  async #reportsPlain(row: VolumeRow, signal: AbortSignal): Promise<boolean> {
    const { proposer, clock } = this.#parts;
    for (
      const endMs = clock.nowMs() + reportMs;
      clock.nowMs() < endMs;
      await clock.sleep(100, signal)
    ) {
      const node = homeNode(proposer.view, row);
      if (node?.status.description?.volumes?.truncated !== false) return true;
      // An inventory from the middle of the swap lists an empty volume without a record.
      const copy = copyOn(node, row.id);
      if (copy?.isPair === false && !lacksData(row.home, copy)) return true;
    }
    return false;
  }

  /** Changes the row while it has the pair and the phase of `before`. */
  async #write(
    { id, home: { standby: before } }: VolumeRow,
    action: string,
    change: (row: VolumeRow) => Op | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    await this.#writer.write((view) => {
      const row = volumeRow(view, id);
      const pair = row?.home.standby;
      if (pair?.pairId !== before?.pairId || pair?.phase !== before?.phase) return undefined;
      const op = row && change(row);
      return op && { reason: reasonWith(action, id), reads: readVolume(view, id), ops: [op] };
    }, signal);
  }
}

/** A doubted row may be older than the conversion's end, so that either copy may hold the newest data. */
function undo(row: VolumeRow): Op {
  const { id, home } = row;
  if (home.standby?.isDoubted === true) return putHome(id, withoutPair(home, 'diverged'));
  if (isLeaving(row)) return putHome(id, inPhase(home, StandbyPhase.standbyActive));
  return putHome(id, withoutPair(home, 'discarded'));
}
