import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { retryingHost } from '../../../../worker/volumes/retrying-host.ts';

test.for([
  ['find', 'engineUnavailable', 1, 6],
  ['find', 'engineUnavailable', 30_000, 1],
  ['find', 'engineRefused', 1, 1],
  ['remove', 'engineUnavailable', 1, 1],
])('%s that fails with %s after %i ms is tried %i times', async ([method, code, tookMs, times]) => {
  let calls = 0;
  const fail = async () => {
    calls += 1;
    throw new ShoalError(code, 'failed');
  };
  const host = retryingHost({ [method]: fail }, { nowMs: () => calls * tookMs });
  await expect(host[method]('data')).rejects.toMatchObject({ code });
  expect(calls).toBe(times);
});
