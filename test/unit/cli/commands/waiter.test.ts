import { expect, test } from 'vitest';

import { CliError, ConnectionError, DaemonError } from '../../../../cli/commands/context.ts';
import { SshError } from '../../../../cli/commands/ssh-port.ts';
import { waitFor } from '../../../../cli/commands/waiter.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { errorReply } from '../../../../node/httpapi/errors.ts';

function refusal(code, swarmState = 'active') {
  const reply = errorReply(new ShoalError(code, code), { swarmState });
  return new DaemonError(reply.status, reply.message, reply.code ?? code);
}

/** Waits for a change that takes ten minutes. A poll throws what `failureAt` returns. */
async function wait(failureAt) {
  const seen = { ms: 0, err: '' };
  const clock = { nowMs: () => seen.ms, sleep: async (ms) => void (seen.ms += ms) };
  const observe = async () => {
    const failure = failureAt(seen.ms);
    if (failure) throw failure;
    return { result: seen.ms >= 600_000 ? 'done' : undefined };
  };
  const context = { clock, err: (text) => (seen.err += text) };
  const end = await waitFor(
    context,
    { observe, advice: () => 'look' },
    new AbortController().signal,
  ).catch((error: unknown) => error instanceof CliError && [error.exitCode, error.message]);
  return { ...seen, end };
}

test.each([
  new ConnectionError('refused'),
  new SshError('n1', 'unreachable', 'no route'),
  refusal('lostQuorum'),
  refusal('notSwarmManager', 'pending'),
  refusal('notSwarmManager'),
])('each outage may last five minutes: $message', async (error) => {
  const err = 'waiting for the daemon to answer again\n';
  expect(await wait((ms) => ms % 300_000 < 280_000 && error)).toMatchObject({ end: 'done', err });
  expect(await wait((ms) => ms < 310_000 && error)).toMatchObject({
    end: [1, `${error.message}\nlook`],
    err,
  });
});

test('a manager that restarts locked is named', async () => {
  const { end, err } = await wait((ms) => ms < 9000 && refusal('notSwarmManager', 'locked'));
  expect([end, err]).toEqual([
    'done',
    'waiting for the daemon to be unlocked: run "shoal unlock"\n',
  ]);
});

test.each([
  [refusal('unauthenticated'), '\nlook'],
  [refusal('notImplemented'), '\nlook'],
  [refusal('notSwarmManager', 'inactive'), '\nlook'],
  [new SshError('n1', 'changedHostKey', 'changed'), '\nlook'],
  [refusal('notFound'), ''],
  [new CliError('the move failed'), ''],
])('%s ends the wait at once', async (error, advice) => {
  expect(await wait(() => error)).toEqual({ ms: 0, err: '', end: [1, error.message + advice] });
});
