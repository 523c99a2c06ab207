import { expect, test } from 'vitest';
import { DaemonError } from '../../../../cli/commands/context.ts';
import { isOutage } from '../../../../cli/commands/outage.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { errorReply } from '../../../../node/httpapi/errors.ts';

test.each([
  ['inactive', false],
  ['locked', true],
  ['pending', true],
] as const)('the code of a node that is %s says whether it is an outage', (swarmState, passes) => {
  const situation = { swarmState, controlAvailable: false, error: '' };
  const reply = errorReply(new ShoalError('notSwarmManager', ''), situation);
  expect(isOutage(new DaemonError(reply.status, 'other words', reply.code))).toBe(passes);
});
