import { invalid, ShoalError } from '../../common/pure/errors.ts';
import {
  imageIdentitySinceMinor,
  isFromRegistry,
  registryOf,
} from '../../common/pure/images/image-reference.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Clock } from '../../common/ports/clock.ts';
import { awaitWithin } from '../../common/run/deadline.ts';
import { isJsonObject } from '../../common/pure/text/json.ts';
import { JsonFields } from '../../common/pure/text/json-fields.ts';
import type { Call } from './call.ts';
import type { EngineAnswer, EngineCalls } from './engine-calls.ts';
import type { ClusterLookups } from './cluster-lookups.ts';
import { apiEnginePingMs } from './limits.ts';
import { deadlines } from '../deadlines.ts';
import { isRegistryRefusal } from '../../common/pure/images/registry-auth.ts';
import { decodeUtf8 } from '../../common/pure/text/utf8.ts';

/**
 * Timeout of a registry lookup for a pull, or if the image is known to come from that registry, or
 * the registry is known to be slow.
 */
export const apiDistributionSlowMs = 15_000;
/** Timeout if the engine has no copy of the image. Docker Hub often needs 2 s. */
export const apiDistributionNewMs = 5000;
/** How long a registry is skipped after it failed to respond. */
export const registrySilentMs = 10_000;
/** Registries whose responsiveness the daemon tracks. */
const registriesKnown = 64;
/** Pending lookups for one registry, and concurrent lookups on a responsive registry. */
export const maxRegistryLookups = 256;
export const maxRegistryLookupsAtOnce = 16;
/** Concurrent lookups after a pause, in which the registry may have failed. */
const lookupsAfterPause = 4;

/** Text that no image name has, and that would turn the request's path into that of another image or route. */
const changesPath = /[%?#\\]|(^|\/)\.\.?(\/|$)/;

/** One registry lookup, shared by all clients that ask for the same image. */
interface Lookup {
  readonly key: string;
  readonly call: Call;
  readonly outcome: PromiseWithResolvers<EngineAnswer>;
  /** Number of clients waiting for the result. */
  waiters: number;
  /** When the request was sent to the engine; undefined while it is queued. */
  beganMs: number | undefined;
}

interface Registry {
  readonly lookups: Map<string, Lookup>;
  /** The number of lookups that may run concurrently. */
  width: number;
  /** When the registry last responded. */
  answeredMs: number;
  /** The registry responded to the last lookup, but slowly. */
  isSlow: boolean;
  /** Until this time the registry counts as unresponsive, and lookups fail at once. */
  silentUntilMs: number;
}

/**
 * Looks up image digests through the engine, one lookup at a time per registry until that registry
 * has responded.
 *
 * Engine 20.10 holds a lock for tens of seconds while it tries an unresponsive registry, even after
 * the client disconnects. A started lookup therefore runs to its end. Until then, and for a while
 * after, new lookups on that registry fail at once. Concurrent identical lookups share one result.
 *
 * An image that exists only locally is held up for `limits.apiDistributionMs` at most. Others wait
 * longer: without the digest, an update to a moved tag would change nothing. The time counts from
 * the lookup's start. A queued lookup fails only if the registry responds to no other for that long.
 */
export class RegistryLookups {
  readonly #engine: EngineCalls;
  readonly #clock: Clock;
  readonly #cluster: ClusterLookups | undefined;
  readonly #registries = new Map<string, Registry>();

  constructor(engine: EngineCalls, clock: Clock, cluster?: ClusterLookups) {
    this.#cluster = cluster;
    this.#engine = engine;
    this.#clock = clock;
  }

  /**
   * Returns the engine's response to a `GET /distribution/{image}/json`. The cluster itself responds for a pushed image.
   * @throws ShoalError `unavailable` if the registry times out, `tooBusy` if too many lookups are
   *   queued, `invalidArgument` for a malformed name, or as `EngineCalls.ask`
   */
  async ask(given: Call, image: string, isPull = false): Promise<EngineAnswer> {
    if (changesPath.test(image)) throw invalid('invalid reference format');
    const pushed = await this.#cluster?.pushed(given, image);
    if (pushed !== undefined) return pushed;
    const call = this.#cluster?.withLogin(given, image) ?? given;
    const origin = await this.#originOf(call, image);
    const registry = this.#registryOf(registryOf(image));
    const waitMs = (): number => {
      if (origin === 'local') return limits.apiDistributionMs;
      return isPull || origin === 'registry' || registry.isSlow
        ? apiDistributionSlowMs
        : apiDistributionNewMs;
    };
    const key = keyOf(call);
    if (!registry.lookups.has(key) && this.#isSilent(registry, waitMs())) throw silent();
    const lookup = registry.lookups.get(key) ?? this.#begin(registry, key, call);
    lookup.waiters += 1;
    const askedMs = this.#clock.nowMs();
    const dueMs = (): number => Math.max(askedMs, lookup.beganMs ?? registry.answeredMs) + waitMs();
    try {
      const answer = await this.#inTime(lookup, dueMs, call.context.signal);
      call.context.advanced?.();
      return answer;
    } finally {
      lookup.waiters -= 1;
      if (lookup.waiters === 0 && lookup.beganMs === undefined) registry.lookups.delete(key);
    }
  }

  /** Where this engine's copy of the image came from; `unknown` when it has none. */
  async #originOf(call: Call, image: string): Promise<'registry' | 'local' | 'unknown'> {
    const path = `/images/${image.split('/').map(encodeURIComponent).join('/')}/json`;
    const request = { ...call.request, path, query: new URLSearchParams(), headers: new Map() };
    const minor = this.#engine.offeredMinor();
    const answer = await this.#engine.tryJson({ ...call, minor, request }, apiEnginePingMs);
    if (!('value' in answer) || !isJsonObject(answer.value)) return 'unknown';
    return isFromRegistry(image, sourcesOf(new JsonFields(answer.value), minor))
      ? 'registry'
      : 'local';
  }

  #registryOf(name: string): Registry {
    const known = this.#registries.get(name);
    if (known !== undefined) return known;
    if (this.#registries.size >= registriesKnown) this.#forgetIdle();
    if (this.#registries.size >= registriesKnown) throw busy();
    const registry = {
      lookups: new Map(),
      width: 1,
      answeredMs: 0,
      isSlow: false,
      silentUntilMs: 0,
    };
    this.#registries.set(name, registry);
    return registry;
  }

  #begin(registry: Registry, key: string, call: Call): Lookup {
    if (registry.lookups.size >= maxRegistryLookups) throw busy();
    const outcome = Promise.withResolvers<EngineAnswer>();
    // Avoid an unhandled rejection if the lookup fails after all clients have left.
    outcome.promise.catch(() => undefined);
    const lookup: Lookup = { key, call, outcome, waiters: 0, beganMs: undefined };
    registry.lookups.set(key, lookup);
    this.#goOn(registry);
    return lookup;
  }

  #isSilent(registry: Registry, waitMs: number): boolean {
    const nowMs = this.#clock.nowMs();
    if (nowMs < registry.silentUntilMs) return true;
    for (const { beganMs = nowMs } of registry.lookups.values())
      if (nowMs - Math.max(beganMs, registry.answeredMs) >= waitMs) return true;
    return false;
  }

  /** Starts queued lookups up to the registry's concurrency limit. */
  #goOn(registry: Registry): void {
    const lookups = [...registry.lookups.values()];
    if (lookups.length === 0) registry.width = Math.min(registry.width, lookupsAfterPause);
    let running = lookups.filter(({ beganMs }) => beganMs !== undefined).length;
    for (const lookup of lookups) {
      if (running >= registry.width) return;
      if (lookup.beganMs !== undefined) continue;
      running += 1;
      lookup.beganMs = this.#clock.nowMs();
      void this.#run(registry, lookup, lookup.beganMs);
    }
  }

  async #run(registry: Registry, lookup: Lookup, beganMs: number): Promise<void> {
    // The engine continues a lookup when its client disconnects, so do not use the client's signal.
    const { signal } = new AbortController();
    const call = { ...lookup.call, context: { ...lookup.call.context, signal } };
    try {
      const answer = await this.#engine.ask(call, deadlines.engineAnswerMs);
      this.#note(
        registry,
        beganMs,
        answer.status < 500 || isRegistryRefusal(answer.status, decodeUtf8(answer.body)),
      );
      lookup.outcome.resolve(answer);
    } catch (error) {
      this.#note(registry, beganMs, false);
      lookup.outcome.reject(error);
    } finally {
      registry.lookups.delete(lookup.key);
      this.#goOn(registry);
    }
  }

  /**
   * Records a lookup's outcome. A slow failure blocks the registry for a while; a fast failure is
   * cheap to repeat and does not.
   */
  #note(registry: Registry, beganMs: number, hasAnswered: boolean): void {
    const nowMs = this.#clock.nowMs();
    const isSlow = nowMs - beganMs >= limits.apiDistributionMs;
    registry.width = hasAnswered ? maxRegistryLookupsAtOnce : 1;
    if (hasAnswered) registry.answeredMs = nowMs;
    registry.isSlow = hasAnswered && isSlow;
    if (!hasAnswered && isSlow) registry.silentUntilMs = nowMs + registrySilentMs;
  }

  /** Waits until `dueMs`, which may move meanwhile. */
  async #inTime(lookup: Lookup, dueMs: () => number, signal: AbortSignal): Promise<EngineAnswer> {
    const clock = this.#clock;
    const late = silent();
    while (clock.nowMs() < dueMs()) {
      const deadline = {
        clock,
        durationMs: Math.max(0, dueMs() - clock.nowMs()),
        signal,
        error: (): Error => late,
      };
      try {
        return await awaitWithin(deadline, lookup.outcome.promise);
      } catch (error) {
        signal.throwIfAborted();
        if (error !== late) throw error;
      }
    }
    throw late;
  }

  #forgetIdle(): void {
    for (const [name, { lookups, silentUntilMs }] of this.#registries)
      if (lookups.size === 0 && this.#clock.nowMs() >= silentUntilMs) this.#registries.delete(name);
  }
}

/** The repositories that an inspected image came from. */
function sourcesOf(image: JsonFields, minor: number): readonly string[] {
  if (minor < imageIdentitySinceMinor || image.child('Descriptor') === undefined)
    return image.texts('RepoDigests');
  return (image.child('Identity')?.children('Pull') ?? []).map((pull) => pull.text('Repository'));
}

/** The deduplication key of a lookup: API version, path, query and registry credentials. */
function keyOf({ request, minor }: Call): string {
  const auth = request.headers.get('x-registry-auth') ?? '';
  return [minor, request.path, request.query.toString(), auth].join('\n');
}

function silent(): ShoalError {
  return new ShoalError('unavailable', 'the registry does not answer in time');
}

function busy(): ShoalError {
  return new ShoalError('tooBusy', 'too many registry lookups are in progress');
}
