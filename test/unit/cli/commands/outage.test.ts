import { expect, test } from 'vitest';
import { DaemonError } from '../../../../cli/commands/context.ts';
import { isOutage } from '../../../../cli/commands/outage.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { errorReply } from '../../../../node/httpapi/errors.ts';

test.each([
  ['inactive', false],
  ['locked', true],
  ['pending', true],
] as const)('the code and the older text of a node that is %s agree', (swarmState, passes) => {
  const situation = { swarmState, controlAvailable: false, error: '' };
  const reply = errorReply(new ShoalError('notSwarmManager', ''), situation);
  const reworded = new DaemonError(reply.status, 'other words', reply.code);
  const older = new DaemonError(reply.status, reply.message);
  expect([isOutage(reworded), isOutage(older), older.code]).toEqual([
    passes,
    passes,
    reworded.code,
  ]);
});
