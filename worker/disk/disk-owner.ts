import type { Clock } from '../../common/ports/clock.ts';
import {
  garbageKinds,
  isIrreplaceable,
  type CleanUp,
  type DiskReading,
  type DiskRoom,
  type GarbageKind,
  type ReadDisk,
  type Reclaimer,
  type RoomRequest,
  type TargetDisk,
  type Want,
  type Work,
} from '../../common/ports/disk-room.ts';
import type { Log } from '../../common/ports/log.ts';
import { excessOf, nothing, sumOf, type Amount } from '../../common/pure/host/disk-amount.ts';
import { humanBytes } from '../../common/pure/text/byte-size.ts';
import { diskThresholdOf } from '../../common/pure/host/disk-threshold.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { Semaphore } from '../../common/run/semaphore.ts';
import { deadlines } from '../deadlines.ts';
import { missingFor, roomRules, spareOf } from './room-rules.ts';

const otherWorkPollMs = 500;
const unlimited: Amount = { bytes: Infinity, inodes: Infinity };

/** A file system, and a directory on it. */
export interface Place {
  readonly path: string;
  readonly device: number;
}

type Claim = Place & Amount;

interface Users {
  /** The node's labels. Undefined until a manager has sent them. */
  readonly labels: () => ReadonlyMap<string, string> | undefined;
  readonly reclaimers: readonly Reclaimer[];
}

/** Hands out the room on a node's disks, and frees it in the order of `garbageKinds`. */
export class DiskOwner implements DiskRoom {
  readonly read: ReadDisk;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #claims = new Set<Claim>();
  readonly #freeing: Semaphore;
  #users: Users = { labels: () => undefined, reclaimers: [] };

  constructor({ read, clock, log }: { read: ReadDisk; clock: Clock; log: Log }) {
    this.read = read;
    this.#clock = clock;
    this.#log = log;
    this.#freeing = new Semaphore({ clock, width: 1, permitMs: deadlines.cleanUpMs });
  }

  /** The reclaimers ask for room themselves, so they are made after the owner. */
  serve(users: Users): void {
    this.#users = users;
  }

  /** In percent, and 100 if it is off. */
  get threshold(): number {
    return diskThresholdOf(this.#users.labels() ?? new Map()) ?? 100;
  }

  claimedOn(device: number): Amount {
    return sumOf([...this.#claims].filter((one) => one.device === device));
  }

  async spare(work: Work, path: string): Promise<Amount> {
    const disk = await this.read(path);
    return disk ? spareOf(disk, roomRules[work].limit, this.threshold) : unlimited;
  }

  async refusal(request: RoomRequest, signal: AbortSignal): Promise<string | undefined> {
    for (const claim of await this.#byDisk(request.wants)) {
      const missing = await this.#missing(request.work, claim);
      const reclaimers = this.#reclaimers(roomRules[request.work].freesUpTo);
      const rest = await this.#beyond(missing, reclaimers, claim, signal);
      if (rest) return refusalText(request, rest);
    }
    return undefined;
  }

  async claim(request: RoomRequest, signal: AbortSignal): Promise<Disposable> {
    const claims = await this.#byDisk(request.wants);
    // Nothing may go from one disk for work that does not fit on another.
    const refusal = claims.length > 1 && (await this.refusal(request, signal));
    if (refusal && request.work !== 'image') throw new ShoalError('diskFull', refusal);
    using held = new DisposableStack();
    for (const claim of claims) {
      await this.#admit(request, claim, signal);
      held.defer(() => void this.#claims.delete(claim));
    }
    return held.move();
  }

  /** Frees the garbage of each kind until `missingAt` is satisfied for that kind. */
  async cleanUp(
    place: Place,
    missingAt: (disk: DiskReading, kind: GarbageKind) => Amount | undefined,
    signal: AbortSignal,
    last: GarbageKind = 'checkpoints',
  ): Promise<void> {
    for (const reclaimer of this.#reclaimers(last)) {
      const missing = async (): Promise<Amount | undefined> => {
        const disk = await this.read(place.path);
        return disk && missingAt(disk, reclaimer.kind);
      };
      if (!(await missing())) continue;
      using _turn = await this.#turn(signal);
      await this.#free(reclaimer, place, missing, signal);
    }
  }

  /** What the reclaimers could free on a disk, even if the threshold is off. It may walk directories. */
  async freeable(place: Place, signal: AbortSignal): Promise<ReadonlyMap<GarbageKind, Amount>> {
    const byKind = new Map<GarbageKind, Amount>();
    for (const one of this.#users.reclaimers) {
      const amount = await this.#measure(one, place, signal);
      byKind.set(one.kind, sumOf([byKind.get(one.kind) ?? nothing, amount]));
    }
    return byKind;
  }

  /** It is unknown how much the other claims have written. So a request that fits only without them waits for their end. */
  async #admit(request: RoomRequest, claim: Claim, signal: AbortSignal): Promise<void> {
    const { work } = request;
    const endMs = this.#clock.nowMs() + (work === 'data' ? Infinity : deadlines.otherDiskWorkMs);
    const withOthers = (disk: DiskReading): Amount | undefined =>
      missingFor(work, sumOf([claim, this.claimedOn(claim.device)]), disk, this.threshold);
    for (let isFirst = true; ; isFirst = false) {
      const missing = await this.#makeRoom(request, claim, signal);
      if (missing && work === 'image') break;
      if (missing) throw new ShoalError('diskFull', refusalText(request, missing));
      if (isFirst && this.#claims.size > 0) await this.cleanUp(claim, withOthers, signal, 'caches');
      const disk = await this.read(claim.path);
      const shared = disk && withOthers(disk);
      if (!shared || work === 'image') break;
      if (this.#clock.nowMs() >= endMs)
        throw new ShoalError('diskFull', `${refusalText(request, shared)} beside other work`);
      await this.#clock.sleep(otherWorkPollMs, signal);
    }
    this.#claims.add(claim);
  }

  /** Returns what stays missing. Before each kind it asks again whether the rest can suffice, because the sizes are estimates. */
  async #makeRoom(
    { work, hasFailed }: RoomRequest,
    claim: Claim,
    signal: AbortSignal,
  ): Promise<Amount | undefined> {
    const missing = (): Promise<Amount | undefined> => this.#missing(work, claim);
    if (!(await missing())) return undefined;
    using _turn = await this.#turn(signal);
    const reclaimers = this.#reclaimers(hasFailed ? 'checkpoints' : roomRules[work].freesUpTo);
    const sizes = new Map<Reclaimer, Amount>();
    for (const [index, reclaimer] of reclaimers.entries()) {
      if (!(await missing())) return undefined;
      // An image may use the reserve.
      const least = await this.#missing(work === 'image' ? 'data' : work, claim);
      const rest = await this.#beyond(least, reclaimers.slice(index), { ...claim, sizes }, signal);
      if (rest) return (await missing()) && rest;
      await this.#free(reclaimer, claim, missing, signal);
    }
    return await missing();
  }

  async #missing(work: Work, claim: Claim): Promise<Amount | undefined> {
    const disk = await this.read(claim.path);
    return disk && missingFor(work, claim, disk, this.threshold);
  }

  /** The part of `missing` that the reclaimers cannot free. It measures no more than it must. */
  async #beyond(
    missing: Amount | undefined,
    reclaimers: readonly Reclaimer[],
    { sizes, ...place }: Place & { readonly sizes?: Map<Reclaimer, Amount> },
    signal: AbortSignal,
  ): Promise<Amount | undefined> {
    let rest = missing;
    for (const one of reclaimers) {
      if (!rest) break;
      const size = sizes?.get(one) ?? (await this.#estimate(one, place, signal));
      sizes?.set(one, size);
      rest = excessOf(rest, size);
    }
    return rest;
  }

  /** With the threshold off, only kept logs and checkpoints go, which would otherwise take the reserve from the volumes. */
  #reclaimers(last: GarbageKind): readonly Reclaimer[] {
    if (this.#users.labels() === undefined) return [];
    return garbageKinds
      .slice(0, garbageKinds.indexOf(last) + 1)
      .filter((kind) => this.threshold < 100 || isIrreplaceable(kind))
      .flatMap((kind) => this.#users.reclaimers.filter((one) => one.kind === kind));
  }

  /** Garbage that takes long to measure counts as enough, unless it is checkpoints. */
  async #estimate(reclaimer: Reclaimer, place: Place, signal: AbortSignal): Promise<Amount> {
    if (reclaimer.kind === 'checkpoints') return await this.#measure(reclaimer, place, signal);
    const limit = { clock: this.#clock, durationMs: deadlines.garbageMeasureMs, signal };
    try {
      return await withDeadline(limit, (timed) => this.#measure(reclaimer, place, timed));
    } catch (error) {
      if (signal.aborted || !isShoalError(error, 'timeout')) throw error;
      return unlimited;
    }
  }

  async #measure(reclaimer: Reclaimer, place: Place, signal: AbortSignal): Promise<Amount> {
    const measured = reclaimer.measure(this.#target(place), signal);
    return (await this.#logged(reclaimer, measured, signal)) ?? nothing;
  }

  /** What another clean-up is deleting counts neither as free nor as garbage. */
  async #turn(signal: AbortSignal): Promise<Disposable> {
    const permit = await this.#freeing.take(signal);
    return { [Symbol.dispose]: () => permit.end() };
  }

  async #free(
    reclaimer: Reclaimer,
    place: Place,
    missing: CleanUp['missing'],
    signal: AbortSignal,
  ): Promise<void> {
    const free = async (): Promise<number> => (await this.spare('data', place.path)).bytes;
    if (!(await missing())) return;
    const before = await free();
    const cleanUp = { ...this.#target(place), missing };
    await this.#logged(reclaimer, reclaimer.free(cleanUp, signal), signal);
    const bytes = (await free()) - before;
    if (bytes > 2 ** 20) this.#log.at('info', 'freed disk space', { kind: reclaimer.kind, bytes });
  }

  #logged<T>({ kind }: Reclaimer, work: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
    return work.catch((error: unknown) => {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      this.#log.at('warn', 'cannot free disk space; retrying later', { kind, error });
      return undefined;
    });
  }

  #target({ device }: Place): TargetDisk {
    return { holds: async (path) => (await this.read(path))?.device === device };
  }

  async #byDisk(wants: readonly Want[]): Promise<readonly Claim[]> {
    const claims = new Map<number, Claim>();
    for (const want of wants) {
      const { device } = (await this.read(want.path)) ?? {};
      if (device !== undefined)
        claims.set(device, { ...want, device, ...sumOf([want, claims.get(device) ?? nothing]) });
    }
    return [...claims.values()];
  }
}

function refusalText({ what }: RoomRequest, { bytes }: Amount): string {
  return bytes > 0
    ? `${what} needs ${humanBytes(bytes)} more free disk space`
    : `the disk has too few free inodes for ${what}`;
}
