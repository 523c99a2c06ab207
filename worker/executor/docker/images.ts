import type { ImageDetails, PullProgress } from '../../../common/ports/engine-api.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { isFromRegistry } from '../../../common/pure/images/image-reference.ts';
import { unlessCode } from '../../../common/run/failures.ts';
import { SingleFlight } from '../../../common/run/single-flight.ts';
import { isDiskFull, withRoom, type Expect, type ImageRoomParts } from '../../images/image-room.ts';
import type { PulledImages } from '../../images/pulled/pulled-images.ts';
import type { Progress } from '../contract.ts';
import { pullFailure } from './pull-failure.ts';
import { PullProgressText } from './pull-progress.ts';
import { TagRefresh, type TagRefreshParts } from './tag-refresh.ts';
import { engineImageSeenMs, maxEngineImagesSeen } from './limits.ts';

type OnLine = (line: PullProgress) => Promise<void>;

export interface ImagesParts extends TagRefreshParts, ImageRoomParts {
  readonly pulledImages?: Pick<PulledImages, 'record' | 'afterRemoval'> | undefined;
}

interface ImageRequest {
  readonly image: string;
  /** Value of `X-Registry-Auth`, or empty; undefined while the credentials are not known, which forbids a pull. */
  readonly registryAuth: string | undefined;
  /** Pull the tag again even if the engine has it, provided that it came from a registry. */
  readonly refresh: boolean;
  /** The pull fails with `diskFull` unless the disk has room for a spare copy. */
  readonly isSpare?: boolean;
}

/**
 * When an image was last found on the engine, and whether its tag may point to a newer image in the
 * registry.
 */
interface Sighting {
  readonly atMs: number;
  readonly mayMove: boolean;
}

/** The progress callbacks of the tasks that wait for one image, and the last progress message. */
interface Audience {
  readonly listeners: Set<Progress>;
  text: string;
}

/**
 * Ensures that images are present on the local engine. Concurrent requests for one image share a
 * single inspect and pull, and a recently found image is not checked again.
 */
export class Images {
  readonly #parts: ImagesParts;
  readonly #tags: TagRefresh;
  /** By image, oldest first. */
  readonly #seen = new Map<string, Sighting>();
  readonly #looking = new SingleFlight<void>();
  readonly #audiences = new Map<string, Audience>();

  constructor(parts: ImagesParts) {
    this.#parts = parts;
    this.#tags = new TagRefresh(parts);
  }

  /**
   * Ensures that the engine has the image. A digest that is already present and a local-only image
   * are never pulled.
   * @throws ShoalError `notFound` ("No such image: ...", with the registry's error) when the pull
   *   fails; `unavailable` when a pull is needed but the credentials are not known yet.
   */
  async ensure(request: ImageRequest, progress: Progress, signal: AbortSignal): Promise<void> {
    const { image, registryAuth, refresh } = request;
    if (this.#parts.pulledImages !== undefined) await this.#parts.pulledImages.afterRemoval(signal);
    const seen = this.#seen.get(image);
    const isRecent =
      seen !== undefined && this.#parts.clock.nowMs() - seen.atMs < engineImageSeenMs;
    if (isRecent && !(refresh && seen.mayMove)) return;
    const key = JSON.stringify([image, registryAuth, refresh]);
    const audience = this.#audiences.get(key) ?? { listeners: new Set(), text: '' };
    this.#audiences.set(key, audience);
    audience.listeners.add(progress);
    if (audience.text !== '') progress(audience.text);
    try {
      await this.#looking.run(
        key,
        (shared) => this.#find(request, (text) => broadcast(audience, text), shared),
        signal,
      );
    } finally {
      audience.listeners.delete(progress);
      if (audience.listeners.size === 0 && this.#audiences.get(key) === audience) {
        this.#audiences.delete(key);
      }
    }
  }

  /** Drops the cached presence of an image that turned out to be missing. */
  forget(image: string): void {
    this.#seen.delete(image);
  }

  async #find(request: ImageRequest, progress: Progress, signal: AbortSignal): Promise<void> {
    const { image, registryAuth, refresh } = request;
    const local = await this.#local(image, signal);
    const mayMove =
      !image.includes('@') &&
      (local === undefined || isFromRegistry(image, local.PulledFrom ?? local.RepoDigests));
    const recorded = (pull: (onLine: OnLine) => Promise<boolean>): Promise<unknown> => {
      const run = (): Promise<boolean> =>
        withRoom(this.#parts, request, (to) => pull(this.#follow(image, progress, to)), signal);
      return this.#parts.pulledImages?.record(image, run, signal) ?? run();
    };
    if (local === undefined) {
      if (registryAuth === undefined)
        throw new ShoalError(
          'unavailable',
          'cannot pull the image until a manager resends the registry credentials',
        );
      await recorded((onLine) => this.#pull(image, registryAuth, onLine, signal));
    } else if (refresh && mayMove && registryAuth !== undefined) {
      const pull = recorded((onLine) => this.#tags.pull(image, registryAuth, onLine, signal));
      await pull.catch((error: unknown) => {
        if (!isDiskFull(error)) throw error;
        this.#parts.log.at('warn', 'the disk is full; using the local copy of the image', {
          image,
        });
      });
    }
    this.#seen.delete(image);
    this.#seen.set(image, { atMs: this.#parts.clock.nowMs(), mayMove });
    if (this.#seen.size <= maxEngineImagesSeen) return;
    const [oldest] = this.#seen.keys();
    if (oldest !== undefined) this.#seen.delete(oldest);
  }

  async #local(image: string, signal: AbortSignal): Promise<ImageDetails | undefined> {
    return await unlessCode('notFound', this.#parts.engine.inspectImage(image, signal));
  }

  /**
   * Reports the start of a pull, and returns a callback that turns the engine's pull output into
   * progress messages and claims.
   */
  #follow(image: string, progress: Progress, expect: Expect): OnLine {
    const text = new PullProgressText(image, this.#parts.clock.nowMs());
    progress(text.text);
    return async (line) => {
      const { pendingBytes } = text;
      if (text.take(line, this.#parts.clock.nowMs())) progress(text.text);
      if (text.pendingBytes !== pendingBytes) await expect({ bytes: text.pendingBytes });
    };
  }

  /**
   * Pulls an image. After a failed pull it returns false if the image was loaded or built in the meantime.
   */
  async #pull(
    image: string,
    registryAuth: string,
    onLine: OnLine,
    signal: AbortSignal,
  ): Promise<boolean> {
    try {
      for await (const line of this.#parts.engine.pullImage(image, registryAuth, signal))
        await onLine(line);
      return true;
    } catch (error) {
      if (!isShoalError(error) || ['engineUnavailable', 'diskFull'].includes(error.code))
        throw error;
      if ((await this.#local(image, signal)) !== undefined) return false;
      const { fields, message } = error;
      throw new ShoalError('notFound', pullFailure(image, message), { fields, cause: error });
    }
  }
}

function broadcast(audience: Audience, text: string): void {
  audience.text = text;
  for (const listener of audience.listeners) listener(text);
}
