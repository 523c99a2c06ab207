/** The longest time for which one stall of this process counts, in milliseconds. */
const stepMs = 500;

/**
 * Calls `expired` after `durationMs`, not counting the time by which this process runs late, like
 * `sleepAwake`. The timer does not keep the process alive. Returns a function that cancels it.
 */
export function awakeTimer(durationMs: number, expired: () => void): () => void {
  let leftMs = durationMs;
  const timer = setInterval(() => {
    leftMs -= stepMs;
    if (leftMs > 0) return;
    clearInterval(timer);
    expired();
  }, stepMs).unref();
  return () => {
    clearInterval(timer);
  };
}
