// The advice for a server certificate that the client refuses.
import { expect, test } from 'vitest';

import { DaemonClient } from '../../../cli/platform/daemon-client.ts';

test.each([
  ['CERT_NOT_YET_VALID', /clock of this computer says \d{4}-.*Z: check it, and the clock/],
  ['CERT_HAS_EXPIRED', /clock of this computer/],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', /Give the root CA/],
])('%s', async (code, advice) => {
  const request = () => {
    throw Object.assign(new Error('refused'), { code });
  };
  const client = new DaemonClient({ host: 'tcp://manager.test:2376', request });
  const { signal } = new AbortController();
  await expect(client.call({ method: 'GET', path: '/info' }, signal)).rejects.toThrow(advice);
});
