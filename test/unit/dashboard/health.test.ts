import { expect, test } from 'vitest';

import { runningText, serviceHealth } from '../../../dashboard/model/health.ts';

test.each([
  [1, undefined, '1 of 2 running'],
  [3, { State: 'updating' }, '3 running (2 wanted, 1 extra during the update)'],
  [4, { State: 'completed' }, '4 running (2 wanted, 2 stopping)'],
])('%i running tasks of two wanted', (Running, Update, text) => {
  expect(runningText({ Mode: 'replicated', Desired: 2, Running, Update })).toBe(text);
});

test.each([
  ['done', 'Complete'],
  ['starting', 'Starting'],
  ['ready', 'Healthy'],
  ['failed', 'Failed'],
])('a service without a running task that is %s shows as %s', (State, label) => {
  const service = { Mode: 'replicated', Desired: 1, Running: 0, Condition: { State } };
  expect(serviceHealth(service).label).toBe(label);
});
