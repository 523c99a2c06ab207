import type { Clock } from '../../common/ports/clock.ts';
import type { Log } from '../../common/ports/log.ts';
import { orUndefined } from '../../common/run/failures.ts';
import type { HostVolume, VolumeContents, VolumeHost } from '../../proto/ports/volume-host.ts';
import { equalBytes } from '../../common/pure/text/bytes.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import {
  CopyState,
  encodeCopyRecord,
  encodeVolumeCopy,
  encodeVolumeInventory,
  newCopyRecord,
  newVolumeCopy,
  newVolumeInventory,
  type CheckpointCopy,
  type VolumeCopy,
  type VolumeInventory,
} from '../../proto/gen/objects.ts';
import { foreignUsers, mounts, writesTo } from './users.ts';

/** Encoded size of the list of volumes in a node's description. */
export const maxVolumeInventoryBytes = 32_000;

/**
 * The poll's interval doubles from `firstMs` after each event. No event tells that a container has
 * written its first file, and that usually happens soon after the mount.
 */
const poll = { firstMs: 1_000, maxMs: 60_000, failingMs: 5_000 };
/** The shortest pause between two listings, so that a burst of events causes few of them. */
const pauseMs = 100;
/** A listing looks into no further volume after this time. The next one continues with the others. */
const contentsMs = { afterEvent: 200, idle: 40 };
/** The pause between two checks of the copies that may fail over: `factor` times as long as the last check took, and at least `minMs`. */
const recheck = { minMs: 2_000, factor: 100 };
/** How long a copy must stay without its data before that is reported. */
const emptiedMs = 3_000;
/** The most bytes that a copy's tag and length add to the encoded inventory. */
const entryOverheadBytes = 3;
/** With names of up to 255 bytes, these still fit into the node's description. */
const deviceVolumesMax = 100;
const setAsideMax = 5;

export interface InventoryParts {
  readonly nodeId: string;
  readonly host: VolumeHost;
  readonly clock: Clock;
  readonly log: Log;
  readonly databases?: { readonly seen: VolumeInventory['databases'] } | undefined;
  readonly shadows?: { kept(): Promise<readonly CheckpointCopy[]> } | undefined;
  /** Called when `current` has changed. */
  readonly changed: () => void;
}

/** Keeps the list of copies for the node's description up to date. */
export class Inventory {
  /** Names a task's host path that a container's link diverts. The engine follows that link at the next start. */
  warnings: readonly string[] = [];
  readonly #parts: InventoryParts;
  readonly #due = new Wakeup();
  readonly #listed = new Wakeup();
  #current: VolumeInventory | undefined;
  /** By volume, in the order in which they were last read. */
  readonly #contents = new Map<string, VolumeContents | undefined>();
  #volumes: readonly HostVolume[] = [];
  /** When each copy was first seen without the data that `current` still reports. */
  #emptiedAtMs = new Map<string, number>();
  #hasTried = false;
  #pollMs = poll.firstMs;

  constructor(parts: InventoryParts) {
    this.#parts = parts;
  }

  /** Undefined while the engine does not answer. */
  get current(): VolumeInventory | undefined {
    return this.#current;
  }

  /** Resolves when the first listing has succeeded or failed, or when `signal` aborts. */
  async whenTried(signal: AbortSignal): Promise<void> {
    if (!this.#hasTried) await this.#listed.next(signal).catch(() => undefined);
  }

  /** Lists the copies again soon. */
  refresh(): void {
    this.#pollMs = poll.firstMs;
    this.#due.notify();
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { host, clock } = this.#parts;
    await using group = new TaskGroup(signal);
    group.spawn('volume events', (inner) => host.watch(() => this.refresh(), inner));
    group.spawn('volume listing', async (inner) => {
      for (;;) {
        const startedMs = clock.nowMs();
        await this.#list(inner);
        await clock.sleep(Math.max(pauseMs, Math.min(clock.nowMs() - startedMs, 1000)), inner);
        // An event announces the first volume.
        const durationMs = this.#current && this.#volumes.length === 0 ? poll.maxMs : this.#pollMs;
        this.#pollMs = Math.min(2 * durationMs, this.#current ? poll.maxMs : poll.failingMs);
        await this.#due.waitUpTo({ clock, durationMs, signal: inner });
      }
    });
    group.spawn('unchanged copies', (inner) => this.#watchUnchanged(inner));
    await group.settle();
  }

  /** A failover leaves behind the writes that the managers have not heard of, so the first write to such a copy must be reported soon. */
  async #watchUnchanged(signal: AbortSignal): Promise<void> {
    const { host, clock } = this.#parts;
    for (;;) {
      const startedMs = clock.nowMs();
      const watched = this.#volumes.filter(
        ({ name, record }) =>
          record?.state === CopyState.copyLive && this.#contents.get(name)?.isReplaceable === true,
      );
      for (const volume of watched) {
        const contents =
          host.contents && (await orUndefined(host.contents(volume, signal), signal));
        if (contents?.isReplaceable === true) continue;
        this.#contents.set(volume.name, contents);
        this.refresh();
      }
      const pause = Math.max(recheck.minMs, recheck.factor * (clock.nowMs() - startedMs));
      await (watched.length === 0
        ? this.#listed.next(signal)
        : clock.sleep(Math.min(pause, poll.maxMs), signal));
    }
  }

  async #readContents(volumes: readonly HostVolume[], signal: AbortSignal): Promise<void> {
    const { host, clock } = this.#parts;
    if (host.contents === undefined) return;
    const filled = new Map(volumes.filter(({ isEmpty }) => !isEmpty).map((one) => [one.name, one]));
    const unread = filled.keys().filter((name) => !this.#contents.has(name));
    const endMs =
      clock.nowMs() + (this.#pollMs < poll.maxMs ? contentsMs.afterEvent : contentsMs.idle);
    for (const name of [...unread, ...this.#contents.keys()]) {
      const volume = filled.get(name);
      if (volume !== undefined && clock.nowMs() > endMs) continue;
      this.#contents.delete(name);
      if (volume !== undefined) this.#contents.set(name, await host.contents(volume, signal));
    }
  }

  /**
   * The engine deletes a volume's files before its record. A listing in between looks as if the service had deleted
   * them, after which the managers would let it start empty. So a copy keeps its last entry until a later listing agrees.
   */
  #confirmed(copies: readonly VolumeCopy[]): readonly VolumeCopy[] {
    const nowMs = this.#parts.clock.nowMs();
    const earlier = this.#emptiedAtMs;
    const reported = new Map(this.#current?.copies.map((copy) => [copy.name, copy]));
    this.#emptiedAtMs = new Map();
    return copies.map((copy) => {
      const before = reported.get(copy.name);
      const sinceMs = earlier.get(copy.name) ?? nowMs;
      if (before === undefined || !isEmptied(before, copy) || nowMs - sinceMs >= emptiedMs)
        return copy;
      this.#emptiedAtMs.set(copy.name, sinceMs);
      this.#pollMs = poll.firstMs;
      return before;
    });
  }

  async #list(signal: AbortSignal): Promise<void> {
    const before = this.#current;
    try {
      const volumes = await this.#parts.host.list(signal);
      const described = await describeCopies(this.#parts, volumes, signal);
      await this.#readContents(volumes, signal);
      this.#volumes = volumes;
      const copies = this.#confirmed(
        described.map((copy) => ({ ...copy, ...this.#contents.get(copy.name) })),
      );
      const checkpoints = oneOfEach((await this.#parts.shadows?.kept()) ?? []);
      const usedBytes = encodeVolumeInventory(newVolumeInventory({ checkpoints })).length;
      const { kept, truncated } = bounded(copies, maxVolumeInventoryBytes - usedBytes);
      const { host, nodeId } = this.#parts;
      if (host.paths) this.warnings = (await host.paths.refusals(nodeId, signal)).slice(0, 1);
      const devices = await this.#parts.host.deviceVolumes(signal);
      const namesOf = (volumes: typeof devices): string[] =>
        volumes
          .map(({ name }) => name)
          .toSorted()
          .slice(0, deviceVolumesMax);
      const mapOf = (field: 'optionsChecksum' | 'localPath'): Map<string, string> =>
        new Map(
          namesOf(devices).flatMap((name) => {
            const value = devices.find((one) => one.name === name)?.[field];
            return value === undefined ? [] : [[name, value] as const];
          }),
        );
      const setAside = this.#parts.host.databases
        ? await this.#parts.host.databases.setAside(signal)
        : [];
      this.#current = newVolumeInventory({
        copies: kept,
        truncated,
        checkpoints,
        databases: this.#parts.databases?.seen ?? [],
        databasesSetAside: setAside.slice(0, setAsideMax),
        deviceVolumes: namesOf(devices),
        deviceOptions: mapOf('optionsChecksum'),
        localDevices: mapOf('localPath'),
        hostPathVolumes: namesOf(devices.filter(({ mapsHostPath }) => mapsHostPath)),
      });
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      if ((before !== undefined || !this.#hasTried) && error.code !== 'engineUnavailable')
        this.#parts.log.at('warn', 'cannot list the volumes', { error });
      this.#current = undefined;
    }
    this.#hasTried = true;
    this.#listed.notify();
    if (!isSame(before, this.#current)) this.#parts.changed();
  }
}

function isEmptied(before: VolumeCopy, after: VolumeCopy): boolean {
  const lacksData = ({ empty, isOnlyShipped }: VolumeCopy): boolean => empty || isOnlyShipped;
  const isSameRecord =
    before.record &&
    after.record &&
    equalBytes(encodeCopyRecord(before.record), encodeCopyRecord(after.record));
  return isSameRecord === true && !lacksData(before) && lacksData(after);
}

/** Describes each of `volumes` as the managers see it. */
export async function describeCopies(
  { host, nodeId }: Pick<InventoryParts, 'host' | 'nodeId'>,
  volumes: readonly HostVolume[],
  signal: AbortSignal,
): Promise<readonly VolumeCopy[]> {
  const foreign = volumes.length === 0 ? [] : foreignUsers(await host.users(signal), nodeId);
  return volumes.map(({ name, record, isEmpty, pairId }) =>
    newVolumeCopy({
      name,
      record:
        record &&
        newCopyRecord({
          lineage: record.lineage,
          generation: record.generation,
          state: record.state,
        }),
      empty: isEmpty,
      isPair: pairId !== undefined,
      foreignWriter: foreign.find((user) => writesTo(user, name))?.containerName ?? '',
      foreignContainer: foreign.find((user) => mounts(user, name))?.containerName ?? '',
    }),
  );
}

/** Keeps the copies that fit into `maxBytes`, in order of name. Those with a record come first, then those with data. */
export function bounded(
  copies: readonly VolumeCopy[],
  maxBytes: number,
): { readonly kept: readonly VolumeCopy[]; readonly truncated: boolean } {
  const rank = ({ record, empty }: VolumeCopy): number => (record ? 0 : 1 + Number(empty));
  const byName = (left: VolumeCopy, right: VolumeCopy): number => (left.name < right.name ? -1 : 1);
  let bytes = 0;
  const kept = copies
    .toSorted((left, right) => rank(left) - rank(right) || byName(left, right))
    .filter((copy) => {
      bytes += encodeVolumeCopy(copy).length + entryOverheadBytes;
      return bytes <= maxBytes;
    });
  return { kept: kept.toSorted(byName), truncated: kept.length < copies.length };
}

/** One copy stands for its checkpoint, preferably one in trouble. Together they take about half of the inventory at most. */
function oneOfEach(copies: readonly CheckpointCopy[]): readonly CheckpointCopy[] {
  const troubled = copies.filter(({ isLost, isDiskLow }) => isLost || isDiskLow);
  const byId = new Map([...copies, ...troubled].map((copy) => [copy.id, copy]));
  let left = maxVolumeInventoryBytes / 2;
  return [...byId.values()].filter(({ id, name }) => (left -= id.length + name.length) > 0);
}

function isSame(left: VolumeInventory | undefined, right: VolumeInventory | undefined): boolean {
  if (left === undefined || right === undefined) return left === right;
  return equalBytes(encodeVolumeInventory(left), encodeVolumeInventory(right));
}
