import { expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';

test('a refusal is printed without the gRPC prefix', () => {
  const { message } = new DaemonError(400, 'rpc error: code = InvalidArgument desc = too many');
  expect(message).toBe('Error response from daemon: too many');
});
