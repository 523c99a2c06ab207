import type { Clock } from '../../common/ports/clock.ts';
import { limits } from '../../common/pure/limits.ts';

/** The least time that a manager gets to answer, in milliseconds. */
export const leastPatienceMs = 1500;
/**
 * The patience after a pause of this node. The manager may have ended the session meanwhile, and TCP
 * would repeat that news only after its backoff.
 */
const afterPauseMs = 200;
/** The longest time for which one stall of this process counts against the manager. */
const stepMs = 500;
/** The time after which a slow answer counts half, in milliseconds. */
const halfLifeMs = 60_000;

/** A node has no manager after this long without one, which an election does not take. */
const lostAfterMs = 20_000;

export interface ManagerWatchParts {
  readonly clock: Clock;
  /**
   * Looks for a manager that answers, until `signal` aborts. If it finds one, it closes the
   * session's channel, and the next session opens there.
   */
  readonly replaceManager?: ((signal: AbortSignal) => Promise<void>) | undefined;
}

/**
 * Times the manager's answers, and looks for another manager while one is overdue. The session goes
 * on meanwhile, because a slow manager is better than none, and a reconnect would add to its load.
 */
export class ManagerWatch {
  readonly #parts: ManagerWatchParts;
  #slowest = { tookMs: 0, atMs: 0 };
  /** Since when the node has lacked a session or the answer to a heartbeat. */
  #missingSinceMs: number | undefined;

  constructor(parts: ManagerWatchParts) {
    this.#parts = parts;
  }

  /** True when no manager has served this node for a while. */
  get isLost(): boolean {
    return this.#missingMs() >= lostAfterMs;
  }

  /** True when the node has waited for a manager for a heartbeat period. */
  get isOverdue(): boolean {
    return this.#missingMs() >= limits.heartbeatPeriodMs;
  }

  /** Call this when the node begins to wait for a session or for the answer to a heartbeat. */
  expectContact(): void {
    this.#missingSinceMs ??= this.#parts.clock.nowMs();
  }

  /** Call this when a manager has opened a session or answered a heartbeat of one. */
  noteContact(): void {
    this.#missingSinceMs = undefined;
  }

  /**
   * Waits for `answer`. It is overdue after twice the time of the slowest recent one, and at the
   * latest after one heartbeat period, which leaves one of the node's three for the move.
   * @param hasChoice false if the cluster has one manager. Only a new connection can help then.
   * @param lateMs how much later than planned the node has asked
   */
  async wait<Answer>(
    answer: Promise<Answer>,
    { periodMs, hasChoice, lateMs = 0 }: { periodMs: number; hasChoice: boolean; lateMs?: number },
  ): Promise<Answer> {
    const { clock } = this.#parts;
    const askedAtMs = clock.nowMs();
    const usualMs = hasChoice ? Math.max(leastPatienceMs, 2 * this.#slowestMs()) : Infinity;
    const patienceMs = Math.min(usualMs, periodMs, limits.heartbeatPeriodMs);
    const answered = new AbortController();
    const replacing = this.#replaceAfter(afterStall(patienceMs, lateMs), answered.signal);
    try {
      const result = await Promise.race([answer, replacing.then(() => answer)]);
      const atMs = clock.nowMs();
      const tookMs = Math.min(atMs - askedAtMs, limits.heartbeatPeriodMs);
      if (tookMs > this.#slowestMs()) this.#slowest = { tookMs, atMs };
      return result;
    } finally {
      answered.abort(waitIsOver);
      await replacing;
    }
  }

  #missingMs(): number {
    return this.#parts.clock.nowMs() - (this.#missingSinceMs ?? Infinity);
  }

  #slowestMs(): number {
    const { tookMs, atMs } = this.#slowest;
    return tookMs && tookMs / 2 ** ((this.#parts.clock.nowMs() - atMs) / halfLifeMs);
  }

  async #replaceAfter(patienceMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#parts;
    try {
      for (let leftMs = patienceMs; leftMs > 0;) {
        const startMs = clock.nowMs();
        const sleepMs = Math.min(leftMs, stepMs);
        await clock.sleep(sleepMs, signal);
        leftMs = afterStall(leftMs - sleepMs, clock.nowMs() - startMs - sleepMs);
      }
      await this.#parts.replaceManager?.(signal);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }
}

function afterStall(patienceMs: number, lateMs: number): number {
  return lateMs < limits.suspectGraceMs ? patienceMs : Math.min(patienceMs, afterPauseMs);
}

const waitIsOver = new Error('the wait for the answer is over');
