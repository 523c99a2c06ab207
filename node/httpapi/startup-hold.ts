import { awaitSignal } from '../../common/run/await-signal.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { unlessCode } from '../../common/run/failures.ts';
import type { Call, Route } from './call.ts';
import { splitExecId } from './containers/exec-id.ts';
import { containerOperations } from './containers/operations.ts';
import type { Request } from './http.ts';
import type { ApiParts } from './parts.ts';
import { deadlines } from '../deadlines.ts';

/** Paths that are never held at startup: clients use them to check whether the daemon is up. */
const promptPaths: ReadonlySet<string> = new Set(['/_ping', '/version']);

/** The paths at which `shoal` reads a node's state. It understands `pending`, which Docker's clients take for "no manager". */
const statePaths: ReadonlySet<string> = new Set(['/info', '/shoal/managers']);

/** The routes that reach a task on any node, except inspect, which also needs the cluster's networks. */
const taskPaths: ReadonlySet<string> = new Set(
  Object.values(containerOperations)
    .map(({ path }) => path)
    .filter((path) => path !== containerOperations.inspect.path),
);

interface Match {
  readonly route: Route;
  readonly params: Call['params'];
}

/** A request for a local container does not wait for the cluster. */
function isPrompt({ route, params }: Match): boolean {
  if (!taskPaths.has(route.path)) return promptPaths.has(route.path);
  const id = params['id'] ?? '';
  return !id.includes('.') && splitExecId(id) === undefined;
}

/**
 * Holds requests while a restarted node resumes its swarm. The hold ends `deadlines.startupHoldMs` after the daemon's start at the latest,
 * as Docker's does, so a node that has to wait for others then answers at once.
 */
export class StartupHold {
  readonly #parts: ApiParts;
  readonly #startedAtMs: number;

  constructor(parts: ApiParts) {
    this.#parts = parts;
    this.#startedAtMs = parts.clock.nowMs();
  }

  /**
   * Returns a promise that a request must await, or undefined if it can proceed. The
   * promise rejects with the reason of `signal`.
   */
  pending(match: Match, { headers, signal }: Request): Promise<void> | undefined {
    const { clock, control, resumed } = this.#parts;
    const readsState = statePaths.has(match.route.path) && headers.get('user-agent') === 'shoal';
    const holdMs = readsState ? deadlines.startupStateMs : deadlines.startupHoldMs;
    const durationMs = this.#startedAtMs + holdMs - clock.nowMs();
    if (resumed === undefined || durationMs <= 0 || isPrompt(match)) return undefined;
    if (control.facts().swarmState !== 'pending') return undefined;
    const wait = withDeadline({ clock, durationMs, signal }, (inner) =>
      awaitSignal(resumed, inner),
    );
    return unlessCode('timeout', wait);
  }
}
