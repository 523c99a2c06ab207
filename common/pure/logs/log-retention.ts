// How long, and how much of, the logs of a service's removed containers a node keeps.
import { parseByteSize } from '../text/byte-size.ts';
import { parseDuration } from '../time/duration.ts';
import { labelDefault, labelWord, LogLabel } from '../labels/labels.ts';

export const keepMsMax: number = 90 * 86_400_000;
/** How long a node remembers that it has deleted lines. */
export const lossKeptMs: number = 30 * 86_400_000;

/** 0 for `off`, and undefined for an invalid value. */
function parseKeep(word: string): number | undefined {
  if (word === 'off') return 0;
  const ms = Math.floor((parseDuration(word) ?? 0) / 1e6);
  return ms >= 60_000 && ms <= keepMsMax ? ms : undefined;
}

function parseSize(word: string): number | undefined {
  const bytes = parseByteSize(word) ?? 0;
  return bytes >= 2 ** 20 && bytes <= 10 * 2 ** 30 ? bytes : undefined;
}

export const retentionParsers: ReadonlyMap<string, (word: string) => number | undefined> = new Map([
  [LogLabel.keep, parseKeep],
  [LogLabel.maxSize, parseSize],
]);

/** @param labels those that are in effect: a spec's `behaviours` */
export function logRetention(labels: ReadonlyMap<string, string>): {
  readonly keepMs: number;
  readonly maxBytes: number;
} {
  const [keepMs = 0, maxBytes = 0] = [...retentionParsers].map(
    ([name, parse]) => parse(labelWord(labels, name) ?? '') ?? parse(labelDefault(name)),
  );
  return { keepMs, maxBytes };
}
