import { isShoalError } from '../../common/pure/errors.ts';
import type { Clock } from '../../common/ports/clock.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import type { EngineHttp } from './engine-port.ts';
import { apiEnginePingMs, apiEngineProbeMs } from './limits.ts';

/**
 * The header by which clients choose a builder. Shoal relays the engine's value, because builds
 * pass through.
 */
const builderHeader = 'builder-version';

/**
 * Refreshes the engine's API and builder versions when a client pings, at most once per
 * `apiEngineProbeMs`.
 *
 * A hung engine delays one ping per interval until its deadline; a stopped engine delays none.
 * While the engine's version is unknown, every ping waits for a probe, because clients negotiate
 * the version only once.
 */
export class EngineProbe {
  readonly #engine: EngineHttp;
  readonly #clock: Clock;
  #dueMs = 0;
  #underWay: Promise<void> | undefined;
  #builderVersion: string | undefined;

  constructor(engine: EngineHttp, clock: Clock) {
    this.#engine = engine;
    this.#clock = clock;
  }

  /** The `Builder-Version` header of the engine's last ping response. */
  get builderVersion(): string | undefined {
    return this.#builderVersion;
  }

  async refresh(): Promise<void> {
    const nowMs = this.#clock.nowMs();
    const isKnown = this.#engine.apiVersion() !== undefined;
    if (isKnown && nowMs < this.#dueMs) return;
    this.#dueMs = nowMs + apiEngineProbeMs;
    this.#underWay ??= this.#tryAsk();
    await this.#underWay;
  }

  async #tryAsk(): Promise<void> {
    try {
      await this.#ask();
    } catch (error) {
      if (!isShoalError(error)) throw error;
    } finally {
      this.#underWay = undefined;
    }
  }

  async #ask(): Promise<void> {
    // Do not use a client's signal: other clients may be waiting for the same probe.
    const { signal } = new AbortController();
    const deadline = { clock: this.#clock, durationMs: apiEnginePingMs, signal };
    await withDeadline(deadline, async (inner) => {
      const request = { method: 'HEAD', path: '/_ping', headers: new Map(), body: undefined };
      const response = await this.#engine.request(request, inner);
      this.#builderVersion = response.headers.get(builderHeader);
      if (response.body instanceof Uint8Array) return;
      for await (const _ of response.body) continue;
    });
  }
}
