import { expect, test } from 'vitest';
import { noWarnings, stepWarnings } from '../../../../node/lifecycle/reported-warnings.ts';

/** Polls every 3 s, and returns each report with its second. */
function reports(seconds, warningsAt) {
  const sent = [];
  let state = noWarnings;
  for (let second = 0; second < seconds; second += 3) {
    const next = stepWarnings(state, warningsAt(second), second * 1000);
    if (next.reported !== state.reported) sent.push([second, ...next.reported]);
    state = next;
  }
  return sent;
}

test('a warning is reported if it lasts, and withdrawn when it has ended', () => {
  expect(reports(99, (second) => (second === 6 ? ['brief'] : []))).toEqual([]);
  expect(reports(99, (second) => (second < 60 ? ['full'] : []))).toEqual([[3, 'full'], [60]]);
});

test('a changing number is reported every ten minutes', () => {
  expect(reports(700, (second) => [`${second} MB`])).toEqual([
    [3, '3 MB'],
    [603, '603 MB'],
  ]);
});

test('a flapping warning causes at most two reports a minute', () => {
  const { length } = reports(600, (second) => (second % 12 < 6 ? ['port'] : []));
  expect(length).toBeGreaterThan(1);
  expect(length).toBeLessThanOrEqual(20);
});
