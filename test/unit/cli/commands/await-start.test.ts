import { expect, test } from 'vitest';

import { awaitServices } from '../../../../cli/commands/compose/await-start.ts';
import { VerbLabel } from '../../../../common/pure/labels/labels.ts';

test.each([
  ['stopped on request', undefined, 'not-listening', ''],
  ['stopped on request', 'exit 1', 'not-listening', ''],
  ['exit 1', 'exit 1', 'not-listening', ' (before: exit 1)'],
  ['stopped for a one-off', undefined, 'restarting', ' (before: stopped for a one-off)'],
])('the error "%s" after the exit %j, while %s, adds %j', async (Err, LastErr, Cause, wanted) => {
  const Status = { State: 'starting', Message: 'waits', Err, Restarts: { Count: 1, LastErr } };
  const condition = { ID: 's', State: 'starting', Cause, TaskIDs: ['t'] };
  const call = async ({ path }) => [path.endsWith('/conditions') ? condition : { ID: 't', Status }];
  const context = { api: { call }, clock: { nowMs: () => 0 }, openScreen: () => undefined };
  const start = { services: [{ ID: 's', Name: 'web' }], goal: 'ready', untilMs: 0, stopped: [] };
  await expect(awaitServices(context, start, new AbortController().signal)).rejects.toThrow(
    `web is not ready in time: waits${wanted}; see`,
  );
});

test('a start fails if another command stops the service, but not for zero replicas', async () => {
  const condition = { ID: 's', State: 'ready', Cause: 'scaled-to-zero' };
  const start = { services: [{ ID: 's', Name: 'web' }], goal: 'ready', untilMs: 0, stopped: [] };
  const startWith = (Labels) => {
    const call = async ({ path }) =>
      path.endsWith('/conditions') ? [condition] : { ID: 's', Spec: { Labels } };
    const context = { api: { call }, clock: { nowMs: () => 0 }, openScreen: () => undefined };
    return awaitServices(context, start, new AbortController().signal);
  };
  await expect(startWith({ [VerbLabel.stopped]: 'true' })).rejects.toThrow(
    'a later command has stopped web',
  );
  await expect(startWith({})).resolves.toBeUndefined();
});
