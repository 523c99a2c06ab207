import { expect, test } from 'vitest';

import { releaseErrors } from '../../../deploy/package/release-checks.ts';

const changelog = '# Changelog\n\n## [0.10.0] - 2027-01-05\n\n- New.\n\n## [0.9.0]\n\n- Old.\n';
const ready = {
  version: '0.10.0',
  lockedVersion: '0.10.0',
  changelog,
  changes: '',
};
const edited = (from, to) => ({ changelog: changelog.replaceAll(from, to) });

test('a clean checkout with a dated changelog can be released, also with CRLF', () => {
  expect(releaseErrors(ready)).toEqual([]);
  expect(releaseErrors({ ...ready, ...edited('\n', '\r\n') })).toEqual([]);
});

test.each([
  ['is not MAJOR.MINOR.PATCH', { version: '1', lockedVersion: '1', ...edited('0.10.0', '1') }],
  ['package-lock.json has the version 0.9.0', { lockedVersion: '0.9.0' }],
  ['YYYY-MM-DD', edited('2027-01-05', 'unreleased')],
  ['must be "## [0.10.0]', edited('0.10.0', '0.9.1')],
  ['lists no change', edited('- New.', '')],
  ['0.10.0 is already released', edited('0.9.0', '0.10.0')],
  ['uncommitted changes', { changes: ' M README.md\n' }],
])('a release is refused: %s', (cause, change) => {
  expect(releaseErrors({ ...ready, ...change })).toEqual([expect.stringContaining(cause)]);
});
