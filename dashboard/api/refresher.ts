const gatherMs = 100;
const pauseMsMin = 300;
/** The pause after a load is this multiple of its duration, so a busy manager is asked less often. */
const pauseFactor = 4;
/** Some changes follow an event and have none of their own, such as the scheduler's reason for a pending task. */
const settleMs = 1500;
const retryMs = 3000;

/** Coalesces requests to load something again: one load runs at a time, and one always follows the last request. */
export class Refresher {
  readonly #load: () => Promise<boolean>;
  #isWanted = false;
  #isBusy = false;
  #isStopped = false;
  #followUp: ReturnType<typeof setTimeout> | undefined;

  /** Loads at once. @param load resolves to false if it should be retried */
  constructor(load: () => Promise<boolean>) {
    this.#load = load;
    void this.#run(0);
  }

  request(): void {
    this.#isWanted = true;
    if (!this.#isBusy) void this.#run(gatherMs);
  }

  /** Loads once more, unless a load is running. */
  poll(): void {
    if (!this.#isBusy) void this.#run(0);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#followUp);
  }

  async #run(delayMs: number): Promise<void> {
    clearTimeout(this.#followUp);
    this.#isBusy = true;
    if (delayMs > 0) await sleep(delayMs);
    if (this.#isStopped) return;
    const wasWanted = this.#isWanted;
    this.#isWanted = false;
    const startMs = performance.now();
    const isLoaded = await this.#load();
    await sleep(
      Math.min(retryMs, Math.max(pauseMsMin, (performance.now() - startMs) * pauseFactor)),
    );
    this.#isBusy = false;
    if (this.#isWanted) void this.#run(0);
    else if (wasWanted || !isLoaded)
      this.#followUp = setTimeout(() => void this.#run(0), isLoaded ? settleMs : retryMs);
  }
}

function sleep(durationMs: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, durationMs));
}
