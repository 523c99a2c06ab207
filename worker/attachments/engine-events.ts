import type { Clock } from '../../common/ports/clock.ts';
import type { EngineApi, EngineEvent } from '../../common/ports/engine-api.ts';
import { isShoalError } from '../../common/pure/errors.ts';

/**
 * How many milliseconds of past events are replayed on subscribing. The engine starts a
 * subscription just after it has responded, and the replay covers that gap.
 */
const overlapMs = 2000;
const reconnectMs = 1000;

export interface EngineEventsParts {
  readonly engine: EngineApi;
  readonly clock: Clock;
  /** The container and network event actions to subscribe to. */
  readonly actions: readonly string[];
  /** Called after each subscription, because events may have been missed before it. */
  readonly subscribed: () => void;
  readonly handle: (event: EngineEvent) => void;
}

/** Follows the engine events that can change an attachment, until `signal` aborts. Subscribes again when the stream breaks. */
export async function followEngineEvents(
  { engine, clock, actions, subscribed, handle }: EngineEventsParts,
  signal: AbortSignal,
): Promise<void> {
  const filters = { type: ['container', 'network'], event: actions };
  while (!signal.aborted) {
    try {
      const events = await engine.events({ sinceMs: clock.wallMs() - overlapMs, filters }, signal);
      subscribed();
      for await (const event of events) handle(event);
    } catch (error) {
      if (!isShoalError(error)) throw error;
    }
    await clock.sleep(reconnectMs, signal);
  }
}
