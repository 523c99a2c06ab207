const retryMsMin = 500;
const retryMsMax = 8000;

/**
 * Runs `follow` again whenever it ends, with a growing pause, until the returned function is called.
 *
 * A hidden tab closes its streams: a browser opens only six connections to one host, for all tabs together.
 */
export function keepOpen(
  follow: (signal: AbortSignal) => Promise<void>,
  onLost: (error: unknown) => void,
): () => void {
  let current = new AbortController();
  let timer: number | undefined;
  let pauseMs = retryMsMin;
  const close = (): void => {
    clearTimeout(timer);
    current.abort();
  };
  const open = (): void => {
    close();
    if (document.hidden) return;
    current = new AbortController();
    const { signal } = current;
    const startMs = performance.now();
    const retry = (error: unknown): void => {
      if (signal.aborted) return;
      onLost(error);
      if (performance.now() - startMs > retryMsMax) pauseMs = retryMsMin;
      timer = setTimeout(open, pauseMs);
      pauseMs = Math.min(pauseMs * 2, retryMsMax);
    };
    follow(signal).then(retry, retry);
  };
  const listeners = new AbortController();
  document.addEventListener('visibilitychange', open, { signal: listeners.signal });
  for (const name of ['online', 'offline'])
    addEventListener(name, open, { signal: listeners.signal });
  open();
  return () => {
    listeners.abort();
    close();
  };
}
