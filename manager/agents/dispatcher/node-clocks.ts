import type { Clock } from '../../../common/ports/clock.ts';

/** A reading counts for three heartbeat periods, and at least this long. */
const keptMinMs = 60_000;

/** The wall clocks of the nodes, from their heartbeats. */
export class NodeClocks {
  readonly #clock: Pick<Clock, 'nowMs'>;
  readonly #readings = new Map<string, { readonly offsetMs: number; readonly untilMs: number }>();

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock;
  }

  /** @param wallMs 0 if a peer manager has no reading */
  record(nodeId: string, wallMs: number, periodMs: number): void {
    if (wallMs === 0) return;
    const nowMs = this.#clock.nowMs();
    const untilMs = nowMs + Math.max(keptMinMs, 3 * periodMs);
    this.#readings.set(nodeId, { offsetMs: wallMs - nowMs, untilMs });
  }

  forget(nodeId: string): void {
    this.#readings.delete(nodeId);
  }

  /** What the node's clock shows now, or 0 if that is unknown. */
  wallMsOf(nodeId: string): number {
    const reading = this.#readings.get(nodeId);
    const nowMs = this.#clock.nowMs();
    if (reading === undefined || nowMs > reading.untilMs) return 0;
    return Math.min(Math.floor(reading.offsetMs + nowMs), Number.MAX_SAFE_INTEGER);
  }
}
