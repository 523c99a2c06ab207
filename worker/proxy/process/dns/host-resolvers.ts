import { readFileSync } from 'node:fs';
import type { Clock } from '../../../../common/ports/clock.ts';

/** How long the content of resolv.conf is cached. */
const rereadMs = 1_000;

/** The name servers in the host's resolv.conf. The file is read again and not watched, because tools replace it or the link that leads to it. */
export class HostResolvers {
  readonly #path: string;
  readonly #clock: Pick<Clock, 'nowMs'>;
  #addresses: readonly string[] = [];
  #readAtMs = -Infinity;

  constructor(path: string, clock: Pick<Clock, 'nowMs'>) {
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
    try {
      const lines = readFileSync(this.#path, 'utf8').matchAll(/^\s*nameserver[ \t]+([^\s#;]+)/gm);
      this.#addresses = Array.from(lines, ([, address = '']) => address);
    } catch {
      // A tool that replaces the file may remove it for a moment.
    }
    return this.#addresses;
  }
}
