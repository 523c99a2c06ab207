import { readFileSync } from 'node:fs';
import type { EngineProcess } from '../../../../common/platform/engine/engine-process.ts';
import type { Clock } from '../../../../common/ports/clock.ts';
import { parseResolvConf } from '../../../../common/pure/net/resolv-conf.ts';

/** How long the content of resolv.conf is cached. */
const rereadMs = 1_000;
/** How long to wait after the engine was not found, because the search reads all processes. */
const searchAgainMs = 10_000;

type Engine = Pick<EngineProcess, 'find' | 'dns'>;

/** The engine's `--dns` servers, or else those in the host's resolv.conf. The file is read again and not watched, because tools replace it or the link that leads to it. */
export class HostResolvers {
  readonly #path: string;
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #engine: Engine;
  #searchAtMs = -Infinity;
  #addresses: readonly string[] = [];
  #readAtMs = -Infinity;

  constructor(path: string, clock: Pick<Clock, 'nowMs'>, engine: Engine) {
    this.#engine = engine;
    this.#path = path;
    this.#clock = clock;
  }

  /**
   * Returns the name servers in file order, unvalidated. While the file is unreadable, returns the
   * last known ones.
   */
  addresses(): readonly string[] {
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#readAtMs < rereadMs) return this.#addresses;
    this.#readAtMs = nowMs;
    if (nowMs >= this.#searchAtMs && this.#engine.find() === undefined)
      this.#searchAtMs = nowMs + searchAgainMs;
    const { nameservers } = this.#engine.dns;
    try {
      this.#addresses =
        nameservers.length > 0
          ? nameservers
          : parseResolvConf(readFileSync(this.#path, 'utf8')).nameservers;
    } catch {
      // A tool that replaces the file may remove it for a moment.
    }
    return this.#addresses;
  }
}
