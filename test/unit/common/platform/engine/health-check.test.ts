import { expect, test } from 'vitest';

import { neededProgram } from '../../../../../common/platform/engine/health-check.ts';

test.each([
  ['curl -f http://localhost || exit 1', 'curl'],
  ['/app/check.sh', '/app/check.sh'],
  ['wget -qO- localhost 2>&1 | grep -q ok && true', 'wget'],
  ['curl -f localhost || wget -q localhost', undefined],
  ['curl localhost || exit 0', undefined],
  ['curl localhost; true', undefined],
  ['curl localhost | head -1', undefined],
  ['PGUSER=app pg_isready', undefined],
  ['$CHECK now', undefined],
])('the script "%s" needs %s', (script, program) => {
  expect(neededProgram(script)).toBe(program);
});
