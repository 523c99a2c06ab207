import {
  canonicalTag,
  digestOf,
  isFromRegistry,
  splitImageReference,
} from '../../../../common/pure/images/image-reference.ts';
import { loginRegistryOf } from '../../../../common/pure/images/registry-auth.ts';
import type { ProgressLine } from '../../../../proto/http/docker-responses.ts';
import { textAt } from '../../../render/json-fields.ts';
import { printable } from '../../../render/text.ts';
import { CliError, type DaemonApi, DaemonError } from '../../context.ts';
import { findOwnImage, jsonLines } from './engine.ts';
import type { DockerHost } from './host.ts';

interface BaseImage {
  /** The registry's digest, or the content of an image that no registry has. Undefined if neither is known. */
  readonly identity: string | undefined;
  /** The error of the lookup. */
  readonly failure?: string | undefined;
  /** True if a builder outside the engine would not get this image. */
  readonly isEngineOnly?: boolean;
  /** The platform of the engine's copy, if the registry's tag has moved on. */
  readonly outdated?: string;
}

interface BaseParts {
  /** The engine that builds. */
  readonly engine: DaemonApi;
  /** The engine that asks the registries. */
  readonly asker: DaemonApi;
  readonly login: DockerHost['login'];
}

/** Identifies the images that builds start from. A tag means what its registry says, so that engines agree whenever they pulled it. */
export class BaseImages {
  readonly #parts: BaseParts;
  readonly #found = new Map<string, Promise<BaseImage>>();
  readonly #guesses = new Map<string, Promise<BaseImage>>();
  readonly #misguessed = new AbortController();

  constructor(parts: BaseParts) {
    this.#parts = parts;
  }

  /** With `isPulled`, the engine's copy does not count. */
  find(image: string, isPulled: boolean, signal: AbortSignal): Promise<BaseImage> {
    const key = `${isPulled} ${image}`;
    const found = this.#found.getOrInsertComputed(key, () =>
      this.#identify(image, isPulled, signal),
    );
    return this.#guesses.get(key) ?? found;
  }

  /** Starts the lookup. Until `confirm`, `find` returns the previous command's result at once. */
  guess(image: string, isPulled: boolean, { hint }: DockerHost, signal: AbortSignal): void {
    const key = `${isPulled} ${image}`;
    if (hint === undefined || this.#found.has(key)) return;
    const kept = hint(key);
    const compare = ({ identity = '', isEngineOnly, outdated }: Partial<BaseImage>): void => {
      const digest = isEngineOnly === true || outdated !== undefined ? '' : identity;
      if (digest !== kept.last) kept.save(digest);
      if (digest !== kept.last && kept.last !== '') this.#misguessed.abort();
    };
    this.find(image, isPulled, signal).then(compare, () => compare({}));
    if (kept.last !== '') this.#guesses.set(key, Promise.resolve({ identity: kept.last }));
  }

  /**
   * Runs `work` beside the lookups, and ends the guessing. If a guess was wrong, it aborts `work`, ignores its outcome and returns false.
   * @param work returns true to accept the guesses without waiting for the lookups
   */
  async confirm(work: (misguessed: AbortSignal) => Promise<boolean | void>): Promise<boolean> {
    const { signal } = this.#guesses.size > 0 ? this.#misguessed : new AbortController();
    const done = work(signal);
    const isAccepted = await done.catch(() => false);
    if (isAccepted !== true) await Promise.allSettled(this.#found.values());
    this.#guesses.clear();
    if (!signal.aborted) await done;
    return !signal.aborted;
  }

  /** Waits for the lookups, and returns true if a guess was wrong. */
  async wasMisguessed(): Promise<boolean> {
    await Promise.allSettled(this.#found.values());
    return this.#misguessed.signal.aborted;
  }

  /** Replaces an outdated copy in the engine, which a build would use. @throws CliError */
  async refresh(image: string, report: (line: string) => void, signal: AbortSignal): Promise<void> {
    const { outdated: platform } = await this.find(image, false, signal);
    if (platform === undefined) return;
    report(`pulling ${image}: its registry has another version`);
    const { name: fromImage, tag } = splitImageReference(image);
    const headers = await this.#headers(image, signal);
    const request = {
      path: '/images/create',
      query: { fromImage, tag, platform },
      headers,
      isSlow: true,
    };
    try {
      const lines = await this.#parts.engine.stream({ method: 'POST', ...request }, signal);
      for await (const { error } of jsonLines(lines) as AsyncIterable<ProgressLine>)
        if (error) throw new DaemonError(500, error);
    } catch (error) {
      if (!(error instanceof DaemonError)) throw error;
      throw new CliError(
        `${printable(`cannot pull the base image ${image}: ${error.detail}`)}\nnothing was changed`,
      );
    }
  }

  async #identify(image: string, isPulled: boolean, signal: AbortSignal): Promise<BaseImage> {
    if (digestOf(image) !== '') return { identity: digestOf(image) };
    const copy = isPulled ? undefined : await findOwnImage(this.#parts.engine, image, signal);
    if (copy === undefined) return await this.#ask(canonicalTag(image), signal);
    const own = { identity: copy.content, isEngineOnly: true };
    const digests = copy.digests.filter((one) => isFromRegistry(image, [one]));
    const [pulled] = digests;
    if (pulled === undefined) return own;
    const { identity, failure } = await this.#ask(canonicalTag(image), signal);
    if (identity === undefined)
      return copy.hasOwnDigest ? own : { ...own, identity: digestOf(pulled), failure };
    if (digests.map(digestOf).includes(identity)) return { identity };
    if (copy.hasOwnDigest && (await this.#ask(pulled, signal)).identity === undefined) return own;
    return { identity, outdated: copy.platform };
  }

  async #ask(image: string, signal: AbortSignal): Promise<BaseImage> {
    if (!/^\w[\w.:@-]*(?:\/\w[\w.:@-]*)*$/.test(image))
      return { identity: undefined, failure: 'the name is malformed' };
    try {
      const request = {
        path: `/distribution/${image}/json`,
        headers: await this.#headers(image, signal),
      };
      const body = await this.#parts.asker.call({ method: 'GET', ...request }, signal);
      const identity = textAt(body, 'Descriptor', 'digest');
      return identity === '' ? { identity: undefined, failure: 'it has no digest' } : { identity };
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof CliError)) throw error;
      const text = error instanceof DaemonError ? error.detail : error.message;
      return { identity: undefined, failure: text.replaceAll(/\s+/g, ' ').trim() };
    }
  }

  async #headers(image: string, signal: AbortSignal): Promise<Record<string, string>> {
    // A public image needs no login, so a broken credential helper must not stop its lookup.
    const auth = await this.#parts.login(loginRegistryOf(image), signal).catch((error: unknown) => {
      if (!(error instanceof CliError)) throw error;
    });
    return auth ? { 'X-Registry-Auth': auth } : {};
  }
}
