import { expect, it } from 'vitest';
import { negotiateVersion } from '../../../../../common/pure/docker/engine-versions.ts';

it.each([
  ['1.12', '1.41', '1.41'],
  ['1.24', '1.45', '1.45'],
  ['1.24', '1.51', '1.47'],
  ['1.44', '1.52', '1.47'],
  ['1.50', '1.100', '1.50'],
  ['', '2.0', '1.47'],
  ['', '', '1.47'],
])('an engine that takes %s to %s is called in %s', (minimum, maximum, version) => {
  expect(negotiateVersion({ minimum, maximum }, '1.47')).toBe(version);
});
