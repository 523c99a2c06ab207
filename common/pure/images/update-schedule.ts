// The value of `x-shoal.updates`.
import type { Calendar, Schedule } from '../time/calendar.ts';
import { parseDuration } from '../time/duration.ts';

export const dayMs = 86_400_000;
const delayMsMax = 30 * dayMs;
const windowMsMin = 600_000;

export interface ApplySchedule {
  readonly mode: 'apply';
  /** When the window opens. */
  readonly start: Schedule;
  readonly windowMs: number;
  /** How long a digest must have been known. */
  readonly delayMs: number;
}

export type UpdateSchedule = ApplySchedule | { readonly mode: 'off' | 'notify' };

const days = '(?:mon|tue|wed|thu|fri|sat|sun)';
const time = String.raw`(?:[01]?\d|2[0-3]):[0-5]\d`;
const applyForm = new RegExp(
  String.raw`^apply (?:(${days}(?:[,-]${days}){0,6}) )?(${time})-(${time}|24:00)(?: (?!after\b)([\w/+-]{1,64}))?(?: after (\S{1,20}))?$`,
  'i',
);

/** Returns the schedule, or says what is wrong with the text. The time zone is not checked. */
export function parseUpdateSchedule(given: string): UpdateSchedule | string {
  const text = given
    .trim()
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/ ?([,-]) ?/g, '$1');
  const mode = text.toLowerCase();
  if (mode === 'off' || mode === 'notify') return { mode };
  const [, weekdays = '*', from, to = '', timeZone = 'UTC', delay = '1d'] =
    applyForm.exec(text) ?? [];
  if (from === undefined)
    return 'it must be off, notify, or apply with a window, such as "apply 03:00-05:00" or "apply Sat,Sun 03:00-05:00 Europe/Berlin after 3d"';
  const startMs = msOfDay(from);
  const endMs = msOfDay(to);
  const windowMs = endMs - startMs + (endMs < startMs ? dayMs : 0);
  if (windowMs < windowMsMin) return 'its window must last at least 10 minutes';
  const delayMs = (parseDuration(delay) ?? -1) / 1e6;
  if (delayMs < 0 || delayMs > delayMsMax) return '"after" takes a duration from 0s to 30d';
  const [hour, minute] = from.split(':').map(Number);
  return {
    mode: 'apply',
    start: { pattern: `${minute} ${hour} * * ${weekdays}`, timeZone },
    windowMs,
    delayMs,
  };
}

export function isWindowOpen(
  calendar: Calendar,
  { start, windowMs }: ApplySchedule,
  nowMs: number,
): boolean {
  const next = calendar.next(start, nowMs - windowMs);
  return next.kind === 'at' && next.atMs <= nowMs;
}

function msOfDay(text: string): number {
  const [hour = 0, minute = 0] = text.split(':').map(Number);
  return 60_000 * (60 * hour + minute);
}
