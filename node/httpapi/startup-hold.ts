import { limits } from '../../common/pure/limits.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import type { Route } from './call.ts';
import type { ApiParts } from './parts.ts';

/** Paths that are never held at startup: clients use them to check whether the daemon is up. */
const promptPaths: ReadonlySet<string> = new Set(['/_ping', '/version']);

/**
 * Holds requests while a restarted node resumes its swarm. The hold ends `limits.apiStartupHoldMs` after the daemon's start at the latest,
 * so a node that has to wait for others soon answers at once.
 */
export class StartupHold {
  readonly #parts: ApiParts;
  readonly #untilMs: number;

  constructor(parts: ApiParts) {
    this.#parts = parts;
    this.#untilMs = parts.clock.nowMs() + limits.apiStartupHoldMs;
  }

  /**
   * Returns a promise that a request for `route` must await, or undefined if it can proceed. The
   * promise rejects with the reason of `signal`.
   */
  pending(route: Route, signal: AbortSignal): Promise<void> | undefined {
    const { clock, control, resumed } = this.#parts;
    const durationMs = this.#untilMs - clock.nowMs();
    if (resumed === undefined || durationMs <= 0 || promptPaths.has(route.path)) return undefined;
    if (control.facts().swarmState !== 'pending') return undefined;
    const wait = withDeadline({ clock, durationMs, signal }, (inner) =>
      awaitSignal(resumed, inner),
    );
    return wait.catch((error: unknown) => {
      if (!isShoalError(error, 'timeout')) throw error;
    });
  }
}
