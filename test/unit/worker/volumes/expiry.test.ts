import { describe, expect, test } from 'vitest';
import { parseRetention } from '../../../../manager/backups/rules/retention.ts';
import { expiredSnapshots } from '../../../../worker/backups/expiry.ts';
import { manualTags, timeTags } from '../../../../worker/backups/snapshot-tags.ts';
import { validOnly } from '../../../../worker/backups/snapshots.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** A series to which the retention is applied after each backup. The clock starts on 1 January 2026 at 03:00. */
class Series {
  nowMs = Date.UTC(2026, 0, 1, 3);
  kept = [];
  readonly #keep;

  constructor(keep) {
    this.#keep = parseRetention(keep);
  }

  /** Returns the new snapshots. */
  take(count, everyMs, isManual = false, facts = []) {
    return Array.from({ length: count }, () => {
      const timeMs = (this.nowMs += everyMs);
      const tags = ['shoal', ...facts, ...manualTags({ isManual }), ...timeTags(this.kept, timeMs)];
      const snapshot = { id: new Date(timeMs).toISOString(), timeMs, tags };
      const all = validOnly([snapshot, ...this.kept]);
      const expired = expiredSnapshots(all, this.#keep, timeMs);
      this.kept = all.filter((each) => !expired.includes(each));
      return snapshot;
    });
  }

  lost(snapshots) {
    return snapshots.filter((each) => !this.kept.includes(each));
  }
}

describe('a retention by period', () => {
  test('keeps the last snapshot of each period', () => {
    const series = new Series('3d,3w,3m,2y');
    series.take(440, dayMs);
    expect(series.kept.map(({ id }) => id.slice(5, 10)).join(' ')).toBe(
      '12-31 01-31 02-28 03-07 03-14 03-15 03-16 03-17',
    );
  });

  test('keeps every snapshot of the last 48 hours, which a plain number does not', () => {
    const days = new Series('1d');
    const number = new Series('3');
    expect(days.take(100, hourMs).slice(-49)).toEqual(days.kept);
    expect(number.take(100, hourMs).slice(-3)).toEqual(number.kept);
  });
});

describe('manual backups', () => {
  test.each(['7d,4w,6m', '1'])('push nothing out of %s', (keep) => {
    const series = new Series(keep);
    series.take(30, dayMs);
    const good = [...series.kept, ...series.take(2, 1000, true)];
    series.take(200, 1000, true);
    expect(series.lost(good)).toEqual([]);
  });

  test("leave their day's scheduled snapshot and the first manual one for as long as that day is kept", () => {
    const series = new Series('30d');
    const good = [...series.take(1, dayMs), ...series.take(1, hourMs, true)];
    const later = series.take(50, 1000, true);
    series.take(13, dayMs);
    expect(series.lost(later)).toEqual([]);
    series.take(16, dayMs);
    expect(series.lost([...good, ...later])).toEqual(later);
    series.take(1, dayMs);
    expect(series.lost(good)).toEqual(good);
  });

  test.each(['3', '3d'])('do not pile up under %s without a schedule', (keep) => {
    const series = new Series(keep);
    series.take(200, dayMs / 2, true);
    expect(series.kept).toHaveLength(29 + 3);
  });
});

describe.each([400 * dayMs, -400 * dayMs])('a clock that is off by %d ms', (offsetMs) => {
  test('removes no recent and no manual snapshot, also once it is corrected', () => {
    const series = new Series('1d');
    const good = [...series.take(2, hourMs, true), ...series.take(100, hourMs).slice(-40)];
    for (const jumpMs of [offsetMs, -offsetMs]) {
      series.nowMs += jumpMs;
      good.push(...series.take(3, hourMs));
    }
    expect(series.lost(good)).toEqual([]);
  });

  test('does not change which snapshots are the newest', () => {
    const series = new Series('2');
    for (const jumpMs of [0, offsetMs, -offsetMs]) {
      series.nowMs += jumpMs;
      expect(series.take(2, hourMs)).toEqual(series.kept);
    }
  });
});

test('dumps push out neither the last files nor the last dump of full size', () => {
  const series = new Series('2');
  const dumps = (bytes) => series.take(3, dayMs, false, ['file=dump', `bytes=${bytes}`]);
  const files = series.take(3, dayMs);
  const full = dumps(9000);
  const empty = dumps(20);
  expect(series.kept).toEqual([files[2], full[2], empty[1], empty[2]]);
  const repaired = dumps(8000);
  expect(series.kept).toEqual([files[2], repaired[1], repaired[2]]);
});
