import type { PeerRefusal } from '../peer-admission.ts';

/** How long rejections of peers are aggregated before they are counted and logged. */
const peerRefusalsMs = 10_000;

/** How many times this member refused peers (`self`) or was refused (`other`) for one reason. */
export interface RefusalCount {
  readonly by: 'self' | 'other';
  readonly reason: PeerRefusal;
  readonly count: number;
}

/**
 * Aggregates refusals, since refused peers keep retrying. The first is reported at once, later ones
 * as periodic counts.
 */
export class RefusalTally implements Disposable {
  readonly #report: (refused: RefusalCount) => void;
  readonly #counts = new Map<string, RefusalCount>();
  #timer: NodeJS.Timeout | undefined;

  constructor(report: (refused: RefusalCount) => void) {
    this.#report = report;
  }

  note(by: RefusalCount['by'], reason: PeerRefusal): void {
    const name = `${by} ${reason}`;
    const count = (this.#counts.get(name)?.count ?? 0) + 1;
    this.#counts.set(name, { by, reason, count });
    if (this.#timer === undefined) this.#flush();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }

  #flush(): void {
    this.#timer = undefined;
    if (this.#counts.size === 0) return;
    const counts = [...this.#counts.values()];
    this.#counts.clear();
    this.#timer = setTimeout(() => {
      this.#flush();
    }, peerRefusalsMs);
    for (const refused of counts) this.#report(refused);
  }
}
