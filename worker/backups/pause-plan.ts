import type { TreeSurvey } from './shadow-port.ts';
import { deadlines } from '../deadlines.ts';

/** A volume up to this size is copied within seconds. */
const smallVolumeBytes = 2 ** 30;
/** restic reads this much within about a second. */
const fewChangedBytes = 64 * 2 ** 20;
/** A copy may be this many times larger than what it keeps out of the pause. */
const copyFactorMax = 200;

/** A slow disk manages 20 MB, or 1,000 files, in a second. */
const slowBytesPerMs = 20_000;

/** False for a large volume that hardly changes, where a copy without reflinks costs much and saves little. */
export function isWorthCopying({ sizeBytes, changedBytes }: TreeSurvey): boolean {
  const enough = Math.max(fewChangedBytes, sizeBytes / copyFactorMax);
  return sizeBytes <= smallVolumeBytes || changedBytes > enough;
}

/**
 * How long a pause may last. The limit ends a pause that hangs, so it grows with the work.
 * @param firstPassMs how long the upload before the pause took, which shows the storage's speed
 */
export function pauseLimitMs({ entries, changedBytes }: TreeSurvey, firstPassMs = 0): number {
  const uploadMs = changedBytes > fewChangedBytes ? firstPassMs : 0;
  const limitMs = deadlines.pauseBaseMs + entries + changedBytes / slowBytesPerMs + uploadMs;
  return Math.min(deadlines.pauseMaxMs, Math.round(limitMs / 1000) * 1000);
}
