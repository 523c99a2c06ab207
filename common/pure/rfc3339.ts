const pattern =
  /^(\d{4})-(\d{2})-(\d{2})T(\d{2}):(\d{2}):(\d{2})(?:\.(\d{1,9}))?(?:Z|([+-])(\d{2}):(\d{2}))$/;

/**
 * Parses an RFC 3339 time into whole milliseconds since the Unix epoch; undefined if `text` is
 * invalid.
 */
export function parseRfc3339(text: string): number | undefined {
  const match = pattern.exec(text);
  if (match === null) return undefined;
  const part = (index: number): number => Number(match[index] ?? 0);
  const days = daysSinceEpoch(part(1), part(2), part(3));
  const isDate = part(2) >= 1 && part(2) <= 12 && part(3) >= 1;
  if (!isDate || days >= daysSinceEpoch(part(1), part(2) + 1, 1)) return undefined;
  // Second 60 is a leap second.
  if (part(4) > 23 || part(5) > 59 || part(6) > 60 || part(9) > 23 || part(10) > 59)
    return undefined;
  const seconds = part(4) * 3600 + part(5) * 60 + part(6);
  const fraction = Number((match[7] ?? '').padEnd(3, '0').slice(0, 3));
  const offset = (part(9) * 60 + part(10)) * 60_000 * (match[8] === '-' ? -1 : 1);
  return days * 86_400_000 + seconds * 1000 + fraction - offset;
}

/** Days from 1970-01-01 in the proleptic Gregorian calendar (H. Hinnant, "chrono-compatible date algorithms"). */
function daysSinceEpoch(year: number, month: number, day: number): number {
  const shifted = month <= 2 ? year - 1 : year;
  const era = Math.floor(shifted / 400);
  const yearOfEra = shifted - era * 400;
  const dayOfYear = Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 1;
  const dayOfEra =
    yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * 146_097 + dayOfEra - 719_468;
}

/** Milliseconds since the Unix epoch as RFC 3339 in UTC, without zeros at the end of the fraction (Go's RFC3339Nano). */
export function formatRfc3339(ms: number): string {
  const days = Math.floor(ms / 86_400_000);
  const inDay = ms - days * 86_400_000;
  const { year, month, day } = civilFromDays(days);
  const seconds = Math.floor(inDay / 1000);
  const fraction = String(Math.floor(inDay % 1000))
    .padStart(3, '0')
    .replace(/0+$/, '');
  const date = `${pad(year, 4)}-${pad(month, 2)}-${pad(day, 2)}`;
  const time = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  const clock = time.map((part) => pad(part, 2)).join(':');
  return `${date}T${clock}${fraction === '' ? '' : `.${fraction}`}Z`;
}

function pad(value: number, width: number): string {
  return String(value).padStart(width, '0');
}

/**
 * Converts days since 1970-01-01 to a date: the inverse of `daysSinceEpoch`, from the same source.
 */
function civilFromDays(daysSince: number): { year: number; month: number; day: number } {
  const days = daysSince + 719_468;
  const era = Math.floor(days / 146_097);
  const dayOfEra = days - era * 146_097;
  const leaps =
    Math.floor(dayOfEra / 1460) - Math.floor(dayOfEra / 36_524) + Math.floor(dayOfEra / 146_096);
  const yearOfEra = Math.floor((dayOfEra - leaps) / 365);
  const dayOfYear =
    dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const shiftedMonth = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * shiftedMonth + 2) / 5) + 1;
  const month = shiftedMonth < 10 ? shiftedMonth + 3 : shiftedMonth - 9;
  return { year: yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, day };
}

/** A stored time of 0 means that there is none. */
export function optionalTime(atMs = 0): string | undefined {
  return atMs === 0 ? undefined : formatRfc3339(atMs);
}
