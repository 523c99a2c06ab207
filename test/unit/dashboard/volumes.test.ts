import { expect, test } from 'vitest';

import { volumeHealth } from '../../../dashboard/model/volumes.ts';

test.each([
  [true, 'Importing'],
  [undefined, 'Restoring'],
])('a restore with Import: %s is shown as %s', (Import, label) => {
  const Operation = { Kind: 'restore', Import, State: 'stopping' };
  expect(volumeHealth({ Operation }, undefined).label).toBe(label);
});

test('a volume whose node is down says so without the term "home"', () => {
  const problem = { Kind: 'volume-home-unavailable', Severity: 'critical' };
  expect(volumeHealth({}, problem).label).toBe('On an unavailable node');
});
