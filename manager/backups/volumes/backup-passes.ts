// The jobs that a backup runs on nodes.
import type { ByteStream } from '../../../common/ports/streams.ts';
import { refused } from '../../../common/pure/errors.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import {
  BackupPass,
  newLogBase,
  type LogBase,
  type BackupResult,
  type BackUpVolumeJob,
} from '../../../proto/gen/backups.ts';
import { VolumeOperationKind } from '../../../proto/gen/objects.ts';
import type { LeaderWriter } from '../../leader/leader-writer.ts';
import { nodeHasFeature } from '../../store/levels.ts';
import { seriesOf, type VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { activeOperation, begunOperation } from '../../volumes/rules/changes.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { arrivalOrResult, readResult } from '../repository/node-client.ts';
import { NodeJobs, type JobNode, type NodeJobParts } from '../repository/node-jobs.ts';
import { shipNow } from '../rewind/log-jobs.ts';
import { mayStop } from '../rules/automatic-stop.ts';
import { distrustsParent } from '../rules/backup-checks.ts';
import { backupMethod } from '../rules/backup-method.ts';
import type { Seat } from './set-meeting.ts';
import { backedUpRow } from '../rules/node-copies.ts';

export interface PassParts extends NodeJobParts {
  readonly writer: Pick<LeaderWriter, 'nowMs'>;
}

/** By the volume's name. After a result with a `stopReason`, nothing is stored. */
export type Results = ReadonlyMap<string, BackupResult>;

/** The passes of one backup of a group of volumes, which have one home. */
export class BackupPasses {
  readonly #parts: PassParts;
  readonly #group: readonly VolumeRow[];
  readonly #setId: string;
  readonly #bases = new Map<string, LogBase>();
  #moments = 0;

  constructor(parts: PassParts, group: readonly VolumeRow[], setId: string) {
    this.#parts = parts;
    this.#group = group;
    this.#setId = setId;
  }

  /** The set's id for the files of the next attempt. Files from two attempts must never be restored together. */
  nextMoment(): string {
    this.#moments += 1;
    return this.#moments === 1 ? this.#setId : `${this.#setId}.${this.#moments}`;
  }

  /** Makes the next snapshot of each database that ships its log a base for that log. */
  async noteLogs(signal: AbortSignal): Promise<void> {
    for (const { id } of this.#group) {
      const shipped = await shipNow(this.#parts, id, signal);
      if (shipped !== undefined) this.#bases.set(id, newLogBase(shipped));
    }
  }

  run(
    volume: VolumeRow,
    fields: Partial<BackUpVolumeJob>,
    signal: AbortSignal,
    node: JobNode = volume.home,
  ): Promise<BackupResult> {
    const jobs = NodeJobs.ofVolume(this.#parts, node, volume.id);
    return jobs.run((client, inner) => client.backUp(this.#job(volume, fields), inner), signal, {
      repeat: node === volume.home ? 'bounded' : 'never',
      // A container that starts during the pause spoils the copy.
      conflictRetries: fields.pass === BackupPass.passPause ? 1 : 0,
      ...(fields.pass === BackupPass.passStopped && { isBlocking: () => true }),
    });
  }

  /** Stores the files of `volumes` as they were at one instant. */
  async pause(volumes: readonly VolumeRow[], seat: Seat, signal: AbortSignal): Promise<Results> {
    const [first] = volumes;
    if (first === undefined) return new Map();
    const { levelMax = 0 } = homeNode(this.#view, first)?.status.description ?? {};
    if ((volumes.length > 1 || seat.hasCompany()) && nodeHasFeature(levelMax, 'backupSets'))
      return await NodeJobs.ofVolume(this.#parts, first.home, first.id).run(
        (_, inner) => this.#pauseTogether(volumes, seat, inner),
        signal,
        { repeat: 'bounded', conflictRetries: 2 },
      );
    const results = new Map<string, BackupResult>();
    for (const volume of volumes)
      results.set(volume.id, await this.run(volume, { pass: BackupPass.passPause }, signal));
    return results;
  }

  async #pauseTogether(
    volumes: readonly VolumeRow[],
    seat: Seat,
    outer: AbortSignal,
  ): Promise<Results> {
    // Its end closes all streams, and so ends their jobs.
    await using group = new TaskGroup(outer);
    const fields = { pass: BackupPass.passPause, set: this.nextMoment() };
    const begin = async (volume: VolumeRow): Promise<[string, ByteStream, BackupResult?]> => {
      const { client } = NodeJobs.ofVolume(this.#parts, volume.home, volume.id);
      const stream = await client.beginBackUp(this.#job(volume, fields), group.signal);
      const early = await arrivalOrResult(stream);
      return early ? [volume.id, stream, early] : [volume.id, stream];
    };
    const begun = await Promise.all(volumes.map(begin));
    const early = new Map(begun.flatMap(([name, , result]) => (result ? [[name, result]] : [])));
    if (early.size > 0) return early;
    const streams = begun.map(([, stream]) => stream);
    await seat.pause(volumes[0]?.home.nodeId ?? '', streams, group.signal);
    const results = begun.map(async ([name, stream]) => [name, await readResult(stream)] as const);
    // One volume's failure does not cost the others their snapshots.
    await Promise.allSettled(results);
    return new Map(await Promise.all(results));
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  #job(volume: VolumeRow, fields: Partial<BackUpVolumeJob>): Partial<BackUpVolumeJob> {
    if (wasInterrupted(this.#view, volume)) throw refused('other work on the volume took over');
    const { lineage, generation, hadData } = volume.home;
    return {
      name: volume.id,
      lineage,
      generation,
      hadData,
      series: seriesOf(volume),
      isManual: this.#group.every((one) => isManual(one, this.#parts.writer.nowMs)),
      withoutParent: distrustsParent(volume.backups),
      mayStop: this.#group.every((one) => mayStop(this.#view, one)),
      set: this.#setId,
      base: this.#bases.get(volume.id),
      partners: this.#group.flatMap(({ id }) => (id === volume.id ? [] : id)),
      ...fields,
    };
  }
}

export function isManual({ backups }: VolumeRow, nowMs: number): boolean {
  const dueAtMs = backups?.dueAtMs ?? 0;
  return dueAtMs === 0 || dueAtMs > nowMs;
}

/** True when a move or a restore has taken the volume from a backup, which then starts again without counting as failed. */
export function wasInterrupted(view: StoreView, before: VolumeRow): boolean {
  const now = backedUpRow(view, before.id);
  const active = activeOperation(now);
  const isOther = active !== undefined && active.kind !== VolumeOperationKind.operationBackup;
  if (isOther && (begunOperation(now) || backupMethod(view, before.id).mode === 'stop'))
    return true;
  return now?.home.generation !== before.home.generation;
}
