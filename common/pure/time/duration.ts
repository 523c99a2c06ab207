const nanosecondsPerUnit: Readonly<Record<string, number>> = {
  ns: 1,
  us: 1e3,
  µs: 1e3,
  ms: 1e6,
  s: 1e9,
  m: 60e9,
  h: 3600e9,
};
const hoursPerUnit: Readonly<Record<string, number>> = { d: 24, w: 168 };
const part = /(\d+(?:\.\d*)?|\.\d+)(ns|us|µs|ms|s|m|h|d|w)/gy;

/**
 * Reads a non-negative duration, such as `1m30s` or `2d`, as nanoseconds. The forms are Compose's:
 * those of Go, and days and weeks. Returns undefined for other text.
 */
export function parseDuration(text: string): number | undefined {
  if (text === '0') return 0;
  let total = 0;
  let length = 0;
  for (const [found, amount, unit = ''] of text.matchAll(part)) {
    // Days become hours first. Another order rounds differently, which would change deployed specs.
    total += Number(amount) * (hoursPerUnit[unit] ?? 1) * (nanosecondsPerUnit[unit] ?? 3600e9);
    length += found.length;
  }
  return length > 0 && length === text.length ? Math.round(total) : undefined;
}

/** Writes a duration as Go does, such as `1h0m30s` or `1.5ms`. */
export function formatDuration(nanoseconds: number): string {
  if (nanoseconds < 0) return `-${formatDuration(-nanoseconds)}`;
  if (nanoseconds === 0) return '0s';
  if (nanoseconds < 1e3) return `${nanoseconds}ns`;
  if (nanoseconds < 1e6) return `${nanoseconds / 1e3}µs`;
  if (nanoseconds < 1e9) return `${nanoseconds / 1e6}ms`;
  const minutes = Math.floor(nanoseconds / 60e9);
  const seconds = `${((nanoseconds % 60e9) / 1e9).toFixed(9).replace(/\.?0+$/, '')}s`;
  if (minutes === 0) return seconds;
  return `${minutes < 60 ? '' : `${Math.floor(minutes / 60)}h`}${minutes % 60}m${seconds}`;
}
