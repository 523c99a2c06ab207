import type { Budget } from '../store/decider.ts';
import { loopSliceMs } from './limits.ts';

/** Smallest and largest number of rows that one decision may process. */
const loopBudgetRowsMin = 256;
const loopBudgetRowsMax = 65_536;

/** Limits the number of store rows that one decision may examine. */
export class RowBudget implements Budget {
  #left: number;
  #spent = 0;

  constructor(rows: number) {
    this.#left = rows;
  }

  get spent(): number {
    return this.#spent;
  }

  /** True if the decision has exhausted its row budget. */
  get isUsedUp(): boolean {
    return this.#left <= 0;
  }

  spend(rows: number): boolean {
    this.#spent += rows;
    this.#left -= rows;
    return this.#left > 0;
  }
}

/**
 * Sizes the row budget so that a decision fits in one time slice. It halves after a decision that
 * overran, and doubles after one that used all its rows in under half a slice. Deciders have no
 * clock and only count rows.
 */
export class AdaptiveBudget {
  #rows: number;
  readonly #isFixed: boolean;

  /** @param fixedRows a constant budget, for deterministic runs; undefined to adapt. */
  constructor(fixedRows: number | undefined) {
    this.#rows = fixedRows ?? loopBudgetRowsMin * 16;
    this.#isFixed = fixedRows !== undefined;
  }

  next(): RowBudget {
    return new RowBudget(this.#rows);
  }

  /** Adjusts the row budget after a decision that took `tookMs`. */
  learn(budget: RowBudget, tookMs: number): void {
    if (this.#isFixed) return;
    if (tookMs > loopSliceMs) {
      this.#rows = Math.max(loopBudgetRowsMin, this.#rows >> 1);
    } else if (budget.isUsedUp && tookMs < loopSliceMs / 2) {
      this.#rows = Math.min(loopBudgetRowsMax, this.#rows * 2);
    }
  }
}
