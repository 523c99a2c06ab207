import { expect, test } from 'vitest';

import { resticError } from '../../../../worker/backups/platform/restic-errors.ts';

test.each([
  ['s3:host/bucket', [], 'AWS_ACCESS_KEY_ID'],
  ['s3:host/bucket', ['AWS_ACCESS_KEY_ID'], 'AWS_SECRET_ACCESS_KEY'],
  ['s3:host/bucket', ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'], undefined],
  ['/backups', [], undefined],
])('a refusal by %s with the variables %j names as missing: %s', (location, names, missing) => {
  const exit = { code: 1, stderr: 'Fatal: unable to open config file: Stat: Access Denied.' };
  const environment = new Map(names.map((name) => [name, 'x']));
  const { message } = resticError(exit, { location, password: 'pw', environment });
  expect(/(\w+) is not set.*--env-file/.exec(message)?.[1]).toBe(missing);
});
