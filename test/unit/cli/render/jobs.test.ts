import { expect, test } from 'vitest';

import { renderJobHistory } from '../../../../cli/commands/job/render/jobs.ts';

test('a run that no newer one has replaced is listed as stopped, except for scripts', () => {
  const at = (seconds) => new Date(seconds * 1000).toISOString();
  const Runs = [
    [10, 20],
    [20, 30],
    [90, 95],
  ].map(([from, to], Iteration) => {
    return {
      Iteration,
      Trigger: 'manual',
      State: 'replaced',
      StartedAt: at(from),
      EndedAt: at(to),
    };
  });
  const states = (format) =>
    renderJobHistory({ Runs }, [], { nowMs: 100_000, format }).match(/stopped|replaced/g);
  expect(states(undefined)).toEqual(['stopped', 'stopped', 'replaced']);
  expect(states('{{.State}}')).toEqual(['replaced', 'replaced', 'replaced']);
});
