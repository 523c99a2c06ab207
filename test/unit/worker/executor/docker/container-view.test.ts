// States as the engine writes them in `GET /containers/{id}/json`, and what they mean for a task.
import { expect, it } from 'vitest';
import { readContainer } from '../../../../../common/platform/engine/decode.ts';
import { containerView } from '../../../../../worker/executor/docker/container-view.ts';

const StartedAt = '2026-01-01T00:00:00.5Z';
const running = { Status: 'running', Running: true, StartedAt };
const paused = { ...running, Status: 'paused' };

it.each([
  ['paused', paused, 0, 0, 'starting'],
  ['resumed', running, 0, 0, 'unknown'],
  ['resumed and failing', running, 2, 0, 'unknown'],
  ['resumed and failing with more retries', running, 4, 5, 'unknown'],
  ['failing as often as the default allows', running, 3, 0, 'unhealthy'],
  ['failing as often as its spec allows', running, 1, 1, 'unhealthy'],
  ['paused after it failed', paused, 3, 0, 'unhealthy'],
])(
  'a container that the engine calls unhealthy while %s',
  (_, state, FailingStreak, Retries, health) => {
    const State = { ...state, Health: { Status: 'unhealthy', FailingStreak } };
    const details = readContainer({ State, Config: { Healthcheck: { Retries } } });
    expect(containerView(details)).toMatchObject({ state: 'running', health });
  },
);

it.each([
  [
    'lost a child for memory and succeeded',
    { Status: 'exited', OOMKilled: true, ExitCode: 0, StartedAt },
    '',
  ],
  ['lost a child for memory and runs', { ...running, OOMKilled: true }, ''],
  [
    'is removed without having run',
    { Status: 'removing', ExitCode: 0, StartedAt: '0001-01-01T00:00:00Z' },
    'the container was removed before it started',
  ],
])('the error of a container that %s', (_, State, error) => {
  expect(containerView(readContainer({ State })).error).toBe(error);
});

it.each([
  [1, 'refused\r\n\u001b[2J  twice\n', 'health check output (exit code 1): refused [2J twice'],
  [-1, '', 'health check output (exit code -1): (none)'],
  [7, `${'x'.repeat(4000)} end`, `health check output (exit code 7): …${'x'.repeat(496)} end`],
  [0, 'fine', undefined],
])('the last check, with exit code %i, becomes one short line', (ExitCode, Output, note) => {
  const Log = [
    { ExitCode: 9, Output: 'earlier' },
    { ExitCode, Output },
  ];
  const State = { ...running, Health: { Status: 'starting', Log } };
  expect(containerView(readContainer({ State })).failedCheck).toBe(note);
});
