import { measuredMsMax } from './timing.ts';

/** How long a stall from which the main thread recovered is remembered. */
const rememberedMs = 10 * 60_000;

/**
 * Times the stalls of a leader's main thread. A thread that has recovered from a stall is slow rather
 * than hung, and is allowed as much again. Otherwise leadership would circle among slow members.
 */
export class MainStalls {
  /** Since when the thread has had entries to apply without progress, or has owed a response to `progress`. */
  readonly #sinceMs = new Map<'apply' | 'answer', number>();
  #longest = { ms: 0, atMs: 0 };

  begin(work: 'apply' | 'answer', nowMs: number): void {
    if (!this.#sinceMs.has(work)) this.#sinceMs.set(work, nowMs);
  }

  end(work: 'apply' | 'answer', nowMs: number): void {
    const ms = Math.min(nowMs - (this.#sinceMs.get(work) ?? nowMs), measuredMsMax);
    this.#sinceMs.delete(work);
    const usualMs = this.usualMs(nowMs);
    if (2 * ms > usualMs) this.#longest = { ms: Math.max(ms, usualMs), atMs: nowMs };
  }

  /** Duration of the stall in progress. */
  currentMs(nowMs: number): number {
    return nowMs - Math.min(nowMs, ...this.#sinceMs.values());
  }

  /** The longest recent stall that has ended. */
  usualMs(nowMs: number): number {
    return nowMs - this.#longest.atMs < rememberedMs ? this.#longest.ms : 0;
  }
}
