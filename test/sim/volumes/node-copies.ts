import type { HostVolume, StoredRecord, VolumeHost } from '../../../proto/ports/volume-host.ts';
import { CopyState } from '../../../proto/gen/objects.ts';
import type { StagedRestore } from '../../../worker/backups/port.ts';
import type { Clock } from '../../../common/ports/clock.ts';
import type { FakeEngine } from '../../lib/fakes/engine/fake-engine.ts';
import type { NodeSpace } from '../machines/node-space.ts';
import { MemoryVolumeHost } from '../../lib/fakes/memory-volume-host.ts';

/** The only file of a simulated volume. It lists the numbers of the writes. */
const file = 'writes';

/** A restore that has filled its directory beside a volume. */
export interface Staged extends StagedRestore {
  readonly writes: readonly number[];
  readonly undoneId?: string;
  isSwapped: boolean;
  /** The volume's former content, from the beginning of the swap until it is settled. */
  old: readonly number[] | undefined;
}

/** A machine's volumes. Containers sync each write, but what a move brings is durable only after a flush. */
export class NodeCopies extends MemoryVolumeHost {
  /** Called after Shoal has removed or overwritten writes of a copy. */
  erased: (name: string, lost: readonly number[]) => void = () => undefined;
  /** Called with the writes of each copy that is destroyed with its machine. */
  destroyed: (name: string, lost: readonly number[]) => void = () => undefined;
  /** Called after a restore has replaced a copy's content. */
  restored: (name: string, operationId: string, lost: readonly number[]) => void = () => undefined;
  /** Present in runs whose programs write the files of a known database. */
  contents: VolumeHost['contents'];
  readonly staged = new Map<string, Staged>();
  /** A copy loses its `writes` with its volume. */
  readonly checkpoints = new Map<
    string,
    { id: string; name: string; writes?: readonly number[] }
  >();
  /** The files that name the paused containers. */
  readonly pauseMarkers = new Set<string>();
  readonly space: NodeSpace;
  readonly #replaced = new Map<string, Map<string, readonly number[]>>();
  readonly #unflushed = new Map<string, ReadonlySet<number>>();
  readonly #leftByMove = new Set<string>();

  constructor(engine: FakeEngine, clock: Clock, space: NodeSpace) {
    super(engine, clock);
    this.space = space;
  }

  override storage(signal: AbortSignal): ReturnType<VolumeHost['storage']> {
    this.freeBytes = this.space.freeBytes;
    return super.storage(signal);
  }

  writesOf(name: string): readonly number[] {
    return JSON.parse(this.files(name)?.get(file) ?? '[]') as number[];
  }

  /** The contents that data rollbacks have replaced, by id. */
  replacedOf(name: string): Map<string, readonly number[]> {
    if (!this.#replaced.has(name)) this.#replaced.set(name, new Map());
    return this.#replaced.get(name);
  }

  override find(name: string, signal: AbortSignal): Promise<HostVolume | undefined> {
    const found = super.find(name, signal);
    const ids = [...this.replacedOf(name).keys()];
    if (ids.length === 0) return found;
    return found.then(
      (one) => one && { ...one, replaced: ids.map((id) => ({ id, directory: one.directory })) },
    );
  }

  /** True if a move has sealed or begun to fill the copy, and no container has written to it since. */
  isLeftByMove(name: string): boolean {
    return this.#leftByMove.has(name);
  }

  store(name: string, writes: readonly number[]): void {
    this.replace(name, new Map(writes.length === 0 ? [] : [[file, JSON.stringify(writes)]]));
  }

  append(name: string, write: number): void {
    this.#leftByMove.delete(name);
    this.store(name, [...this.writesOf(name), write]);
  }

  /** Replaces a copy's content for a move. */
  overwrite(name: string, writes: readonly number[]): void {
    this.space.require('a copy');
    const before = new Set(this.writesOf(name));
    const after = new Set(writes);
    this.store(name, writes);
    this.#unflushed.set(name, after.difference(before).union(this.#unflushedOf(name)));
    this.erased(name, [...before.difference(after)]);
  }

  losePower(): void {
    for (const name of this.names()) {
      const writes = this.writesOf(name);
      const kept = writes.filter((write) => !this.#unflushedOf(name).has(write));
      if (kept.length < writes.length) this.store(name, kept);
    }
    this.#unflushed.clear();
  }

  destroy(): void {
    for (const name of this.names()) {
      this.destroyed(name, this.writesOf(name));
      super.drop(name);
    }
    this.staged.clear();
    this.#replaced.clear();
    this.checkpoints.clear();
  }

  override drop(name: string): void {
    const lost = this.writesOf(name);
    super.drop(name);
    this.#unflushed.delete(name);
    this.staged.delete(name);
    this.#replaced.delete(name);
    for (const copy of this.checkpoints.values()) if (copy.name === name) delete copy.writes;
    this.erased(name, lost);
  }

  override async writeRecord(
    volume: HostVolume,
    record: StoredRecord,
    signal: AbortSignal,
  ): Promise<void> {
    this.space.require('the record of a volume');
    await super.writeRecord(volume, record, signal);
    if (record.state === CopyState.copyLive) this.#leftByMove.delete(volume.name);
    else this.#leftByMove.add(volume.name);
  }

  override async flush(volume: HostVolume, signal: AbortSignal): Promise<void> {
    await super.flush(volume, signal);
    this.#unflushed.delete(volume.name);
  }

  #unflushedOf(name: string): ReadonlySet<number> {
    return this.#unflushed.get(name) ?? new Set();
  }
}
