// Waits until a starting container listens, without a call to the engine or a connection to the program.
import type { Clock } from '../../common/ports/clock.ts';
import type { TaskSockets } from '../../common/ports/task-sockets.ts';
import type { Listener } from '../../common/pure/net/listeners.ts';
import type { ReadinessChecks } from '../../proto/gen/dispatcher.ts';
import type { TcpPort } from '../../proto/gen/objects.ts';
import { isServicePort } from '../task/closed-port.ts';

/** The pause between two polls is a tenth of the time waited, within these bounds. */
const pauseMs = { min: 25, max: 250 };
/** A container that has not listened for this long probably never will, and is polled rarely. */
const hopeMs = 1_800_000;
/** The socket table is expensive to read, so it is reused for this long while the counters stay the same. */
const quietMs = 5000;

interface Parts {
  readonly clock: Clock;
  readonly sockets: TaskSockets;
}

/** Resolves once the process's network has the task's awaited ports, or else a published one, or else any. */
export async function untilListening(
  { clock, sockets }: Parts,
  checks: ReadinessChecks,
  pid: number,
  signal: AbortSignal,
): Promise<void> {
  const sinceMs = clock.nowMs();
  let last = { activity: '', atMs: sinceMs };
  for (;;) {
    const activity = sockets.activity?.(pid) ?? '';
    const atMs = clock.nowMs();
    if (activity === '' || activity !== last.activity || atMs - last.atMs >= quietMs) {
      last = { activity, atMs };
      if (isListening(checks, await sockets.listeners(pid))) return;
    }
    const waitedMs = atMs - sinceMs;
    const eagerMs = Math.min(pauseMs.max, Math.max(pauseMs.min, Math.ceil(waitedMs / 10)));
    await clock.sleep(waitedMs < hopeMs ? eagerMs : quietMs, signal);
  }
}

function isListening(
  { awaitedPorts, watchedPorts }: ReadinessChecks,
  listeners: readonly Listener[],
): boolean {
  const isOpen = ({ port }: TcpPort): boolean =>
    listeners.some((one) => one.port === port && one.scope !== 'loopback');
  if (awaitedPorts.length > 0) return awaitedPorts.every(isOpen);
  return watchedPorts.length > 0 ? watchedPorts.some(isOpen) : listeners.some(isServicePort);
}
