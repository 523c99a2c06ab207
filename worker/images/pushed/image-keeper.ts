import { unfinished } from '../../../common/ports/image-archives.ts';
import type { Log } from '../../../common/ports/log.ts';
import type { CleanUp, Reclaimer, TargetDisk } from '../../../common/ports/disk-room.ts';
import { nothing, type Amount } from '../../../common/pure/host/disk-amount.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { canonicalTag, digestOf } from '../../../common/pure/images/image-reference.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { Lanes } from '../../../common/run/lanes.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import {
  newImageInventory,
  type ImageInventory,
  type ImageToArchive,
  type KeepImagesRequest,
} from '../../../proto/gen/images.ts';
import { BuildLeftovers } from './build-leftovers.ts';
import { GracePeriod } from './grace-period.ts';
import { sendableCopies } from './held-images.ts';
import type { ImageLayersParts } from './image-layers.ts';
import type { LayerLeases } from './layer-leases.ts';
import type { PushedImages } from './pushed-images.ts';
import { deadlines } from '../../deadlines.ts';

/** The pause before a failed archive is tried again, and how long the leader hears of the failure. */
const retryMs = 60_000;
const failureKeptMs = 600_000;
/** How long the leader's assignment counts as current. The leader repeats it twice as often. */
const assignmentValidMs = 60_000;

export interface ImageKeeperParts extends ImageLayersParts {
  readonly images: Pick<PushedImages, 'archiveLayers' | 'copyInto' | 'report'>;
  readonly leases: LayerLeases;
  readonly log: Log;
}

/** Writes the archives that the leader assigns to this node, one at a time, and removes the others. Without a leader it removes nothing. */
export class ImageKeeper implements Reclaimer {
  readonly kind = 'images';
  readonly #parts: ImageKeeperParts;
  readonly #wakeup = new Wakeup();
  readonly #writes = new Lanes(1);
  readonly #unassigned: GracePeriod;
  readonly #leftovers: BuildLeftovers;
  readonly #failures = new Map<string, { readonly atMs: number; readonly reason: string }>();
  /** The leader's latest request, until the work on it begins. */
  #request: KeepImagesRequest | undefined;
  /** The images that the leader has assigned again after their failure, because no other node can take them. */
  #unprotected: readonly string[] = [];
  #copies: readonly string[] = [];
  #assigned = { ids: new Array<string>(), atMs: -Infinity };

  constructor(parts: ImageKeeperParts) {
    this.#parts = parts;
    this.#unassigned = new GracePeriod(parts.clock);
    this.#leftovers = new BuildLeftovers(parts);
  }

  get warnings(): readonly string[] {
    const failed = this.#unprotected.filter((image) => this.#failures.has(digestOf(image)));
    const failure = this.#failures.get(digestOf(failed[0] ?? ''));
    if (failure === undefined) return [];
    const tags = [...new Set(failed.map(canonicalTag))];
    const named = `${tags.slice(0, 3).join(', ')}${tags.length > 3 ? ' and more' : ''}`;
    return [
      `cannot archive ${named}, so "docker image prune" or the loss of a node may destroy the last copy: ${failure.reason}`,
    ];
  }

  async inventory(signal: AbortSignal): Promise<ImageInventory> {
    const { engine, archives, clock } = this.#parts;
    const copies = await sendableCopies(engine, signal);
    const archived = await archives.list();
    // An image that has arrived since its failure is tried again at once.
    const arrived = copies.filter((imageId) => !this.#copies.includes(imageId));
    this.#copies = copies;
    for (const [imageId, { atMs }] of this.#failures)
      if (clock.nowMs() - atMs >= failureKeptMs || arrived.includes(imageId))
        this.#failures.delete(imageId);
    const held = [...new Set([...copies, ...archived])];
    return newImageInventory({ held, archived, failed: [...this.#failures.keys()] });
  }

  async keep(request: KeepImagesRequest, signal: AbortSignal): Promise<void> {
    this.#request = request;
    const ids = request.archives.map(({ image }) => digestOf(image));
    this.#assigned = { ids, atMs: this.#parts.clock.nowMs() };
    this.#unprotected = request.archives
      .map(({ image }) => image)
      .filter((image) => this.#failures.has(digestOf(image)));
    this.#wakeup.notify();
    for (const imageId of request.misrecorded) await this.#parts.images.report(imageId, signal);
  }

  /** Writes an image's archive unless the node has it, also without an assignment. The next inventory reports a failure. */
  async protect(wanted: ImageToArchive, signal: AbortSignal): Promise<void> {
    const write = async (): Promise<void> => {
      if (!(await this.#parts.archives.list()).includes(digestOf(wanted.image)))
        await this.#archive(wanted, signal);
    };
    await this.#writes.run('', write, signal);
  }

  async drop(imageId: string): Promise<void> {
    await this.#parts.archives.remove(imageId);
    this.#parts.leases.end(imageId);
    await this.#sweep();
  }

  async measure(disk: TargetDisk): Promise<Amount> {
    const { archives, directory, leases } = this.#parts;
    if (!(await disk.holds(directory))) return nothing;
    return await archives.sizeOf(await this.#surplus(), leases.isInUse);
  }

  /** The leader's next pass corrects the stored holders. */
  async free(cleanUp: CleanUp): Promise<void> {
    if (!(await cleanUp.holds(this.#parts.directory))) return;
    for (const imageId of await this.#surplus())
      if (await cleanUp.missing()) await this.#remove(imageId);
    if ((await cleanUp.missing()) && this.#parts.leases.end()) await this.#sweep();
  }

  /** @throws the signal's reason once `signal` aborts */
  async run(signal: AbortSignal): Promise<void> {
    // A transfer can continue after a restart. The end of this lease also removes what a crash has left.
    this.#parts.leases.hold(unfinished, [])[Symbol.dispose]();
    for (;;) {
      await this.#wakeup.wait(signal);
      signal.throwIfAborted();
      const request = this.#request;
      this.#request = undefined;
      try {
        if (this.#parts.leases.expire()) await this.#sweep();
        if (request !== undefined) await this.#reconcile(request, signal);
      } catch (error) {
        signal.throwIfAborted();
        if (!isShoalError(error)) throw error;
        this.#parts.log.at('warn', 'cannot remove unused copies of images; retrying', { error });
      }
    }
  }

  async #reconcile(request: KeepImagesRequest, signal: AbortSignal): Promise<void> {
    const { archives, images, clock } = this.#parts;
    const archived = await archives.list();
    const missing = request.archives.filter(({ image }) => !archived.includes(digestOf(image)));
    for (const imageId of this.#unassigned.expired(await this.#surplus())) {
      await this.#remove(imageId);
      await images.report(imageId, signal);
    }
    for (const one of missing) {
      const failedAtMs = this.#failures.get(digestOf(one.image))?.atMs ?? -Infinity;
      if (clock.nowMs() - failedAtMs < retryMs) continue;
      await this.protect(one, signal);
      if (this.#request !== undefined) return;
    }
    await this.#leftovers.collect(request.needed, signal);
  }

  async #archive({ image, sizeBytes }: ImageToArchive, signal: AbortSignal): Promise<void> {
    const { archives, images, room, directory: path, clock, log } = this.#parts;
    const imageId = digestOf(image);
    const use = { work: 'archive', what: 'the archive' } as const;
    const admit = (bytes: number): Promise<Disposable> =>
      room.claim({ ...use, wants: [{ path, bytes }] }, signal);
    const checkWholeFits = async (): Promise<void> => {
      const refusal = await room.refusal({ ...use, wants: [{ path, bytes: sizeBytes }] }, signal);
      if (refusal) throw new ShoalError('diskFull', refusal);
    };
    try {
      await withDeadline({ clock, durationMs: deadlines.imageArchiveMs, signal }, async (inner) => {
        if (await images.archiveLayers(image, checkWholeFits, inner)) return;
        await checkWholeFits();
        await images.copyInto(image, (archive) => archives.write(imageId, archive, admit), inner);
      });
      this.#failures.delete(imageId);
      log.at('info', 'archived a pushed image', { image });
      await images.report(imageId, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!isShoalError(error)) throw error;
      this.#failures.set(imageId, { atMs: clock.nowMs(), reason: error.message });
      log.at('warn', 'cannot archive a pushed image', { image, error });
      await this.#sweep();
    }
  }

  #sweep(): Promise<void> {
    return this.#parts.archives.sweep(this.#parts.leases.has);
  }

  async #surplus(): Promise<readonly string[]> {
    if (this.#parts.clock.nowMs() - this.#assigned.atMs > assignmentValidMs) return [];
    return (await this.#parts.archives.list()).filter((id) => !this.#assigned.ids.includes(id));
  }

  async #remove(imageId: string): Promise<void> {
    if (this.#assigned.ids.includes(imageId)) return;
    await this.drop(imageId);
    this.#parts.log.at('info', 'removed the archive of a pushed image', { imageId });
  }
}
