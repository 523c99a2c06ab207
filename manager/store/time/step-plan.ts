// How a step of cluster time moves the stored times. A step back cuts its length out of the gaps
// between events, where a jump of the clock has left it. If the clock was behind instead, the step
// forward that follows puts the cuts back.
import type { TimeCut, TimeRecord, TimeStep } from '../../../proto/gen/changeset.ts';
import type { TimeKind, TimeMap } from './stored-times.ts';

/** Cluster time follows a clock that is this close to it. A larger difference takes a step. */
export const timeSlackMs = 600_000;

const dayMs = 86_400_000;
const cutsPerStep = 16;
const cutsMax = 64;
/** A cut can be put back for this long, or for its own length if that is more. */
const cutKeptMs = 7 * dayMs;
/** How far a right value of each kind can be ahead of cluster time. */
const aheadMaxMs = { event: 2 * timeSlackMs, countdown: dayMs, retry: 30 * dayMs, due: Infinity };

/** True for a time that only a wrong clock can have written. */
export function isImpossible(timeMs: number, kind: TimeKind, nowMs: number): boolean {
  return timeMs > nowMs + aheadMaxMs[kind];
}

/** Returns the record of a step from `fromMs`. `events` lists the times of all stored events. */
export function planStep(
  before: TimeRecord,
  step: TimeStep,
  fromMs: number,
  events: () => Iterable<number>,
): TimeRecord {
  const toMs = step.toMs || fromMs;
  const open = before.cuts.filter(
    ({ atMs, lengthMs }) => fromMs - atMs < Math.max(cutKeptMs, lengthMs),
  );
  const isBack = toMs < fromMs;
  const moves = isBack ? newCuts(events(), fromMs, toMs) : undoneCuts(open, toMs - fromMs);
  // The cuts of a correction are final. Otherwise the next outage would put them back.
  const cuts = isBack
    ? [...open, ...(step.isSuspect ? moves : [])].slice(-cutsMax)
    : open.slice(0, open.length - moves.length);
  return { steps: before.steps + 1, last: { ...step, toMs }, fromMs, moves, cuts };
}

/** Returns the function that takes a time from before the last step to its value after it. */
export function lastStepMap({ last, fromMs, moves }: TimeRecord): TimeMap {
  const { toMs = fromMs, isInherited = false } = last ?? {};
  const byMs = toMs - fromMs;
  const moved: TimeMap = (timeMs, kind) => {
    if (kind === 'event')
      return moves.reduce(
        (ms, { afterMs, lengthMs }) => (ms > afterMs ? ms + Math.sign(byMs) * lengthMs : ms),
        timeMs,
      );
    if (kind === 'retry') return timeMs > toMs ? timeMs + Math.min(byMs, 0) : timeMs;
    // An older release has not moved this countdown forward.
    return isInherited && byMs < 0 && timeMs <= toMs ? timeMs : timeMs + byMs;
  };
  const map: TimeMap = (timeMs, kind) => {
    if (kind === 'due') return Math.max(timeMs, map(timeMs, 'event'));
    const ms = moved(timeMs, kind);
    return isImpossible(ms, kind, toMs) ? toMs : Math.max(1, ms);
  };
  return map;
}

/** Cuts the widest gaps that end after `toMs`, and takes the rest from the latest gap that has room for it. */
function newCuts(events: Iterable<number>, fromMs: number, toMs: number): readonly TimeCut[] {
  const times = [...events].filter((ms) => ms < fromMs).toSorted((left, right) => right - left);
  const gaps = [fromMs, ...times].map((endMs, at) => {
    const afterMs = times[at] ?? 0;
    return { afterMs, endMs, roomMs: endMs - afterMs - 1, lengthMs: 0 };
  });
  const widest = gaps
    .filter(({ endMs }) => endMs > toMs)
    .toSorted((left, right) => right.roomMs - left.roomMs);
  let restMs = fromMs - toMs;
  for (const gap of widest.slice(0, cutsPerStep)) {
    gap.lengthMs = Math.min(restMs, gap.roomMs);
    restMs -= gap.lengthMs;
  }
  const spare = gaps.find(({ roomMs, lengthMs }) => roomMs - lengthMs >= restMs);
  if (spare !== undefined) spare.lengthMs += restMs;
  // The latest comes first, so that no cut moves the place of the next.
  return gaps
    .filter(({ lengthMs }) => lengthMs > 0)
    .map(({ afterMs, lengthMs }) => ({ afterMs, lengthMs, atMs: toMs }));
}

/** The cuts of the latest steps back that a step forward by `byMs` makes up for, last first. */
function undoneCuts(cuts: readonly TimeCut[], byMs: number): readonly TimeCut[] {
  const undone: TimeCut[] = [];
  let restMs = byMs;
  for (const ofStep of Map.groupBy(cuts.toReversed(), ({ atMs }) => atMs).values()) {
    if (ofStep.reduce((sum, { lengthMs }) => sum + lengthMs, 0) > restMs + timeSlackMs) break;
    for (const cut of ofStep) {
      const lengthMs = Math.min(cut.lengthMs, restMs);
      undone.push({ ...cut, lengthMs });
      restMs -= lengthMs;
    }
  }
  return undone;
}
