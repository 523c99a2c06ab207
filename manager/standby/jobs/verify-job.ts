import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import {
  newStandbyCheck,
  Table,
  type StandbyCheck,
  type VolumeHome,
  type VolumeStandby,
} from '../../../proto/gen/objects.ts';
import { nodeVolumesClient } from '../../../proto/rpc/volumes.ts';
import { LeaderWriter, type LeaderJobParts } from '../../leader/leader-writer.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { activeOperation, putHome, readVolume } from '../../volumes/rules/changes.ts';
import { isInSync, liveReports } from '../rules/pairs.ts';
import { withDifference } from '../rules/transitions.ts';
import { withComparison } from '../rules/trust.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { whilePairsExist } from './care-job.ts';
import { chunkBytes, findDifference, type Range } from './compare-copies.ts';
import type { NodeChannels } from '../../leader/node-step.ts';

const intervalMs = 7 * 24 * 3_600_000;
/** Each node reads at most one batch in `batchMs`, which is 32 MiB/s. */
const batchChunks = 8;
const batchMs = 250;
/** How often the progress is stored. A new leader continues from there. */
const progressMs = 60_000;
const readMs = 120_000;
const retryMs = 10_000;

type VerifyJobParts = LeaderJobParts & NodeChannels;

/** The leader's job that compares the two copies of each pair. Each node takes part in one comparison at a time. */
export async function verifyPairs(
  parts: VerifyJobParts,
  term: number,
  signal: AbortSignal,
): Promise<void> {
  const writer = new LeaderWriter(parts, term, 'standbys');
  const busy = new Set<string>();
  await using group = new TaskGroup(signal);
  await whilePairsExist(parts, group.signal, () => {
    const { view } = parts.proposer;
    const due = view
      .rows(Table.volumes)
      .filter((row) => isDue(row, writer.nowMs) && isComparable(view, row))
      .toSorted((left, right) => rankOf(left) - rankOf(right));
    for (const row of due) {
      const { nodeId, standby: pair } = row.home;
      if (pair === undefined || busy.has(nodeId) || busy.has(pair.nodeId)) continue;
      busy.add(nodeId).add(pair.nodeId);
      group.spawn('standby comparison', async (inner) => {
        await new Comparison({ ...parts, writer, signal: inner }, row, pair).advance();
        busy.delete(nodeId);
        busy.delete(pair.nodeId);
      });
    }
    return Promise.resolve();
  });
}

function isDue({ home }: VolumeRow, nowMs: number): boolean {
  const check = home.standby?.check;
  return !check?.isTrusted || check.isRunning || nowMs - check.startedAtMs >= intervalMs;
}

function isComparable(view: StoreView, row: VolumeRow): boolean {
  const isIdle = isInSync(view, row) && activeOperation(row) === undefined;
  const hasGrown = Object.values(liveReports(view, row)).every(
    (report) => (report?.sizeBytes ?? 0) >= (row.home.standby?.sizeBytes ?? 0),
  );
  return isIdle && hasGrown;
}

/** Pairs that cannot fail over come first, and those that cannot be read last. */
function rankOf({ home }: VolumeRow): number {
  const check = home.standby?.check;
  return check?.error ? 2 : Number(check?.isTrusted === true);
}

type ComparisonParts = VerifyJobParts & {
  readonly writer: LeaderWriter;
  readonly signal: AbortSignal;
};

/** One stretch of a pair's comparison, within one epoch. */
class Comparison {
  readonly #parts: ComparisonParts;
  readonly #row: VolumeRow;
  readonly #pair: VolumeStandby;

  constructor(parts: ComparisonParts, row: VolumeRow, pair: VolumeStandby) {
    this.#parts = parts;
    this.#row = row;
    this.#pair = pair;
  }

  async advance(): Promise<void> {
    const { clock, writer, signal } = this.#parts;
    const { check, sizeBytes } = this.#pair;
    if (check?.isRunning !== true)
      return await this.#store('standby comparison started', withComparison(check, writer.nowMs));
    const copies = { clock, read: (range: Range) => this.#read(range) };
    const endMs = clock.nowMs() + progressMs;
    let { comparedBytes } = check;
    try {
      while (comparedBytes < sizeBytes && clock.nowMs() < endMs) {
        const nextMs = clock.nowMs() + batchMs;
        const chunks = Math.min(batchChunks, Math.ceil((sizeBytes - comparedBytes) / chunkBytes));
        const range = { offsetBytes: comparedBytes, chunkBytes, chunks };
        const atBytes = await findDifference(copies, range, signal);
        if (atBytes !== undefined)
          return await this.#write('standby differs', (home) =>
            withDifference(home, atBytes, writer.nowMs),
          );
        comparedBytes += chunks * chunkBytes;
        await clock.sleep(Math.max(0, nextMs - clock.nowMs()), signal);
      }
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause)) throw cause;
      const error =
        cause.code === 'storageFailed' ? cause.message.slice(0, limits.taskTextLength) : '';
      if (comparedBytes > check.comparedBytes || (error !== '' && error !== check.error))
        await this.#store('standby comparison advanced', { ...check, comparedBytes, error });
      return await clock.sleep(retryMs, signal);
    }
    if (comparedBytes < sizeBytes)
      return await this.#store('standby comparison advanced', {
        ...check,
        comparedBytes,
        error: '',
      });
    const result = { isTrusted: true, startedAtMs: check.startedAtMs, verifiedAtMs: writer.nowMs };
    await this.#store('standby verified', newStandbyCheck(result));
  }

  async #read(range: Range): Promise<readonly [Uint8Array, Uint8Array]> {
    const { channelTo, proposer, signal } = this.#parts;
    const on = async (
      node: Pick<VolumeHome, 'nodeId' | 'nodeName'>,
      copyId: string,
    ): Promise<Uint8Array> => {
      const client = nodeVolumesClient(channelTo(node.nodeId));
      try {
        const request = { ...range, copyId };
        const { checksums } = await client.checksumCopy(request, { signal, deadlineMs: readMs });
        if (checksums.length === 4 * range.chunks) return checksums;
        throw new ShoalError('storageFailed', 'its checksums are incomplete');
      } catch (cause) {
        if (!isShoalError(cause, 'storageFailed') && !isShoalError(cause, 'timeout')) throw cause;
        throw new ShoalError('storageFailed', `node ${node.nodeName}: ${cause.message}`);
      }
    };
    const { homeCopyId, standbyCopyId } = this.#pair;
    const both = await Promise.all([on(this.#row.home, homeCopyId), on(this.#pair, standbyCopyId)]);
    const row = this.#current(proposer.view);
    if (row !== undefined && isComparable(proposer.view, row)) return both;
    throw new ShoalError('cancelled', 'the pair has changed');
  }

  /** A home writes alone only in a later epoch, so what was read in this one was read from a mirrored pair. */
  #current(view: StoreView): VolumeRow | undefined {
    const row = volumeRow(view, this.#row.id);
    const { epoch, standbyCopyId, check } = row?.home.standby ?? {};
    if (check?.startedAtMs !== this.#pair.check?.startedAtMs) return undefined;
    return epoch === this.#pair.epoch && standbyCopyId === this.#pair.standbyCopyId
      ? row
      : undefined;
  }

  #store(action: string, check: StandbyCheck): Promise<void> {
    return this.#write(action, (home) => ({
      ...home,
      standby: home.standby && { ...home.standby, check },
    }));
  }

  #write(action: string, change: (home: VolumeHome) => VolumeHome): Promise<void> {
    const { id } = this.#row;
    return this.#parts.writer.write((view) => {
      const row = this.#current(view);
      const reason = reasonWith(action, id);
      return row && { reason, reads: readVolume(view, id), ops: [putHome(id, change(row.home))] };
    }, this.#parts.signal);
  }
}
