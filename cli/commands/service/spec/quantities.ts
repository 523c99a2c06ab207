import { parseByteSize } from '../../../../common/pure/text/byte-size.ts';
import { parseDuration } from '../../../../common/pure/time/duration.ts';
import { usageError } from '../../context.ts';

/** Parses the duration of a flag into nanoseconds, the API's unit. */
export function parseDurationNanoseconds(
  flag: string,
  text: string,
  maxNs: number = Number.MAX_SAFE_INTEGER,
): number {
  const total = parseDuration(text);
  if (total === undefined) {
    throw usageError(`${flag} "${text}" is not a duration; give one such as 500ms, 10s or 1m30s`);
  }
  if (total > maxNs) throw usageError(`${flag} "${text}" is too long`);
  return total;
}

/** Parses `--cert-expiry` into nanoseconds. Unlike the durations of a service, it may exceed 2^53 ns. */
export function parseCertExpiry(text: string): number {
  return parseDurationNanoseconds('--cert-expiry', text, 2 ** 62);
}

/** An amount of memory such as `64m`, `1.5g` or `1GiB`, in bytes. Units are powers of 1024, as Docker reads them. */
export function parseMemoryBytes(flag: string, text: string): number {
  const bytes = parseByteSize(text);
  if (bytes === undefined) {
    throw usageError(`${flag} "${text}" is not an amount of memory; give one such as 64m or 1g`);
  }
  return bytes;
}

/** Parses a CPU count such as `0.5` or `2` into NanoCPUs, the API's unit. */
export function parseNanoCpus(flag: string, text: string): number {
  const nanoCpus = /^\d*\.?\d+$/.test(text) ? Number(text) * 1e9 : Number.NaN;
  const rounded = Math.round(nanoCpus);
  if (!Number.isSafeInteger(rounded)) {
    throw usageError(`${flag} "${text}" is not a number of processors; give one such as 0.5 or 2`);
  }
  if (Math.abs(nanoCpus - rounded) > 1e-3) {
    throw usageError(`${flag} "${text}" is too precise; give at most nine digits after the point`);
  }
  return rounded;
}

/** Parses an integer from 0 to `max`. */
export function parseCount(flag: string, text: string, max: number): number {
  const count = /^\d+$/.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(count) && count <= max) return count;
  throw usageError(`${flag} "${text}" is not a whole number from 0 to ${String(max)}`);
}

/** Parses a ratio from 0 to 1, such as `0.25`. */
export function parseRatio(flag: string, text: string): number {
  const ratio = /^(?:\d+\.?\d*|\.\d+)$/.test(text) ? Number(text) : Number.NaN;
  if (ratio <= 1) return ratio;
  throw usageError(`${flag} "${text}" is not a number from 0 to 1`);
}
