import { expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { runStackLogs } from '../../../../cli/commands/logs/logs.ts';
import { incompleteLogs } from '../../../../node/httpapi/errors.ts';

test('an incomplete log ends with a plain sentence, which names a node by its host name', async () => {
  const reasons = ['node k2h3 is not available', 'node gone is not available', 'task t1: no log'];
  const text = Buffer.from(`Error grabbing logs: ${incompleteLogs(reasons).message}\n`);
  const header = Buffer.from([3, 0, 0, 0, 0, 0, 0, 0]);
  header.writeUInt32BE(text.length, 4);
  const api = {
    stream: async () => ReadableStream.from([header, text]),
    call: async ({ path }) => {
      if (path === '/nodes/k2h3') return { Description: { Hostname: 'berlin' } };
      throw new DaemonError(404, 'not found');
    },
  };
  const context = { api, clock: { wallMs: () => 0 } };
  const args = { name: 'shop', services: [], flags: {} };
  await expect(runStackLogs(context, args, new AbortController().signal)).rejects.toMatchObject({
    message:
      'some logs are missing: node berlin is not available, node gone is not available, task t1: no log',
  });
});
