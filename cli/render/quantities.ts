const nanosecondsPerSecond = 1e9;

/** A duration of the API as Go writes it: `5s`, `1m30s`, `1.5s`, `250ms`. */
export function goDuration(nanoseconds: number): string {
  if (nanoseconds === 0) return '0s';
  if (Math.abs(nanoseconds) < nanosecondsPerSecond) return shortDuration(nanoseconds);
  const sign = nanoseconds < 0 ? '-' : '';
  const total = Math.abs(nanoseconds);
  const hours = Math.floor(total / (3600 * nanosecondsPerSecond));
  const minutes = Math.floor(total / (60 * nanosecondsPerSecond)) % 60;
  const rest = total % (60 * nanosecondsPerSecond);
  const seconds = `${String(rest / nanosecondsPerSecond)}s`;
  if (hours > 0) return `${sign}${String(hours)}h${String(minutes)}m${seconds}`;
  return minutes > 0 ? `${sign}${String(minutes)}m${seconds}` : `${sign}${seconds}`;
}

function shortDuration(nanoseconds: number): string {
  const size = Math.abs(nanoseconds);
  if (size < 1e3) return `${String(nanoseconds)}ns`;
  return size < 1e6 ? `${String(nanoseconds / 1e3)}µs` : `${String(nanoseconds / 1e6)}ms`;
}

export { humanBytes } from '../../common/pure/byte-size.ts';
