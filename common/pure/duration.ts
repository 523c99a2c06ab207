const nanosecondsPerUnit: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3600e9,
};

/** Reads a non-negative Go duration, such as `1m30s`, as nanoseconds. Returns undefined for other text. */
export function parseDuration(text: string): number | undefined {
  if (!/^(?:0|(?:(?:\d+\.?\d*|\.\d+)(?:ns|us|µs|ms|s|m|h))+)$/.test(text)) return undefined;
  let total = 0;
  for (const [, amount, unit] of text.matchAll(/([\d.]+)(ns|us|µs|ms|s|m|h)/g)) {
    total += Number(amount) * (nanosecondsPerUnit[unit ?? ''] ?? 0);
  }
  return Math.round(total);
}
